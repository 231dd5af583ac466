/** The advice on the secrets of removed members: where it comes from, and when it ends. */
import { afterEach, expect, it } from 'vitest';
import { exposedSecrets } from '../../../src/monitoring/problems/exposed-secrets.ts';
import type { GroveStore } from '../../../src/node/ports/index.ts';
import { payloadView } from '../../../src/node/protocol/index.ts';
import { adviceOf, TestGrove, type TestNode } from '../../actors/test-grove.ts';
import { appOf, create, paramOf } from '../../deploy/apps/actors/app-fixture.ts';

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

  const inForce = () => ({ ...payloadView(leader.store.membership()?.signed.payload ?? {}) });
  const readReports = () =>
    expect.unreachable('no exposed secret has a new value, so the reports do not matter');
  expect(exposedSecrets(inForce(), leader.store, undefined, readReports)).toHaveLength(1);

  const advised = (lost: Partial<GroveStore>) => {
    return exposedSecrets(inForce(), { ...leader.store, ...lost }).map(
      ({ message }) => message.split(':')[0],
    );
  };
  const certain = [`${removed.member.label} was revoked and could read smtp-password`];
  expect(advised({ history: () => [] })).toEqual(certain);
  expect(advised({ exposures: () => [] })).toEqual(certain);
  expect(advised({ history: () => [], exposures: () => [] })).toEqual([
    expect.stringMatching(/was revoked and may have read db-token, smtp-password in versions/),
  ]);
});

// g[verify secret.exposed]
it('stays until the apps run with a new value, and does not return when a later one fails', async () => {
  const [leader, site, removed] = (await grove.formed(3, () => ({
    prepare: (hooks) => {
      hooks.manner = ({ environment }) => ({ exitCode: environment.PARAM_KEY?.startsWith('bad') ? 1 : 0 });
    },
  }))) as [TestNode, TestNode, TestNode];
  const set = async (secretValue: string, thenMs = 30_000) => {
    const change = { kind: 'secret', name: 'password', secretKind: 'password', for: null } as const;
    expect(await leader.change(change, { secretValue })).toMatchObject({ ok: true });
    grove.advance(thenMs);
  };
  const advised = () => adviceOf(leader).filter((message) => message.includes('could read'));
  await leader.set('time', '02:30');
  await set('exposed');
  const command = { command: ['health'], timeout_ms: 1_000, working_directory: null };
  await create(
    site,
    appOf('backup', {
      params: [paramOf('key', { secret: true }), paramOf('time')],
      follow: { key: 'password', time: 'time' },
      confirm: { command, link: false, for_ms: 5_000, within_ms: 10_000 },
    }),
  );
  grove.advance(30_000);
  await leader.change({ kind: 'revoke', fp: removed.fingerprint });

  const notInForce = [expect.stringContaining('the new value of password is not in force on node-2')];
  await set('bad');
  expect(advised()).toEqual(notInForce);
  await leader.set('time', '03:30');
  grove.advance(60_000);
  expect(advised()).toEqual(notInForce);
  await set('good', 2_000);
  expect(advised()).toEqual(notInForce);
  grove.advance(30_000);
  expect(advised()).toEqual([]);
  await set('bad again');
  expect(advised()).toEqual([]);
});
