/** Long lines on the simulated network, which arrive in parts. */
import { expect, it, onTestFinished } from 'vitest';
import { type Check, World } from '../../src/simulation/world/world.ts';

// g[verify gossip.ask-one]
it('a member that catches up on 150 KB at 128 kbit/s gets one copy, although five peers offer it', () => {
  let copies = 0;
  const counter: Check = {
    name: 'copies',
    received: (_world, { host }, { type }) => {
      if (host.node === 5 && type === 'version') copies += 1;
    },
  };
  const world = new World({ seed: 1, nodes: 6, fillerBytes: 50_000, checks: [counter] });
  onTestFinished(() => world.close());
  world.startAll();
  world.run(30_000);
  world.node(5).crash();
  for (const name of ['one', 'two']) {
    const set = [{ name, kind: 'text' as const, value: 'x'.repeat(50_000) }];
    world.leader.change({ kind: 'params', set, unset: [] }, () => {}, true);
    world.run(30_000);
  }
  world.network.conditions = { ...world.network.conditions, bytesPerMs: 16 };
  world.node(5).start();
  world.run(60_000);
  expect([world.node(5).version?.seq, copies]).toEqual([3, 1]);
});
