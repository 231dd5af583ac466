/** Machines that join a grove by themselves: real nodes started with an enrolment token. */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import SqliteDatabase from 'better-sqlite3';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { isLongRun } from '../long-run.ts';
import { askUntil, createPlace, type Daemon, type Place } from './support.ts';

let place: Place;
beforeEach(() => {
  place = createPlace();
});
afterEach(() => place.clear());

interface Token {
  readonly id: string;
  readonly token: string;
}

async function startLeader(): Promise<Daemon> {
  const leader = await place.start('leader');
  await leader.ask('grove', 'init', '--label', 'office');
  return leader;
}

const createToken = async (leader: Daemon, ...options: string[]) =>
  (await leader.ask('grove', 'token', 'create', ...options)) as unknown as Token;

async function joined(daemon: Daemon): Promise<Daemon> {
  const watch = await daemon.follow('');
  await watch.event(({ type }) => type === 'grove.joined', 'a node that joined');
  return daemon;
}

const membersOf = async (daemon: Daemon) =>
  (await daemon.ask('grove', 'members')) as { fingerprint: string; label: string }[];

/** Starts a node, returns its problem `not-enrolled` once it has one, and stops it. */
async function refusalOf(name: string, token: string): Promise<string> {
  const daemon = await place.start(name, { argv: ['--join', token] });
  const reported = (status: unknown) =>
    (status as { problems: { code: string; message: string }[] }).problems.find(
      ({ code }) => code === 'not-enrolled',
    )?.message ?? null;
  const message = await askUntil((await daemon.follow()).client, '/grove/status', reported, 'the refusal');
  await daemon.stop();
  return message;
}

// g[verify enrolment.together]
it('several machines with one token and one app file are members, and their apps follow the grove', async () => {
  const count = isLongRun ? 10 : 4;
  const leader = await startLeader();
  await leader.ask('grove', 'param', 'set', 'upstream', '192.0.2.1');
  const { token } = await createToken(leader, '--uses', `${count}`, '--label-prefix', 'clinic-');
  const names = Array.from({ length: count }, (_, index) => `machine-${index}`);
  const machines = await Promise.all(
    names.map(async (name) => {
      const apps = join(place.path, `${name}-apps`);
      mkdirSync(apps);
      const target = join(apps, 'site.conf');
      writeFileSync(
        join(apps, 'web.yaml'),
        `app: web\nparams: [{name: upstream}]\nfollow: {upstream: upstream}\nrender: [{target: ${target}, template: "server {{upstream}}"}]\n`,
      );
      const daemon = await place.start(name, { argv: ['--join', token, '--apps-dir', apps] });
      return { daemon, target };
    }),
  );
  await Promise.all(machines.map(({ daemon }) => joined(daemon)));
  const members = await membersOf(leader);
  expect(members.map(({ label }) => label).sort()).toEqual(
    ['office', ...Array.from({ length: count }, (_, index) => `clinic-${index + 1}`)].sort(),
  );
  await leader.ask('grove', 'param', 'set', 'upstream', '192.0.2.2');
  for (const { daemon, target } of machines) {
    const watch = await daemon.follow('');
    const isWritten = async () => (readIfThere(target).trim() === 'server 192.0.2.2' ? true : null);
    await watch.until(isWritten, `the new value in ${target}`);
  }
  expect(await refusalOf('one-more', token)).toContain(`is used up: it was made for ${count} machines`);
});

function readIfThere(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

it('a machine that is started again with its token stays what it is: a member, or outside after it left', async () => {
  const leader = await startLeader();
  const { id, token } = await createToken(leader);
  const file = join(place.path, 'token.txt');
  writeFileSync(file, `${token}\n`);
  const first = await joined(await place.start('machine', { env: { SEEDLING_JOIN: file } }));
  await leader.ask('grove', 'token', 'withdraw', id);
  await first.stop();
  writeFileSync(file, '');
  const again = await place.start('machine', { argv: ['--join', file] });
  const status = (await again.ask('grove', 'status')) as { problems: { code: string }[] };
  expect(status).toMatchObject({ is_member: true });
  expect(status.problems.map(({ code }) => code)).not.toContain('not-enrolled');
  expect(await membersOf(leader)).toHaveLength(2);
  await again.ask('grove', 'leave');
  await again.stop();
  const outside = await place.start('machine', { argv: ['--join', token] });
  expect(await outside.ask('grove', 'status')).toMatchObject({ is_member: false, state: 'outside' });
  expect(outside.log().map(({ msg }) => msg)).toContainEqual(expect.stringContaining('left the grove'));
});

// g[verify enrolment.end]
it('a node ends when its token is mistyped, and has a problem when it is withdrawn, a day old, or of a grove that is no more', async () => {
  const leader = await startLeader();
  const { token } = await createToken(leader, '--uses', '5');
  const mistyped = `${token.slice(0, 90)}${token.slice(91)}`;
  expect(await place.run(['--data-dir', place.directory('mistyped'), '--join', mistyped])).toMatchObject({
    code: 2,
    stderr: expect.stringMatching(/--join .*copy it again/),
  });
  const withdrawn = await createToken(leader);
  await leader.ask('grove', 'token', 'withdraw', withdrawn.id);
  expect(await refusalOf('withdrawn', withdrawn.token)).toMatch(/was withdrawn at/);

  // A day passes: the leader's clock cannot be moved, so the token's end is.
  const [address = ''] = leader.listening;
  await leader.stop();
  const database = new SqliteDatabase(join(leader.dataDir, 'grove.db'));
  database.exec("UPDATE enrolment_tokens SET expires_at = strftime('%Y-%m-%dT%H:%M:%SZ', 'now', '-1 day')");
  database.close();
  const restarted = await place.start('leader', { listen: [address] });
  expect(await refusalOf('late', token)).toMatch(/expired at .*token create/);

  // g[verify enrolment.leader-only]
  const former = await createToken(restarted);
  await restarted.ask('grove', 'leave', '--accept=leader-leaves');
  await restarted.ask('grove', 'init', '--label', 'office');
  expect(await restarted.ask('grove', 'token', 'list')).toContainEqual(
    expect.objectContaining({ id: former.id, state: 'withdrawn', withdrawn_because: 'not-leading' }),
  );
  expect(await refusalOf('waiting', former.token)).toContain('has no valid token');
  await createToken(restarted);
  expect(await refusalOf('former', former.token)).toContain('for a grove that this node left');
  expect(await membersOf(restarted)).toHaveLength(1);
});

it('a node whose leader is away says so in its status, and joins when the leader is back', async () => {
  const leader = await startLeader();
  const { token } = await createToken(leader);
  const [address = ''] = leader.listening;
  await leader.stop();
  const machine = await place.start('machine', { argv: ['--join', token] });
  const { client } = await machine.follow();
  const isReported = (status: unknown) =>
    (status as { problems: { code: string }[] }).problems.find(({ code }) => code === 'not-enrolled') ?? null;
  await askUntil(client, '/grove/status', isReported, 'the problem not-enrolled');
  await place.start('leader', { listen: [address] });
  await joined(machine);
});

// g[verify enrolment.copy]
it('copies of one data directory become members of their own after --new-identity', async () => {
  const leader = await startLeader();
  const { token } = await createToken(leader, '--uses', '3');
  const copy = (from: Daemon, name: string) =>
    cpSync(from.dataDir, place.directory(name), { recursive: true });
  const renew = (name: string) => place.run(['--data-dir', place.directory(name), '--new-identity']);
  const image = await place.start('first');
  await image.stop();
  copy(image, 'early');
  const first = await joined(await place.start('first', { argv: ['--join', token] }));
  expect(await renew('first')).toMatchObject({ code: 1 });
  await first.stop();
  copy(first, 'late');
  expect(await refusalOf('early', token)).toContain('--new-identity');

  for (const name of ['early', 'late']) {
    const { code, stdout } = await renew(name);
    const renewed = await place.start(name, { argv: ['--join', token] });
    expect([code, stdout]).toEqual([0, expect.stringContaining(renewed.fingerprint)]);
    const isMember = (status: unknown) => ((status as { is_member: boolean }).is_member ? true : null);
    await askUntil((await renewed.follow()).client, '/grove/status', isMember, 'the copy as a member');
    expect(readFileSync(join(renewed.dataDir, 'local.key'))).not.toEqual(
      readFileSync(join(first.dataDir, 'local.key')),
    );
  }
  expect(await membersOf(leader)).toHaveLength(4);
  await leader.stop();
  expect(await renew('leader')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('leads its grove'),
  });
});

it('a restored leader has no valid token, lists its operator keys as a problem, and runs its apps once', async () => {
  const leader = await startLeader();
  const [app, runs, backup] = ['app.json', 'runs', 'backup'].map((name) => join(place.path, name)) as [
    string,
    string,
    string,
  ];
  const on_change = { command: ['sh', '-c', `echo run >> ${runs}`] };
  writeFileSync(
    app,
    JSON.stringify({
      app: 'web',
      params: [{ name: 'upstream' }],
      follow: { upstream: 'upstream' },
      on_change,
    }),
  );
  await leader.ask('apps', 'apply', app);
  await leader.ask('grove', 'param', 'set', 'upstream', '192.0.2.1', '--wait');
  await createToken(leader);
  await leader.ask('keys', 'authorise', 'ab'.repeat(32), 'Ana');
  writeFileSync(join(leader.dataDir, 'authorized_keys'), `${'cd'.repeat(32)} Ben\n`);
  await leader.ask('backup', backup);
  await leader.stop();
  writeFileSync(runs, '');
  expect(await leader.ask('restore', backup, '--replace')).toMatchObject({
    tokens_ended: 1,
    apps_to_run: ['web'],
  });

  const restored = await place.start('leader');
  expect(await restored.ask('grove', 'token', 'list')).toMatchObject([
    { state: 'withdrawn', withdrawn_because: 'restored' },
  ]);
  const status = async () => JSON.stringify(await restored.ask('grove', 'status'));
  expect(await status()).toMatch(/keys-unconfirmed.*Ana, Ben/);
  await restored.ask('keys', 'revoke', 'Ana');
  expect(await restored.ask('keys', 'confirm')).toMatchObject({ confirmed: [{ label: 'Ben' }] });
  expect(await status()).not.toContain('keys-unconfirmed');
  await (await restored.follow('')).until(
    async () => (readIfThere(runs) === 'run\n' ? true : null),
    'the run of the app',
  );
});
