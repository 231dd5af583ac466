/**
 * The check `removed-stays-out` finds planted mistakes. The library of scenarios plays the same grove without
 * one.
 */
import { expect, it } from 'vitest';
import { noteGreeted, welcomePeer } from '../../machines/links/link-steps.ts';
import { on } from '../../machines/links/links-machine.ts';
import { chain } from '../../machines/step.ts';
import type { Link } from '../../src/node/ports/index.ts';
import { closeCodes, encodeMessage } from '../../src/node/protocol/index.ts';
import { play } from '../../src/simulation/plan/index.ts';
import { playScenario } from '../../src/simulation/scenarios/play-scenario.ts';
import { patientThief, removedAsksOn } from '../../src/simulation/scenarios/removals.ts';
import { at, second } from '../../src/simulation/scenarios/steps.ts';
import type { Mistakes } from '../../src/simulation/world/simulated-node.ts';
import { variations } from '../long-run.ts';
import { linkWith, withLinks, withLinksActor } from './planted-links.ts';

/** What the check says of a grove whose links actors do this when a peer greets. */
function found(welcome: typeof welcomePeer): string {
  const supervisor = withLinksActor({
    actions: { welcomePeer: on('peer.greeted', chain(noteGreeted, welcome)) },
  });
  return foundWith({ ports: (_node, ports) => ports, supervisor });
}

function foundWith(mistakes: Mistakes): string {
  const { world, violations } = playScenario(removedAsksOn, {
    seed: 1,
    nodes: 6,
    prepare: (made) => {
      made.mistakes = mistakes;
    },
  });
  world.close();
  return violations
    .flatMap(({ check, detail }) => (check === 'removed-stays-out' ? [detail] : []))
    .join('\n');
}

// g[verify removal.sent-nothing-else]
it('finds a member that sends the payload in force to a removed node that lies', () => {
  const details = found((context, event) => {
    const step = welcomePeer(context, event);
    const { linkId } = event;
    const { version } = context.membership ?? {};
    if (
      version === undefined ||
      !step.effects.some((effect) => effect.do === 'peer' && effect.event.type === 'peer.retire')
    )
      return step;
    // Without `isFormer` the tree believes a peer that claims the version before.
    return {
      ...step,
      effects: [{ do: 'tree', event: { type: 'link.revoked', linkId, version } }, ...step.effects],
    };
  });
  expect(details).toMatch(/sent n4 payload \d+, which is later than its removal/);
});

it('finds a member that tells a removed node addresses', () => {
  const talkative = (link: Link) =>
    linkWith(link, {
      close: (code, reason) => {
        if (code === closeCodes.revoked) link.send(encodeMessage({ type: 'peers', entries: [] }));
        link.close(code, reason);
      },
    });
  const details = foundWith({
    ports: (_node, ports) => ({ ...ports, transport: withLinks(ports.transport, talkative) }),
  });
  expect(details).toMatch(/sent peers to n[345]/);
});

// g[verify removal.sent-nothing-else]
it('a later version is not taken for the removal where a restored leader has published the number before it', () => {
  const plan = [
    ...at(0, { do: 'stop', node: 3 }),
    ...at(second, { do: 'recovery-key' }),
    ...at(
      2 * second,
      { do: 'backup', node: 0 },
      { do: 'revoke', node: 3 },
      { do: 'publish', value: 'after the removal' },
    ),
    ...at(4 * second, { do: 'crash', node: 0 }, { do: 'restore', node: 0 }),
    ...at(
      5 * second,
      { do: 'partition', parts: [[0, 3]] },
      { do: 'start', node: 0 },
      { do: 'start', node: 3 },
    ),
    ...at(40 * second, { do: 'publish', value: 'alone' }),
    ...at(45 * second, { do: 'mend' }),
  ];
  const { world, violations } = play({ seed: 1, nodes: 4, plan });
  const values = world
    .node(3)
    .store.params()
    .map(({ value }) => value);
  const held = world.node(3).onDisk?.seq;
  world.close();
  expect({ violations, values, held }).toEqual({ violations: [], values: ['alone'], held: 3 });
});

it.each(variations(2, 3, 4, 5))(
  'neither the thief nor its standby leads after the recovery, with the seed %i',
  (seed) => {
    const { world, violations } = playScenario(patientThief, { seed, nodes: 6 });
    expect([violations, world.leader.name]).toEqual([[], 'n3']);
    world.close();
  },
);
