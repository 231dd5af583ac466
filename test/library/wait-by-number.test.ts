/** `wait({ seq })` and `rollout --seq` on real nodes: each gives the verdict of a wait on the answer. */
import { writeFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import * as z from 'zod';
import { connect } from '../../src/cli/library/index.ts';
import type { RequestOf } from '../../src/daemon/index.ts';
import type { Refusal, Result } from '../../src/node/protocol/types.ts';
import { temporaryDirectory } from '../cli/ctl.ts';
import { expectToFollow, groveOf, type OperatedNode, restarted } from '../daemon/secret-nodes.ts';

type Answer = Result<{ readonly seq: number }, Refusal>;

const exitCodes: Record<string, number> = { ok: 0, not_found: 1 };
const tried = { try_on: ['shop'], bake_secs: 1, promote: true };

async function shopGrove() {
  const [leader, shop] = (await groveOf('shop')) as [OperatedNode, OperatedNode];
  const set = (value: string, more: Partial<RequestOf<'/grove/params/set'>> = {}) =>
    leader.request('/grove/params/set', { name: 'limit', value, ...more });
  const first = await set('1');
  await shop.config({ limit: z.coerce.number().max(100) });
  await expectVerdict(leader, first, 'ok');
  return { leader, shop, set };
}

/** Asks `node` with the answer, with its number, and with a command. */
async function expectVerdict(node: OperatedNode, answer: Answer, code: string, timeoutMs = 60_000) {
  if (!answer.ok) throw new Error(answer.reason.message);
  const { seq } = answer.value;
  const [ofCommand, ...verdicts] = await Promise.all([
    node.attempt('--json', 'rollout', '--seq', `${seq}`, '--timeout', `${timeoutMs / 1_000}`),
    node.wait(answer, { timeoutMs }),
    node.wait({ seq }, { timeoutMs }),
  ]);
  expect(verdicts.map((verdict) => (verdict.ok ? 'ok' : verdict.reason.code))).toEqual([code, code]);
  expect(ofCommand.exitCode, ofCommand.stderr).toBe(exitCodes[code] ?? 4);
  if (code !== 'ok') expect(ofCommand.stderr + ofCommand.stdout).toContain(`"${code}"`);
}

it('judges a trial by the number of its beginning, also long after its end', async () => {
  const { leader, shop, set } = await shopGrove();
  const bad = await set('700', tried);
  await expectVerdict(leader, bad, 'trial_aborted');
  await expectVerdict(leader, await set('2', tried), 'ok');
  await expectVerdict(leader, bad, 'trial_aborted');
  await expectVerdict(shop, bad, 'trial_aborted');
}, 120_000);

it('judges only the change of that version, and what later requests have repeated', async () => {
  const { leader, set } = await shopGrove();
  const refused = await set('500');
  await expectVerdict(leader, refused, 'not_followed');
  await expectVerdict(leader, await set('hi', { name: 'motd' }), 'ok');
  const repeated = await set('500');
  await expectVerdict(leader, repeated, 'not_followed');
  await expectVerdict(leader, await set('2'), 'ok');
  await expectVerdict(leader, refused, 'not_followed');
}, 120_000);

it('fails a repeated unset while the program refuses it', async () => {
  const { leader } = await shopGrove();
  const unset = () => leader.request('/grove/params/apply', { unset: ['limit'], dry_run: false });
  await expectVerdict(leader, await unset(), 'not_followed');
  await leader.run('set', 'motd', 'hi', '--wait');
  await expectVerdict(leader, await unset(), 'not_followed');
  const { path, remove } = temporaryDirectory();
  onTestFinished(remove);
  writeFileSync(`${path}/settings.yaml`, 'unset: [limit]\n');
  expect((await leader.attempt('apply', `${path}/settings.yaml`, '--wait')).exitCode).toBe(4);
}, 120_000);

it('fails a repeated prune while the program refuses it, and not for a value that was never set', async () => {
  const { leader, shop } = await shopGrove();
  const set = [{ name: 'motd', value: 'hi' }];
  const prune = () => leader.request('/grove/params/apply', { set, prune: true, dry_run: false });
  await expectVerdict(leader, await prune(), 'not_followed');
  await leader.run('set', 'motd', 'bye');
  await expectVerdict(leader, await leader.request('/grove/params/apply', { set }), 'ok');
  await expectVerdict(leader, await prune(), 'not_followed');
  const { path, remove } = temporaryDirectory();
  onTestFinished(remove);
  const apply = async (text: string, ...more: string[]) => {
    writeFileSync(`${path}/.env`, text);
    return (await leader.attempt('apply', `${path}/.env`, '--wait', ...more)).exitCode;
  };
  expect([await apply('MOTD=hi\n', '--prune'), await apply('MOTD=hi\n')]).toEqual([4, 0]);
  expect(await apply('MOTD=hi\nLIMIT=2\n', '--prune')).toBe(0);
  shop.config({ relay: z.string() }, undefined, { name: 'mailer' }).catch(() => 'the node has closed');
  await expect.poll(async () => (await leader.attempt('rollout')).stdout).toContain('relay');
  expect(await apply('MOTD=hi\nLIMIT=2\n', '--prune')).toBe(0);
}, 120_000);

it('fails the number of a repeated value also on the next leader, who never saw that request', async () => {
  const { leader, shop, set } = await shopGrove();
  await leader.run('standby', 'add', 'shop');
  const good = await set('hello', { name: 'motd' });
  await expectVerdict(leader, await set('500'), 'not_followed');
  await set('hi', { name: 'town' });
  const repeated = await leader.request('/grove/params/apply', {
    set: [{ name: 'limit', value: '500' }],
    dry_run: false,
  });
  await expectToFollow(leader, shop);
  await leader.run('hand-over', 'shop');
  await expect.poll(() => shop.wait(good), { timeout: 60_000 }).toMatchObject({ ok: true });
  await expectVerdict(shop, good, 'ok');
  const seq = repeated.ok ? repeated.value.seq : 0;
  expect(await shop.wait({ seq })).toMatchObject({ reason: { code: 'not_followed' } });
}, 120_000);

it('awaits the first own values that were published before a trial', async () => {
  const { leader } = await shopGrove();
  await leader.run('invite', 'ab'.repeat(32), 'van');
  const set = [
    { name: 'limit', value: '3' },
    { name: 'limit', value: '4', on: 'van' },
  ];
  const answer = await leader.request('/grove/params/apply', { set, ...tried, dry_run: false });
  expect(answer).toMatchObject({ value: { first_values_seq: expect.any(Number) } });
  await expect
    .poll(() => leader.json('trial'), { timeout: 60_000 })
    .toMatchObject({ trial: { state: 'promoted' } });
  await expectVerdict(leader, answer, 'not_followed', 2_000);
}, 120_000);

it('does not succeed for a version that a takeover has lost', async () => {
  const { leader, shop, set } = await shopGrove();
  await leader.run('standby', 'add', 'shop');
  await expectToFollow(leader, shop);
  await shop.close();
  const lost = [await set('2'), await set('hi', { name: 'motd', ...tried, try_on: ['office'] })];
  await leader.close();
  const next = await restarted(shop);
  await next.run('take-over');
  for (const answer of lost) await expectVerdict(next, answer, 'not_found');
}, 120_000);

it('has no verdict on a member, or when the leader has stopped', async () => {
  const { leader, shop, set } = await shopGrove();
  await expectVerdict(shop, await set('2'), 'no_verdict');
  const answers = [await set('3'), await set('4', { ...tried, bake_secs: 600 })];
  await using client = await connect({ dataDir: leader.dataDir });
  await leader.close();
  await Promise.all(
    answers.map(async (answer) => {
      await expectVerdict({ ...leader, wait: client.wait }, answer, 'no_verdict', 1_000);
    }),
  );
}, 120_000);
