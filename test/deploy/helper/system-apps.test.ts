/** System apps from the command line, with a node and its helper in this process. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { silentNodeLog } from '../../../src/daemon/log.ts';
import { startNode } from '../../../src/daemon/node.ts';
import { systemClock } from '../../../src/daemon/system-ports.ts';
import { appDefinitionSchema } from '../../../src/deploy/apps/index.ts';
import { performOn, portOf } from '../../../src/deploy/helper/index.ts';
import { createAppPorts } from '../../../src/deploy/helper/node/app-ports.ts';
import { inSandbox } from '../../../src/deploy/helper/node/sandbox.ts';
import { listApps } from '../../../src/deploy/operate/local/app-views.ts';
import type { ChangeOutcome } from '../../../src/deploy/ports.ts';
import { loadUserKey } from '../../../src/node/operator/index.ts';
import { ctl } from '../../cli/ctl.ts';
import { temporaryDirectory } from '../apps/fixture.ts';
import { helperPlace, isRoot, ownUser } from './helper-fixture.ts';

const seedlingd = join(import.meta.dirname, '../../../dist/src/daemon/seedlingd.js');

let place: ReturnType<typeof helperPlace>;
let dataDir: string;
let source: string;
let env: { readonly [name: string]: string };
const target = () => join(place.work, 'web.conf');
const written = () => (existsSync(target()) ? readFileSync(target(), 'utf8') : null);
const local = (...argv: string[]) => ctl(['--data-dir', dataDir, ...argv], { env });
const refused = (words: string) => ({ exitCode: 1, stderr: expect.stringContaining(words) });
const done = { exitCode: 0 };

function writeSource(template: string, { app = 'web', user = ownUser } = {}): string {
  const params = '[{name: size, default_value: "1"}, {name: key, kind: password}]';
  const render = `[{target: ${target()}, template_file: web.tpl}]`;
  writeFileSync(join(source, 'web.tpl'), template);
  writeFileSync(
    join(source, 'web.yaml'),
    `# Ours.\napp: ${app}\nuser: ${user}\nparams: ${params}\nrender: ${render}\n`,
  );
  return join(source, 'web.yaml');
}

async function start({ hasHelper = true } = {}) {
  const node = await startNode({
    dataDir,
    listen: ['127.0.0.1:0'],
    ...(hasHelper ? { helper: place.start() } : {}),
  });
  onTestFinished(() => node.close());
  return node;
}

beforeEach(() => {
  place = helperPlace();
  [dataDir, source] = [temporaryDirectory(), temporaryDirectory()];
  env = { SEEDLING_SYSTEM_APPS_DIR: place.apps, XDG_STATE_HOME: temporaryDirectory() };
});

describe.skipIf(!isRoot)('root', () => {
  // g[verify change.undo-prepare]
  it('gets the last good prepare back when that of a new definition installs a bad program', async () => {
    await start();
    const apply = (program: string) => {
      const prepare = ['/bin/sh', '-c', `echo ${program} > ${target()}`];
      const definition = {
        app: 'web',
        user: ownUser,
        prepare,
        on_change: ['/bin/grep', 'good', target()],
        confirm: true,
      };
      writeFileSync(join(source, 'web.yaml'), JSON.stringify({ ...definition, params: [{ name: 'size' }] }));
      return local('apps', 'apply', join(source, 'web.yaml'));
    };
    const shown = async () => JSON.parse((await local('apps', 'show', 'web', '--json')).stdout);
    const settles = (state: string) => expect.poll(shown).toMatchObject({ state });
    await apply('good');
    await settles('idle');
    await local('apps', 'param', 'set', 'web', 'size', '2');
    await settles('idle');
    await apply('bad');
    await settles('rolled-back');
    expect(written()).toBe('good\n');
  });

  it('installs, changes and removes a system app, which needs none of its source files', async () => {
    await start();
    expect(await local('apps', 'apply', writeSource('size {{size}}\n'))).toMatchObject(done);
    rmSync(join(source, 'web.tpl'));
    expect(await local('apps', 'param', 'set', 'web', 'size', '2')).toMatchObject(done);
    await expect.poll(written).toBe('size 2\n');
    expect(readFileSync(join(place.apps, 'web.yaml'), 'utf8')).toMatch(/^# Ours\./);

    expect(await local('apps', 'apply', writeSource('new {{size}}\n'))).toMatchObject(done);
    await expect.poll(written).toBe('new 2\n');
    expect(readdirSync(join(place.apps, 'web.templates'))).toHaveLength(1);

    expect(await local('apps', 'remove', 'web')).toMatchObject(done);
    expect(readdirSync(place.apps)).toEqual([]);
  });

  it('is told when the directory no longer hides a secret of a system app', async () => {
    const node = await start();
    const codes = () => node.control.status().problems.map(({ code }) => code);
    await local('init');
    chmodSync(place.work, 0o700);
    await local('apps', 'apply', writeSource('{{#key}}{{key}}{{/key}}'));
    await expect.poll(written).toBe('');
    chmodSync(target(), 0o644);
    expect(await local('apps', 'param', 'set', 'web', 'key', 'first-word')).toMatchObject(done);
    await expect.poll(written).toBe('first-word');
    expect(codes()).not.toContain('secret-readable');
    for (const directory of [place.work, dirname(place.work)]) chmodSync(directory, 0o755);
    await expect.poll(codes, { timeout: 30_000 }).toContain('secret-readable');
  });

  it.skipIf(!isRoot)(
    'is told of an open secret in a directory that the unit hides from the node',
    async () => {
      const node = await start();
      await local('init');
      await local('apps', 'apply', writeSource('{{#key}}{{key}}{{/key}}'));
      await local('apps', 'param', 'set', 'web', 'key', 'first-word');
      await expect.poll(written).toBe('first-word');
      await node.close();
      for (const directory of [place.work, dirname(place.work)]) chmodSync(directory, 0o755);
      chmodSync(target(), 0o644);
      // As ProtectHome does: an empty directory without any right lies over the real one.
      const hiding = 'mount -t tmpfs -o mode=000 none "$0" && exec setpriv --bounding-set=-all "$@"';
      const words = ['--data-dir', dataDir, '--listen', '127.0.0.1:0'];
      const daemon = spawn(
        'unshare',
        ['-m', 'sh', '-c', hiding, place.work, process.execPath, seedlingd, ...words],
        {
          stdio: 'ignore',
          env: { ...process.env, SEEDLING_HELPER: place.start() },
        },
      );
      const ended = once(daemon, 'exit');
      onTestFinished(async () => {
        daemon.kill();
        await ended;
      });
      await expect
        .poll(async () => (await local('--json', 'status')).stdout, { timeout: 30_000 })
        .toContain('secret-readable');
    },
  );

  it('leaves nothing installed that the node refuses', async () => {
    await start();
    await local('apps', 'apply', writeSource('one'));
    expect(await local('apps', 'apply', writeSource('two', { app: 'twin' }))).toMatchObject(
      refused(target()),
    );
    expect(await local('apps', 'apply', writeSource('two', { user: 'no-such-user' }))).toMatchObject(
      refused('useradd'),
    );
    expect(readdirSync(place.apps).sort()).toEqual(['web.templates', 'web.yaml']);
  });

  it('sees the lines that differ and would change, without secrets', async () => {
    const { served } = await start();
    const file = writeSource('size {{size}}\n');
    expect((await local('apps', 'apply', file, '--dry-run')).stdout).toContain('+size 1');
    expect(readdirSync(place.apps)).toEqual([]);
    writeFileSync(file, 'on_drift: report\n', { flag: 'a' });
    await local('apps', 'apply', file);
    await local('apps', 'param', 'set', 'web', 'key', 'hunter2');
    await expect.poll(written).toBe('size 1\n');
    // The run for the password would overwrite the edit below.
    await expect.poll(() => listApps(served)[0]?.state).toBe('idle');
    writeFileSync(target(), 'by hand hunter2\n');
    expect((await local('apps', 'diff', 'web')).stdout).toMatch(/-by hand.*\n.*\+size 1/);
    const { stdout } = await local('apps', 'apply', writeSource('key {{key}}\n'), '--dry-run');
    expect(stdout).toContain('+key [secret]');
    expect(stdout).not.toContain('hunter2');
  });
});

it('a node applies what was installed by hand, and lets nobody over the network replace or remove it', async () => {
  place.install({ app: 'web', user: ownUser, render: [{ target: target(), template: 'by hand' }] });
  place.install({ app: 'wrong', user: ownUser, rendre: [] });
  const node = await start();
  await expect.poll(written).toBe('by hand');
  expect(node.control.status().problems).toContainEqual(
    expect.objectContaining({
      code: 'definition-refused',
      message: expect.stringContaining('wrong.json'),
    }),
  );

  await local('keys', 'authorise', loadUserKey(env).fingerprint, 'ana');
  const remote = (...argv: string[]) =>
    ctl(['--host', node.listening[0] ?? '', '--fingerprint', node.fingerprint, ...argv], { env });
  expect(await remote('apps', 'apply', join(place.apps, 'web.json'))).toMatchObject(
    refused('not installed over the network'),
  );
  expect(await remote('apps', 'create', '--from', join(place.apps, 'web.json'))).toMatchObject(
    refused('over the network'),
  );
  expect(await remote('apps', 'remove', 'web')).toMatchObject(refused('sudo seedling-ctl apps remove web'));
  writeFileSync(join(source, 'plain.yaml'), 'app: web\n');
  expect(await remote('apps', 'apply', join(source, 'plain.yaml'))).toMatchObject(refused('is a system app'));
  expect(existsSync(join(place.apps, 'web.json'))).toBe(true);
});

it('an ordinary app of apps_dir in the same directory needs no file that only root can write', async () => {
  place.install({ app: 'web', render: [{ target: target(), template: 'ordinary' }] });
  chmodSync(join(place.apps, 'web.json'), 0o664);
  const node = await startNode({
    dataDir,
    listen: ['127.0.0.1:0'],
    helper: place.start(),
    appsDir: place.apps,
  });
  onTestFinished(() => node.close());
  await expect.poll(written).toBe('ordinary');
  expect(node.control.status().problems.map(({ code }) => code)).not.toContain('definition-refused');
});

it("a node of the app's user needs no helper, and has the same rules for paths", async () => {
  await start({ hasHelper: false });
  const file = writeSource('size {{size}}\n');
  chmodSync(join(source, 'web.tpl'), 0o666);
  expect(await local('apps', 'apply', file)).toMatchObject(refused('chmod go-w'));
  chmodSync(join(source, 'web.tpl'), 0o644);
  expect(await local('apps', 'apply', file)).toMatchObject(done);
  await expect.poll(written).toBe('size 1\n');
  expect(readdirSync(place.apps)).toEqual([]);
});

describe('in the sandbox', () => {
  const advice = /sandbox.*`user: root`/;

  async function failureOf(fields: object): Promise<string> {
    const ports = createAppPorts({
      dataDir,
      fingerprint: 'ab'.repeat(32),
      log: silentNodeLog,
      clock: systemClock,
      environment: process.env,
    });
    onTestFinished(() => ports.close());
    const definition = appDefinitionSchema.parse({ app: 'web', ...fields });
    const news = { reason: 'run', groveSeq: null, changes: [], stamp: null, isAfterFailure: false } as const;
    const request = { id: 'op-1', definition, values: {}, operation: 'on_change', ...news } as const;
    const { failure } = await new Promise<ChangeOutcome>((ended) => {
      portOf(inSandbox(performOn(ports.ports.changes))).change(request, { done: ended });
    });
    return failure?.message ?? '';
  }

  it.each([
    ['Read-only file system', true],
    ['no such upstream', false],
  ])('a command that says "%s" is told of `user: root`: %s', async (said, isReported) => {
    const message = await failureOf({ on_change: ['sh', '-c', `echo ${said}; exit 1`] });
    expect(message).toMatch(/^on_change exited with 1/);
    expect(advice.test(message)).toBe(isReported);
  });

  it('a process that the node cannot see leads to the advice', async () => {
    const pid_file = join(source, 'web.pid');
    writeFileSync(pid_file, '99999999\n');
    expect(await failureOf({ signal: { pid_file, signal: 'SIGHUP', process_name: 'nginx' } })).toMatch(
      advice,
    );
  });

  it('the words in the path of a missing program do not lead to the advice', async () => {
    expect(await failureOf({ on_change: ['/opt/read-only/reload'] })).toBe(
      'on_change cannot start: there is no program /opt/read-only/reload',
    );
  });
});
