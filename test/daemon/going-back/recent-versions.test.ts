/** A revert reads from the disk only those versions that the leader cannot rebuild in memory. */
// g[verify taken-back.passed-over]
import { expect, it, onTestFinished, vi } from 'vitest';
import { reversePatchBytesMax, reversePatchesMax } from '../../../actors/payloads/reverse-patches.ts';
import { storedPayload } from '../../../actors/payloads/stored-history.ts';
import { passedOver } from '../../../src/deploy/operate/going-back/passed-over.ts';
import { recentVersions } from '../../../src/deploy/operate/going-back/recent-versions.ts';
import { stateOfText } from '../../../src/node/protocol/index.ts';
import { groveOf, type OperatedNode, payloadOf, restarted } from '../secret-nodes.ts';

async function leaderWithPrice() {
  const [office = expect.unreachable()] = await groveOf();
  await office.run('invite', 'ab'.repeat(32), 'shop');
  await office.run('set', 'price', '100');
  return { office, target: payloadOf(office).seq };
}

/** The states that a revert passes over, and the versions that it reads, counted from `target`. */
async function walk(leader: OperatedNode, target: number) {
  const earlier = storedPayload(leader.served.store, target) ?? expect.unreachable();
  const spy = vi.spyOn(leader.served.store, 'payloadBeside').mockClear();
  onTestFinished(() => spy.mockRestore());
  const recent = await recentVersions(leader.served, target);
  const scope = { earlier, recent, current: payloadOf(leader), names: undefined, isMeant: () => true };
  const { states } = await passedOver(leader.served, { ...scope, withSecrets: true, withGroups: true }, {});
  return { states, read: spy.mock.calls.map(([seq]) => seq - target).sort((one, other) => one - other) };
}

it('reads no version that this leader has published, and finds the same states on the disk after a restart', async () => {
  const { office, target } = await leaderWithPrice();
  const lines = [
    'set price 9€',
    'group add north shop',
    'set town Ōtaki --on north',
    'set price 7 --on shop',
    `invite ${'cd'.repeat(32)} shop --replace`,
    'unset price',
    'set price 80',
  ];
  for (const line of lines) await office.run(...line.split(' '));
  const fromMemory = await walk(office, target);
  expect(fromMemory.read).toEqual([]);
  expect(fromMemory.states).toContainEqual({ name: 'price', was: stateOfText('9€') });
  expect(await walk(await restarted(office), target)).toEqual({ ...fromMemory, read: [1, 2, 3, 4, 5, 6] });
});

it('reads the versions that are older than the patches in memory', async () => {
  const { office, target } = await leaderWithPrice();
  for (let price = 0; price < reversePatchesMax + 3; price += 1) await office.run('set', 'price', `${price}`);
  const { states, read } = await walk(office, target);
  expect(read).toEqual([1, 2]);
  expect(states).toHaveLength(reversePatchesMax + 2);
});

it('keeps no patch of a version that adds or removes much text', async () => {
  const { office, target } = await leaderWithPrice();
  await office.run('set', 'price', '1');
  await office.run('set', 'menu', 'x'.repeat(reversePatchBytesMax));
  await office.run('set', 'price', '2');
  expect((await walk(office, target)).read).toEqual([1]);
  await office.run('unset', 'menu');
  await office.run('set', 'price', '3');
  expect((await walk(office, target)).read).toEqual([1, 2, 3]);
});

it('reverts to a recent version without reading any version', async () => {
  const { office, target } = await leaderWithPrice();
  for (const price of ['1', '2']) await office.run('set', 'price', price);
  const reads = (['payloadAt', 'payloadBeside'] as const).map((name) => vi.spyOn(office.served.store, name));
  await office.run('revert', String(target));
  expect(reads.flatMap(({ mock }) => mock.calls.map(([seq]) => seq))).toEqual([]);
  expect(payloadOf(office).params).toMatchObject([{ name: 'price', value: '100' }]);
});

it('rebuilds no version that the history has under another signature', async () => {
  const { office, target } = await leaderWithPrice();
  for (const price of ['1', '2']) await office.run('set', 'price', price);
  const { store } = office.served;
  const heads = store.historyHeads({ limit: 3, beforeSeq: target + 3 });
  vi.spyOn(store, 'historyHeads').mockReturnValue(
    heads.map((head) => (head.seq === target ? { ...head, signature: 'ab'.repeat(64) } : head)),
  );
  expect([...(await recentVersions(office.served, target)).keys()]).toEqual([target + 1]);
});
