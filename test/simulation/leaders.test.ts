/**
 * Changes of leaders with mistakes planted in the order of payloads. The checks find each one, because they
 * use their own order, derived from the written rules.
 */
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import type * as PayloadOrder from '../../src/node/protocol/payload/payload-order.ts';
import type { VersionId } from '../../src/node/protocol/types.ts';
import type { World } from '../../src/simulation/world/world.ts';

type CompareTermChains = typeof PayloadOrder.compareTermChains;
const planted = { order: null as ((real: CompareTermChains) => CompareTermChains) | null };
const orderModule = '../../src/node/protocol/payload/payload-order.ts';

let scenarioNamed: typeof import('../../src/simulation/scenarios/index.ts').scenarioNamed;
let playScenario: typeof import('../../src/simulation/scenarios/play-scenario.ts').playScenario;

// Other test files of this process have loaded the same modules: these here are loaded anew, and forgotten at
// the end.
beforeAll(async () => {
  vi.resetModules();
  vi.doMock(orderModule, async (original) => {
    const real = await original<typeof PayloadOrder>();
    const compareTermChains: CompareTermChains = (left, right) =>
      (planted.order === null ? real.compareTermChains : planted.order(real.compareTermChains))(left, right);
    const isSameTermChain = (left: VersionId, right: VersionId) =>
      compareTermChains(left.termChain, right.termChain) === 0;
    const isLater = (left: VersionId, right: VersionId) => {
      const byTerms = compareTermChains(left.termChain, right.termChain);
      return byTerms === 0 ? left.seq > right.seq : byTerms > 0;
    };
    return { ...real, compareTermChains, isSameTermChain, isLater };
  });
  ({ scenarioNamed } = await import('../../src/simulation/scenarios/index.ts'));
  ({ playScenario } = await import('../../src/simulation/scenarios/play-scenario.ts'));
});

afterAll(() => {
  vi.doUnmock(orderModule);
  vi.resetModules();
});

afterEach(() => {
  planted.order = null;
});

function found(name: string, seed: number, prepare: (world: World) => void = () => {}): string[] {
  const scenario = scenarioNamed(name);
  if (scenario === undefined) throw new Error(`there is no scenario ${name}`);
  const { world, violations } = playScenario(scenario, { seed, nodes: 6, prepare });
  world.close();
  return [...new Set(violations.map(({ check }) => check))];
}

describe('a grove whose leaders change', () => {
  // g[verify terms.removed]
  it('outlives a thief of the leader’s key who removes everybody', () => {
    expect(found('stolen-leader-key', 2)).toEqual([]);
  });
});

describe('a mistake in the order of payloads is found', () => {
  // g[verify terms.withdraw]
  it('when a node accepts a takeover with a withdrawn grant', () => {
    const withoutIssues = (line: string | undefined) => line?.replace(/\/\d+/g, '/1');
    planted.order = (real) => (left, right) => real(withoutIssues(left), withoutIssues(right));
    expect(found('grant-taken-back', 1)).toContain('seq-never-falls');
  });

  it('when two leaders stay for good, because the old one believes no grant', () => {
    const isGrant = (message: Uint8Array) => new TextDecoder().decode(message).startsWith('bes.grove/term/');
    const prepare = (world: World) => {
      world.mistakes = {
        ports: (node, ports) => {
          if (node.number !== 0) return ports;
          const { signer } = ports;
          const verify: typeof signer.verify = (signature, message, key) =>
            !isGrant(message) && signer.verify(signature, message, key);
          return { ...ports, signer: { ...signer, verify } };
        },
      };
    };
    expect(found('leader-both-sides', 1, prepare)).toContain('everybody-current');
  });

  it('when a node compares numbers only and returns to an older version', () => {
    planted.order = () => () => 0;
    expect(found('leader-both-sides', 3)).not.toEqual([]);
  });
});
