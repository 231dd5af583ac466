/** What a node that was put out cannot get or hide when the grove goes back to an earlier version. */
import { cpSync } from 'node:fs';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { ownKeyOf } from '../../actors/payloads/secret-sealer.ts';
import { groveKeyOf, openSecret, payloadView, secretsOf } from '../../src/node/protocol/index.ts';
import { recoveryBytes } from '../../src/node/protocol/leaders/terms.ts';
import { HandMadePeer } from './hand-made-peer.ts';
import { signerOf, TestGrove, type TestNode } from './test-grove.ts';

let grove: TestGrove;
beforeEach(() => {
  grove = new TestGrove({ isBare: true });
});
afterEach(() => grove.close());

function current({ store }: TestNode) {
  const signed = store.membership()?.signed;
  if (signed === undefined) throw new Error('the node is in a grove');
  return signed;
}

/** The newest payload of `from` as a patch of the one that `to` holds. */
function patchLine(from: TestNode, to: TestNode): object {
  const { cache } = from.system;
  const base = to.system.cache.get(to);
  const newest = cache.get(from);
  if (base === null || newest === null) throw new Error('the payloads in force are at hand');
  cache.put(base.signed, base);
  return JSON.parse(Buffer.from(cache.patch(newest, to)?.line ?? []).toString());
}

// g[verify undone.noticed] g[verify undone.told]
it.each([
  ['whole', (from: TestNode) => ({ type: 'version', ...current(from) })],
  ['as a patch', patchLine],
])('a member cannot hide its undone removal by passing the newer payload on %s', async (_how, lineOf) => {
  const [directory, backup] = [grove.directory(), grove.directory()];
  const nodes = await grove.formed(2, (number) => (number === 1 ? { directory } : {}));
  const [founder, holder] = nodes as [TestNode, TestNode];
  const fp = signerOf(9).fingerprint;
  await founder.change({ kind: 'invite', member: { fp, label: 'gone' } });
  await founder.change({ kind: 'standby', add: true, fp: holder.fingerprint });
  await founder.stop();
  cpSync(directory, backup, { recursive: true });
  const first = grove.node(1, { directory });
  await first.change({ kind: 'revoke', fp });
  grove.advance(1_000);
  const removal = { seq: holder.seq, hash: holder.hash };
  await first.crash();
  const restored = grove.node(1, { directory: backup });
  grove.network.cut(restored.transport, holder.transport);
  for (const value of ['1', '2']) await restored.set('release', value, { force: true });

  const returned = new HandMadePeer(grove, 9);
  returned.dial(holder);
  returned.hello(holder, { protocol_version: 2 });
  returned.say(lineOf(restored, holder));
  expect(holder.hash).toBe(restored.hash);
  grove.advance(1_200);
  returned.hangUp();
  returned.dial(holder);
  returned.hello(holder, { protocol_version: 2 });
  grove.advance(2_000);
  returned.say({ type: 'replaced', step: 'held', ...removal, left_out: false });
  grove.network.heal(restored.transport, holder.transport);
  grove.advance(120_000);
  expect(restored.store.replacedPayloads()).toMatchObject([
    { ...removal, undone: { membersBack: [{ fp }] } },
  ]);
});

// g[verify secret.revoked]
it('a member that a recovery from an earlier version leaves out opens no later value', async () => {
  const [leader] = (await grove.formed(1)) as [TestNode];
  const recoveryKey = signerOf(8);
  const setSecret = (secretValue: string) =>
    leader.change({ kind: 'secret', name: 'vault', secretKind: 'password', for: null }, { secretValue });
  await leader.change({ kind: 'recovery-key', key: recoveryKey.publicKey });
  await setSecret('first');
  const from = leader.seq;
  const late = grove.node(2);
  await leader.change({ kind: 'invite', member: late.member });
  await late.join(leader);
  grove.advance(60_000);
  await leader.change({ kind: 'share-keys' });
  grove.advance(1_000);
  const before = payloadView(current(late).payload);
  const groveKey = groveKeyOf(before);
  const openWithEarlierKey = () => {
    const secrets = [
      ...(groveKey === null ? [] : [groveKey]),
      ...secretsOf(payloadView(current(leader).payload)),
    ];
    return openSecret({ ...before, secrets }, 'vault', ownKeyOf(late));
  };
  expect(openWithEarlierKey()).toEqual({ ok: true, value: 'first' });

  const signed = recoveryBytes({
    groveId: before.grove_id,
    recovery: 0,
    leaderFingerprint: leader.fingerprint,
  });
  const recovery = { number: 0, grant: recoveryKey.sign(signed) };
  expect(await leader.change({ kind: 'take-over', recovery, from }, { force: true })).toMatchObject({
    ok: true,
  });
  expect(await setSecret('second')).toMatchObject({ ok: true });
  expect(openWithEarlierKey()).toMatchObject({ ok: false });
});
