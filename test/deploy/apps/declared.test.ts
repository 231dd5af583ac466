/**
 * The fields that stand in for shell. Scripts play apt and systemd here; `npm run test:packages -- declared`
 * has the real ones.
 */
import type { ChildProcess } from 'node:child_process';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { chmodSync, existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../src/daemon/system-ports.ts';
import { definitionNotes } from '../../../src/deploy/apps/definitions/definition-notes.ts';
import { probeHttp } from '../../../src/deploy/apps/host/http-probe.ts';
import {
  appDefinitionSchema,
  createHookRunner,
  definitionToJson,
  KeptFiles,
  openAppChanges,
  parseDefinitionFile,
} from '../../../src/deploy/apps/index.ts';
import { type AppValues, prepareMark } from '../../../src/deploy/apps/rules/index.ts';
import { readSiteProxy } from '../../../src/deploy/helper/site-proxy.ts';
import type { ChangeOutcome, DiagnoseRequest } from '../../../src/deploy/ports.ts';
import { temporaryDirectory } from './fixture.ts';

const read = (fields: string) => parseDefinitionFile(`app: web\nuser: root\n${fields}`);

function accepted(fields: string) {
  const file = read(fields);
  return file.ok ? file : expect.unreachable(JSON.stringify(file.problems));
}

/**
 * A machine whose only programs are these scripts. They run in its directory, which is `HERE` in the
 * definition.
 */
function machine(fields: string, scripts: { readonly [name: string]: string } = {}, variables = {}) {
  const directory = temporaryDirectory();
  const at = (name: string) => join(directory, name);
  for (const [name, text] of Object.entries({ sync: '', sleep: '', ...scripts }))
    writeFileSync(at(name), `#!/bin/sh\nPATH=/usr/bin:/bin; cd ${directory}\n${text}\n`, { mode: 0o755 });
  const environment = { PATH: directory, ...variables };
  const changes = openAppChanges({
    directory,
    runner: createHookRunner({ clock: systemClock, environment, node: `declared-${process.pid}` }),
    kept: new KeptFiles(directory, systemClock.now),
    now: () => 1_500,
    warn: (message) => expect.unreachable(message),
  });
  const { definition } = accepted(fields.replaceAll('HERE', directory));
  const task = { id: 'op-1', definition, groveSeq: null, changes: [], stamp: null };
  const change = { ...task, reason: 'changed', operation: 'on_change', isAfterFailure: false } as const;
  const ended = async (begin: (done: (outcome: ChangeOutcome) => void) => void) => {
    rmSync(at('steps'), { force: true });
    const outcome = await new Promise<ChangeOutcome>(begin);
    const steps = existsSync(at('steps')) ? readFileSync(at('steps'), 'utf8') : '';
    return { ...outcome, steps: steps.trim().replaceAll('\n', ' '), problem: outcome.failure?.message };
  };
  return {
    at,
    prepare: () => ended((done) => changes.prepare(task, { done })),
    change: (values: AppValues = {}) => ended((done) => changes.change({ ...change, values }, { done })),
    undo: (values: AppValues | null) =>
      ended((done) => changes.undo({ ...task, values, reason: 'undo' }, { done })),
    probe: (values: AppValues) =>
      ended((done) => changes.confirm({ ...task, values, step: 'probe' }, { done })),
    diagnose: (more: Partial<DiagnoseRequest> = {}) =>
      ended((done) => changes.diagnose({ ...task, values: {}, ...more }, { done })),
  };
}

describe('a definition', () => {
  it.each([
    '-y',
    'nginx*',
    '^nginx',
    '~i',
    'nginx/sid',
    './a',
    'a b',
    'ab=',
    'ab=1*',
    'ab=1-',
    'ab--',
    'grove-node-',
    'grove-node+',
    'grove-node:amd64=1',
    'curl-',
  ])('cannot have the package %s beside curl', (entry) => {
    expect(read(`packages: [curl, "${entry}"]`)).toMatchObject({ problems: [{ field: 'packages[1]' }] });
  });

  it.each(['packages: [nginx]', 'restart: {unit: web, enable: true}'])('needs root for %s', (fields) => {
    expect(JSON.stringify(parseDefinitionFile(`app: web\n${fields}`))).toContain('needs `user: root`');
  });

  it.each([
    'http://{{port}}/',
    'http://localhost{{port}}',
    'http://a:b@localhost/',
    'http://localhost:0',
    'localhost',
    'http://localhost/{{other}}',
  ])('cannot probe %s', (address) => {
    expect(read(`params: [{name: port}]\nconfirm: {http: "${address}"}`)).toMatchObject({
      problems: [{ field: 'confirm.http' }],
    });
  });

  it.each([
    'packages: [g++, "libc6:i386=2:1.0~rc1-1", ntp-]',
    'restart: {unit: web, enable: false}',
    'confirm: {http: "http://[::1]:80/", every: 1m}',
    'diagnose: true',
    'render: [{target: /a, template: a, make_directory: true}]',
    'diagnose: {command: [a], proxy: true}',
    'params: [{name: proxy}]\nfollow: {proxy: http}\ndiagnose: [df]',
  ])('with %j is shown as it is read', (fields) => {
    const { definition } = accepted(fields);
    expect(appDefinitionSchema.parse(definitionToJson(definition))).toEqual(definition);
  });

  it('gets a note for a named version, and no warning that would fail check', () => {
    const { definition, warnings } = accepted('packages: [curl, till=2]');
    expect(warnings).toEqual([]);
    expect(definitionNotes(definition)).toEqual([expect.stringMatching(/undo.*till=2/)]);
  });

  it('keeps the stored mark of a released prepare, which changes with the packages but not with their order', () => {
    const markOf = (packages: string) =>
      prepareMark(accepted(`prepare: [a]\npackages: [${packages}]`).definition);
    expect(markOf('')).toBe('[["a"],null,"root"]');
    expect(markOf('aa, bb')).toBe(markOf('bb, aa'));
    expect(markOf('aa, bb')).not.toBe(markOf('aa'));
  });
});

describe('packages', () => {
  const apt = (install: string, plan = '') => ({
    dpkg: '',
    'dpkg-query': `printf 'till\\tall\\t%s\\tinstall ok installed\\n' $(cat version 2>/dev/null || echo 1)`,
    'apt-get': `case $* in
      update*) echo update >>steps ;;
      *--simulate*) echo Inst till; echo ${plan} ;;
      *--download-only*) echo download >>steps ;;
      *) echo install >>steps; ${install} ;;
    esac`,
    own: 'echo prepare >>steps',
  });
  const fields = 'packages: [till=2]\nprepare: [own]';

  it('wait for a lock, come before prepare, and leave apt alone once they are there', async () => {
    const { prepare } = machine(
      fields,
      apt('mkdir once && echo E: Could not get lock && exit 100; echo 2 >version'),
    );
    expect(await prepare()).toMatchObject({
      failure: null,
      steps: 'download install download install prepare',
    });
    expect(await prepare()).toMatchObject({ failure: null, steps: 'prepare' });
  });

  it("are judged by dpkg-query, and not by apt's exit code", async () => {
    expect(await machine(fields, apt('true')).prepare()).toMatchObject({
      problem: 'packages: apt succeeded, but till has version 1, not 2',
      steps: 'download install update download install',
    });
    expect((await machine(fields, apt('echo 2 >version; exit 100')).prepare()).failure).toBeNull();
  });

  it.each([
    ['Remv ntp', 'add ntp- to packages'],
    ['Inst grove-node', 'Grove itself'],
  ])('are not installed when apt plans %s', async (plan, words) => {
    expect(await machine(fields, apt('true', plan)).prepare()).toMatchObject({
      problem: expect.stringContaining(words),
      steps: 'update',
    });
  });

  it('say so on a machine without apt', async () => {
    expect((await machine(fields).prepare()).problem).toContain('this machine has no apt');
  });
});

describe('enable', () => {
  const withUnit = (word: string, state: string) =>
    machine('render: [{target: HERE/conf, template: a}]\nrestart: {unit: web, enable: true}\nconfirm: true', {
      systemctl: `case $1 in
        is-enabled) test -e enable && echo enabled || echo ${word} ;;
        is-active) test -e restart && echo active || echo ${state} ;;
        --*) echo $2 >>steps; touch $2; test $2 != disable || rm enable ;;
      esac`,
    });

  it.each([
    ['enabled', 'active', 'restart', 'restart'],
    ['static', 'active', 'restart', 'restart'],
    ['enabled-runtime', 'active', 'enable restart', 'disable restart'],
    ['disabled', 'inactive', 'enable restart', 'stop disable'],
  ])(
    'for a unit that is %s and %s runs "%s", and its first undo "%s"',
    async (word, state, changed, undone) => {
      const { at, change, undo } = withUnit(word, state);
      expect((await change()).steps).toBe(changed);
      // A second unconfirmed change finds the unit as the first one left it.
      writeFileSync(at('conf'), 'edited');
      await change();
      expect((await undo(null)).steps).toBe(undone);
    },
  );

  it('lets an undo start the unit of the last good state, although that had crashed', async () => {
    const { change, undo } = withUnit('enabled', 'failed');
    await change();
    expect((await undo({})).steps).toBe('restart');
  });

  it('replaces a process that systemd has lost while enabling its unit', async () => {
    const { change } = machine('restart: {unit: web, action: reload, enable: true}', {
      systemctl: `case $* in
        is-enabled*) echo disabled ;;
        is-active*) test -e steps && echo inactive || echo active ;;
        *MainPID*) echo MainPID=77 ;;
        --*) echo $2 >>steps ;;
      esac`,
      'start-stop-daemon': 'echo $1 $5 >>steps',
    });
    expect((await change()).steps).toBe('enable --stop --pid=77 start reload');
  });

  it.each([
    ['disabled', 'static', 'enable restart', 'disable restart'],
    ['enabled', 'enabled', 'restart', 'restart'],
    ['enabled', 'disabled', 'enable restart', 'restart'],
  ])('follows Also= to units that are %s and %s', async (socket, timer, changed, undone) => {
    const fields =
      'render: [{target: HERE/conf, template: a}]\nrestart: {unit: web, enable: true}\nconfirm: true';
    const { change, undo } = machine(fields, {
      systemctl: `case $1$3 in
        is-enabledweb.service) echo indirect ;;
        is-enabledweb.socket) test -e enable && echo enabled || echo ${socket} ;;
        is-enabledweb.timer) test -e enable && echo enabled || echo ${timer} ;;
        cat*) echo [Install]; echo Also=web.socket web.timer ;;
        is-active*) echo active ;;
        --*) echo $2 >>steps; touch $2 ;;
      esac`,
    });
    expect([(await change()).steps, (await undo(null)).steps]).toEqual([changed, undone]);
  });

  it('changes nothing while systemd does not say whether the unit runs', async () => {
    expect(await withUnit('enabled', 'Failed to connect').change()).toMatchObject({
      failure: { step: 'restart' },
      isTouched: false,
    });
  });
});

it('confirm.http passes only with a timely 2xx of its own host, and names the status or the error', async () => {
  const asked: unknown[] = [];
  const server = createServer(({ url = '' }, response) => {
    asked.push(url);
    if (url !== '/silent') response.writeHead(Number(url.slice(1, 4)), { location: '/200' }).end();
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const port = String((server.address() as AddressInfo).port);
  const address = 'http://127.0.0.1:{{port}}/{{path}}';
  const { probe } = machine(`params: [{name: port}, {name: path}]\nconfirm: {http: "${address}"}`);
  expect((await probe({ port, path: '204 ā#' })).failure).toBeNull();
  expect((await probe({ port, path: '503' })).problem).toBe(`${address} answered with status 503`);
  expect((await probe({ port, path: '302' })).problem).toContain('status 302');
  expect((await probe({ port: `1@localhost:${port}`, path: '200' })).problem).toContain('must have a port');
  expect(asked).toEqual(['/204%20%C4%81%23', '/503', '/302']);
  const silent = { address, values: { port, path: 'silent' }, timeoutMs: 20 };
  expect(await new Promise((done) => probeHttp(silent, done))).toMatchObject({
    failure: { kind: 'timeout' },
  });
  server.close();
  expect((await probe({ port, path: '200' })).problem).toContain('ECONNREFUSED');
});

it.each<[string, (response: ServerResponse) => void, boolean]>([
  ['comes in parts', (response) => Readable.from(parts(100)).pipe(response), true],
  ['is endless', (response) => Readable.from(parts(Infinity)).pipe(response), false],
  ['never comes', (response) => response.flushHeaders(), false],
  ['breaks off', (response) => response.write('a', () => response.destroy()), false],
])('confirm.http passes with a body that %s', async (_, answer, isReadWhole) => {
  const server = createServer();
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  const outcome = new Promise((done) => probeHttp({ address, values: {}, timeoutMs: 600_000 }, done));
  const [, response] = await once(server, 'request');
  answer(response);
  await once(response, 'close');
  expect(response.writableEnded).toBe(isReadWhole);
  expect(await outcome).toEqual({ ok: true, result: 200 });
});

// t[verify dial.by-name]
it('confirm.http keeps its process for look-ups between two probes, and replaces one that has ended', async () => {
  const server = createServer((_, response) => response.end());
  const started: ChildProcess[] = [];
  const note = (message: unknown) => started.push((message as { process: ChildProcess }).process);
  subscribe('child_process', note);
  onTestFinished(() => {
    unsubscribe('child_process', note);
    server.close();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  // Node takes this for a name, and the system knows it without a name server.
  const address = `http://127.1:${(server.address() as AddressInfo).port}/`;
  const probe = () => new Promise((done) => probeHttp({ address, values: {}, timeoutMs: 600_000 }, done));
  const passed = { ok: true, result: 200 };
  expect([await probe(), await probe(), await probe()]).toEqual([passed, passed, passed]);
  expect(started).toHaveLength(1);
  await Promise.all(started.map((one) => one.kill() && once(one, 'exit')));
  expect(await probe()).toEqual(passed);
});

async function* parts(count: number) {
  for (let part = 0; part < count; part += 1) yield await nextTurn(Buffer.alloc(4_096));
}

it('diagnose: true goes on past a missing journal and a stopped unit', async () => {
  const scripts = { systemctl: 'echo dead; exit 3', 'dpkg-query': 'echo $4 1', df: 'echo 3G' };
  const { diagnose } = machine('packages: [till=2]\nrestart: {unit: web}\ndiagnose: true', scripts);
  expect(await diagnose()).toMatchObject({
    failure: null,
    exitCode: 0,
    output: expect.stringMatching(/journalctl.*dead.*till 1.*3G/s),
  });
});

// g[verify report.service-log]
describe('the journal of a failed change', () => {
  const fields = (action = 'restart') =>
    `on_change: [build]\nrestart: {unit: web, action: ${action}}\ndiagnose: true\ntell_leader: true`;
  const span = { sinceMs: 1_500, untilMs: 2_250, replacedId: 'old' };
  const journalOf = async (entries: readonly object[], request: Partial<DiagnoseRequest> = span) => {
    const variables = { https_proxy: 'http://ana:kereru33@proxy' };
    const { at, diagnose } = machine(fields(), { journalctl: 'echo "$*" >steps; cat entries' }, variables);
    writeFileSync(at('entries'), entries.map((entry) => `${JSON.stringify(entry)}\n`).join(''));
    return diagnose(request);
  };

  it.each([
    ['restart', 'old', 'new', 'old'],
    ['restart', '', 'new', ''],
    ['try-restart', 'old', 'old', 'old'],
    ['reload', 'old', 'old', ''],
    ['reload-or-restart', 'old', 'old', ''],
    ['reload-or-restart', 'old', 'new', 'old'],
  ])(
    'after a %s from the id "%s" to "%s" is read without "%s"',
    async (action, before, after, replacedId) => {
      const systemctl = `case "$*" in
      *InvocationID*) test -e told && echo InvocationID=${after} || echo InvocationID=${before};;
      *" ${action} "*) touch told; exit 1;;
    esac`;
      expect(await machine(fields(action), { build: '', systemctl }).change()).toMatchObject({
        failure: { step: 'restart' },
        restartNote: { sinceMs: 1_500, replacedId },
      });
    },
  );

  it.each([
    ['no', 'can only be restarted', { sinceMs: 1_500, replacedId: 'old', replacedPid: '41' }],
    ['yes', 'can reload', { sinceMs: 1_500, replacedId: '' }],
  ])(
    'with CanReload=%s, a process that keeps its id is noted as that of a unit that %s',
    async (can, _, note) => {
      const systemctl = `case "$*" in
      *InvocationID,MainPID,KillMode,CanReload*) printf '%s\\n' InvocationID=old MainPID=41 KillMode=mixed CanReload=${can};;
      *" reload-or-restart "*) exit 1;;
    esac`;
      const { restartNote } = await machine(fields('reload-or-restart'), { build: '', systemctl }).change();
      expect(restartNote).toEqual(note);
    },
  );

  it.each([
    ['leaves workers running', '', 'echo InvocationID=old; echo KillMode=process', undefined],
    ['stops no process', '', 'echo InvocationID=old; echo KillMode=none', undefined],
    ['fails before the restart', 'exit 1', 'echo InvocationID=old', 'on_change'],
    ['cannot read the id', '', 'case "$*" in *InvocationID*) exit 1; esac', undefined],
  ])('has no beginning if the change %s', async (_, build, systemctl, step) => {
    const { failure, restartNote } = await machine(fields(), { build, systemctl }).change();
    expect([failure?.step, restartNote]).toEqual([step, undefined]);
  });

  it('has every line of its span but those of the replaced process, without secrets', async () => {
    const entries = [
      { MESSAGE: 'card declined\u2028for jane', _SYSTEMD_INVOCATION_ID: 'old' },
      { MESSAGE: 'Stopped web.', INVOCATION_ID: 'old' },
      { MESSAGE: 'no id' },
      { MESSAGE: [...Buffer.from('\u001b[31mé: kereru\u001b[0m33')], _SYSTEMD_INVOCATION_ID: 'new' },
    ];
    expect(await journalOf(entries)).toMatchObject({
      output: 'no id\né: [secret]\n',
      steps: expect.stringContaining('-u web -b --since=@1.5 --until=@2.25'),
    });
    expect((await journalOf(entries, { ...span, replacedId: '' })).output).toContain('jane');
    // A node of 0.10.0 asks like this.
    expect(await journalOf(entries, { sinceMs: 1_500 })).toMatchObject({ output: '', steps: '' });
  });

  it('lacks a late line of the replaced main process, which has got the new id', async () => {
    const entries = [
      { MESSAGE: 'card declined for jane', _SYSTEMD_INVOCATION_ID: 'new', _PID: '41' },
      { MESSAGE: 'no table orders', _SYSTEMD_INVOCATION_ID: 'new', _PID: '410' },
    ];
    expect(await journalOf(entries, { ...span, replacedPid: '41' })).toMatchObject({
      output: 'no table orders\n',
      steps: expect.stringContaining(',_PID,'),
    });
  });

  it('keeps a long stack whole, however much the replaced process has logged', async () => {
    const old = Array(2_000).fill({ MESSAGE: 'jane '.repeat(20), _SYSTEMD_INVOCATION_ID: 'old' });
    const stack = ['Error: too deep', ...Array(1_000).fill('    at walk (/srv/web/tree.js:10:5)')];
    const entries = stack.map((MESSAGE) => ({ MESSAGE, __CURSOR: 'c'.repeat(300) }));
    expect((await journalOf([...old, ...entries])).output).toBe(`${stack.join('\n')}\n`);
  });

  it('shows the refusal of journalctl when the user may not read the journal', async () => {
    const { diagnose } = machine(fields(), { journalctl: 'echo insufficient permissions >&2; exit 1' });
    expect((await diagnose(span)).output).toBe('insufficient permissions\n');
  });
});

it('a missing directory is made with make_directory, which the error names', async () => {
  const withFile = (more: string) => machine(`render: [{target: HERE/a/b/conf, template: x, ${more}}]`);
  expect((await withFile('').change()).problem).toMatch(/\/a\/b does not exist.*make_directory: true/);
  const { at, change } = withFile('make_directory: true, mode: "0600"');
  await change();
  expect(['a', 'a/b', 'a/b/conf'].map((name) => statSync(at(name)).mode & 0o777)).toEqual([
    0o755, 0o755, 0o600,
  ]);
});

it('only a command that asks gets the proxy, and no command shows its password', async () => {
  const { prepare, change } = machine(
    'prepare: {command: [show], proxy: true}\non_change: [show]',
    { show: 'echo "<$http_proxy>" p@ssword' },
    { HTTP_PROXY: 'http://site:p%40ssword@proxy.invalid' },
  );
  // The pair of user and password is a secret too, because Basic authentication sends it.
  expect((await prepare()).output).toBe('<http://[secret]@proxy.invalid> [secret]\n');
  expect((await change()).output).toBe('<> [secret]\n');
});

it('the helper takes only the proxy from its file, and nothing when others can write that', () => {
  const path = join(temporaryDirectory(), 'seedlingd');
  writeFileSync(path, 'PATH=/tmp\r\n#no_proxy=a\r\nhttp_proxy="http://a:b#c@d"\r\n', { mode: 0o600 });
  const warnings: string[] = [];
  const readProxy = () => readSiteProxy((message) => warnings.push(message), path);
  expect(readProxy()).toEqual({ http_proxy: 'http://a:b#c@d', HTTP_PROXY: 'http://a:b#c@d' });
  chmodSync(path, 0o666);
  expect(readProxy()).toEqual({});
  expect(warnings).toEqual([expect.stringContaining('other users can write')]);
});

it('an app param tz reaches a command as PARAM_TZ and as PARAM_ENV_TZ', async () => {
  const fields = 'params: [{name: tz}]\non_change: [/bin/sh, -c, "echo $PARAM_TZ $PARAM_ENV_TZ"]';
  expect(accepted(fields).warnings).toEqual([]);
  expect((await machine(fields).change({ 'env-tz': 'UTC' })).output).toBe('UTC UTC\n');
});
