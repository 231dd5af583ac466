/** Which secrets a follow socket gives, and what the leader learns from patterns. */
import { describe, expect, it } from 'vitest';
import { groveOf, type OperatedNode, restarted } from '../../daemon/secret-nodes.ts';
import { followedNode, pass, processAt, refusing, secret, socketPath } from './followed-node.ts';

const [password, other] = ['Xq7vK2zzPw9rT4mm', 'Rr8uJ3yyQe1nB6cc'];
const notGranted = expect.stringContaining('a secret that this socket does not grant');

// g[verify follow.grant]
describe('a secret outside the grant', () => {
  it('is refused by name in any spelling, and left out of a pattern', async () => {
    const world = await followedNode(['db-password', 'api-*']);
    for (const name of ['db-password', 'api-key']) await world.publish(name, password, secret);
    for (const name of ['db-root', 'dbPassword']) await world.publish(name, other, secret);
    for (const name of ['db-root', 'DB_ROOT', 'dbRoot', 'dbPassword'])
      for (const role of [{}, { answer: false }])
        expect(await world.start({ follow: [name], ...role })).toMatchObject({
          errors: [notGranted],
          offered: [],
        });
    const replica = await world.start({ follow: ['db-*', 'api-*'] });
    await world.publish('db-backup', other, secret);
    expect(replica.offered).toEqual([{ 'db-password': password, 'api-key': password }]);
    expect(world.problems()).toEqual([]);
  });

  it.each([
    ['a name with a value', 'db-login', 'plain'],
    ['a name without a value', 'db-login', undefined],
    ["a pattern's match", 'db-*', 'plain'],
  ])('is a refused change for %s, and the program still starts', async (_what, entry, value) => {
    const world = await followedNode();
    if (value !== undefined) await world.publish('db-login', value);
    const greeting = { follow: [entry] };
    const replica = await world.start(greeting);
    await world.tryOut('db-login', other, 5, secret);
    expect(await world.trialAfter(30)).toMatchObject({ state: 'aborted', reason: notGranted });
    await world.publish('db-login', other, secret);
    expect(world.problems()).toEqual([notGranted]);
    await world.restart();
    const successor = await world.start(greeting);
    await pass(3_000);
    expect(world.problems()).toEqual([notGranted]);
    for (const { offered } of [replica, successor]) expect(offered).toEqual([{ 'db-login': value }]);
    await world.restart(['db-login']);
    const granted = await world.start(greeting);
    await pass(3_000);
    expect([world.problems(), granted.runs]).toEqual([[], { 'db-login': other }]);
  });

  it('keeps the site from being green while a dismissed program goes on connecting', async () => {
    const world = await followedNode(['db-password']);
    await world.publish('db-password', password, secret);
    const greeting = { follow: ['mode', 'db-password'] };
    await world.start(greeting);
    await world.restart([]);
    // A replica that needs no secret must not hide the other one.
    await world.start();
    for (let tries = 0; tries < 15; tries += 1) {
      expect(await world.start(greeting)).toMatchObject({ errors: [notGranted], offered: [] });
      await pass(5_000, 1_000);
    }
    expect(world.problems()).toEqual([notGranted]);
    const fleet = async () => JSON.stringify(await world.node.json('apps', 'fleet'));
    expect(await fleet()).toContain('shop-dismissed');
    await pass(70_000, 1_000);
    expect(await fleet()).not.toContain('shop-dismissed');
    expect(world.problems()).toEqual([]);
  });

  it('ends a reader that names it', async () => {
    const world = await followedNode();
    await world.publish('db-login', 'plain');
    const reader = await world.start({ follow: ['db-login'], answer: false });
    await world.publish('db-login', other, secret);
    expect(reader).toMatchObject({ offered: [{ 'db-login': 'plain' }], errors: [notGranted] });
  });

  it('does not come back with the last accepted set', async () => {
    const world = await followedNode(['db-password']);
    await world.publish('db-password', password, secret);
    await world.start({ follow: ['mode', 'db-*'] }, refusing('bad'));
    await world.publish('mode', 'bad');
    await world.restart([]);
    const replica = await world.start({ follow: ['mode', 'db-*'] }, refusing('bad'));
    await pass(3_000);
    expect(replica.runs).toEqual({ mode: 'one' });
    expect(JSON.stringify(replica.offered)).not.toContain(password);
    expect((await world.start({ follow: ['db-password'] })).errors).toEqual([notGranted]);
  });
});

it('withholds an error that quotes a granted secret, also one that the program has read in another way', async () => {
  const world = await followedNode(['db-password']);
  await world.publish('db-password', password, secret);
  await world.start({}, (values) =>
    values?.mode === 'bad' ? `no login with ${password.slice(0, 6)}` : undefined,
  );
  await world.publish('mode', 'bad');
  expect(world.problems()).toEqual([expect.stringContaining('withheld')]);
  expect(world.warnings.join()).not.toContain(password.slice(0, 4));
});

// g[verify trial.patterns]
it('finds a canary for each program whose pattern brings a new param, and none for a secret outside its grant', async () => {
  const [leader, ...members] = (await groveOf('idle', 'shop', 'kiosk')) as [OperatedNode, ...OperatedNode[]];
  for (const [name, member, grant] of [
    ['shop', members[1], ':flag-key-*'],
    ['kiosk', members[2], ''],
  ] as const) {
    const path = socketPath();
    await restarted(member as OperatedNode, { followSockets: [path + grant] });
    processAt(path, { name, follow: ['flag-*'] });
  }
  await expect
    .poll(async () => (await leader.json('apps', 'fleet')).apps, { timeout: 30_000 })
    .toHaveLength(2);
  const canariesOf = async (name: string, more: object) => {
    const change = { name, value: password, try_on: 1, ...more };
    expect(await leader.request('/grove/params/set', change)).toMatchObject({ ok: true });
    const { trial } = await leader.json('trial');
    await leader.run('trial', 'abort');
    return trial.members.map(({ label }: { label: string }) => label).toSorted();
  };
  expect(await canariesOf('flag-new', {})).toEqual(['kiosk', 'shop']);
  expect(await canariesOf('flag-key-new', secret)).toEqual(['shop']);
  // No program follows this one, so it is tried like a value that only scripts read.
  expect(await canariesOf('flag-secret', secret)).toEqual(['idle']);
  expect(await leader.run('set', 'flag-other', 'on')).toMatch(
    /^2 members follow flag-other(?!.*no app is known)/s,
  );
  expect(await leader.run('set', 'flog-other', 'on')).toContain('no app is known to follow it');
}, 120_000);
