/** Knows which actor systems have an inspector at the moment, which XState does not tell. */
import type { AnyActorRef } from 'xstate';

type System = AnyActorRef['system'];

const inspected = new WeakSet<System>();

export function isInspected(system: System): boolean {
  return inspected.has(system);
}

/** Notes the inspectors of a new system. `hasOne`: it was created with one, which stays. */
export function trackInspectors(system: System, hasOne: boolean): void {
  if (hasOne) {
    inspected.add(system);
    return;
  }
  const { inspect } = system;
  const subscriptions = new Set<object>();
  system.inspect = (observer) => {
    const subscription = inspect(observer);
    subscriptions.add(subscription);
    inspected.add(system);
    return {
      unsubscribe: () => {
        subscription.unsubscribe();
        subscriptions.delete(subscription);
        if (subscriptions.size === 0) inspected.delete(system);
      },
    };
  };
}
