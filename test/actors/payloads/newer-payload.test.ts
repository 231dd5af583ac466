/** A grove in which a payload of a newer program is in force. */
import { afterEach, expect, it } from 'vitest';
import { appOf, create, map, paramValue } from '../../deploy/apps/actors/app-fixture.ts';
import { forged, HandMadePeer } from '../hand-made-peer.ts';
import { problemsOf, signerOf, TestGrove, type TestNode } from '../test-grove.ts';

const grove = new TestGrove();
afterEach(() => grove.close());

// g[verify payload.newer-kind] g[verify payload.upgrade-needed] g[verify terms.understood]
it('members forward the payload and keep the last good values of apps, and the leader publishes nothing more', async () => {
  const [leader, member, other] = (await grove.formed(3)) as [TestNode, TestNode, TestNode];
  await leader.change({ kind: 'invite', member: { fp: signerOf(4).fingerprint, label: 'newer' } });
  await leader.set('retries', 'three');
  await leader.set('greeting', 'kia ora');
  grove.advance(1_000);
  await create(member, appOf('web'));
  await map(member, 'web', 'greeting', 'retries');
  await map(member, 'web', 'motto', 'greeting');

  const newer = new HandMadePeer(grove, 4);
  newer.dial(member);
  newer.hello(member);
  const params = [
    { name: 'greeting', kind: 'text', value: 'tēnā koe' },
    { name: 'retries', kind: 'number', value: { at_most: 3 } },
  ];
  const secrets = [{ name: 'token', sealed: 'c2VjcmV0' }];
  const { message, hash } = forged(member, { seq: member.seq + 1, params, secrets, quorum: 2 });
  newer.say(message);
  grove.advance(5_000);

  expect([leader, member, other].map((node) => node.hash)).toEqual([hash, hash, hash]);
  expect(other.store.membership()?.signed.payload).toEqual(message.payload);
  expect([paramValue(member, 'web', 'greeting'), paramValue(member, 'web', 'motto')]).toEqual([
    'three',
    'tēnā koe',
  ]);
  const needed = (effect: string) =>
    expect.objectContaining({
      code: 'upgrade-needed',
      message: expect.stringMatching(
        new RegExp(`\\(field quorum, kind number, secret token\\): this node ${effect}`),
      ),
    });
  expect(problemsOf(other)).toContainEqual(needed('stores and forwards them'));
  expect(problemsOf(leader)).toContainEqual(needed('cannot publish until it is upgraded'));
  expect(problemsOf(member).map(({ code }) => code)).toEqual(['mapping-incompatible', 'upgrade-needed']);
  expect(await leader.set('greeting', 'hello')).toMatchObject({
    ok: false,
    reason: { message: expect.stringContaining('upgrade this node'), details: { upgrade_needed: true } },
  });
  expect(leader.hash).toBe(hash);
});
