/** Finding an earlier commit in the history of a real leader, and going back to it. */
import { join } from 'node:path';
import Database from 'better-sqlite3';
import { expect, it, vi } from 'vitest';
import { ctl } from '../cli/ctl.ts';
import { expectToFollow, groveOf, type OperatedNode, payloadOf, restarted } from '../daemon/secret-nodes.ts';

it('a revert to the beginning of a promoted trial names the promotion before anything else', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  const { seq } = await leader.json('set', 'day', 'Monday');
  await leader.run('set', 'day', 'Tuesday', '--try-on', '1', '--bake', '0', '--promote', '--wait');
  const promotion = payloadOf(leader).seq;
  await leader.run('set', 'day', 'Wednesday');
  const printed: string[] = [];
  const print = (text: string) => void printed.push(text);
  await ctl(['--data-dir', leader.dataDir, 'revert', String(seq + 1)], { onStdout: print, onStderr: print });
  expect(printed[0]).toContain(`\`seedling-ctl revert ${promotion}\``);
  expect(await leader.json('revert', String(promotion))).not.toHaveProperty('promoted_seq');
  expect(await leader.json('get', 'day')).toMatchObject({ value: 'Tuesday' });
});

it('the history shows a long value by its size, and its lines for one param', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  await leader.run('set', 'banner', 'kia ora\n'.repeat(30));
  const shown = async (...words: string[]) =>
    (await ctl(['--data-dir', leader.dataDir, 'history', ...words], { terminal: true })).stdout;
  expect(await shown()).toContain('+ banner = (30 lines, 240 bytes)\n');
  expect(await shown('banner')).toContain('kia ora');
  expect(await leader.run('history')).not.toContain('kia ora');
});

it('the history of a param counts its own changes, and says when older ones exist', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  const set = (name: string, value: string) => leader.request('/grove/params/set', { name, value });
  for (const value of ['one', 'two', 'three']) await set('day', value);
  for (let count = 0; count < 21; count += 1) await set('count', String(count));
  const all = await leader.run('history', 'day');
  expect(all.match(/^version/gm)).toHaveLength(3);
  expect(all).not.toContain('older');
  const two = await leader.run('history', 'day', '--limit', '2');
  expect(two.match(/^version/gm)).toHaveLength(2);
  const [, advice = ''] = /older changes exist: `seedling-ctl (.*)`/.exec(two) ?? [];
  expect(await leader.run(...advice.split(' '))).toMatch(/^version 2 .*one/s);
});

// g[verify store.scopes]
it('the history of a param reads no version that has changed only others', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  const set = (name: string, value: string) => leader.request('/grove/params/set', { name, value });
  await set('day', 'one');
  for (let count = 0; count < 20; count += 1) await set('count', String(count));
  const reads = vi.spyOn(leader.served.store, 'history');
  expect(await leader.json('history', 'day')).toMatchObject([{ seq: 2 }]);
  expect(reads.mock.calls.length).toBeGreaterThan(0);
  expect(reads.mock.calls.length).toBeLessThan(10);
});

it('the history of a param lists the change of a damaged version with the next one', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  for (const [value, name] of ['day', 'count', 'day', 'count', 'count', 'count'].entries())
    await leader.request('/grove/params/set', { name, value: String(value) });
  const database = new Database(join(leader.dataDir, 'grove.db'));
  database.exec('UPDATE grove_versions SET payload = zeroblob(100) WHERE seq = 4');
  database.close();
  expect(await leader.json('history', 'day')).toMatchObject([{ seq: 5 }, { seq: 2 }]);
});

// g[verify terms.numbers] g[verify store.publishers] g[verify store.messages]
it('lost versions keep their numbers, authors and messages to themselves', async () => {
  const [office, spare] = (await groveOf('spare')) as [OperatedNode, OperatedNode];
  await office.run('standby', 'add', 'spare');
  await office.run('set', 'day', 'Sunday');
  await expectToFollow(office, spare);
  await spare.close();
  const { seq } = await office.json('set', 'day', 'Monday', '--message', 'lost');
  await office.close();
  const leader = await restarted(spare);
  await leader.run('take-over');
  expect(
    await leader.request('/grove/params/set', { name: 'day', value: 'x', expect_seq: seq }),
  ).toMatchObject({ ok: false });
  expect((await leader.attempt('undo')).stderr).toContain(`undo ${seq - 1}`);
  const former = await restarted(office);
  await expectToFollow(leader, former);
  // A new message prunes the old ones.
  await leader.run('hand-over', 'office');
  await expect.poll(() => payloadOf(former).leader_fp).toBe(former.fingerprint);
  await former.run('set', 'day', 'Friday', '--message', 'new');
  const history: { seq: number; actor: unknown }[] = await former.json('history');
  expect(history.find((entry) => entry.seq === seq)).toMatchObject({
    message: 'lost',
    actor: { kind: 'ctl' },
  });
  expect(history.find((entry) => entry.seq === seq + 1_000)).toMatchObject({ actor: null });
});

// g[verify terms.numbers]
it('the advice of a revert reaches across the numbers that a takeover has left out', async () => {
  const [office, spare] = (await groveOf('spare')) as [OperatedNode, OperatedNode];
  await office.run('standby', 'add', 'spare');
  await office.run('set', 'day', 'Monday');
  const { seq: tried } = await office.json('set', 'day', 'Tuesday', '--try-on', 'spare');
  await expectToFollow(office, spare);
  await office.close();
  const { seq } = await spare.json('take-over', '--accept=leader-heard');
  expect(await spare.run('revert', String(seq), '--dry-run')).toContain(`\`revert ${tried}\``);
  const promotion = await spare.json('trial', 'promote', '--accept=not-passed');
  expect(await spare.json('revert', String(tried), '--dry-run')).toMatchObject({
    promoted_seq: promotion.seq,
  });
});
