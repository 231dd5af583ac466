/**
 * Plants one bug into each simulated world (in a disk, a link, a signer, a clock or a step of a machine) and
 * shows that the matching check reports it. A check that never fails proves nothing.
 */

import { describe, expect, it } from 'vitest';
import { enqueueActions } from 'xstate';
import { reportsActor as reports } from '../../actors/gossip/reports-actor.ts';
import { providedSupervisor } from '../../actors/provide.ts';
import type { DeployStore } from '../../src/deploy/ports.ts';
import { openDeployStore } from '../../src/deploy/store/index.ts';
import type { Clock, Link, LinkTransport } from '../../src/node/ports/index.ts';
import { reportsComeInTime } from '../../src/simulation/checks/reports-come-in-time.ts';
import { type Plan, type PlayOptions, play } from '../../src/simulation/plan/index.ts';
import { scriptOf } from '../../src/simulation/scenarios/play-scenario.ts';
import { relaysDie } from '../../src/simulation/scenarios/relays.ts';
import { SeededRandom } from '../../src/simulation/world/seeded-random.ts';
import type { Mistakes, SimulatedNode } from '../../src/simulation/world/simulated-node.ts';
import type { World } from '../../src/simulation/world/world.ts';
import { linkWith, withLinks, withLinksActor } from './planted-links.ts';

const publishes: Plan = [1, 2, 3].map((count) => ({ do: 'publish', value: `${count}`, at: count * 2_000 }));
const noPorts: Mistakes['ports'] = (_node, ports) => ports;

/** The names of the checks that found something. */
function found(options: Partial<PlayOptions> & { readonly mistakes?: Partial<Mistakes> }): string[] {
  const { mistakes = {}, ...rest } = options;
  const { world, violations } = play({
    seed: 5,
    nodes: 5,
    plan: publishes,
    violationsMax: 60,
    ...rest,
    prepare: (made) => {
      made.mistakes = { ports: noPorts, ...mistakes };
      rest.prepare?.(made);
    },
  });
  world.close();
  return [...new Set(violations.map(({ check }) => check))];
}

/** Changes the ports of one node and leaves the other nodes alone. */
function at(
  number: number,
  change: (ports: Parameters<Mistakes['ports']>[1], node: SimulatedNode) => ReturnType<Mistakes['ports']>,
): Partial<Mistakes> {
  return { ports: (node, ports) => (node.number === number ? change(ports, node) : ports) };
}

describe('the checks find nothing', () => {
  it('in a world without a mistake', () => {
    expect(found({})).toEqual([]);
  });

  it('at a node that dies in the step in which it stored other members', () => {
    const plan: Plan = [
      { do: 'crash', node: 3, point: 'after-commit', at: 0 },
      { do: 'revoke', node: 4, at: 100 },
    ];
    expect(found({ plan })).toEqual([]);
  });
});

describe('seq-never-falls reports', () => {
  it('a disk that loses a committed payload', () => {
    let image: Uint8Array | null = null;
    const prepare = (world: World) => {
      const node = world.node(2);
      world.later(150_000, () => {
        image = node.store.image();
        world.publish('lost');
      });
      world.later(155_000, () => {
        node.crash();
        node.store.close();
        node.store = openDeployStore({
          directory: ':memory:',
          payloadCells: world.shared.cells,
          ...(image === null ? {} : { image }),
        });
        node.start();
      });
    };
    expect(found({ prepare, plan: [{ do: 'mend', at: 200_000 }] })).toContain('seq-never-falls');
  });
});

describe('a payload that the leader did not sign is found', () => {
  it('when a node takes any signature for good', () => {
    const plan: Plan = [{ do: 'lie', node: 1, how: 'forge', at: 0 }, ...publishes];
    const mistakes = at(2, (ports) => ({ ...ports, signer: { ...ports.signer, verify: () => true } }));
    expect(found({ plan, mistakes })).toContain('applied-is-verified');
  });
});

describe('a report that its author did not make, or made long ago, is found', () => {
  const plan: Plan = [{ do: 'lie', node: 1, how: 'misreport', at: 0 }, ...publishes];

  it('when a node takes any signature for good', () => {
    expect(found({ plan })).toEqual([]);
    const mistakes = at(2, (ports) => ({ ...ports, signer: { ...ports.signer, verify: () => true } }));
    expect(found({ plan, mistakes })).toContain('reports-are-genuine');
  });

  it('when nodes accept an older report in place of a newer one', () => {
    const careless = Object.create(reports, {
      transition: {
        value: (...[snapshot, event, scope]: Parameters<typeof reports.transition>) => {
          const { known, membership } = snapshot.context;
          if (!event.type.startsWith('reports.')) return reports.transition(snapshot, event, scope);
          // Nodes forward each new report of the leader over all links: without this comparison it would
          // circulate for ever.
          const leader = membership?.leaderFingerprint ?? '';
          const kept = known.filter((author) => author === leader);
          const context = { ...snapshot.context, known: kept };
          const next = reports.transition({ ...snapshot, context } as typeof snapshot, event, scope);
          return { ...next, context: { ...next.context, known: known.with(next.context.known) } };
        },
      },
    });
    const supervisor = providedSupervisor.provide({ actors: { reports: careless } });
    expect(found({ plan, mistakes: { supervisor } })).toContain('reports-are-genuine');
  });
});

describe('a leader that does not hear from members in time is found', () => {
  const { plan } = scriptOf(relaysDie, 4);

  it('when nobody looks whether a neighbour handed reports on', () => {
    const trusting = Object.create(reports, {
      transition: {
        value: (...[snapshot, event, scope]: Parameters<typeof reports.transition>) =>
          event.type === 'watch.due' ? snapshot : reports.transition(snapshot, event, scope),
      },
    });
    const supervisor = providedSupervisor.provide({ actors: { reports: trusting } });
    expect(found({ nodes: relaysDie.nodes, plan, mistakes: { supervisor } })).toContain(reportsComeInTime);
  });
});

describe('trust that does not follow the members is found', () => {
  it('a trust gate that ignores later membership changes', () => {
    const plan: Plan = [...publishes, { do: 'revoke', node: 3, at: 8_000 }];
    const mistakes = at(1, (ports) => {
      let isSet = 0;
      const { transport } = ports;
      const setTrust: LinkTransport['setTrust'] = (judge) => {
        isSet += 1;
        if (isSet <= 1) transport.setTrust(judge);
      };
      return { ...ports, transport: { ...withLinks(transport, (link) => link), setTrust } };
    });
    expect(found({ plan, mistakes })).toContain('trust-is-membership');
  });
});

describe('a link that stays open to a removed member is found', () => {
  it('when closing a link does nothing', () => {
    const plan: Plan = [...publishes, { do: 'revoke', node: 3, at: 8_000 }];
    const open = (link: Link) => linkWith(link, { close: () => {} });
    const mistakes: Partial<Mistakes> = {
      ports: (_node, ports) => {
        const transport = withLinks(ports.transport, open);
        // A gate that lets removed members in, so that it does not close their links either.
        return {
          ...ports,
          transport: { ...transport, setTrust: () => ports.transport.setTrust(() => null) },
        };
      },
    };
    expect(found({ plan, mistakes })).toContain('revoked-links-close');
  });
});

describe('two contents of one number are found', () => {
  it('when a leader loses a number and signs it again', () => {
    const prepare = (world: World) => {
      let image: Uint8Array | null = null;
      world.later(150_000, () => {
        image = world.leader.store.image();
        world.publish('the first');
      });
      world.later(155_000, () => {
        world.leader.crash();
        world.leader.store = openDeployStore({
          directory: ':memory:',
          payloadCells: world.shared.cells,
          ...(image === null ? {} : { image }),
        });
        // It meets nobody before it publishes.
        world.network.cut((from, to) => from === 0 || to === 0);
        world.leader.start();
      });
      world.later(156_000, () => world.publish('the second'));
    };
    const plan: Plan = [{ do: 'mend', at: 400_000 }];
    expect(found({ prepare, plan })).toContain('one-content-per-number');
  });

  it('when a leader does not flush what it publishes, and loses power together with its members', () => {
    const nodes = [0, 1, 2, 3, 4];
    const plan: Plan = [
      { do: 'publish', value: 'the first', at: 0 },
      { do: 'power-cut', nodes, at: 500 },
      ...nodes.map((node) => ({ do: 'start' as const, node, at: 1_000 })),
      { do: 'publish', value: 'the second', at: 20_000 },
    ];
    const mistakes = at(0, (ports) => {
      const { store } = ports;
      return { ...ports, store: { ...store, commitPayload: store.commitPayloadUnflushed } };
    });
    expect(found({ plan })).toEqual([]);
    expect(found({ plan, mistakes })).toContain('one-content-per-number');
  });

  it('a supervisor that detects a fork and reports no event', () => {
    const plan: Plan = [{ do: 'lie', node: 0, how: 'fork', at: 0 }, ...publishes];
    const supervisor = providedSupervisor.provide({ actions: { reportFork: () => {} } });
    expect(found({ plan })).toEqual([]);
    expect(found({ plan, mistakes: { supervisor } })).toContain('one-content-per-number');
  });
});

describe('a member left behind is found', () => {
  it('when no payload passes over its links', () => {
    const deaf = (link: Link) =>
      linkWith(link, {
        open: (handler) =>
          link.open({
            line: (bytes) => {
              if (!Buffer.from(bytes).includes('"type":"version"')) handler.line(bytes);
            },
            malformed: (detail) => handler.malformed(detail),
            drained: () => handler.drained?.(),
            closed: (end) => handler.closed(end),
          }),
      });
    const mistakes = at(3, (ports) => ({ ...ports, transport: withLinks(ports.transport, deaf) }));
    expect(found({ mistakes })).toContain('everybody-current');
  });
});

describe('a claim without a payload on the disk is found', () => {
  it('a store that acknowledges a write without writing', () => {
    const mistakes = at(2, (ports) => {
      const store: DeployStore = { ...ports.store, commitPayloadUnflushed: () => {} };
      return { ...ports, store };
    });
    expect(found({ mistakes })).toContain('claims-are-stored');
  });
});

describe('a request nobody answers is found', () => {
  it('when the naming of a standby is not settled', () => {
    const supervisor = providedSupervisor.provide({
      actions: { followPublished: enqueueActions(({ enqueue }) => enqueue('takePublished')) },
    });
    const plan: Plan = [{ do: 'standby', node: 2, at: 500 }];
    expect(found({ mistakes: { supervisor }, plan })).toContain('requests-are-answered');
  });
});

describe('the check for failed nodes reports', () => {
  it('a store method that throws', () => {
    const broken = () => {
      throw new Error('a mistake of ours');
    };
    const mistakes = at(2, (ports) => {
      const store: DeployStore = { ...ports.store, commitPayloadUnflushed: broken };
      return { ...ports, store };
    });
    const plan: Plan = Array.from({ length: 12 }, (_, count) => ({
      do: 'publish',
      value: `${count}`,
      at: count * 500,
    }));
    expect(found({ mistakes, plan })).toEqual(expect.arrayContaining(['no-actor-fails', 'node-goes-on']));
  });
});

describe('what leaks is found', () => {
  it('a links actor that keeps closed links in its context', () => {
    const plan: Plan = [...publishes, { do: 'break-links', share: 1, at: 8_000 }];
    const supervisor = withLinksActor({ actions: { hearFarewell: () => {} } });
    expect(found({ plan, mistakes: { supervisor } })).toContain('nothing-leaks');
  });

  it('when each dial leaves a timer behind', () => {
    const plan: Plan = [2, 4, 6, 8].map((count) => ({ do: 'break-links', share: 1, at: count * 1_000 }));
    const mistakes = at(1, (ports) => {
      const clock: Clock = ports.clock;
      const transport: LinkTransport = {
        ...withLinks(ports.transport, (link) => link),
        dial: (target, handler) => {
          for (let count = 0; count < 8; count += 1) clock.setTimeout(() => {}, 3_600_000);
          return ports.transport.dial(target, handler);
        },
      };
      return { ...ports, transport };
    });
    expect(found({ plan, mistakes })).toContain('nothing-leaks');
  });

  it('when a node forgets its links without closing them', () => {
    const plan: Plan = [...publishes, { do: 'leave', node: 1, at: 8_000 }];
    const open = (link: Link) => linkWith(link, { close: () => {} });
    const mistakes = at(1, (ports) => {
      const transport = withLinks(ports.transport, open);
      return { ...ports, transport: { ...transport, setTrust: () => ports.transport.setTrust(() => null) } };
    });
    expect(found({ plan, mistakes })).toContain('nothing-leaks');
  });
});

describe('randomness of a world', () => {
  it('has a stream for each use', () => {
    const [one, again, other] = ['a', 'a', 'b'].map((use) => new SeededRandom(3, use).uint32());
    expect(again).toBe(one);
    expect(other).not.toBe(one);
  });
});
