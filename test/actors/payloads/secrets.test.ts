/** Secrets in a grove of whole nodes: which apps get them, and when commands run. */
import { afterEach, expect, it } from 'vitest';
import { signerOfSeed, signRecovery } from '../../../src/node/protocol/index.ts';
import { appOf, create, map, paramOf, paramValue, runsOf } from '../../deploy/apps/actors/app-fixture.ts';
import { adviceOf, problemsOf, TestGrove, type TestNode } from '../test-grove.ts';

const grove = new TestGrove();
afterEach(() => grove.close());

const password = { kind: 'secret', name: 'smtp-password', secretKind: 'password', for: null } as const;

// g[verify secret.for-apps] g[verify secret.secret-params] g[verify secret.exposed]
it('a secret reaches secret params of apps only, and a new seal of the same value runs nothing', async () => {
  const [leader, member, other] = (await grove.formed(3)) as [TestNode, TestNode, TestNode];
  grove.advance(60_000);
  expect(await leader.change(password, { secretValue: 'hunter2' })).toMatchObject({ ok: true });
  grove.advance(1_000);
  await create(member, appOf('web', { params: [paramOf('key', { secret: true }), paramOf('greeting')] }));
  const plain = { what: 'map', appParam: 'greeting', groveParam: 'smtp-password' } as const;
  expect(await member.askApp('web', plain)).toMatchObject({
    ok: false,
    reason: { message: expect.stringContaining('declare it secret') },
  });
  await map(member, 'web', 'key', 'smtp-password');
  expect(runsOf(member)).toEqual([['bound', { key: 'hunter2' }]]);
  expect(paramValue(member, 'web', 'key')).not.toBe('hunter2');
  expect(member.param('smtp-password')).toMatch(/^[0-9a-f]{64}$/);

  await leader.change({ kind: 'revoke', fp: other.fingerprint });
  grove.advance(1_000);
  expect([member.seq, runsOf(member).length]).toEqual([leader.seq, 1]);
  expect(adviceOf(leader)).toContainEqual(
    expect.stringContaining('node-3 was revoked and could read smtp-password'),
  );

  await leader.change(password, { secretValue: 'hunter3' });
  grove.advance(1_000);
  expect(runsOf(member).at(-1)).toEqual(['changed', { key: 'hunter3' }]);
  expect(adviceOf(leader)).not.toContainEqual(expect.stringContaining('could read'));
  const reported = JSON.stringify([leader, member].map(({ events }) => events));
  expect(reported).not.toContain('hunter');
});

// g[verify mapping.key-awaited]
it('a new member maps a secret before it has the key, and the app gets the value with the key', async () => {
  const leader = grove.node(1);
  const member = grove.node(2);
  await leader.found();
  expect(await leader.change(password, { secretValue: 'hunter2' })).toMatchObject({ ok: true });
  await leader.change({ kind: 'invite', member: member.member });
  await member.join(leader);
  await create(member, appOf('web', { params: [paramOf('key', { secret: true }), paramOf('greeting')] }));
  const ask = { what: 'map', groveParam: 'smtp-password' } as const;
  expect(await member.askApp('web', { ...ask, appParam: 'greeting' })).toMatchObject({
    ok: false,
    reason: { message: expect.stringContaining('declare it secret') },
  });
  expect(await member.askApp('web', { ...ask, appParam: 'key' })).toMatchObject({
    ok: true,
    value: { applied: false, seq: null, schedule: 'not_scheduled' },
  });
  expect(runsOf(member)).toEqual([]);
  expect(member.store.apps.misfits()).toMatchObject([
    { appParam: 'key', misfit: expect.stringContaining('has not received yet') },
  ]);
  // To publish the secret once more would not help.
  const [waits] = problemsOf(member).filter(({ code }) => code === 'mapping-incompatible');
  expect(waits?.message).toMatch(
    /the leader sends it within a minute.*If the app can do without it, run `unmap web key`$/,
  );

  // The leader hears the member's key with its first report.
  grove.advance(60_000);
  expect(await leader.change({ kind: 'share-keys' })).toMatchObject({ ok: true });
  grove.advance(1_000);
  expect(runsOf(member)).toEqual([['changed', { key: 'hunter2' }]]);
  expect(member.store.apps.misfits()).toEqual([]);
});

// g[verify mapping.secret-awaited]
it.each([
  ['its key comes', { greeting: 'hello', key: 'hunter2' }],
  ['it is unset', { greeting: 'hello' }],
  ['the app stops following it', { greeting: 'hello' }],
])('an app on a new member waits for an optional secret until %s', async (end, values) => {
  const [leader, member] = [grove.node(1), grove.node(2)];
  await leader.found();
  await leader.set('hail', 'hello');
  await leader.change(password, { secretValue: 'hunter2' });
  await leader.change({ kind: 'invite', member: member.member });
  await member.join(leader);
  const params = [paramOf('greeting'), paramOf('key', { secret: true })];
  const web = appOf('web', { params, follow: { greeting: 'hail', key: 'smtp-password' } });
  await create(member, web);
  await create(member, { ...web, name: 'db', install: web.on_change });
  expect(await member.askApp('db', { what: 'install' })).toMatchObject({
    reason: { message: expect.stringContaining('waits for the key of smtp-password') },
  });
  grove.advance(60_000);
  expect(runsOf(member)).toEqual([]);
  if (end === 'its key comes') await leader.change({ kind: 'share-keys' });
  else if (end === 'it is unset') await leader.change({ kind: 'params', set: [], unset: ['smtp-password'] });
  else await member.askApp('web', { what: 'unmap', appParam: 'key' });
  grove.advance(1_000);
  expect(runsOf(member).map(([, changed]) => changed)).toEqual([values]);
});

// g[verify secret.unreadable]
it('a leader that took over without the key of a secret passes it on, and advises to set it again', async () => {
  const [leader, member, other] = (await grove.formed(3)) as [TestNode, TestNode, TestNode];
  grove.advance(60_000);
  const recovery = signerOfSeed('7e'.repeat(32));
  await leader.change({ kind: 'recovery-key', key: recovery.publicKey });
  const token = { ...password, name: 'db-token', for: [member.fingerprint] };
  expect(await leader.change(token, { secretValue: 'hunter2' })).toMatchObject({ ok: true });
  grove.advance(1_000);
  expect(adviceOf(leader)).not.toContainEqual(expect.stringContaining('cannot read'));

  const { groveId = '' } = other.system.supervisor.getSnapshot().context.membership ?? {};
  const grant = signRecovery({ groveId, recovery: 1, leaderFingerprint: other.fingerprint }, recovery);
  const taken = await other.change({ kind: 'take-over', recovery: { number: 1, grant } }, { force: true });
  expect(taken).toMatchObject({ ok: true });
  grove.advance(1_000);
  expect(adviceOf(other)).toContainEqual(expect.stringContaining('cannot read db-token'));
  await create(member, appOf('web', { params: [paramOf('key', { secret: true })] }));
  await map(member, 'web', 'key', 'db-token');
  expect(runsOf(member)).toEqual([['bound', { key: 'hunter2' }]]);

  // By now the new leader has a report of the member, and its key with it.
  grove.advance(60_000);
  expect(await other.change(token, { secretValue: 'hunter3' })).toMatchObject({ ok: true });
  expect(adviceOf(other)).not.toContainEqual(expect.stringContaining('cannot read'));
});
