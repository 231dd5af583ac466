/** The publisher takes over the draft that the guards have judged, unless a new draft could differ. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { assert, levelSecrets, openValue, parseTimestamp } from '../../../src/node/protocol/index.ts';
import type { Change } from '../../../src/node/protocol/types.ts';
import { TestGrove, type TestNode } from '../test-grove.ts';

let grove: TestGrove;
let leader: TestNode;

beforeEach(async () => {
  grove = new TestGrove({ isBare: true });
  leader = grove.node(1);
  await leader.found();
});
afterEach(() => grove.close());

const pinOf = ({ fingerprint: on }: TestNode): Change => ({
  kind: 'settings',
  secrets: [{ name: 'pin', kind: 'password', on }],
});

function preview(change: Change, secretValue: string) {
  const previewed = leader.system.preview(change, [secretValue]);
  assert(previewed.ok && previewed.value !== null, 'the change is valid');
  return previewed.value;
}

async function publish(change: Change, secretValue: string) {
  expect(await leader.change(change, { secretValue })).toMatchObject({ ok: true });
  const payload = leader.store.inForce()?.payload;
  const [secret] = payload === undefined ? [] : levelSecrets(payload);
  assert(payload !== undefined && secret !== undefined, 'the secret is published');
  return { payload, secret };
}

// g[verify leader.drafts-once]
it('publishes the very draft of the preview', async () => {
  const change = pinOf(leader);
  const previewed = preview(change, '7');
  // Each draft seals with other random bytes.
  expect((await publish(change, '7')).payload).toEqual(previewed);
});

// g[verify leader.drafts-once]
it('publishes the reviewed draft of an invite too', async () => {
  const change: Change = { kind: 'invite', member: { fp: 'ab'.repeat(32), label: 'shop' } };
  const previewed = leader.system.preview(change, []);
  // A new draft would bear a later date.
  grove.advance(1_500);
  expect(await leader.change(change)).toMatchObject({ ok: true });
  expect(previewed).toEqual({ ok: true, value: leader.store.inForce()?.payload });
});

// g[verify leader.drafts-once]
it('keeps a change that came between the preview and the publish', async () => {
  const change = pinOf(leader);
  preview(change, '7');
  await leader.set('greeting', 'kia ora');
  const { payload } = await publish(change, '7');
  expect(payload).toMatchObject({ seq: 3, params: [{ name: 'greeting' }] });
});

it('seals the value of the request, and not that of the preview', async () => {
  const change = pinOf(leader);
  preview(change, '7');
  const { payload, secret } = await publish(change, '8');
  expect(openValue(payload, secret, leader.signer)).toEqual({ ok: true, value: '8' });
});

it('dates a version anew whose guards have waited', async () => {
  const change = pinOf(leader);
  preview(change, '7');
  grove.advance(60_000);
  const { payload } = await publish(change, '7');
  expect(leader.clock.now() - (parseTimestamp(payload.created_at) ?? 0)).toBeLessThan(1_000);
});

it('wraps the key for a reader that was first heard after the preview', async () => {
  const site = grove.node(2);
  await leader.change({ kind: 'invite', member: site.member });
  const change = pinOf(site);
  const { seq } = preview(change, '7');
  await site.join(leader);
  grove.advance(1_500);
  const { payload, secret } = await publish(change, '7');
  expect(payload.seq).toBe(seq);
  expect(openValue(payload, secret, site.signer)).toEqual({ ok: true, value: '7' });
});
