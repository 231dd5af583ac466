/** Signed apps on a real node, with real keys and commands. The node leads its own grove. */
import { chmodSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { oncePerNode } from '../../../actors/per-node.ts';
import { startNode } from '../../../src/daemon/node.ts';
import { deploying } from '../../../src/deploy/actors/resources.ts';
import { appDefinitionSchema } from '../../../src/deploy/apps/index.ts';
import { createHelperClient, type HelperAnswer } from '../../../src/deploy/helper/index.ts';
import { ctl } from '../../cli/ctl.ts';
import { longRun } from '../../long-run.ts';
import { withDatabase } from '../../support/migrated-database.ts';
import { storedApps } from '../../support/stored-apps.ts';
import { temporaryDirectory } from '../apps/fixture.ts';
import { makeSigningKey, type SigningKey } from '../apps/signing-key.ts';
import { helperPlace, ownUser } from './helper-fixture.ts';

let place: ReturnType<typeof helperPlace>;
let key: SigningKey;
let other: SigningKey;
const path = (name: string) => join(place.work, name);
const read = (name: string) => (existsSync(path(name)) ? readFileSync(path(name), 'utf8') : '');
const runs = () => read('runs').split('\n').filter(Boolean);
const trust = ({ publicKey }: SigningKey) => writeFileSync(place.signers, publicKey, { mode: 0o644 });
const shell = (script: string) => ({ command: ['/bin/sh', '-c', script], working_directory: place.work });
const soon = <Value>(look: () => Value) => expect.poll(look, { interval: 20 });

/** Each run adds the app's file to `runs`. */
function web(word: string, more: object = {}) {
  return {
    app: 'web',
    user: ownUser,
    params: [{ name: 'size', default_value: '0' }],
    follow: { size: 'size' },
    render: [{ target: path('web.conf'), template: `${word} {{size}}\n` }],
    on_change: shell('cat web.conf >> runs'),
    confirm: true,
    ...more,
  };
}
const textOf = (definition: object) => `${JSON.stringify(definition)}\n`;
const signed = (word: string, more: object = {}) => key.sign(textOf(web(word, more)));
const writing = (template: string, ...names: string[]) => ({
  render: names.map((name) => ({ target: path(name), template })),
  on_change: shell('true'),
});

beforeEach(() => {
  place = helperPlace();
  [key, other] = [makeSigningKey(place.work), makeSigningKey(place.work, 'other')];
  vi.stubEnv('SEEDLING_APP_SIGNERS', place.signers);
  return () => void vi.unstubAllEnvs();
});

describe('the helper', () => {
  function connect() {
    const client = createHelperClient(place.start());
    onTestFinished(client.close);
    const last = (resolve: (answer: HelperAnswer) => void) => (answer: HelperAnswer) => {
      if (answer.type !== 'begins') resolve(answer);
      return null;
    };
    const task = (value: string) => ({
      id: 'op-1',
      definition: { ...appDefinitionSchema.parse(web('unread')), signed: { value, digest: '', signer: '' } },
      ...({
        values: {},
        reason: 'run',
        groveSeq: null,
        changes: [],
        stamp: null,
        step: 'accept',
        operation: 'on_change',
        isAfterFailure: false,
      } as const),
    });
    return {
      offer: (value: string) =>
        new Promise<HelperAnswer>((resolve) =>
          client.offer?.({ app: 'web', value, local: null }, last(resolve)),
        ),
      ask: (method: 'change' | 'undo' | 'confirm' | 'prepare', value: string) =>
        new Promise<HelperAnswer>((resolve) =>
          client.perform({ method, request: task(value) }, last(resolve)),
        ),
    };
  }

  // g[verify signed.verified] g[verify signed.only-with]
  it('neither takes nor runs a text that a trusted key did not sign for this app and machine', async () => {
    trust(key);
    const helper = connect();
    const text = textOf(web('one'));
    const guarded = signed('one', { only_with: path('is-pharmacy') });
    const refusals = {
      'has no signature': text,
      'does not match its signature': key.sign(text).replace('one {{', 'two {{'),
      'which this machine does not trust': other.sign(text),
      'defines another app, shop': signed('one', { app: 'shop' }),
      'another namespace': key.sign(text, 'git'),
      'text after its signature': `${key.sign(text)}rest: 1s\n`,
      'has `install`': signed('one', { install: shell('true') }),
      'not meant for this machine': guarded,
    };
    for (const [words, value] of Object.entries(refusals)) {
      const message = expect.stringContaining(words);
      expect(await helper.offer(value)).toMatchObject({ verdict: { ok: false, reason: { message } } });
      for (const method of ['prepare', 'change', 'undo', 'confirm'] as const)
        expect(await helper.ask(method, value)).toEqual({ type: 'refused', message });
    }
    expect([runs(), read('web.conf')]).toEqual([[], '']);
    writeFileSync(path('is-pharmacy'), '', { mode: 0o644 });
    await helper.ask('change', guarded);
    expect(runs()).toEqual(['one 0']);
  });

  // g[verify signed.removed-key] g[verify signed.same-user]
  it('runs a definition of a removed key only while it is the running or the last good one', async () => {
    trust(key);
    const helper = connect();
    const [one, offered, two] = [signed('one'), signed('offered'), other.sign(textOf(web('two')))];
    await helper.ask('change', one);
    await helper.ask('confirm', one);
    expect(await helper.offer(offered)).toMatchObject({ verdict: { ok: true } });
    expect(await helper.ask('change', signed('one', { user: 'nobody' }))).toMatchObject({
      message: expect.stringContaining('changes the user'),
    });
    trust(other);
    for (const value of [offered, one, two]) await helper.ask('change', value);
    await helper.ask('undo', one);
    await helper.ask('change', two);
    await helper.ask('confirm', two);
    expect(await helper.offer(one)).toMatchObject({ verdict: { reason: { code: 'app-untrusted-key' } } });
    await helper.ask('undo', one);
    expect(runs()).toEqual(['one 0', 'one 0', 'two 0', 'one 0', 'two 0']);
  });
});

async function start({ hasHelper = true, dataDir = withDatabase(temporaryDirectory()), isNew = true } = {}) {
  const helper = hasHelper ? place.start() : '';
  const node = await startNode({
    dataDir,
    listen: ['127.0.0.1:0'],
    ...(hasHelper ? { helper } : { appsDir: place.apps }),
  });
  onTestFinished(() => node.close());
  const env = { SEEDLING_SYSTEM_APPS_DIR: place.apps, XDG_STATE_HOME: temporaryDirectory() };
  const attempt = (...argv: string[]) => ctl(['--data-dir', dataDir, ...argv], { env });
  const run = async (...argv: string[]) => {
    const outcome = await attempt(...argv);
    expect(outcome.exitCode, outcome.stderr).toBe(0);
    return outcome.stdout;
  };
  if (isNew) await run('init');
  const store = oncePerNode(deploying(({ ports }) => ports.store))(node.system.supervisor.system);
  const report = () => storedApps(store);
  return {
    node,
    helper,
    store,
    dataDir,
    attempt,
    run,
    report,
    row: () => store.apps.app('web'),
    followed: () => soon(() => report().apps).toEqual({ followed: 1, waiting: 0, failing: 0 }),
    fails: (code: string) =>
      soon(() => report().troubles).toMatchObject([
        { app: 'web', code, params: expect.arrayContaining(['app-web']) },
      ]),
    /** Publishes one version. */
    assign(value: string, values: object = {}, ...flags: string[]) {
      writeFileSync(
        path('settings.json'),
        JSON.stringify({ set: { 'app-web': { kind: 'app', value }, ...values } }),
      );
      return run('apply', path('settings.json'), '--accept=holding,untrusted-signer,shared-file', ...flags);
    },
  };
}

describe.each([
  ['with a helper', true],
  ['without a helper', false],
])('a node %s', (_, hasHelper) => {
  // g[verify apps.return-mark]
  it('goes back to a skipped release whose migrate refuses the newer data', async () => {
    const { assign, followed, fails, run } = await start({ hasHelper });
    trust(other);
    await assign(signed('one', { migrate: shell('test ! -e newer') }));
    await fails('app-untrusted-key');
    await assign(other.sign(textOf(web('two', { migrate: shell('touch newer') }))));
    await followed();
    trust(key);
    await run('undo', '--accept=holding,failed-value');
    await followed();
    expect(runs()).toEqual(['two 0', 'one 0']);
  });

  // g[verify signed.offered] g[verify signed.signers-change] g[verify signed.one-step]
  // g[verify signed.signed-again]
  it('runs an app once its signer is trusted, changes it with its values, and undoes a wrong definition', async () => {
    const { assign, followed, fails, run, row } = await start({ hasHelper });
    await assign(signed('one', { prepare: shell('echo prepare >> runs') }), { size: '1' });
    await fails('app-no-signers');
    trust(key);
    await followed();
    await assign(signed('two'), { size: '2' });
    await followed();
    await assign(other.sign(textOf(web('three'))), { size: '3' });
    await fails('app-untrusted-key');
    await soon(() => row()?.appliedGeneration).toBe(4);
    await assign(signed('two'));
    trust(other);
    await assign(other.sign(textOf(web('two'))));
    await followed();
    await assign(other.sign(textOf(web('wrong', { on_change: shell('exit 3') }))));
    await fails('app-rolled-back');
    expect(runs()).toEqual(['prepare', 'one 1', 'two 2', 'two 3', 'two 3']);
    expect(await run('apps', 'show', 'web', '--json')).toContain('SHA256:');
  });

  // g[verify copies.compared] g[verify copies.kept]
  it('places a signed directory, repairs a file in it, and undoes a wrong one', async () => {
    trust(key);
    const { followed, fails, run } = await start({ hasHelper });
    const render = [{ source: 'site/', target: path('www/') }];
    writeFileSync(
      path('web.yaml'),
      textOf({ app: 'web', user: ownUser, render, on_change: shell('grep good www/a/page'), confirm: true }),
    );
    writeFileSync(path('params.yaml'), 'set: {app-web: {kind: app, file: web.yaml}}\n');
    mkdirSync(path('site/a'), { recursive: true });
    const publish = async (text: string) => {
      writeFileSync(path('site/a/page'), text);
      await run('apps', 'sign', path('web.yaml'), '--key', key.file);
      await run('apply', path('params.yaml'), '--accept=holding');
    };
    await publish('good');
    await followed();
    writeFileSync(path('www/a/page'), 'edited');
    await soon(() => read('www/a/page')).toBe('good');
    await followed();
    await publish('wrong');
    await fails('app-rolled-back');
    await soon(() => read('www/a/page')).toBe('good');
  });

  // g[verify signed.dropped-files] g[verify report.left-files]
  it('deletes a dropped file that it created and nobody changed, brings it back in an undo, and names the others', async () => {
    trust(key);
    const names = ['created', 'edited', 'shipped', 'renamed'];
    const texts = () => names.map(read);
    const dropping = (more: object) => signed('two', { ...writing('two', 'renamed'), ...more });
    const { assign, followed, fails, run } = await start({ hasHelper });
    writeFileSync(path('shipped'), 'of the distribution');
    await assign(signed('one', { ...writing('one', 'created', 'edited', 'shipped'), on_drift: 'report' }));
    await followed();
    await assign(dropping({ check: shell('test -e created') }));
    await fails('app-failing');
    await soon(texts).toEqual(['one', 'one', 'one', '']);
    await assign(dropping({ on_change: shell('cat created') }));
    await fails('app-rolled-back');
    expect(texts()).toEqual(['one', 'one', 'one', '']);
    await assign(
      signed('one', { ...writing('one', 'created', 'edited', 'shipped'), on_drift: 'report', rest: '1ms' }),
    );
    await followed();
    writeFileSync(path('edited'), 'by hand');
    await assign(dropping({}));
    await followed();
    expect(texts()).toEqual(['', 'by hand', 'one', 'two']);
    await soon(() => run('rollout', '--json')).toContain(
      `${path('shipped')}, which the app web has dropped, is still on`,
    );
    await soon(() => run('apps', 'fleet', 'web', '--json')).toContain(path('edited'));
    await assign(dropping({ on_change: shell('rm edited shipped') }));
    await soon(() => run('rollout', '--json')).not.toContain('dropped');
  });

  // g[verify signed.local-wins]
  it('keeps a local app, and moves it over without a run when the grove assigns an equal one', async () => {
    trust(key);
    writeFileSync(path('web.tpl'), 'one {{size}}\n', { mode: 0o644 });
    place.install(
      web('one', {
        params: [{ name: 'size' }],
        render: [{ target: path('web.conf'), template_file: path('web.tpl') }],
      }),
    );
    if (!hasHelper) chmodSync(join(place.apps, 'web.json'), 0o664);
    const { assign, followed, fails, row } = await start({ hasHelper });
    await soon(row).not.toBeNull();
    await assign(signed('two'), { size: '1' });
    await fails('app-is-local');
    await soon(() => row()?.appliedGeneration).toBe(2);
    await assign(signed('one', { params: [{ name: 'size' }], prepare: shell('echo prepare >> runs') }));
    await followed();
    expect([runs(), existsSync(join(place.apps, 'web.json'))]).toEqual([['one 1'], false]);
  });
});

describe('a signed app', () => {
  const neverHealthy = { confirm: { command: ['/bin/false'], within: '1h' } };
  beforeEach(() => trust(key));

  // g[verify copies.edited] g[verify report.file-notices]
  it('reports set-aside and untouched files to the leader, and still confirms the release', async () => {
    const { run } = await start();
    const render = [{ source: 'site/', target: path('www/') }];
    writeFileSync(
      path('web.yaml'),
      textOf({ app: 'web', user: ownUser, render, on_drift: 'report', confirm: true }),
    );
    for (const name of ['site', 'www']) mkdirSync(path(name), { mode: 0o755 });
    writeFileSync(path('site/db'), 'empty');
    for (const text of ['1', '2']) {
      for (const name of ['site/page', 'www/db']) writeFileSync(path(name), text);
      await run('apps', 'sign', path('web.yaml'), '--key', key.file);
      await run('set', 'app-web', '--kind', 'app', '--file', path('web.yaml'), '--wait');
    }
    expect([read('www/page'), read('www/db')]).toEqual(['2', '2']);
    expect(await run('apps', 'fleet', 'web', '--json')).toMatch(/left alone: .*db.*set aside: .*db/);
  });

  // g[verify signed.waiting] g[verify signed.on-site] g[verify signed.kept-outside]
  it('waits for its rest and for a hold, and can be removed on site only outside the grove', async () => {
    const { assign, followed, run, attempt, report, row } = await start();
    await assign(signed('one'), { size: '1' });
    await followed();
    await assign(signed('two', { rest: '1h', prepare: shell('echo prepare >> runs') }), { size: '2' });
    expect(report()).toMatchObject({ apps: { waiting: 1 }, waitingFollows: ['app-web', 'size'] });
    await soon(() => report().takesSeconds).toBeGreaterThan(3_600);
    await run('apps', 'hold', 'web');
    for (const words of ['apps remove web', 'map web size size', 'unmap web size'])
      expect((await attempt(...words.split(' '))).stderr).toContain('is assigned');
    expect(runs()).toEqual(['one 1']);
    await assign(signed('three'));
    await run('apps', 'resume', 'web');
    await followed();
    expect(runs()).toEqual(['one 1', 'three 2']);
    await run('leave', '--accept=leader-leaves');
    expect(row()).not.toBeNull();
    await run('apps', 'remove', 'web');
  });

  // g[verify signed.removal] g[verify signed.own-values] g[verify signed.every-step]
  it('undoes an unconfirmed change before it ends, and finds the values of the machine again', async () => {
    const { assign, followed, run, row, store } = await start();
    const own = { follow: {}, params: [{ name: 'size', kind: 'password', required: true }] };
    await assign(signed('one', own));
    await soon(row).not.toBeNull();
    const secret = 'correct-Horse-battery-9';
    await run('apps', 'param', 'set', 'web', 'size', secret);
    await followed();
    await assign(signed('one', { ...own, ...neverHealthy, on_drift: 'report' }));
    await soon(() => row()?.phase).toMatchObject({ is: 'probation', isRepair: false });
    await assign('');
    await soon(row).toBeNull();
    await assign(signed('two', own));
    await followed();
    await run('unset', 'app-web', '--accept=holding');
    await soon(row).toBeNull();
    expect([...runs(), read('web.conf').trim()]).toEqual(
      ['one', 'one', 'one', 'two', 'two'].map((word) => `${word} ${secret}`),
    );
    await run('apps', 'remove', 'web');
    expect(store.apps.assignments?.leftValues('web')).toEqual([]);
  });

  // g[verify signed.every-step]
  it.each([
    ['the same file', { on_change: undefined }],
    ['no file', { on_change: undefined, render: [] }],
  ])('is on probation with a new definition that has %s and no on_change', async (_, steps) => {
    const { assign, followed, row } = await start();
    await assign(signed('one', steps));
    await followed();
    await assign(signed('one', { ...steps, ...neverHealthy, on_drift: 'report' }));
    await soon(() => row()?.phase).toMatchObject({ is: 'probation', isRepair: false });
  });

  // g[verify signed.signed-again] g[verify signed.removed-key]
  it('runs nothing for a text that parses to the same, and that text outlives its key', async () => {
    const { assign, followed, run, row, node } = await start();
    const first = signed('one');
    const commented = key.sign(`# for the tills\n${textOf({ on_drift: 'repair', ...web('one') })}`);
    await assign(first, { size: '1' });
    await followed();
    for (const [step, kept] of [
      [['abort'], first],
      [['promote', '--accept=not-passed'], commented],
    ] as const) {
      await assign(commented, {}, '--accept=taken-back', '--try-on', node.fingerprint);
      await soon(() => run('trial', '--json')).toContain('"baking"');
      await run('trial', ...step);
      await soon(row).toMatchObject({ definition: { signed: { value: kept } }, triedParams: [] });
    }
    await followed();
    trust(other);
    await run('set', 'size', '2');
    await followed();
    expect(runs()).toEqual(['one 1', 'one 2']);
  });

  // g[verify signed.signed-again]
  it('runs nothing for a new or changed diagnose, which works at once and outlives its key', async () => {
    const { assign, followed, run, row, node } = await start();
    await assign(signed('one'), { size: '1' });
    await followed();
    for (const word of ['added', 'changed']) {
      const value = key.sign(textOf({ ...web('one'), diagnose: shell(`echo ${word}`) }));
      await assign(value);
      await soon(row).toMatchObject({ definition: { signed: { value } } });
      await followed();
    }
    trust(other);
    expect(await run('diagnose', 'web', '--on', node.fingerprint)).toContain('changed');
    expect(runs()).toEqual(['one 1']);
  });

  const checking = (script: string, within = '1m') => ({
    confirm: { command: shell(script), for: '0s', within },
  });

  // g[verify signed.only-confirm]
  it('runs only the probation for another confirm, also when that is undone, taken back or aborted', async () => {
    const { assign, followed, fails, run, row, node } = await start();
    const good = signed('one', checking('touch checked'));
    await assign(signed('one'), { size: '1' });
    await followed();
    await assign(good);
    await followed();
    expect(existsSync(path('checked'))).toBe(true);
    await assign(signed('one', checking('false', '1s')));
    await fails('app-rolled-back');
    await assign(good);
    await followed();
    await assign(signed('one', checking('true')), {}, '--try-on', node.fingerprint);
    await soon(() => row()?.phase.is).toBe('baking');
    await run('trial', 'abort');
    await followed();
    expect(runs()).toEqual(['one 1']);
    await assign(signed('one'), { size: '2' });
    await followed();
    expect(runs()).toEqual(['one 1', 'one 2']);
  });

  // g[verify signed.only-confirm]
  it('runs the steps of the rollback when a value has run during the probation of another confirm', async () => {
    const { assign, followed, run, row } = await start();
    await assign(signed('one'), { size: '1' });
    await followed();
    await assign(signed('one', neverHealthy));
    await soon(() => row()?.phase.is).toBe('probation');
    await run('set', 'size', '2');
    await soon(runs).toContain('one 2');
    await assign(signed('one'), { size: '1' });
    await followed();
    expect(runs()).toEqual(['one 1', 'one 2', 'one 1']);
  });

  // g[verify trial.retried] g[verify trial.bake]
  it.each([
    [
      'once has a setback',
      'test -e tried || ! touch tried',
      { state: 'baking', setbacks: [expect.stringMatching(/^prepare failed on/)] },
    ],
    [
      'three times in a few seconds goes on',
      'echo >> tried; test $(wc -l < tried) -gt 3',
      { state: 'baking' },
    ],
    [
      'always is aborted',
      'exit 100',
      { state: 'aborted', reason: expect.stringMatching(/\d times.*prepare exited with 100/) },
    ],
  ])('on trial whose prepare fails %s', async (_, script, trial) => {
    const { assign, followed, run, node } = await start();
    await assign(signed('one'), { size: '1' });
    await followed();
    await assign(
      signed('two', { prepare: shell(script) }),
      {},
      '--try-on',
      node.fingerprint,
      '--bake',
      '50s',
    );
    await soon(async () => JSON.parse(await run('trial', '--json'))).toMatchObject({ trial });
  });

  it('takes its default when a new definition follows a param that the grove lacks', async () => {
    const { assign, followed } = await start();
    await assign(signed('one'), { size: '1' });
    await followed();
    await assign(signed('two', { follow: { size: 'width' } }));
    await followed();
    expect(read('web.conf')).toBe('two 0\n');
  });

  // g[verify signed.tried]
  it('has its earlier definition back after an abort, without the file that the tried one added', async () => {
    const { assign, followed, run, row, node } = await start();
    await assign(signed('one', { spread: '1d' }));
    await followed();
    const render = [...web('two').render, { target: path('extra.conf'), template: 'extra' }];
    await assign(signed('two', { render }), {}, '--try-on', node.fingerprint);
    await soon(() => row()?.phase.is).toBe('baking');
    await run('trial', 'abort');
    await followed();
    expect([runs().at(-1), existsSync(path('extra.conf')), row()?.phase.is]).toEqual([
      'one 0',
      false,
      'settled',
    ]);
  });

  // g[verify signed.local-tried]
  it('replaces an equal local app when its trial is promoted, and not when it is aborted', async () => {
    place.install(web('one'));
    const { assign, followed, run, row, node, store } = await start();
    await run('set', 'size', '1');
    await soon(runs).toContain('one 1');
    await followed();
    const before = runs();
    for (const step of [['abort'], ['promote', '--accept=not-passed']]) {
      await assign(signed('one'), {}, '--accept=taken-back', '--try-on', node.fingerprint);
      await soon(() => store.apps.assignments?.of('web')?.is).toBe('equal');
      expect(existsSync(join(place.apps, 'web.json'))).toBe(true);
      await run('trial', ...step);
      await followed();
    }
    expect(row()?.definition.signed).toBeDefined();
    expect([runs(), existsSync(join(place.apps, 'web.json'))]).toEqual([before, false]);
  });

  it('replaces an equal local app whose value is on probation', async () => {
    const definition = { ...neverHealthy, params: [{ name: 'size', required: true }] };
    place.install(web('one', definition));
    const { assign, run, row } = await start();
    await run('set', 'size', '1');
    await soon(() => row()?.phase.is).toBe('probation');
    await assign(signed('one', definition));
    await soon(() => row()?.definition.signed).toBeDefined();
    expect([runs(), row()?.phase.is]).toEqual([['one 1'], 'probation']);
  });

  // g[verify signed.one-step]
  it('keeps the values of a new definition from the earlier one while the helper cannot be reached', async () => {
    const { assign, followed, run, store, helper } = await start();
    await assign(signed('one'), { size: '1' });
    await followed();
    renameSync(helper, `${helper}.away`);
    await soon(place.connections).toBe(0);
    await assign(signed('two'), { size: '2' });
    await soon(() => store.apps.assignments?.of('web')?.is).toBe('refused');
    expect(store.apps.values('web')).toMatchObject([{ value: '1' }]);
    renameSync(`${helper}.away`, helper);
    await run('retry');
    await followed();
    // A comparison of the files that meets the missing helper has the earlier state repaired once more.
    expect([...new Set(runs())]).toEqual(['one 1', 'two 2']);
  });

  // g[verify window.waits] g[verify window.never-waits]
  it('waits for its window with a new definition, but not with a repair, an abort or its removal', async () => {
    const { assign, followed, run, attempt, row, node } = await start();
    const closed = new Date(Date.now() + 3 * 86_400_000).toUTCString().slice(0, 3);
    const window = 'quiet-hours';
    await assign(signed('one', { window }), { size: '1', [window]: closed });
    await followed();
    const on_change = shell('cat web.conf >> runs; echo $WINDOW $WINDOW_END > told');
    await assign(signed('two', { window, on_change }), { size: '2' }, '--try-on', node.fingerprint);
    expect((await attempt('trial', '--wait')).exitCode).toBe(6);
    expect(await run('apps', 'show', 'web')).toMatch(/state +waiting.*window opens/s);
    writeFileSync(path('web.conf'), 'edited');
    await soon(runs).toEqual(['one 1', 'one 1']);
    await run('set', window, 'always');
    await soon(() => row()?.phase.is).toBe('baking');
    expect(read('told')).toMatch(/^open \d{10}\n$/);
    await run('set', window, closed);
    await run('trial', 'abort');
    await followed();
    await assign(signed('three', { window, diagnose: ['true'] }));
    expect((await attempt('rollout', '--wait')).exitCode).toBe(6);
    expect((await attempt('diagnose', 'web', '--on', node.fingerprint)).stderr).toContain(
      'waits for its window',
    );
    expect(await run('undo', '--wait')).not.toContain('will wait');
    await assign(signed('untried', { window }));
    await assign(signed('tried', { window }), { [window]: 'always' }, '--try-on', node.fingerprint);
    await soon(runs).toContain('tried 1');
    await run('trial', 'abort');
    await soon(() => row()?.phase.is).toBe('settled');
    expect([(await attempt('rollout', '--wait')).exitCode, read('web.conf')]).toEqual([6, 'one 1\n']);
    expect((await attempt('set', window, 'nights', '--accept', 'unclear-hours')).stderr).toContain(
      'its window quiet-hours cannot be read',
    );
    await assign(signed('four', { window }));
    await assign('', {}, '--wait');
    expect([row(), runs()]).toEqual([null, ['one 1', 'one 1', 'two 2', 'one 1', 'tried 1', 'one 1']]);
  });

  it('says that a definition with diagnose waits while its trial is displaced', async () => {
    const { assign, followed, attempt, node } = await start();
    const closed = new Date(Date.now() + 3 * 86_400_000).toUTCString().slice(0, 3);
    await assign(signed('one', { window: 'hours' }), { hours: closed });
    await followed();
    const tried = signed('two', { window: 'hours', diagnose: ['true'] });
    await assign(tried, {}, '--try-on', node.fingerprint);
    expect((await attempt('trial', '--wait')).exitCode).toBe(6);
    await assign(tried, { motto: 'new' }, '--try-on', node.fingerprint);
    expect((await attempt('diagnose', 'web', '--on', node.fingerprint)).stderr).toContain('waits in trial');
  });

  it('does not wait for its spread when the leader undoes a definition', async () => {
    const { assign, followed, run } = await start();
    for (const value of [signed('one', { spread: '1d' }), signed('two')]) {
      await assign(value);
      await followed();
    }
    await run('undo');
    await soon(runs).toEqual(['one 0', 'two 0', 'one 0']);
  });

  longRun.it('ends although the undo of its wrong first definition can never succeed', async () => {
    const { assign, row } = await start();
    await assign(signed('wrong', { on_change: shell('exit 3') }));
    await soon(() => row()?.failedStep).toBe('undo');
    await assign('');
    await soon(row).toBeNull();
    expect(existsSync(path('web.conf'))).toBe(false);
  });

  // g[verify signed.restore]
  it('runs its last good definition after a restore on a machine whose helper has never seen it', async () => {
    const first = await start();
    await first.assign(signed('one'));
    await first.followed();
    await first.assign(signed('wrong', { on_change: shell('exit 3') }));
    await first.fails('app-rolled-back');
    await first.run('backup', path('backup'));
    await first.node.close();
    for (const name of ['../state', 'web.conf', 'runs']) rmSync(path(name), { recursive: true });
    const dataDir = temporaryDirectory();
    expect(await ctl(['--data-dir', dataDir, 'restore', path('backup')])).toMatchObject({ exitCode: 0 });
    await start({ dataDir, isNew: false });
    await soon(runs).toEqual(['one 0']);
  });
});

// g[verify signed.moved-files]
describe('one version', () => {
  const app = (name: string, files: string[], more: object = {}, signer = key) =>
    signer.sign(textOf({ app: name, user: ownUser, confirm: true, ...writing(name, ...files), ...more }));
  const texts = () => ['left', 'right'].map(read);

  async function startWithTwoApps() {
    trust(key);
    const node = await start();
    const publish = async (web: string, shop: string, troubles: object[] = []) => {
      await node.assign(web, { 'app-shop': { kind: 'app', value: shop } });
      await soon(node.report).toMatchObject({ apps: { waiting: 0, failing: troubles.length }, troubles });
    };
    await publish(app('web', ['left']), app('shop', ['right']));
    return { ...node, publish };
  }

  it('swaps the files of two apps, and moves a file, which its new owner deletes when it drops it', async () => {
    const { publish, run } = await startWithTwoApps();
    await publish(app('web', ['right']), app('shop', ['left']));
    expect(texts()).toEqual(['shop', 'web']);
    await publish(app('web', []), app('shop', ['left', 'right']));
    expect(texts()).toEqual(['shop', 'shop']);
    expect(await run('rollout', '--json')).not.toContain('dropped');
    await publish(app('web', []), app('shop', [], { on_change: undefined, confirm: false }));
    expect(texts()).toEqual(['', '']);
  });

  it('stops naming a moved file as left by its earlier owner when the new one has deleted it', async () => {
    const { publish, assign, node } = await startWithTwoApps();
    const left = () =>
      oncePerNode(deploying(({ files }) => files))(node.system.supervisor.system).leftFiles();
    await publish(app('web', []), app('shop', ['left']));
    const slow = app('shop', [], { prepare: shell('until [ -e go ]; do sleep 0.05; done') });
    await assign(app('web', ['other']), { 'app-shop': { kind: 'app', value: slow } });
    await soon(left).toMatchObject([{ app: 'web' }]);
    writeFileSync(path('go'), '');
    await soon(left).toEqual([]);
  });

  it('leaves a moved file to its new owner when the earlier one undoes its change', async () => {
    const { publish } = await startWithTwoApps();
    const failsLate = shell('until grep -q shop left; do sleep 0.05; done; exit 1');
    await publish(
      app('web', [], { on_change: failsLate }),
      app('shop', ['left', 'right'], { on_drift: 'report' }),
      [{ app: 'web', code: 'app-rolled-back' }],
    );
    expect(texts()).toEqual(['shop', 'shop']);
  });

  it('moves no file away from an app whose new definition is refused', async () => {
    const { publish } = await startWithTwoApps();
    await publish(app('web', ['right'], {}, other), app('shop', ['left']), [
      { app: 'shop', code: 'app-refused' },
      { app: 'web', code: 'app-untrusted-key' },
    ]);
    expect(texts()).toEqual(['web', 'shop']);
  });
});

// g[verify apps.prepare-superseded] g[verify change.undo-prepare]
it('ends a prepare that hangs for a newer definition, but not the prepare of an undo for the definition that it goes back to', async () => {
  trust(key);
  const { assign, followed, store } = await start();
  const installing = (program: string, then: string) =>
    signed('one', {
      prepare: shell(`echo ${program} >> runs; echo ${program} > program; ${then}`),
      on_change: shell('grep -q good program'),
    });
  const good = installing('good', 'while test -e slow; do sleep 0.05; done');
  await assign(installing('hangs', 'exec sleep 600'), { size: '1' });
  await soon(runs).toEqual(['hangs']);
  await assign(good);
  await followed();
  writeFileSync(path('slow'), '');
  await assign(installing('bad', 'true'));
  await soon(runs).toEqual(['hangs', 'good', 'bad', 'good']);
  await assign(good);
  await soon(() => store.apps.assignments.of('web')?.is).toBe('accepted');
  rmSync(path('slow'));
  await followed();
  expect(runs()).toEqual(['hangs', 'good', 'bad', 'good']);
});
