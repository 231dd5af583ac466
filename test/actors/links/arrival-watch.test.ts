/** What a join takes for progress of its payload. */
import { expect, it } from 'vitest';
import { type AnyEventObject, createActor, setup } from 'xstate';
import { arrivalActor } from '../../../actors/links/arrival-watch.ts';
import type { NodeResources } from '../../../actors/node-resources.ts';
import { actorOfEachNode, bindResources } from '../../../actors/per-node.ts';
import type { ArrivalInput } from '../../../machines/supervisor/join-events.ts';
import { ManualClock } from '../../machines/manual-clock.ts';

/** The second in which the join hears of progress, when so many bytes arrive in each second. Null: never. */
function secondOfProgress(part: ArrivalInput['part'], bytesOfSeconds: readonly number[]): number | null {
  const manual = new ManualClock();
  const clock = Object.assign(manual, { monotonicMs: () => manual.now() });
  const link = { receivedBytes: 0 };
  let second: number | null = null;
  const join = setup({
    types: { events: {} as AnyEventObject },
    actors: { arrival: actorOfEachNode(arrivalActor) },
  }).createMachine({
    invoke: { src: 'arrival', input: { linkId: 'a', part } },
    on: {
      'link.receiving': {
        actions: () => {
          second = clock.now() / 1_000;
        },
      },
    },
  });
  const actor = createActor(join, { clock });
  bindResources(actor.system, { links: { get: () => link }, ports: { clock } } as unknown as NodeResources);
  actor.start();
  for (const bytes of bytesOfSeconds) {
    link.receivedBytes += bytes;
    clock.advance(1_000);
  }
  actor.stop();
  return second;
}

// g[verify membership.join-silent] g[verify gossip.least-rate]
it.each([
  ['a first packet that comes late begins the payload', 'start', [0, 0, 0, 0, 900], 5],
  ['a few bytes a second do not begin it', 'start', [50, 50, 50, 50, 50, 50, 50], null],
  ['bytes that a lost packet held back make up for the stall', 'rest', [0, 0, 0, 0, 2_500], 5],
  ['less than the least rate is no progress', 'rest', [499, 499, 499, 499, 499], null],
] as const)('%s', (_title, part, bytesOfSeconds, second) => {
  expect(secondOfProgress(part, bytesOfSeconds)).toBe(second);
});
