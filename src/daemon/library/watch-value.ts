/** `node.watch`: follows this node's value of one param or secret. */
import { type NodeSystem, whenStoreFails } from '../../../actors/index.ts';
import { isName, isSealed, nameRule, readableValues, typedName } from '../../protocol/index.ts';
import { currentPayload } from '../control/grove-view.ts';
import { apart } from './apart.ts';

// i[impl library.watch]
/** Follows the supervisor's standing and not the events, because a new beginning may find a version that no event has announced. */
export function watchValue(system: NodeSystem, name: string, callback: (value: string | undefined) => void) {
  if (typeof name !== 'string' || !isName(typedName(name)) || typeof callback !== 'function')
    throw new TypeError(`watch takes a name and a function. A name is ${nameRule}`);
  const tell = apart(callback);
  const read = () =>
    whenStoreFails(
      () => readValue(system, typedName(name)),
      () => null,
    );
  const first = read();
  /** The standing that `last` was read from. */
  let seen = first === null ? undefined : system.standing;
  let last = first ?? undefined;

  function look(): void {
    const { standing, rejoinRoute, changing } = system.supervisor.getSnapshot().context;
    // A node that heals or changes its grove has lost its values only for a moment.
    const isBehind = (standing?.version.seq ?? 0) < (seen?.version.seq ?? 0);
    if (standing === seen || (isBehind && (rejoinRoute ?? changing) != null)) return;
    const value = read();
    if (value !== null) seen = standing;
    if (value === null || value === last) return;
    last = value;
    tell(value);
  }

  // `createGroveSystem` reports a failure of the supervisor.
  const subscription = system.supervisor.subscribe({ next: look, error: () => {} });
  const forget = system.noteWatched([typedName(name)]);
  tell(last);
  return () => {
    subscription.unsubscribe();
    forget();
  };
}

/** Undefined when the node has no such value. Null when it cannot tell now: the payload is unreadable, or the secret's key is late. */
function readValue(system: NodeSystem, name: string): string | undefined | null {
  const payload = currentPayload({ system });
  if (payload === null) return system.standing === null ? undefined : null;
  const { ownFingerprint } = system.supervisor.getSnapshot().context.input;
  const value = readableValues(payload, ownFingerprint).get(name);
  return value !== undefined && isSealed(value) ? system.openSecret(payload, value) : value?.value;
}
