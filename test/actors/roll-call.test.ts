/** New secrets after a takeover or a restore: whom the leader waits for, and who gets keys meanwhile. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { groveKeyOf, payloadView, secretsOf } from '../../src/node/protocol/index.ts';
import { revive } from '../support/revive.ts';
import { signerOf, TestGrove, type TestNode } from './test-grove.ts';

let grove: TestGrove;
beforeEach(() => {
  grove = new TestGrove({ isBare: true });
});
afterEach(() => grove.close());

function setSecret(node: TestNode, secretValue: string, readers: readonly TestNode[] | null, force = false) {
  const named = readers?.map(({ fingerprint }) => fingerprint) ?? null;
  return node.change(
    { kind: 'secret', name: 'vault', secretKind: 'password', for: named },
    { secretValue, force },
  );
}

function opened(reader: TestNode, holder = reader): readonly (string | null)[] {
  const payload = payloadView(holder.store.membership()?.signed.payload ?? {});
  return secretsOf(payload).map((secret) => reader.system.openSecret(payload, secret));
}

/** Publishes a plain value after a preview, whose draft the leader may use again. */
async function publishPreviewed(leader: TestNode): Promise<void> {
  const change = { kind: 'settings', set: [{ name: 'motd', kind: 'text', value: 'hi' }] } as const;
  expect(leader.system.preview(change, [])).toMatchObject({ ok: true });
  expect(await leader.change(change, { force: true })).toMatchObject({ ok: true });
}

/** A leader, its standby and two members. `start` starts a stopped node again. */
async function formed() {
  const directories = [1, 2, 3, 4].map(() => grove.directory());
  const options = (number: number) => ({ directory: directories[number - 1] ?? '' });
  const [old, standby, third, fourth] = (await grove.formed(4, options)) as [
    TestNode,
    TestNode,
    TestNode,
    TestNode,
  ];
  await old.change({ kind: 'standby', add: true, fp: standby.fingerprint });
  return {
    old,
    standby,
    third,
    fourth,
    start: ({ number }: TestNode) => grove.node(number, options(number)),
  };
}

// g[verify secret.roll-call] g[verify undone.no-keys]
it('a member whose removal the new leader missed gets no secret at any moment, and no new grove key', async () => {
  const { old, standby, third: holder, fourth: removed, start } = await formed();
  const spare = { fp: signerOf(9).fingerprint, label: 'spare' };
  await setSecret(old, 'first', null);
  grove.advance(5_000);
  for (const node of [standby, removed]) await node.stop();
  await old.change({ kind: 'revoke', fp: removed.fingerprint });
  grove.advance(1_000);
  for (const node of [old, holder]) await node.stop();
  const [first, back] = [start(standby), start(removed)];
  await first.change({ kind: 'take-over' });
  await first.stop();
  const leader = start(standby);
  grove.advance(60_000);
  expect(await setSecret(leader, 'second', null)).toMatchObject({
    reason: { details: { unheard: [holder.fingerprint] } },
  });

  start(holder);
  for (let step = 0; step < 40; step += 1) {
    grove.advance(250);
    expect((await setSecret(leader, 'second', null)).ok).toBe(false);
  }
  expect(opened(back, leader)).toEqual(['first']);
  await leader.change({ kind: 'invite', member: spare });
  await leader.change({ kind: 'revoke', fp: spare.fp });
  expect(await leader.change({ kind: 'share-keys' })).toMatchObject({ value: { unchanged: true } });
  expect(opened(back, leader)).toEqual([null]);
  await publishPreviewed(leader);
  expect(opened(back, leader)).toEqual([null]);
  await leader.change({ kind: 'revoke', fp: back.fingerprint });
  grove.advance(10_000);
  expect((await setSecret(leader, 'second', null)).ok).toBe(true);
});

it('a previewed change renews a grove key that a member of a lost version may have', async () => {
  const { old, standby, third: holder, fourth, start } = await formed();
  await setSecret(old, 'first', null);
  grove.advance(5_000);
  for (const node of [standby, fourth]) await node.stop();
  await old.change({ kind: 'invite', member: { fp: signerOf(9).fingerprint, label: 'lost' } });
  grove.advance(1_000);
  for (const node of [old, holder]) await node.stop();
  const leader = start(standby);
  await leader.change({ kind: 'take-over' }, { force: true });
  start(holder);
  grove.advance(60_000);
  const keys = () => groveKeyOf(payloadView(leader.store.membership()?.signed.payload ?? {}))?.keys;
  const before = keys();
  await publishPreviewed(leader);
  expect(keys()).toBeDefined();
  expect(keys()).not.toEqual(before);
});

// g[verify secret.for]
it('a new leader renews the secret of a member that is off, and one forced secret ends the wait for that member', async () => {
  const { old, standby: leader, third, fourth: off, start } = await formed();
  await setSecret(old, 'first', [off]);
  grove.advance(5_000);
  for (const node of [off, old]) await node.stop();
  await leader.change({ kind: 'take-over' });
  grove.advance(10_000);
  expect(leader.store.reports().map(({ fingerprint }) => fingerprint)).not.toContain(off.fingerprint);
  expect((await setSecret(leader, 'second', [off])).ok).toBe(true);
  expect((await setSecret(leader, 'third', [off, third])).ok).toBe(false);
  expect((await setSecret(leader, 'third', [off, third], true)).ok).toBe(true);
  expect((await setSecret(leader, 'fourth', [off, third])).ok).toBe(true);
  const back = start(off);
  grove.advance(10_000);
  await leader.change({ kind: 'share-keys' });
  grove.advance(1_000);
  expect(opened(back)).toEqual(['fourth']);
});

it('a restored leader does not count the reports in its backup', async () => {
  const { old, fourth: off, start } = await formed();
  grove.advance(20_000);
  const { files } = revive(
    [{ name: 'grove.db', mode: 0o600, bytes: old.store.image() }],
    new Date(old.clock.now()),
  );
  for (const node of [off, old]) await node.stop();
  const directory = grove.directory();
  for (const { name, bytes } of files) writeFileSync(join(directory, name), bytes);
  const leader = grove.node(1, { directory });
  grove.advance(60_000);
  expect(await setSecret(leader, 'first', null)).toMatchObject({
    reason: { details: { unheard: [off.fingerprint] } },
  });
  start(off);
  grove.advance(20_000);
  expect((await setSecret(leader, 'first', null)).ok).toBe(true);
});
