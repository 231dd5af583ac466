/** The check `secret-only-for-readers` finds nothing in a sound grove, and finds planted mistakes. */
import { describe, expect, it } from 'vitest';
import { type Plan, play } from '../../src/simulation/plan/index.ts';
import type { World } from '../../src/simulation/world/world.ts';

const plan: Plan = [
  { at: 0, do: 'secret', name: 'db-token', for: [1] },
  { at: 1_000, do: 'secret', name: 'smtp-password' },
  { at: 2_000, do: 'revoke', node: 3 },
  { at: 3_000, do: 'secret', name: 'smtp-password' },
  { at: 4_000, do: 'secret', name: 'db-token' },
];

function found(prepare: (world: World) => void = () => {}): readonly string[] {
  const { world, violations } = play({ seed: 5, nodes: 4, plan, prepare });
  world.close();
  return violations.map(({ check, detail }) => `${check}: ${detail}`);
}

// g[verify secret.only-for-readers]
describe('secret-only-for-readers', () => {
  it('finds nothing in a world without a mistake', () => {
    expect(found()).toEqual([]);
  });

  it('reports a new value that forgets the readers of the old one', () => {
    const forgetReaders = ({ leader }: World) => {
      const set = leader.setSecret.bind(leader);
      leader.setSecret = (change, value) =>
        set(change.kind === 'secret' ? { ...change, keepsReaders: false } : change, value);
    };
    expect(found(forgetReaders)).toEqual(['secret-only-for-readers: n2 can open db-token in version 6']);
  });

  it('reports a grove key that stays the same after a removal', () => {
    const repeatKeys = (world: World) => {
      world.mistakes = {
        ports: (_node, ports) => {
          const bytes = (length: number) => new Uint8Array(length).fill(7);
          return {
            ...ports,
            random: new Proxy(ports.random, {
              get: (random, name) => (name === 'bytes' ? bytes : Reflect.get(random, name).bind(random)),
            }),
          };
        },
      };
    };
    expect(found(repeatKeys)).toContain('secret-only-for-readers: n3 can open smtp-password in version 5');
  });
});
