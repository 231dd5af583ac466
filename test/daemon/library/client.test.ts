/** `connect` against real nodes. */
import { generateKeyPairSync } from 'node:crypto';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it, onTestFinished, vi } from 'vitest';
import * as z from 'zod';
import { connect } from '../../../src/cli/library/index.ts';
import { readTrial } from '../../../src/deploy/trials/methods/steps.ts';
import { codesOf, groveOf, type OperatedNode, payloadOf, restarted } from '../secret-nodes.ts';

const motd = (value: string) => ['/grove/params/set', { name: 'motd', value }] as const;

async function clientOf(target: Parameters<typeof connect>[0]) {
  const client = await connect(target);
  onTestFinished(client.close);
  return client;
}

it('sends nothing to a stopped leader, and misses no event of its restart', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  const client = await clientOf({ dataDir: leader.dataDir });
  const events = await client.events();
  expect(await client.wait(await client.request(...motd('one')))).toMatchObject({ ok: true });
  const { seq } = payloadOf(leader);
  await leader.close();
  await expect
    .poll(() => client.request(...motd('never')))
    .toMatchObject({ reason: { code: 'unreachable' } });
  await (await restarted(leader)).request(...motd('two'));
  expect(await client.request(...motd('three'))).toMatchObject({ value: { seq: seq + 2 } });
  const seqs: unknown[] = [];
  for await (const event of events)
    if (event.type === 'grove.payload-applied' && seqs.push(event.seq) === 3) break;
  expect(seqs).toEqual([seq, seq + 1, seq + 2]);
  await client[Symbol.asyncDispose]();
  expect(await client.request('/grove/status')).toMatchObject({ reason: { code: 'unreachable' } });
});

it("takes a key's content, names the command that authorises it, and the leader of a member", async () => {
  const [leader, shop] = (await groveOf('shop')) as [OperatedNode, OperatedNode];
  const key = generateKeyPairSync('ed25519').privateKey.export({ format: 'pem', type: 'pkcs8' });
  const target = { host: leader.listening[0], fingerprint: leader.fingerprint, key };
  const advice = await connect(target).then(String, ({ message }: Error) => message);
  await leader.run(...(/`seedling-ctl (.*)`/.exec(advice)?.[1]?.split(' ') ?? []));
  expect(await (await clientOf(target)).request(...motd('hi'))).toMatchObject({ ok: true });
  for (const wrong of [{ dataDir: undefined }, { ...target, key: '' }, { ...target, key: './client.key' }])
    await expect(connect(wrong)).rejects.toThrow(TypeError);

  const ofMember = await clientOf({ dataDir: shop.dataDir });
  const naming = { reason: { message: expect.stringContaining('on office') } };
  expect(await ofMember.request(...motd('ho'))).toMatchObject(naming);
  expect(await ofMember.wait({ seq: 1 })).toMatchObject(naming);
});

it('waits for a trial through a restart of the leader, which does not deny that it leads', async () => {
  const [leader, shop] = (await groveOf('shop')) as [OperatedNode, OperatedNode];
  const taken = vi.fn<() => void>();
  let accept = () => {};
  const config = await shop.config(
    { motd: z.string().optional() },
    async (values) => {
      if (values.motd === undefined) return;
      await new Promise<void>((accepted) => {
        accept = accepted;
        taken();
      });
    },
    { timeoutMs: 600_000 },
  );
  const client = await clientOf({ dataDir: leader.dataDir });
  const trial = { try_on: ['shop'], bake_secs: 1, promote: true, accept: ['unwatched'] };
  const waiting = client.wait(await client.request('/grove/params/set', { ...motd('hi')[1], ...trial }));
  await expect.poll(() => taken, { timeout: 30_000 }).toHaveBeenCalled();
  await leader.system.stop();
  expect(await readTrial({ node: leader.served })).toMatchObject({
    reason: { code: 'operation_in_progress' },
  });
  await restarted(leader);
  accept();
  expect(await waiting).toMatchObject({ value: { trial_status: { state: 'promoted' } } });
  expect(config.current).toEqual({ motd: 'hi' });
}, 120_000);

it('ends a wait at the signal of `AbortSignal.timeout`, also after a garbage collection', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  await leader.config({ motd: z.string().optional() }, ({ motd }) => motd && new Promise(() => {}));
  setFlagsFromString('--expose-gc');
  const answer = await leader.request(...motd('hangs'));
  const waiting = leader.wait(answer, { signal: AbortSignal.timeout(500) });
  setImmediate(runInNewContext('gc'));
  expect(await waiting).toMatchObject({ reason: { code: 'not_followed' } });
  expect(codesOf(leader)).not.toContain('config-refused');
}, 60_000);
