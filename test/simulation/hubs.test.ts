/**
 * Groves behind NAT: links stay, changes arrive, and idle members are quiet. The field bench plays a thousand
 * members.
 */

import { describe, expect, it, onTestFinished } from 'vitest';
import { bookOf } from '../../actors/address-book.ts';
import { waitingPayloadsMax } from '../../actors/links/send-slots.ts';
import { verdictsOf } from '../../src/deploy/rollouts/actors/member-verdicts.ts';
import { hasAnswered } from '../../src/node/protocol/index.ts';
import { standardChecks } from '../../src/simulation/checks/index.ts';
import { reachable } from '../../src/simulation/checks/reports-come-in-time.ts';
import { partition } from '../../src/simulation/world/conditions.ts';
import type { SimulatedNode } from '../../src/simulation/world/simulated-node.ts';
import { World, type WorldOptions } from '../../src/simulation/world/world.ts';
import { variations } from '../long-run.ts';

const minute = 60_000;

function started(options: Omit<WorldOptions, 'seed'>, forMs = 2 * minute): World {
  const world = new World({ seed: 1, checks: standardChecks(), ...options });
  onTestFinished(() => world.close());
  world.startAll();
  world.run(forMs);
  return world;
}

const linksOf = ({ process }: SimulatedNode) => process?.transport.links.size ?? 0;
const isWhole = (world: World) => reachable(world).size === world.running.length - 1;

/** Megabytes a day of each node, from one idle hour. */
function idleCosts(world: World): (node: number) => number {
  world.network.ipBytes().reset();
  world.run(60 * minute);
  const bytes = world.network.ipBytes();
  return (node) => (Object.values(bytes.of(node)).reduce((sum, count) => sum + count) * 24) / 1e6;
}

function expectChangeWithin(world: World, latencies: number): void {
  world.publish(`at ${world.time.now}`);
  world.run(latencies * world.network.conditions.latencyMs);
  expect(world.running.filter(({ version }) => version?.seq !== world.leader.version?.seq).length).toBe(0);
  expect(world.violations).toEqual([]);
}

describe('behind one hub', () => {
  // g[verify dial.dependants] g[verify dial.allowance]
  it('no member loses its link, and an idle one costs under 3 MB a day', () => {
    const world = started({ nodes: 16, sites: { hubs: [1] } }, 5 * minute);
    const costOf = idleCosts(world);
    expect(world.events.get('grove.peer-disconnected')).toBeUndefined();
    expect(Math.max(...[0, 2, 3, 4, 5, 6, 7].map(costOf))).toBeLessThan(3);
    expectChangeWithin(world, 6);
  });

  // g[verify hint.no-mappings]
  it('only the hub counts as reached, also after its restart', () => {
    const world = started({ nodes: 16, sites: { hubs: [1] } }, 5 * minute);
    const reachedByAnybody = () => {
      const books = world.running.flatMap(({ process }) =>
        process === null ? [] : [bookOf(process.system.supervisor.getSnapshot())],
      );
      const reached = world.nodes.filter((node) => books.some((book) => hasAnswered(book[node.fingerprint])));
      return reached.map(({ number }) => number);
    };
    expect(reachedByAnybody()).toEqual([1]);
    world.node(1).crash();
    world.run(1_000);
    world.node(1).start();
    world.run(5 * minute);
    expect(reachedByAnybody()).toEqual([1]);
  });

  it('links break when the NAT forgets a mapping between two keep-alives', () => {
    const world = started({ nodes: 3, sites: { hubs: [1], mappingMs: 10_000 } }, minute);
    expect(world.events.get('grove.peer-disconnected')).toBeGreaterThan(0);
  });

  // g[verify dial.worked]
  it.each([1_000, 10 * minute])(
    'all are linked within a minute of its start, after %i ms without it',
    (downMs) => {
      const world = started({ nodes: 10, sites: { hubs: [1], metered: [2, 3] } });
      world.node(1).crash();
      world.run(downMs);
      world.node(1).start();
      expect(world.runUntil(() => isWhole(world), minute)).toBe(true);
    },
  );

  // g[verify report.lost-in-turn]
  it('the leader knows of all twenty members that vanish at once, and of the one that comes back', () => {
    const world = started({ nodes: 24, sites: { hubs: [1] } }, 30_000);
    const off = () => {
      const { process } = world.leader;
      const verdicts = process === null ? null : verdictsOf(process.system, process.clock);
      return verdicts?.members.filter(({ verdict }) => verdict.state === 'off').length;
    };
    for (const node of world.nodes.slice(4)) node.crash();
    world.run(45_000);
    expect(off()).toBe(20);
    world.node(4).start();
    world.run(15_000);
    expect(off()).toBe(19);
  });

  // g[verify gossip.send-slots]
  it('at most 32 whole payloads wait in its send buffers, and all members get theirs', () => {
    const world = new World({ seed: 1, nodes: 45, sites: { hubs: [0] }, conditions: { bytesPerMs: 2_000 } });
    onTestFinished(() => world.close());
    // Two changes before the members start, so that each has to catch up with a long line.
    world.leader.start();
    for (const name of ['one', 'two']) {
      const set = [{ name, kind: 'text' as const, value: name.repeat(20_000) }];
      world.leader.change({ kind: 'params', set, unset: [] }, () => {}, true);
      world.run(100);
    }
    world.startAll(10);
    let most = 0;
    const hasArrived = () => {
      const links = [...(world.leader.process?.transport.links ?? [])];
      most = Math.max(most, links.filter(({ waitingBytes }) => waitingBytes > 0).length);
      return world.nodes.every(({ version }) => version?.seq === 3);
    };
    expect(world.runUntil(hasArrived, 20_000, 20)).toBe(true);
    expect(most).toBe(waitingPayloadsMax);
  });
});

describe('behind two hubs', () => {
  // g[verify hint.marks] g[verify gossip.patch-first]
  it('a change takes six latencies at most, and all are linked within two minutes when the first hub dies', () => {
    // With this filler the payload is long, as that of a thousand members is.
    const world = started(
      { nodes: 30, fillerBytes: 9_000, sites: { hubs: [1, 2], metered: [3, 4] } },
      minute,
    );
    expectChangeWithin(world, 6);
    world.node(1).crash();
    expect(world.runUntil(() => isWhole(world), 2 * minute, 1_000)).toBe(true);
    world.run(10_000);
    expectChangeWithin(world, 6);
  });

  // g[verify dial.find-hubs]
  it('members link with a second hub that joined by dialling, after they spent their failed dials on each other', () => {
    const world = new World({ seed: 1, nodes: 16, checks: standardChecks(), sites: { hubs: [1, 2] } });
    onTestFinished(() => world.close());
    for (const node of world.nodes) if (node.number !== 2) node.start();
    world.run(10 * minute);
    world.node(2).start();
    world.run(10_000);
    expect(linksOf(world.node(2))).toBe(15);
  });

  // g[verify dial.cut-off]
  it('the grove grows together after an hour in which each hub had its own members', () => {
    const world = started({ nodes: 8, sites: { hubs: [1, 2] } });
    world.network.cut(partition((node) => (node === 0 ? 1 : node % 2)));
    world.run(60 * minute);
    expect(isWhole(world)).toBe(false);
    world.network.mendAll();
    expect(world.runUntil(() => isWhole(world), 6 * minute, 1_000)).toBe(true);
  });
});

describe('where all reach all', () => {
  // g[verify dial.metered] g[verify hint.metered]
  it.each(variations(7, 12))(
    'a metered member of %i keeps one link for under 2.5 MB a day, and others cost under 15',
    (nodes) => {
      const metered = [3, 4, 5];
      const unmarked: string[] = [];
      const hears = {
        name: 'metered',
        received: (_world, { host, fingerprint: sender }, message) => {
          if (message.type !== 'peers' || !metered.includes(host.node)) return;
          unmarked.push(
            ...message.entries.flatMap(({ fingerprint, dialled }) =>
              dialled || fingerprint === sender ? [] : [fingerprint],
            ),
          );
        },
      } satisfies NonNullable<WorldOptions['checks']>[number];
      const world = started({ nodes, sites: { metered }, checks: [hears] }, 5 * minute);
      const costOf = idleCosts(world);
      expect(metered.map((node) => linksOf(world.node(node)))).toEqual([1, 1, 1]);
      expect(Math.max(...metered.map(costOf))).toBeLessThan(2.5);
      expect(Math.max(...[1, 2, 6].map(costOf))).toBeLessThan(15);
      expect(unmarked).toEqual([]);
      expectChangeWithin(world, 6);
    },
  );
});
