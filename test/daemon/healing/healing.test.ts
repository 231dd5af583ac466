/** What a healed member does and tells, and who does not heal. */
import {
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import SqliteDatabase from 'better-sqlite3';
import { describe, expect, it } from 'vitest';
import { restore } from '../../../src/backup/index.ts';
import { startNode } from '../../../src/daemon/node.ts';
import { readRecoveryFile } from '../../../src/node/store/index.ts';
import { temporaryDirectory } from '../../deploy/apps/fixture.ts';
import {
  codesOf,
  expectToFollow,
  groveOf,
  type OperatedNode,
  operatedNode,
  payloadOf,
} from '../secret-nodes.ts';
import {
  destroyDatabase,
  forgetDefinitions,
  leaderAndSite,
  overwrite,
  pageBytes,
  recorded,
  snapshotOf,
  soon,
  zeroPageUnderNode,
} from './site.ts';

const again = ({ dataDir, listening }: OperatedNode) => operatedNode({ dataDir, listen: listening });
const pair = async () => (await groveOf('site')) as [OperatedNode, OperatedNode];

describe('a member whose database is gone', () => {
  // g[verify healing.told] g[verify healing.dismissed] g[verify healing.apps] g[verify healing.record]
  it('runs its signed app again, and is not up to date until its lost local app is dismissed', async () => {
    const { leader, site, dataDir, start, rowOf, expectBack, runs, read } = await leaderAndSite();
    await site.run('keys', 'authorise', 'ab'.repeat(32), 'colleague');
    await site.close();
    expect(readFileSync(join(dataDir, 'record.1'), 'utf8')).not.toContain('k8Zq');
    await forgetDefinitions(dataDir);
    destroyDatabase(dataDir);
    const healed = await start();
    await expectBack(healed, '2');
    expect(await healed.run('keys', 'list')).toContain('colleague');
    expect(rowOf()).toMatchObject({ state: 'failing', text: expect.stringContaining('the local app route') });
    expect(codesOf(leader)).toContain('store-healed');

    const [dismiss] = rowOf()?.actions ?? [];
    expect(await leader.run(...(dismiss?.command.split(' ') ?? []), ...(dismiss?.args ?? []))).toContain(
      'site',
    );
    expect(rowOf()).toMatchObject({ state: 'up-to-date', healed: { lost: [{ app: 'route' }] } });
    expect(codesOf(leader)).not.toContain('store-healed');

    expect((await leader.attempt('set', 'release', 'bad', '--wait')).exitCode).toBe(4);
    await soon(() =>
      expect([read('shop.conf'), runs()]).toEqual(['2 k8Zq-Vw3x-T7pL-9sRd attic', ['2', 'bad']]),
    );
  });

  // g[verify healing.dismissed]
  it('stays dismissed under the next leader, also after it has healed once more', async () => {
    const { leader, site, dataDir, start, rowOf } = await leaderAndSite();
    await site.close();
    await forgetDefinitions(dataDir);
    destroyDatabase(dataDir);
    const healed = await start();
    await soon(() => expect(rowOf()?.healed?.lost_count).toBe(1));
    await leader.run('dismiss', rowOf()?.healed?.id ?? '');
    await soon(() =>
      expect(readRecoveryFile(dataDir)?.node).toMatchObject({ healing: { isDismissed: true } }),
    );
    await healed.close();
    destroyDatabase(dataDir);
    await start();
    const next = await operatedNode({ quic: false });
    await next.run('join', (await leader.json('invite', next.fingerprint, 'next')).invite);
    await leader.run('standby', 'add', 'next');
    await expectToFollow(leader, next);
    await leader.run('hand-over', 'next');
    await soon(() => expect(rowOf(next)).toMatchObject({ state: 'up-to-date', healed: { lost_count: 1 } }));
  });

  // g[verify healing.cut-off]
  it.each(['healed', 'restored'])(
    'undoes an unconfirmed change while %s and cut off, and judges it again',
    async (how) => {
      const { leader, site, dataDir, machine, start, read } = await leaderAndSite();
      const [file, conf] = [join(temporaryDirectory(), 'wall.json'), join(machine, 'wall.conf')];
      const wall = {
        app: 'wall',
        params: [{ name: 'rule', required: true }],
        follow: { rule: 'rule' },
        render: [{ target: conf, template: '{{rule}}' }],
        confirm: { command: ['grep', '-q', 'open', conf], link: true, for: '0s', within: '3s' },
      };
      writeFileSync(file, JSON.stringify(wall));
      await site.run('apps', 'apply', file);
      await leader.run('set', 'rule', 'open');
      await soon(() => expect(JSON.stringify(readRecoveryFile(dataDir))).toContain('"good":"open"'));
      if (how === 'restored') await site.run('backup', join(machine, 'backup'));
      await leader.run('set', 'rule', 'shut');
      await soon(() => expect(read('wall.conf')).toBe('shut'));
      const cutPower = snapshotOf(dataDir, machine);
      await Promise.all([site.close(), leader.close()]);
      cutPower();
      if (how === 'healed') destroyDatabase(dataDir);
      else await site.run('restore', join(machine, 'backup'), '--replace');
      const healed = await start({ appsDir: dirname(file) });
      await soon(() => expect(read('wall.conf')).toBe('open'));
      expect([healed.system.membership === null, read('runs')]).toEqual([how === 'healed', '']);
      expect((await healed.attempt('status')).stderr).toContain(how === 'healed' ? 'join' : 'restore again');
      await again(leader);
      await soon(() =>
        expect([codesOf(healed), read('wall.conf')]).toEqual([
          expect.arrayContaining(['app-rolled-back']),
          'open',
        ]),
      );
    },
  );

  // g[verify healing.cut-off]
  it('undoes an unconfirmed definition with the last good prepare, until its probation passes', async () => {
    const { leader, site, dataDir, machine, start, read } = await leaderAndSite();
    const file = join(temporaryDirectory(), 'wall.json');
    const shell = (script: string) => ['/bin/sh', '-c', `cd "$0"; ${script}`, machine];
    const apply = (program: string) => {
      const wall = {
        app: 'wall',
        prepare: shell(`echo ${program} > program`),
        on_change: shell('cat program >> starts'),
        render: [{ target: join(machine, 'wall.conf'), template: program }],
        // The first start after the new program does not bring the service up.
        confirm: {
          command: shell('wc -l < starts | tee -a probed | grep -q [15]'),
          link: true,
          for: '0s',
          within: '3s',
        },
      };
      writeFileSync(file, JSON.stringify(wall));
      return site.run('apps', 'apply', file);
    };
    await apply('old');
    await soon(() =>
      expect(JSON.stringify(readRecoveryFile(dataDir))).toMatch(/"name":"wall"[^}]*"hasWorked":true/),
    );
    await apply('new');
    await soon(() => expect(read('starts')).toBe('old\nnew\n'));
    const cutPower = snapshotOf(dataDir, machine);
    await Promise.all([site.close(), leader.close()]);
    cutPower();
    destroyDatabase(dataDir);
    await start();
    await soon(() => expect(read('starts')).toBe('old\nnew\nnew\nold\nold\n'));
    // The probation of the fifth start has one probe, and that passes.
    await soon(() => expect(read('probed')).toMatch(/\n4\n5\n$/));
  });

  // g[verify healing.withdrawn]
  describe('with an unconfirmed change of a signed app that was withdrawn meanwhile', () => {
    /**
     * The site is off, its database is gone, and `gate.conf` has the untested text. The app's first undo ends
     * with `undoEnd`.
     */
    async function withdrawGate(undoEnd: string, confirm: object = {}) {
      const grove = await leaderAndSite();
      const { leader, site, dataDir, machine, key, read } = grove;
      const assign = (app: string, template: string, rest: object = {}) => {
        const file = join(temporaryDirectory(), `${app}.signed`);
        const render = [{ target: join(machine, 'gate.conf'), template }];
        writeFileSync(
          file,
          key.sign(`${JSON.stringify({ app, user: userInfo().username, render, ...rest })}\n`),
        );
        return leader.run('set', `app-${app}`, '--kind', 'app', '--file', file, '--on', 'site');
      };
      await assign('gate', 'shut', {
        on_first_undo: [
          '/bin/sh',
          '-c',
          `echo undo >> "$1"; ${undoEnd}`,
          join(machine, 'gate.conf'),
          join(machine, 'undos'),
        ],
        confirm: { command: ['/bin/false'], for: '0s', within: '3s', ...confirm },
      });
      await soon(() => expect(read('gate.conf')).toBe('shut'));
      const cutPower = snapshotOf(dataDir, machine);
      await site.close();
      cutPower();
      destroyDatabase(dataDir);
      await leader.run('unset', 'app-gate', '--on', 'site');
      const isSettled = () =>
        soon(() => {
          const database = new SqliteDatabase(join(dataDir, 'grove.db'), { readonly: true });
          const notes = JSON.stringify(database.prepare('SELECT * FROM grove_notes').all());
          database.close();
          expect(notes).not.toContain('gate.conf');
        });
      return { ...grove, assign, isSettled };
    }

    it('undoes the change', async () => {
      const { start, read, isSettled } = await withdrawGate('true');
      await start();
      await isSettled();
      expect([read('gate.conf'), read('undos')]).toEqual(['', 'undo\n']);
    });

    it('runs no on_first_undo when the leader has assigned the app again', async () => {
      const { start, read, assign, isSettled } = await withdrawGate('true', { within: '1h' });
      await assign('gate', 'open');
      await start();
      await soon(() => expect(read('gate.conf')).toBe('open'));
      await isSettled();
      expect(read('undos')).toBe('');
    });

    it('runs on_first_undo once when the change had also cut the link', async () => {
      const { leader, start, read, isSettled } = await withdrawGate('true', { link: true });
      await leader.close();
      const healed = await start();
      await soon(() => expect(read('undos')).toBe('undo\n'));
      await again(leader);
      await soon(() => expect(healed.system.membership).not.toBeNull());
      await isSettled();
      await soon(() => expect(read('runs')).toBe('2\n'));
      expect(read('undos')).toBe('undo\n');
    });

    it('gives a failing undo up at the third time, and leaves the file that another app has taken over', async () => {
      const { start, read, assign, isSettled } = await withdrawGate(
        'test -e "$0" || echo gone >> "$1"; false',
      );
      await assign('door', 'open');
      await start();
      await isSettled();
      expect([read('gate.conf'), read('undos')]).toEqual(['open', 'undo\n'.repeat(3)]);
    });
  });

  it('does not run an undone value again, and gets the apps of its files back with their holds', async () => {
    const { leader, site, dataDir, start, rowOf, read, routeFile } = await leaderAndSite();
    await site.run('apps', 'hold', 'route');
    await leader.attempt('set', 'release', 'bad', '--wait');
    await soon(() => expect(read('runs')).toBe('bad\n2\n'));
    await site.close();
    destroyDatabase(dataDir);
    const appsDir = temporaryDirectory();
    cpSync(routeFile, join(appsDir, 'route.json'));
    const healed = await start({ appsDir });
    await soon(() => {
      expect(codesOf(healed)).toEqual(expect.arrayContaining(['app-rolled-back', 'app-held']));
      expect(rowOf()).toMatchObject({ has_undone: true, healed: { lost_count: 0 } });
      expect(read('runs')).toBe('bad\n2\n2\n');
    });
    expect([read('shop.conf'), read('route.conf')]).toEqual(['2 k8Zq-Vw3x-T7pL-9sRd attic', '2']);
  });

  // g[verify healing.apps]
  it('leaves an edit of a signed app with on_drift: report, which follows a secret', async () => {
    const { leader, site, dataDir, machine, key, start, read, rowOf } = await leaderAndSite();
    const [file, conf] = [join(temporaryDirectory(), 'safe.signed'), join(machine, 'safe.conf')];
    const safe = {
      app: 'safe',
      user: userInfo().username,
      params: [{ name: 'token', secret: true, required: true }],
      follow: { token: 'token' },
      render: [{ target: conf, template: '{{token}}' }],
      on_drift: 'report',
      confirm: { command: ['/bin/true'], for: '0s' },
    };
    writeFileSync(file, key.sign(`${JSON.stringify(safe)}\n`));
    await leader.run('set', 'app-safe', '--kind', 'app', '--file', file, '--on', 'site', '--wait');
    await site.close();
    writeFileSync(conf, 'edited');
    destroyDatabase(dataDir);
    await start();
    await soon(() => expect(rowOf()).toMatchObject({ problems: ['file-differs'], apps: { waiting: 0 } }));
    expect(read('safe.conf')).toBe('edited');
  });

  // g[verify healing.rejoin]
  it('is found by a leader that it cannot dial', async () => {
    const [leader, hub] = await pair();
    await Promise.all([hub.close(), leader.close()]);
    destroyDatabase(hub.dataDir);
    const healed = await again(hub);
    expect(codesOf(healed)).toContain('version-lost');
    await expectToFollow(await operatedNode({ dataDir: leader.dataDir }), healed);
  });

  it.each(['revoked', 'left'] as const)(
    'stays out after it has been %s, whatever a stale member says',
    async (how) => {
      const [leader, site] = await pair();
      const putLeaderBack = snapshotOf(leader.dataDir);
      if (how === 'left') await site.run('leave');
      else await leader.run('revoke', 'site');
      await soon(() =>
        expect(site.system.membership === null || codesOf(site).includes('revoked')).toBe(true),
      );
      await Promise.all([site.close(), leader.close()]);
      putLeaderBack();
      destroyDatabase(site.dataDir);
      await again(leader);
      const healed = await again(site);
      const expected = how === 'left' ? 'outside' : { rejoining: 'resting' };
      await soon(() => expect(healed.system.supervisor.getSnapshot().value).toEqual(expected));
      expect([healed.system.membership, codesOf(healed).includes('revoked')]).toEqual([
        null,
        how === 'revoked',
      ]);
    },
  );

  // g[verify healing.revoked-meanwhile]
  it('does not count as revoked by a member that has missed its second invitation', async () => {
    const [leader, site] = await pair();
    await leader.run('revoke', 'site');
    await soon(() => expect(codesOf(site)).toContain('revoked'));
    const putLeaderBack = snapshotOf(leader.dataDir);
    await leader.run('invite', 'site');
    await expectToFollow(leader, site);
    await Promise.all([site.close(), leader.close()]);
    putLeaderBack();
    destroyDatabase(site.dataDir);
    await again(leader);
    const healed = await again(site);
    await soon(() => expect(healed.system.supervisor.getSnapshot().value).toEqual({ rejoining: 'resting' }));
    expect(codesOf(healed)).not.toContain('revoked');
  });

  // g[verify healing.revoked-meanwhile]
  it('reports the problem revoked after a revocation in its absence, and joins with a new invite', async () => {
    const [leader, site] = await pair();
    await site.close();
    await leader.run('revoke', 'site');
    destroyDatabase(site.dataDir);
    const healed = await again(site);
    await soon(() => expect(codesOf(healed)).toContain('revoked'));
    expect(healed.system.membership).toBeNull();
    const { invite } = await leader.json('invite', 'site');
    await healed.run('join', invite);
    await expectToFollow(leader, healed);
  });
});

// g[verify healing.floor]
it('a member that lost its log changes no file below its version, until the leader says that the version is gone', async () => {
  const { leader: first, site: before, dataDir, start, read, rowOf } = await leaderAndSite();
  await Promise.all([before.close(), first.close()]);
  const putLeaderBack = snapshotOf(first.dataDir);
  const [leader, site] = [await again(first), await start()];
  await leader.run('set', 'other', 'x');
  await leader.run('set', 'release', '3', '--wait');
  const cutPower = snapshotOf(dataDir);
  await Promise.all([site.close(), leader.close()]);
  cutPower();
  overwrite(join(dataDir, 'grove.db-wal'), Buffer.alloc(pageBytes));
  putLeaderBack();

  const [restored, healed] = [await again(leader), await start()];
  await soon(() => expect(rowOf(restored)).toMatchObject({ state: 'failing', problems: ['version-lost'] }));
  expect((await healed.attempt('apps', 'run', 'route')).stderr).toContain('wait until it has version');
  expect([read('route.conf'), read('shop.conf')]).toEqual(['3', '3 k8Zq-Vw3x-T7pL-9sRd attic']);
  const [retry] = rowOf(restored)?.actions ?? [];
  await restored.run(retry?.command ?? '', ...(retry?.args ?? []));
  await soon(() =>
    expect([read('route.conf'), read('shop.conf')]).toEqual(['2', '2 k8Zq-Vw3x-T7pL-9sRd attic']),
  );
});

// g[verify healing.before-files]
it('a member that loses its log in a burst of versions never runs an older value', async () => {
  const { leader, site, dataDir, machine, start, read, runs } = await leaderAndSite();
  for (const release of ['3', '4', '5']) {
    await leader.run('set', 'release', release);
    await soon(() => expect([read('route.conf'), runs().at(-1)]).toEqual([release, release]));
  }
  const { seq } = payloadOf(leader);
  const cutPower = snapshotOf(dataDir, machine);
  await Promise.all([site.close(), leader.close()]);
  cutPower();
  rmSync(join(machine, 'runs'));
  overwrite(join(dataDir, 'grove.db-wal'), Buffer.alloc(pageBytes));
  const healed = await start();
  expect(healed.system.supervisor.getSnapshot().context.rejoinRoute?.confirmed.seq).toBe(seq);
  await again(leader);
  await soon(() => expect(runs()).toEqual(['5']));
  expect([read('route.conf'), read('shop.conf')]).toEqual(['5', '5 k8Zq-Vw3x-T7pL-9sRd attic']);
});

// g[verify healing.before-answer]
it('the record has a join, a definition, a hold and a departure when they are answered', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  const site = await operatedNode();
  const recoveryFileAfter = async (...words: string[]) => {
    await site.run(...words);
    return readRecoveryFile(site.dataDir)?.node;
  };
  const { invite } = await leader.json('invite', site.fingerprint, 'site');
  expect(await recoveryFileAfter('join', invite)).toMatchObject({
    way: { targets: [{ fingerprint: leader.fingerprint }] },
  });
  const file = join(temporaryDirectory(), 'idle.json');
  writeFileSync(file, JSON.stringify({ app: 'idle', on_change: ['true'] }));
  expect(await recoveryFileAfter('apps', 'apply', file)).toMatchObject({ definitions: [{ name: 'idle' }] });
  expect(await recoveryFileAfter('apps', 'hold', 'idle')).toMatchObject({
    apps: [{ hold: expect.anything() }],
  });
  expect(await recoveryFileAfter('leave')).toMatchObject({ is: 'left' });
});

// g[verify healing.one-way]
it('a machine with a token heals before it has enrolled, and keeps its key', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  const { token } = await leader.json('token', 'create');
  await leader.close();
  const machine = await operatedNode({ join: token });
  await machine.close();
  truncateSync(join(machine.dataDir, 'grove.db'));
  const started = await again(leader);
  const healed = await operatedNode({ dataDir: machine.dataDir, join: token });
  await expectToFollow(started, healed);
  expect(healed.fingerprint).toBe(machine.fingerprint);
});

// g[verify healing.followed-values]
it('a followed value that the disk has changed is taken from the payload again', async () => {
  const { site, dataDir, read, runs } = await leaderAndSite();
  const database = new SqliteDatabase(join(dataDir, 'grove.db'));
  database.exec(`UPDATE app_params SET value = '7', told_value = '7' WHERE name = 'release';
    UPDATE grove_params SET value = '7' WHERE name = 'release'`);
  database.close();
  await site.run('apps', 'run', 'shop');
  await soon(() => expect(runs()).toEqual(['2']));
  expect(read('shop.conf')).toBe('2 k8Zq-Vw3x-T7pL-9sRd attic');
});

// g[verify healing.one-way] g[verify healing.set-aside] g[verify healing.daily]
it('damage that appears while a member runs is found by doctor, and healed without a restart', async () => {
  const { leader, site, dataDir, expectBack, read } = await leaderAndSite();
  await recorded(site, '2');
  const path = join(dataDir, 'grove.db');
  const database = new SqliteDatabase(path);
  const page = database.prepare("SELECT rootpage FROM sqlite_schema WHERE name = 'app_params'").pluck().get();
  database.close();
  zeroPageUnderNode(path, Number(page) - 1);
  await leader.run('set', 'release', '3');
  await expectBack(site, '3');
  expect(read('route.conf')).toBe('3');
  expect(readdirSync(join(dataDir, 'damaged'))).toContain('grove.db');

  const finding = async () =>
    (await site.json('doctor')).checks.find(({ check }: { check: string }) => check === 'database');
  await soon(async () => expect(await finding()).toBeUndefined());
  truncateSync(join(dataDir, 'oi.key'));
  expect(await finding()).toMatchObject({ state: 'bad', message: expect.stringContaining('oi.key') });
  await site.close();
  truncateSync(path, statSync(path).size / 2);
  expect(await finding()).toMatchObject({ state: 'bad', next: expect.stringContaining('heals itself') });
});

// g[verify healing.leader]
it('a leader refuses a damaged database and names the backup and the takeover, and its standby heals', async () => {
  const [leader, standby] = await pair();
  await leader.run('grove', 'standby', 'add', 'site');
  await expectToFollow(leader, standby);
  await standby.close();
  truncateSync(join(standby.dataDir, 'grove.db'));
  await expectToFollow(leader, await again(standby));
  await leader.close();
  truncateSync(join(leader.dataDir, 'grove.db'));
  await expect(startNode({ dataDir: leader.dataDir })).rejects.toThrow(/restore FILE.*take-over/);
  expect(existsSync(join(leader.dataDir, 'damaged'))).toBe(false);
});

// g[verify healing.key]
it('a leader whose key is gone takes it from its record', async () => {
  const [leader, site] = await pair();
  await leader.close();
  rmSync(join(leader.dataDir, 'oi.key'));
  const started = await again(leader);
  expect(started.fingerprint).toBe(leader.fingerprint);
  await expectToFollow(started, site);
});

// g[verify healing.made-again]
it('a deleted listen-everywhere comes back only when the database is lost too', async () => {
  const [, site] = await pair();
  await site.close();
  const file = join(site.dataDir, 'listen-everywhere');
  const restart = async () => (await again(site)).close();
  writeFileSync(file, '');
  await restart();
  rmSync(file);
  destroyDatabase(site.dataDir);
  await restart();
  expect(existsSync(file)).toBe(true);

  rmSync(file);
  await restart();
  expect(existsSync(file)).toBe(false);
  destroyDatabase(site.dataDir);
  await restart();
  expect(existsSync(file)).toBe(false);
});

it("a service's node that is still rejoining is not replaced as unused", async () => {
  const [leader, site] = await pair();
  const file = join(temporaryDirectory(), 'backup');
  await leader.run('backup', file);
  await Promise.all([site.close(), leader.close()]);
  destroyDatabase(site.dataDir);
  await (await again(site)).close();
  await expect(
    restore({ file, directory: site.dataDir, passphrase: null, replace: false, service: { stop: () => {} } }),
  ).rejects.toMatchObject({ failure: 'directory_in_use' });
});

// g[verify healing.replaced]
it('an older database that an operator put there, or a restore, is used as it is', async () => {
  const [leader, site] = await pair();
  const [backup, copy] = [join(temporaryDirectory(), 'backup'), join(temporaryDirectory(), 'grove.db')];
  await site.run('backup', backup);
  await site.close();
  cpSync(join(site.dataDir, 'grove.db'), copy);
  const { seq } = payloadOf(leader);
  for (const replace of [
    () => cpSync(copy, join(site.dataDir, 'grove.db')),
    () => site.run('restore', backup, '--replace'),
  ]) {
    const running = await again(site);
    await leader.run('set', 'round', String(payloadOf(leader).seq));
    await expectToFollow(leader, running);
    await running.close();
    await replace();
    const replaced = await again(site);
    expect(replaced.system.supervisor.getSnapshot().context).toMatchObject({
      input: { healed: null, membership: { version: { seq } } },
      awaitsCatchUp: false,
    });
    await replaced.close();
  }
});
