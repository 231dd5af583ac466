/**
 * Releases that add, change and drop `owner`, and commands with `user`, sent as signed texts to the helper
 * and its real processes.
 */
import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { ownerWarnings } from '../../src/deploy/apps/index.ts';
import type { AppDefinition } from '../../src/deploy/apps/rules/index.ts';
import { createHelperClient, portOf } from '../../src/deploy/helper/index.ts';
import type { ChangeOutcome } from '../../src/deploy/ports.ts';
import { findAccount, userName } from '../../src/support/files/index.ts';
import { makeSigningKey } from '../deploy/apps/signing-key.ts';
import { helperPlace, isRoot } from '../deploy/helper/helper-fixture.ts';
import { sourceTasks } from '../deploy/helper/source-fixture.ts';
import { daemonProgram } from './support.ts';

const succeeded = { failure: null };
const failing = (words: string) => ({ failure: { message: expect.stringContaining(words) } });

function site() {
  const place = helperPlace(join(dirname(daemonProgram), '../helper/seedling-helper.js'));
  chmodSync(dirname(place.work), 0o755);
  const key = makeSigningKey(place.work);
  writeFileSync(place.signers, `me ${readFileSync(`${key.file}.pub`, 'utf8')}`);
  const client = createHelperClient(place.start());
  onTestFinished(() => client.close());
  const changes = portOf(client.perform);
  const tasks = sourceTasks(() => changes, key.sign);
  const at = (name = '') => join(place.work, 'shop', name);
  const offer = ({ name, signed }: AppDefinition, held?: AppDefinition) =>
    new Promise((done) =>
      client.offer?.(
        { app: name, value: signed?.value ?? '', local: null, held: held?.signed?.value },
        (answer) => {
          done(answer);
          return null;
        },
      ),
    );
  async function tryOut(app: AppDefinition) {
    expect(await offer(app)).toMatchObject({ verdict: { ok: true } });
    if (app.prepare) expect(await tasks.prepare(app)).toMatchObject(succeeded);
    return tasks.change(app, { migrates: app.migrate !== undefined });
  }
  return {
    ...tasks,
    at,
    offer,
    tryOut,
    async release(app: AppDefinition) {
      expect(await tryOut(app)).toMatchObject(succeeded);
      expect(await tasks.accept(app)).toMatchObject(succeeded);
    },
    shop: (text: string, owner?: string, fields = {}, entry = {}) =>
      tasks.define(
        { render: [{ source: 'shop/', target: at('/'), ...(owner && { owner }), ...entry }], ...fields },
        { 'shop/': { 'lib/main': text, 'run.sh': 'id -un' } },
      ),
    probe: (definition: AppDefinition) =>
      new Promise<ChangeOutcome>((done) =>
        changes.confirm({ id: 'op-1', definition, values: {}, step: 'probe' }, { done }),
      ),
    chown: (owner = 'root') => ({ prepare: ['chown', '-R', `${owner}:`, at()] }),
    script: (user?: string) => ({
      command: ['sh', 'run.sh'],
      working_directory: at(),
      ...(user && { user }),
    }),
    found: () => [readFileSync(at('lib/main'), 'utf8'), userName(statSync(at('lib/main')).uid)],
  };
}

/** The field that a failure advises to write. */
const adviceIn = ({ failure }: ChangeOutcome) =>
  parse(/write `([^`]+)`/.exec(failure?.message ?? '')?.[1] ?? '');

describe.runIf(isRoot).each([
  ['adds', undefined, 'nobody'],
  ['changes', 'daemon', 'nobody'],
  ['drops', 'daemon', undefined],
])('a release that %s owner, with a chown in prepare', (_verb, before, after) => {
  it('runs its script as the new owner, and leaves the way back open', async () => {
    const { shop, release, chown, script, found, probe, offer, change } = site();
    const first = shop('1', before);
    const second = shop('2', after, { ...chown(after), confirm: { command: script(after) } });
    await release(first);
    await release(second);
    expect([...found(), (await probe(second)).output.trim()]).toEqual([
      '2',
      after ?? 'root',
      after ?? 'root',
    ]);
    expect(await offer(first)).toMatchObject({ verdict: { ok: true } });
    expect([(await change(first, { isConfirmed: true })).failure, found()[0]]).toEqual([null, '1']);
  });

  it('is undone when it is bad, and the good release is then checked and repaired', async () => {
    const { at, shop, release, tryOut, chown, found, probe, undo, compare } = site();
    const good = shop(
      'good',
      before,
      { confirm: ['grep', 'good', at('lib/main')] },
      before && { group: before },
    );
    await release(good);
    expect(await tryOut(shop('bad', after, chown(after)))).toMatchObject(succeeded);
    expect(await probe(good)).toMatchObject(failing('exited with 1'));
    expect([await undo(good), await probe(good)]).toMatchObject([succeeded, succeeded]);
    expect(await compare(good)).toMatchObject({ result: { state: 'same' } });
    rmSync(at('lib/main'));
    expect([(await undo(good)).failure, ...found()]).toEqual([null, 'good', after ?? before]);
  });
});

describe.runIf(isRoot)('a directory of an earlier owner', () => {
  it.each([
    ['nobody', 'the target'],
    [undefined, 'the target'],
    ['nobody', 'below the target'],
  ])('gets no file for the owner %s as %s, until the printed chown has run', async (owner, where) => {
    const { at, shop, release, tryOut, found } = site();
    const fields =
      where === 'the target' ? {} : { on_change: { command: ['true'], working_directory: at() } };
    await release(shop('1', 'daemon', fields));
    const refused = await tryOut(shop('2', owner, fields));
    expect([refused, ...found()]).toMatchObject([
      { ...failing('chown -R'), isTouched: false },
      '1',
      'daemon',
    ]);
    await release(shop('2', owner, { ...fields, ...adviceIn(refused) }));
    expect(found()).toEqual(['2', owner ?? 'root']);
  });

  it('gets no file either while another entry still has that owner', async () => {
    const { at, shop, release, tryOut } = site();
    const render = (owner: string) => [
      { source: 'shop/', target: at('/'), owner },
      { template: 'a', target: at('../other'), owner: 'daemon' },
    ];
    const on_change = { command: ['true'], working_directory: at() };
    await release(shop('1', undefined, { on_change, render: render('daemon') }));
    const next = shop('2', undefined, { on_change, render: render('nobody') });
    expect(await tryOut(next)).toMatchObject(failing('still belongs to daemon'));
  });

  it("is no drift after an undo, below a target that is root's", async () => {
    const { at, shop, release, tryOut, undo, compare, found } = site();
    const fields = { confirm: { command: { command: ['true'], working_directory: at() } } };
    const good = shop('good', 'daemon', fields);
    await release(good);
    await tryOut(shop('bad', 'nobody', { ...fields, prepare: ['chown', '-R', 'nobody:', at('lib')] }));
    expect([(await undo(good)).failure, ...found()]).toEqual([null, 'good', 'nobody']);
    expect(await compare(good)).toMatchObject({ result: { state: 'same' } });
  });

  it("is handed over by signing's advice, except what root relies on", async () => {
    const { at, shop, release, probe } = site();
    const fields = (entry = {}) => ({
      confirm: { command: { command: ['sh', 'tools/bin/check'], working_directory: at() } },
      render: [
        { source: 'shop/', target: at('/'), ...entry },
        { template: 'a', target: at('[etc]/a'), make_directory: true },
      ],
    });
    const first = shop('1', undefined, fields());
    await release(first);
    for (const name of ['tools/bin/check', 'tools/library', 'data/orders'])
      execFileSync('install', ['-D', '/dev/null', at(name)]);
    const next = fields({ owner: 'nobody' });
    const [warning = ''] = ownerWarnings(first, shop('2', undefined, next));
    await release(shop('2', undefined, { ...next, ...parse(warning.split('`').at(-2) ?? '') }));
    expect(await probe(first)).toMatchObject(succeeded);
    const owners = ['data', 'data/orders', 'tools/library'].map((name) => userName(statSync(at(name)).uid));
    expect(owners).toEqual(['nobody', 'nobody', 'root']);
  });

  it('is accepted only for the noted user at the noted target', async () => {
    const { at, shop, release, undo } = site();
    await release(shop('1', 'daemon'));
    execFileSync('install', ['-d', '-o', 'daemon', at('../other')]);
    expect(await undo(shop('1', undefined, {}, { target: at('../other/') }))).toMatchObject(
      failing('not safe'),
    );
    execFileSync('chown', ['nobody', at()]);
    expect(await undo(shop('1', 'daemon'))).toMatchObject(failing('belongs to nobody'));
  });

  it('is noted after an upgrade from the running definition only', async () => {
    const { at, shop, release, offer } = site();
    const [running, next] = [shop('1', 'daemon'), shop('2', 'nobody')];
    await release(running);
    rmSync(at('../../state/owners'), { recursive: true });
    expect(await offer(next, shop('never ran', 'daemon'))).toMatchObject({ verdict: { ok: false } });
    expect(await offer(next, running)).toMatchObject({ verdict: { ok: true } });
  });

  it.each(['on_change', 'signal'])(
    "gets the good files back, but root's %s does not trust it",
    async (step) => {
      const { at, shop, release, tryOut, chown, script, undo, found } = site();
      await release(shop('good'));
      await tryOut(shop('bad', 'nobody', chown('nobody')));
      const fields = step === 'signal' ? { signal: { pid_file: at('pid') } } : { on_change: script() };
      expect(await undo(shop('good', undefined, fields))).toMatchObject({
        ...failing('not safe'),
        output: '',
      });
      expect(found()).toEqual(['good', 'nobody']);
    },
  );
});

describe.runIf(isRoot)('a command with user', () => {
  it("has that user's groups and home, reads its input, and keeps its exit code", async () => {
    const { shop, change } = site();
    const command = ['sh', '-ec', 'id; echo $HOME $USER; grep -c kiosk /dev/stdin; exit 75'];
    expect(await change(shop('1', undefined, { on_change: { command, user: 'daemon' } }))).toMatchObject({
      output: `${execFileSync('id', ['daemon'])}${findAccount('daemon')?.home} daemon\n1\n`,
      exitCode: 75,
    });
  });

  it.each([
    [{ user: 'nobody-at-all' }, 'this machine has no user nobody-at-all'],
    [{ command: ['no-such-program'] }, 'there is no program'],
    [{ working_directory: '/no/such/place' }, 'the working directory'],
  ])('fails only at its start with %j', async (fields, words) => {
    const { shop, tryOut } = site();
    const app = shop('1', undefined, { on_change: { command: ['id'], user: 'daemon', ...fields } });
    expect(await tryOut(app)).toMatchObject({ ...failing(`on_change cannot start: ${words}`), output: '' });
  });

  it("becomes root's again, with the whole source of its script, when a release drops user and owner", async () => {
    const { shop, script, release, tryOut, found } = site();
    await release(shop('1', undefined, { on_change: script() }));
    await release(shop('2', 'nobody', { on_change: script('nobody') }));
    expect(await tryOut(shop('3', undefined, { on_change: script() }))).toMatchObject({
      failure: null,
      output: 'root\n',
    });
    expect(found()).toEqual(['3', 'root']);
  });

  it("does not become root's on a return while that user has a directory of its source", async () => {
    const { at, shop, script, release, change } = site();
    const first = shop('1', undefined, { on_change: script() });
    await release(first);
    await release(
      shop('2', 'nobody', { on_change: script('nobody'), prepare: ['chown', 'nobody', at('lib')] }),
    );
    expect(await change(first, { isConfirmed: true })).toMatchObject({ ...failing('not safe'), output: '' });
  });

  it('is advised when a confirmed definition only gets a new health check', async () => {
    const { shop, script, release, change } = site();
    await release(shop('1', 'nobody'));
    const next = shop('1', 'nobody', { confirm: { command: script() } });
    expect(await change(next, { isConfirmed: true, skipsSteps: true })).toMatchObject(
      failing('root may not run'),
    );
  });

  it("is the cure for root's script with an owner, which is refused before anything is touched", async () => {
    const { at, shop, script, prepare, change, tryOut } = site();
    const locked = shop('1', 'nobody', { prepare: ['mkdir', at()], migrate: script() });
    const refused = await change(locked);
    expect([refused, await prepare(locked)]).toMatchObject(Array(2).fill(failing('root may not run')));
    expect(existsSync(at())).toBe(false);
    for (const text of ['1', '2'])
      expect(await tryOut(shop(text, 'nobody', adviceIn(refused)))).toMatchObject({
        failure: null,
        output: 'nobody\n',
      });
    expect(userName(statSync(at()).uid)).toBe('nobody');
  });
});
