/** What large settings cost a member on a slow or metered line. */
import { expect, it, onTestFinished } from 'vitest';
import { carryOut } from '../../src/simulation/plan/action.ts';
import { play } from '../../src/simulation/plan/index.ts';
import { at, second } from '../../src/simulation/scenarios/steps.ts';
import { following } from '../../src/simulation/scenarios/trials.ts';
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

// g[verify payload.patch]
it('a trial of one short value beside 150 KB of settings costs a site under 5 KB until its promotion', () => {
  const [canary, bystander] = [2, 3];
  const sites = [canary, bystander];
  const large = ['about', 'motd', 'zones'].map((name) => ({ name, value: 'x'.repeat(50_000) }));
  const plan = [
    ...at(0, { do: 'settings', set: [...large, { name: 'greeting', value: 'old' }] }),
    ...sites.flatMap((node) => following(node, { app: 'web', params: ['greeting'], confirms: true })),
  ];
  const { world } = play({ seed: 1, nodes: 4, sites: { hubs: [1], metered: [bystander] }, plan });
  onTestFinished(() => world.close());
  const { bytesReceived, bytesSent } = world.traffic;
  expect(bytesReceived[bystander]).toBeGreaterThan(150_000);
  world.traffic.reset();
  const set = [{ name: 'greeting', value: 'new' }];
  const trial = { nodes: [canary], bakeSeconds: 7, promotes: true };
  carryOut(world, { at: 0, do: 'settings', set, try: trial });
  const greetings = () => sites.map((node) => world.node(node).programs.told.get('web')?.greeting);
  world.run(2 * second);
  expect(greetings()).toEqual(['new', 'old']);
  expect(world.runUntil(() => greetings().every((value) => value === 'new'), 60 * second)).toBe(true);
  world.run(2 * second);
  for (const site of sites) expect(Number(bytesReceived[site]) + Number(bytesSent[site])).toBeLessThan(5_000);
});
