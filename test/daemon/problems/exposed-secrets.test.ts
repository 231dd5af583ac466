/** The advice on the secrets of removed members, when the history does not tell any more. */
import { afterEach, expect, it } from 'vitest';
import { exposedSecrets } from '../../../src/daemon/problems/exposed-secrets.ts';
import type { GroveStore } from '../../../src/ports/index.ts';
import { payloadView } from '../../../src/protocol/index.ts';
import { TestGrove, type TestNode } from '../../actors/test-grove.ts';

const grove = new TestGrove();
afterEach(() => grove.close());

// g[verify secret.exposure-recorded]
it('comes from the record of the removal, else from the history, else names every older secret', async () => {
  const [leader, removed, other] = (await grove.formed(3)) as [TestNode, TestNode, TestNode];
  grove.advance(60_000);
  const set = async (name: string, readers: readonly string[] | null) => {
    const change = { kind: 'secret', name, secretKind: 'password', for: readers } as const;
    expect(await leader.change(change, { secretValue: 'hunter2' })).toMatchObject({ ok: true });
  };
  await set('smtp-password', null);
  await set('db-token', [other.fingerprint]);
  await leader.change({ kind: 'revoke', fp: removed.fingerprint });
  await set('api-token', null);

  const advised = (lost: Partial<GroveStore>) => {
    const payload = { ...payloadView(leader.store.membership()?.signed.payload ?? {}) };
    return exposedSecrets(payload, { ...leader.store, ...lost }).map(({ message }) => message.split(':')[0]);
  };
  const certain = [`${removed.member.label} was revoked and could read smtp-password`];
  expect(advised({ history: () => [] })).toEqual(certain);
  expect(advised({ exposures: () => [] })).toEqual(certain);
  expect(advised({ history: () => [], exposures: () => [] })).toEqual([
    expect.stringMatching(/was revoked and may have read db-token, smtp-password in versions/),
  ]);
});
