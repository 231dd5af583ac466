/** The node's scheduler of delayed events behaves like XState's own. */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { createActor, createMachine } from 'xstate';
import { useOwnScheduler } from '../../actors/scheduler.ts';
import { ManualClock } from '../machines/manual-clock.ts';

type Step = { readonly does: 'set' | 'cancel' | 'wait'; readonly id: string; readonly ms: number };

function play(steps: readonly Step[], isOwn: boolean) {
  const clock = new ManualClock();
  const seen: string[] = [];
  const machine = createMachine({
    on: { '*': { actions: ({ event }) => seen.push(`${event.type} at ${clock.now()}`) } },
  });
  const actor = createActor(machine, { clock });
  const { system } = actor;
  if (isOwn) useOwnScheduler(system, clock);
  actor.start();
  for (const { does, id, ms } of steps) {
    if (does === 'wait') clock.advance(ms);
    else system.scheduler.cancel(actor, id);
    if (does === 'set') system.scheduler.schedule(actor, actor, { type: id }, ms, id);
    seen.push(
      ...Object.values(system.getSnapshot()._scheduledEvents).map((timer) => `${timer.id} in ${timer.delay}`),
    );
  }
  actor.stop();
  return { seen, pending: clock.pending };
}

it('both schedulers fire, cancel and list the same timers, and leave none after the actor stops', () => {
  const step = fc.record({
    does: fc.constantFrom('set', 'cancel', 'wait'),
    id: fc.constantFrom('a', 'b', 'c'),
    ms: fc.nat(20),
  });
  fc.assert(
    fc.property(fc.array(step, { minLength: 20 }), (steps) => {
      expect(play(steps, true)).toEqual({ seen: play(steps, false).seen, pending: 0 });
    }),
    { seed: 20_260_507, numRuns: 100 },
  );
});
