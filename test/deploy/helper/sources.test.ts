/** Sources of signed apps, through the socket of a real helper and on the simulated machine. */
import { randomBytes } from 'node:crypto';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { readingSources } from '../../../src/deploy/apps/actors/app-fetches.ts';
import { definitionNotes, definitionSchemas, parseDefinitionFile } from '../../../src/deploy/apps/index.ts';
import { isTemporary, nestedTargets } from '../../../src/deploy/apps/rules/index.ts';
import { createHelperClient, portOf } from '../../../src/deploy/helper/index.ts';
import { fileBlockBytes } from '../../../src/deploy/rules.ts';
import { Programs } from '../../../src/simulation/world/programs.ts';
import { refOf } from '../../../src/simulation/world/simulated-blocks.ts';
import { SimulatedFiles } from '../../../src/simulation/world/simulated-files.ts';
import { SimulatedHooks } from '../../../src/simulation/world/simulated-hooks.ts';
import { makeSigningKey } from '../apps/signing-key.ts';
import { helperPlace, ownUser } from './helper-fixture.ts';
import { type Files, sourceTasks } from './source-fixture.ts';

const succeeds = { failure: null };
const failing = (words: string) => ({
  isTouched: false,
  failure: { message: expect.stringContaining(words) },
});

function machine(isPinned = () => false) {
  const place = helperPlace();
  const key = makeSigningKey(place.work);
  writeFileSync(place.signers, key.publicKey, { mode: 0o644 });
  const client = createHelperClient(place.start());
  onTestFinished(client.close);
  const read = (sha256: string): Uint8Array | null => {
    tasks.asked.push(sha256);
    return tasks.objects.get(sha256) ?? null;
  };
  const tasks = sourceTasks(
    () => readingSources(portOf(client.perform), { read, isPinned }),
    (text) => key.sign(text),
  );
  const at = (name: string) => join(place.work, 'www', name);
  const tree = () =>
    Object.fromEntries(
      readdirSync(at(''), { recursive: true, encoding: 'utf8' }).flatMap((name) =>
        statSync(at(name)).isFile() ? [[name, readFileSync(at(name), 'utf8')]] : [],
      ),
    );
  return {
    ...tasks,
    at,
    tree,
    state: (name: string) => join(place.work, '../state/users', ownUser, name),
    site: (files: Files, entry: object = {}, ...others: object[]) =>
      tasks.define(
        { render: [{ source: 'site/', target: at('/'), ...entry }, ...others] },
        { 'site/': files },
      ),
    program: (bytes: Buffer) =>
      tasks.define(
        { render: [{ source: 'till.sh', target: at('till'), make_directory: true }] },
        { 'till.sh': bytes },
      ),
  };
}

// g[verify copies.definition]
it.each([
  ['local', '{source: a, target: /a}', 'only for signed apps'],
  ['signed', '{source: a, target: /a}', 'the signature does not cover a'],
  ['unsigned', '{source: ../a, target: /a}', 'relative path below'],
  ['unsigned', '{source: a/, target: /a}', 'must end with /'],
  ['unsigned', '{source: a/, target: /a/../b/}', 'direct path'],
  ['unsigned', '{source: {x64: a}, target: /a}', 'amd64'],
  ['unsigned', '{source: a, template: b, target: /a}', 'either'],
] as const)('a %s definition with %s is refused', (form, entry, words) => {
  expect(parseDefinitionFile(`app: kiosk\nuser: root\nrender: [${entry}]`, form)).toMatchObject({
    problems: [{ problem: expect.stringContaining(words) }],
  });
});

it.each([
  [{}, []],
  [{ mode: '0644' }, [expect.stringContaining('its mode 0644 is not executable')]],
])('a carried program with %j gets a note only if that takes its executable bit', (fields, notes) => {
  const render = [{ source: 'till', target: '/opt/till', ...fields }];
  const written = { app: 'kiosk', user: 'root', packages: ['./a=1.deb'], render, check: ['/opt/till'] };
  expect(definitionNotes(definitionSchemas.unsigned.parse(written))).toEqual(notes);
});

describe('the helper', () => {
  // g[verify change.later-values]
  it('undoes a release with later values and without the node, and keeps them only once they are accepted', async () => {
    const { at, define, change, accept, undo, tree, objects } = machine();
    const render = [
      { source: 'site/', target: at('/') },
      { target: at('conf'), template: '{{door}}' },
    ];
    const release = (files: Files) => define({ params: [{ name: 'door' }], render }, { 'site/': files });
    const [one, two] = [release({ index: '1' }), release({ index: '2', added: 'a' })];
    const [old, later] = [{ door: 'old' }, { door: 'new' }];
    await change(one, { values: old });
    await accept(one, { values: old });
    await change(two, { values: later });
    objects.clear();
    expect(await undo(one, later, { goodValues: old })).toMatchObject(succeeds);
    expect(tree()).toEqual({ index: '1', conf: 'new' });
    expect(await undo(one, old)).toMatchObject(succeeds);
    expect(tree()).toEqual({ index: '1', conf: 'old' });
    await undo(one, later, { goodValues: old });
    await accept(one, { values: later });
    await change(release({ index: '3' }), { values: { door: 'third' } });
    objects.clear();
    expect(await undo(one, later)).toMatchObject(succeeds);
    expect(tree()).toEqual({ index: '1', conf: 'new' });
  });

  // g[verify copies.directory] g[verify copies.kept]
  it('places a directory beside the files of others, asks only for new blocks, and undoes without the node', async () => {
    const { at, site, change, accept, undo, tree, objects, asked, state, forget } = machine();
    const own = { target: at('own.conf'), template: 'rendered' };
    const one = site(
      { same: 's', index: '1', 'a/b': 'b', c: 'c', empty: '', edited: 'e', 'own.conf': 'copied' },
      {},
      own,
    );
    expect(await change(one)).toMatchObject(succeeds);
    await accept(one);
    writeFileSync(at('upload'), 'of the service');
    writeFileSync(at('edited'), 'by hand');
    const before = tree();
    asked.length = 0;
    expect(await change(site({ same: 's', index: '2', a: '2', 'c/d': 'c' }, {}, own))).toMatchObject({
      ...succeeds,
      leftFiles: [at('edited')],
    });
    expect(tree()).toEqual({
      same: 's',
      index: '2',
      a: '2',
      'c/d': 'c',
      edited: 'by hand',
      upload: 'of the service',
      'own.conf': 'rendered',
    });
    expect(new Set(asked).size).toBe(2);
    objects.clear();
    expect(await undo(one)).toMatchObject(succeeds);
    expect(tree()).toEqual({ ...before, edited: 'e' });
    expect(readdirSync(state('overwritten/kiosk'))).toHaveLength(1);
    const last = site({ index: '3' });
    await change(last);
    await accept(last);
    // The manifest, one block and the record.
    expect(readdirSync(state('copies/kiosk'))).toHaveLength(3);
    await forget(last);
    expect([existsSync(state('copies/kiosk')), tree()]).toEqual([
      false,
      { index: '3', upload: 'of the service' },
    ]);
  });

  // g[verify copies.streamed] g[verify copies.kept]
  it('brings back the original of a program, of which the journal has only hashes', async () => {
    const { at, program, change, undo, state } = machine();
    const [original, carried] = [randomBytes(2 * fileBlockBytes), randomBytes(2 * fileBlockBytes + 1)];
    mkdirSync(at(''), { mode: 0o755 });
    writeFileSync(at('till'), original, { mode: 0o700 });
    const found = () => [refOf(readFileSync(at('till'))), statSync(at('till')).mode & 0o777];
    const tried = program(carried);
    await change(tried);
    expect(found()).toEqual([refOf(carried), 0o755]);
    expect(statSync(state('journal/kiosk.json')).size).toBeLessThan(4_096);
    await undo(tried, null);
    expect(found()).toEqual([refOf(original), 0o700]);
  });

  // g[verify copies.kept]
  it('keeps the blocks of earlier files for as long as an upgrade may bring their journal back', async () => {
    let mayGoBack = false;
    const { at, site, change, accept, undo, tree, state } = machine(() => mayGoBack);
    const [one, two] = [site({ index: '1' }), site({ index: '2' })];
    mkdirSync(at(''), { mode: 0o755 });
    writeFileSync(at('index'), 'original', { mode: 0o644 });
    await change(one);
    const saved = readFileSync(state('journal/kiosk.json'));
    mayGoBack = true;
    await accept(one);
    writeFileSync(state('journal/kiosk.json'), saved);
    mayGoBack = false;
    expect([await undo(one, null), tree()]).toMatchObject([succeeds, { index: 'original' }]);
    await change(two);
    await accept(two);
    expect(readdirSync(state('copies/kiosk'))).toHaveLength(3);
  });

  // g[verify copies.compared]
  it('finds edits and changed modes but no added files, and repairs them without the node', async () => {
    const { at, site, change, accept, compare, objects } = machine();
    const one = site({ a: 'a', 'b.sh': 'b', 'c/d': 'd' });
    await change(one);
    await accept(one);
    objects.clear();
    writeFileSync(at('added'), '');
    expect(await compare(one)).toMatchObject({ result: { state: 'same' } });
    writeFileSync(at('a'), 'x');
    chmodSync(at('b.sh'), 0o644);
    rmSync(at('c'), { recursive: true });
    expect(await compare(one)).toMatchObject({
      result: { byOthers: true, how: 'differs in 3 files: a has another content' },
    });
    await change(one);
    expect(await compare(one)).toMatchObject({ result: { state: 'same' } });
  });

  // g[verify copies.verified] g[verify copies.try-later]
  it('places nothing while a block is wrong or missing, and asks again for one that is damaged in its own store', async () => {
    const { at, site, change, tree, objects, state } = machine();
    const one = site({ a: 'a', b: 'b' });
    const { sha256 } = refOf(Buffer.from('b'));
    objects.set(sha256, Buffer.from('x'));
    expect(await change(one)).toMatchObject(failing('the signature does not cover'));
    objects.delete(sha256);
    const { failure, exitCode } = await change(one);
    expect([isTemporary({ ...failure, exitCode }), existsSync(at(''))]).toEqual([true, false]);
    objects.set(sha256, Buffer.from('b'));
    writeFileSync(state(`copies/kiosk/${sha256}`), 'x');
    await change(one);
    expect(tree()).toEqual({ a: 'a', b: 'b' });
  });

  // g[verify copies.paths] g[verify copies.definition]
  it('refuses a path that leaves the target, a link, an open directory and a map without its architecture', async () => {
    const { at, site, change, tree } = machine();
    mkdirSync(at('open'), { recursive: true, mode: 0o755 });
    chmodSync(at('open'), 0o777);
    symlinkSync(at('open'), at('link'));
    expect(await change(site({ '../a': 'a' }))).toMatchObject(failing('does not stay below'));
    expect(await change(site({ link: 'a' }))).toMatchObject(failing('symbolic link'));
    expect(await change(site({ a: 'a', 'open/b': 'b' }))).toMatchObject(failing('other users can write'));
    expect(await change(site({ 'app-signers': 'a' }))).toMatchObject(failing('list of signers'));
    expect(await change(site({ a: 'a' }, { source: { s390x: 'site/' } }))).toMatchObject(
      failing('for the architecture'),
    );
    expect(tree()).toEqual({});
  });

  it('deletes nothing inside a directory that has the name of a copy, while others can change it', async () => {
    const { at, site, change, tree } = machine();
    const app = site({ cache: 'a file' });
    mkdirSync(at('cache/empty'), { recursive: true, mode: 0o755 });
    chmodSync(at('cache'), 0o777);
    expect(await change(app)).toMatchObject(failing('move it away'));
    expect(existsSync(at('cache/empty'))).toBe(true);
    chmodSync(at('cache'), 0o755);
    expect(await change(app)).toMatchObject(succeeds);
    expect(tree()).toEqual({ cache: 'a file' });
  });

  it('makes an empty directory, and gives a check the whole new directory before any file is replaced', async () => {
    const { site, change, tree } = machine();
    await change(site({}));
    expect(tree()).toEqual({});
    const check = ['/usr/bin/cmp', '{{file}}/a', '{{file}}/b/c'];
    await change(site({ a: '1', 'b/c': '1' }, { check }));
    expect(await change(site({ a: '1', 'b/c': '2' }, { check }))).toMatchObject(
      failing('www/ exited with 1'),
    );
    expect(tree()).toEqual({ a: '1', 'b/c': '1' });
  });
});

describe('a simulated machine with 500 files', () => {
  async function start() {
    const files = new SimulatedFiles();
    const life = { isDead: false, afterFile: () => {} };
    const timers = {
      setTimeout: (callback: () => void) => queueMicrotask(() => life.isDead || callback()),
      clearTimeout: () => {},
    };
    const tasks = sourceTasks(() => {
      const hooks = new SimulatedHooks(timers, {
        programs: new Programs(timers),
        isDead: () => life.isDead,
        reach: (point) => point === 'after-file' && life.afterFile(),
        deliver: (action) => action(),
      });
      hooks.files = files;
      return hooks.changes({ files: () => [], saveFile: () => {} });
    });
    const names = Array.from({ length: 500 }, (_, index) => `page-${index}`);
    const site = (text: string, count: number) =>
      tasks.define(
        { render: [{ source: 'site/', target: '/www/' }] },
        { 'site/': Object.fromEntries(names.slice(0, count).map((name) => [name, text])) },
      );
    const texts = () => names.map((name) => files.text(`/www/${name}`));
    await tasks.change(site('old', 300));
    await tasks.accept(site('old', 300));
    return { ...tasks, files, life, texts, before: texts(), next: site('new', 500) };
  }

  // g[verify copies.directory]
  it('has all earlier files after a power cut among them', async () => {
    const { change, recover, objects, life, files, texts, before, next } = await start();
    await new Promise((resolve) => {
      life.afterFile = () => {
        life.isDead = files.file('/www/page-400') !== null;
        if (life.isDead) setImmediate(resolve);
      };
      void change(next);
    });
    expect(new Set(texts())).toEqual(new Set(['old', 'new', null]));
    Object.assign(life, { isDead: false, afterFile: () => {} });
    objects.clear();
    expect(await recover(next)).toMatchObject(succeeds);
    expect(texts()).toEqual(before);
  });

  it('makes room for the earlier files when the new ones have filled the disk', async () => {
    const { change, files, texts, before, next } = await start();
    files.isFull = () => files.file('/www/page-400') !== null;
    expect(await change(next)).toMatchObject(failing('the disk is full'));
    expect(texts()).toEqual(before);
  });
});

// g[verify copies.directory]
it("finds another app's file below a directory, and none beside it", () => {
  const { define } = sourceTasks(() => expect.unreachable());
  const kiosk = define(
    {
      render: [
        { source: 'site/', target: '/www/' },
        { template: '', target: '/www/own' },
      ],
    },
    { 'site/': {} },
  );
  const other = define(
    { app: 'other', render: ['/www/a/b', '/www2/a'].map((target) => ({ target, template: 'x' })) },
    {},
  );
  expect(nestedTargets([kiosk, other], (target) => target).map(({ inner }) => inner.target)).toEqual([
    '/www/a/b',
  ]);
});
