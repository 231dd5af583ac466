/**
 * An app of root with a file in a directory of the user nobody, for whom the built helper starts real
 * processes.
 */
import { execFileSync, fork } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  chownSync,
  lchownSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../src/daemon/system-ports.ts';
import { appDefinitionSchema } from '../../src/deploy/apps/index.ts';
import { portOf, UserChanges } from '../../src/deploy/helper/index.ts';
import { openOwnChanges } from '../../src/deploy/helper/user-changes.ts';
import type { ChangeOutcome, Comparison } from '../../src/deploy/ports.ts';
import { temporaryDirectory } from '../deploy/apps/fixture.ts';
import { sourceTasks } from '../deploy/helper/source-fixture.ts';
import { daemonProgram } from './support.ts';

const nobody = 65_534;
const program = join(dirname(daemonProgram), '../helper/seedling-helper.js');

/** `service/conf.d` is nobody's, and `private/site.conf` is for root and its group alone. */
function machine() {
  const place = temporaryDirectory();
  const at = (name: string) => join(place, name);
  chmodSync(place, 0o755);
  execFileSync('install', ['-d', '-o', 'nobody', at('service'), at('service/conf.d')]);
  execFileSync('install', ['-d', '-m', '770', at('private')]);
  writeFileSync(at('private/site.conf'), '1');
  mkdirSync(at('state'), { mode: 0o700 });
  const options = {
    directory: at('state'),
    node: `owners-${process.pid}`,
    environment: { PATH: '/usr/bin:/bin' },
    program,
  };
  const own = openOwnChanges({
    ...options,
    clock: systemClock,
    warn: (message) => expect.unreachable(message),
  });
  onTestFinished(own.close);
  const changes = portOf(new UserChanges({ ...options, own: own.perform }).perform);
  const target = at('service/conf.d/site.conf');
  /** `file` null: the definition has dropped it. */
  const task = (file: object | null) => {
    const render = file === null ? [] : [{ target, template: '{{size}}', ...file }];
    const fields = { app: 'database', user: 'root', params: [{ name: 'size' }], render, confirm: true };
    const definition = {
      ...appDefinitionSchema.parse(fields),
      signed: { value: '', digest: '', signer: '' },
    };
    return { id: 'op-1', definition, groveSeq: null, changes: [], stamp: null };
  };
  const owned = { owner: 'nobody' };
  const news = { reason: 'changed', operation: 'on_change', isAfterFailure: false } as const;
  return {
    at,
    target,
    sources: sourceTasks(() => changes),
    found: () => [readFileSync(target, 'utf8'), statSync(target).uid],
    copies: () => readdirSync(at('state/overwritten/database')),
    change: (size: string, file: object | null = owned) =>
      new Promise<ChangeOutcome>((done) =>
        changes.change({ ...task(file), ...news, values: { size } }, { done }),
      ),
    undo: (file: object | null = owned) =>
      new Promise<ChangeOutcome>((done) =>
        changes.undo({ ...task(file), values: null, reason: 'undo' }, { done }),
      ),
    compare: (size: string) =>
      new Promise<Comparison>((done) =>
        changes.compare({ ...task(owned), values: { size }, remembers: true }, done),
      ),
  };
}

const failing = (words: string) => ({ failure: { message: expect.stringContaining(words) } });

describe.runIf(process.getuid?.() === 0)("a root app's file in a service's directory", () => {
  // g[verify copies.paths]
  it('comes from a source with the rights of that owner, and is undone', async () => {
    const { at, target, found, sources } = machine();
    const site = (entry: object, name = 'conf.d/site.conf') =>
      sources.define(
        { render: [{ source: 'site/', target: at('service/'), ...entry }] },
        { 'site/': { [name]: 'new' } },
      );
    const owned = { owner: 'nobody' };
    writeFileSync(target, 'old', { mode: 0o644 });
    expect(await sources.change(site({}))).toMatchObject(failing('owner: nobody'));
    await sources.change(site(owned));
    expect(found()).toEqual(['new', nobody]);
    await sources.undo(site(owned), null);
    expect(found()).toEqual(['old', nobody]);
    symlinkSync(at('private'), at('service/link'));
    expect(await sources.change(site(owned, 'link/site.conf'))).toMatchObject(failing('permission denied'));
  });

  // g[verify copies.directory-owner] g[verify copies.emptied]
  it("gets its owner's directories, apart from those that root relies on, also after an undo", async () => {
    const { at, sources } = machine();
    const owned = { source: 'site/', target: at('srv/wiki/'), owner: 'nobody' };
    const site = (files: { [path: string]: string }) =>
      sources.define(
        {
          render: [{ template: '', target: at('srv/wiki/conf/root.ini') }, owned],
          on_change: { command: ['true'], working_directory: at('srv/wiki/bin') },
        },
        { 'site/': { 'bin/a': '', 'conf/a': '', ...files } },
      );
    const owners = () =>
      ['..', '', 'bin', 'conf', 'lib', 'lib/deep'].map((path) => statSync(at(`srv/wiki/${path}`)).uid);
    const good = site({ 'lib/deep/a': '1', 'lib/link': '-> deep/a' });
    await sources.change(good);
    await sources.accept(good);
    expect(owners()).toEqual([0, 0, 0, 0, nobody, nobody]);
    expect(await sources.change(site({ lib: '-> ../../private' }))).toMatchObject({ failure: null });
    expect(await sources.undo(good)).toMatchObject({ failure: null });
    expect([...owners(), readFileSync(at('srv/wiki/lib/link'), 'utf8')]).toEqual([
      0,
      0,
      0,
      0,
      nobody,
      nobody,
      '1',
    ]);
    expect(await sources.compare(good)).toMatchObject({ result: { state: 'same' } });
  });

  // g[verify copies.directory-owner]
  it.each([
    ['wiki/', {}, nobody],
    ['wiki/', { group: 'daemon' }, 0],
    ['state/wiki/', {}, 0],
  ])('is placed in a new %s with %j, which belongs to %i', async (target, more, uid) => {
    const { at, sources } = machine();
    const render = [{ source: 'site/', target: at(target), owner: 'nobody', ...more }];
    const app = sources.define({ render }, { 'site/': { 'a/b': '1' } });
    await sources.change(app);
    expect([statSync(at(target)).uid, await sources.compare(app)]).toMatchObject([
      uid,
      { result: { state: 'same' } },
    ]);
  });

  // g[verify copies.keep]
  it.each([{}, { owner: 'nobody' }])(
    'with %j blocks no release once it is kept, as the refusal advises',
    async (owner) => {
      const { at, sources } = machine();
      const release = (entry: object, files = {}) =>
        sources.change(
          sources.define(
            { render: [{ source: 'site/', target: at('app/'), ...owner, ...entry }] },
            { 'site/': { 'data/.gitkeep': '', ...files } },
          ),
        );
      await release({});
      execFileSync('install', ['-d', '-o', '472', '-m', '700', at('app/data')]);
      const next = { index: '2', 'data/new': '2' };
      expect(await release({}, next)).toMatchObject(failing('`keep: [/data/]`'));
      expect(await release({ keep: ['/data/'] }, next)).toMatchObject({ failure: null });
    },
  );

  // g[verify copies.keep]
  it('does not fail the undo of the release that added `keep`', async () => {
    const { at, sources } = machine();
    const site = (index: string, entry = {}) =>
      sources.define(
        { render: [{ source: 'site/', target: at('app/'), ...entry }] },
        { 'site/': { 'data/.gitkeep': '', index } },
      );
    const good = site('1');
    await sources.change(good);
    await sources.accept(good);
    chownSync(at('app/data'), 472, 0);
    expect(await sources.change(site('2', { keep: ['data/'] }))).toMatchObject({ failure: null });
    expect([(await sources.undo(good)).failure, readFileSync(at('app/index'), 'utf8')]).toEqual([null, '1']);
  });

  // g[verify copies.work]
  it('loses the owner and group that an undone release gave it', async () => {
    const { at, sources } = machine();
    const site = (changed: string, entry = {}) =>
      sources.define(
        { render: [{ source: 'site/', target: at('app/'), ...entry }] },
        { 'site/': { changed, same: '1' } },
      );
    const owners = () => ['changed', 'same'].map((name) => statSync(at(`app/${name}`)));
    const good = site('1');
    await sources.change(good);
    await sources.accept(good);
    await sources.change(site('2', { owner: 'nobody', group: 'daemon' }));
    expect(owners()).toMatchObject(Array(2).fill({ uid: nobody }));
    await sources.undo(good);
    expect(owners()).toMatchObject(Array(2).fill({ uid: 0, gid: 0 }));
  });

  // g[verify copies.directory-owner]
  it("gets a group that its owner is not in, inside that owner's source", async () => {
    const { at, sources } = machine();
    const render = [
      { source: 'site/', target: at('app/'), owner: 'nobody' },
      { template: '1', target: at('app/local.ini'), owner: 'nobody', group: 'root' },
    ];
    const app = sources.define({ render }, { 'site/': { 'data/a': '1' } });
    expect(await sources.change(app)).toMatchObject({ failure: null });
    expect([statSync(at('app/local.ini')).gid, statSync(at('app/data')).uid]).toEqual([0, nobody]);
  });

  it('is written once it names that owner, as the refusal advises, and is compared and dropped', async () => {
    const { at, change, compare, found } = machine();
    expect(await change('1', {})).toMatchObject(failing('give the file `owner: nobody`'));
    expect(await change('1', { owner: 'daemon' })).toMatchObject(failing('belongs to nobody'));
    expect(await change('1', { owner: 'nobody', group: 'root' })).toMatchObject(
      failing('not in the group root'),
    );
    expect([(await change('1')).failure, ...found()]).toEqual([null, '1', nobody]);
    expect((await compare('1')).files).toMatchObject([{ outcome: { result: { state: 'same' } } }]);
    expect([(await change('1', null)).failure, readdirSync(at('service/conf.d'))]).toEqual([null, []]);
  });

  it('replaces a file that root left there, keeps a copy, and brings its content back in an undo', async () => {
    const { target, change, undo, found, copies } = machine();
    writeFileSync(target, 'by hand', { mode: 0o644 });
    expect([(await change('1')).failure, ...found(), copies().length]).toEqual([null, '1', nobody, 1]);
    expect([(await undo()).failure, ...found()]).toEqual([null, 'by hand', nobody]);
  });

  it('is written in place where the owner may not write the directory', async () => {
    const { at, change, found, copies } = machine();
    await change('1');
    chownSync(at('service/conf.d'), 0, 0);
    expect([(await change('2')).failure, ...found(), copies()]).toEqual([null, '2', nobody, []]);
  });

  it("is not written, undone or dropped through the owner's link", async () => {
    const { at, target, change, undo } = machine();
    await change('1');
    renameSync(at('service/conf.d'), at('service/moved'));
    symlinkSync(at('private'), at('service/conf.d'));
    lchownSync(at('service/conf.d'), nobody, nobody);
    expect(await change('2')).toMatchObject(failing('is a symbolic link of another user'));
    expect(await change('1', null)).toMatchObject({ leftFiles: [target] });
    expect(await undo(null)).toMatchObject(failing('permission denied'));
    expect(readFileSync(at('private/site.conf'), 'utf8')).toBe('1');
  });

  it('is written by a process that opens no debugger on a signal', async () => {
    const { target } = machine();
    writeFileSync(target, 'by hand', { mode: 0o644 });
    const child = fork(program, ['--file', 'nobody', `${nobody}`, `${nobody}`], {
      execArgv: ['--inspect-port=0'],
      silent: true,
    });
    const said = child.stderr && text(child.stderr);
    child.send({ method: 'remove', path: target, knownSeal: null });
    await once(child, 'message');
    child.kill('SIGUSR1');
    child.kill('SIGUSR2');
    child.send('copy');
    await once(child, 'message');
    child.disconnect();
    expect(await said).toBe('');
  });

  it('is not written through a link that appears after the way was judged', async () => {
    const { at, change } = machine();
    const swap = `cd ${at('service')}; rmdir conf.d; ln -s ../private conf.d`;
    const outcome = await change('2', { owner: 'nobody', check: ['sh', '-ec', swap, '{{file}}'] });
    expect(outcome).toMatchObject(failing('permission denied'));
    expect(readFileSync(at('private/site.conf'), 'utf8')).toBe('1');
  });
});
