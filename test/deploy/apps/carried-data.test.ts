/** A site's data among carried files. */
import {
  appendFileSync,
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { expect, it, vi } from 'vitest';
import { noticesField, readNotices } from '../../../src/node/protocol/index.ts';
import { diskOf, hashOf } from '../../../src/support/files/index.ts';
import { carriedApp } from './carried-fixture.ts';

const mebibyte = 1_048_576;
const pages = Object.fromEntries(Array.from({ length: 40 }, (_, index) => [`page-${index}`, 'carried']));

// g[verify copies.set-aside] g[verify report.file-notices]
it("keeps each path's first and newest content for 30 days, beside the newest 32", async () => {
  const { at, site, change, release, compare, kept, time, setAside } = carriedApp();
  for (const text of ['first', 'second', 'newest']) {
    writeFileSync(at('db'), text);
    await release({ db: 'empty' });
  }
  for (const name of Object.keys(pages)) writeFileSync(at(name), 'of the site');
  const { notices = [] } = await change(site(pages));
  expect(readNotices(noticesField(notices, 400))).toMatchObject([
    { app: 'kiosk', kind: 'set-aside', count: 41 },
  ]);
  expect([await setAside('db'), (await kept.list('kiosk')).length]).toEqual([['first', 'newest'], 42]);
  time.ms += 30 * 86_400_000;
  await compare(site(pages));
  expect(await kept.list('kiosk')).toHaveLength(32);
});

// g[verify copies.set-aside]
it('lets the copies of a removed app expire', async () => {
  const { at, release, forget, kept, time, start } = carriedApp();
  for (const name of Object.keys(pages)) writeFileSync(at(name), 'of the site');
  await forget(await release(pages));
  for (const count of [40, 32]) {
    time.ms += 15 * 86_400_000;
    start();
    expect(await kept.list('kiosk')).toHaveLength(count);
  }
});

// g[verify copies.set-aside]
it('sets a large file aside privately, leaves one above 2 GiB, and repairs the others', async () => {
  const { at, release, change, undo, kept, state } = carriedApp();
  const app = await release({ huge: '1', large: '1' });
  truncateSync(at('huge'), 2_048 * mebibyte + 1);
  truncateSync(at('large'), 9 * mebibyte);
  const notices = [
    { kind: 'too-large', path: at('huge') },
    { kind: 'set-aside', path: at('large') },
  ];
  for (const task of [change, undo]) expect(await task(app)).toMatchObject({ failure: null, notices });
  expect([statSync(at('huge')).size, statSync(at('large')).size]).toEqual([2_048 * mebibyte + 1, 1]);
  const [{ name, path } = expect.unreachable()] = await kept.list('kiosk');
  expect(statSync(path)).toMatchObject({ size: 9 * mebibyte, mode: 0o100600 });
  expect(await kept.read('kiosk', name)).toBeNull();
  const { freeBytes } = diskOf(state(''));
  expect([kept.hasRoomFor(9 * mebibyte, freeBytes), kept.hasRoomFor(mebibyte, freeBytes)]).toEqual([
    false,
    true,
  ]);
});

// g[verify copies.set-aside]
it('counts the room for all large files together', async () => {
  const { at, release, change, kept } = carriedApp();
  const app = await release({ first: '1', second: '1' });
  for (const name of ['first', 'second']) truncateSync(at(name), 9 * mebibyte);
  // Other tests write to the same disk, so its real free space cannot be the limit.
  vi.spyOn(kept, 'hasRoomFor').mockImplementation((size, besides) => size + besides <= 30 * mebibyte);
  expect((await change(app)).notices).toMatchObject([
    { kind: 'too-large', path: at('second') },
    { kind: 'set-aside', path: at('first') },
  ]);
});

// g[verify copies.set-aside]
it.each([
  ['a database with a secret', 'SQLite format 3\0made-up-4711\0', 'latin1', true, false],
  ['a record with a secret and no zero byte', '\x12\x0cmade-up-4711', 'latin1', true, false],
  ['a record that begins like UTF-16', '\xff\xfe\0\0made-up-4711', 'latin1', true, false],
  ['a database without a secret', 'SQLite format 3\0tea\0', 'latin1', true, true],
  ['a text in Latin-1', 'clé=made-up-4711', 'latin1', false, true],
  ['a text in UTF-16', '\ufeffkey=made-up-4711', 'utf16le', false, true],
] as const)('sets %s aside, and returns no secret', async (_what, text, encoding, isWhole, isReturned) => {
  const { at, site, change, kept } = carriedApp();
  writeFileSync(at('db'), text, encoding);
  const app = site({ db: 'empty' }, {}, { params: [{ name: 'mail', kind: 'password' }] });
  await change(app, { values: { mail: 'made-up-4711' } });
  const [{ name, path, target } = expect.unreachable()] = await kept.list('kiosk');
  expect([target, statSync(path).mode]).toEqual([at('db'), 0o100600]);
  expect(readFileSync(path, encoding)).toEqual(isWhole ? text : expect.not.stringContaining('made-up'));
  expect(await kept.read('kiosk', name)).toEqual(isReturned ? readFileSync(path) : null);
});

// g[verify copies.keep]
it('places a kept file once, and again only after the app has been removed', async () => {
  const { at, release, forget, tree } = carriedApp();
  const [files, keep] = [{ 'install.php': '1', db: '1' }, { keep: ['install.php', 'db'] }];
  await release({ db: '0' });
  await release(files, keep);
  rmSync(at('install.php'));
  await release({});
  const app = await release(files, keep);
  expect(tree()).toEqual({ db: '644 0' });
  await forget(app);
  await release(files, keep);
  expect(tree()).toEqual({ db: '644 0', 'install.php': '644 1' });
});

// g[verify copies.keep]
it('the undo of a release that forgot to keep a single file brings back what the service had stored', async () => {
  const { at, define, change, accept, undo, tree } = carriedApp();
  const shop = (entry = {}) =>
    define({ render: [{ source: 'db', target: at('db'), ...entry }] }, { db: Buffer.from('empty') });
  const good = shop({ keep: ['db'] });
  await change(good);
  await accept(good);
  writeFileSync(at('db'), 'orders');
  await change(shop());
  await undo(good);
  expect(tree()).toEqual({ db: '644 orders' });
});

// g[verify copies.keep]
it('a repair after an undo leaves the kept file that the undo has brought back', async () => {
  const { at, site, release, change, undo, tree } = carriedApp();
  const good = await release({ db: 'empty' }, { keep: ['db'] });
  writeFileSync(at('db'), 'orders');
  await change(site({ db: 'empty' }));
  await undo(good);
  appendFileSync(at('db'), ' and more');
  await undo(good);
  expect(tree()).toEqual({ db: '644 orders and more' });
});

// g[verify copies.edited]
it('with on_drift: report, a release and its undo leave an edit unless the release changes that file', async () => {
  const { at, site, release, change, undo, tree, setAside } = carriedApp();
  const reports = { on_drift: 'report' };
  const good = await release({ same: '1', changed: '1' }, {}, reports);
  for (const name of ['same', 'changed']) writeFileSync(at(name), 'edit');
  expect(await change(site({ same: '1', changed: '2' }, {}, reports))).toMatchObject({
    notices: [{ kind: 'edited', path: at('same') }, { kind: 'set-aside' }],
  });
  expect([tree(), await setAside('changed')]).toEqual([{ same: '644 edit', changed: '644 2' }, ['edit']]);
  await change(site({ same: '1', changed: '2' }, { keep: ['same'] }));
  await undo(good);
  expect(tree()).toEqual({ same: '644 edit', changed: '644 1' });
});

it('an edit comes back when a check refuses its repair', async () => {
  const { at, site, release, change, tree } = carriedApp();
  await release({ a: '1' });
  writeFileSync(at('a'), 'edit');
  await change(site({ a: '1' }, {}, { check: ['/bin/false'] }));
  expect(tree()).toEqual({ a: '644 edit' });
});

it.each(['1', '2'])(
  'a recovery does not bring back an edit that release %s repaired before its verdict',
  async (changed) => {
    const { at, site, release, change, killedAfter, recover, tree } = carriedApp();
    await release({ same: '1', changed: '1' });
    await change(site({ same: '1', changed }));
    writeFileSync(at('same'), 'edit');
    await change(site({ same: '1', changed }));
    await killedAfter(0, () => change(site({ changed: '3' })));
    await recover(site({ changed: '3' }));
    expect(tree()).toEqual({ same: '644 1', changed: '644 1' });
  },
);

// g[verify copies.emptied]
it('removes the directory of a dropped file that is missing already, but not in a comparison', async () => {
  const { at, site, release, compare, tree } = carriedApp();
  await release({ 'old/deep/a': '1' });
  rmSync(at('old/deep/a'));
  await compare(site({ b: '1' }));
  expect(existsSync(at('old/deep'))).toBe(true);
  await release({ b: '1' });
  expect(tree()).toEqual({ b: '644 1' });
});

// g[verify copies.emptied]
it('an undo brings an emptied directory back with its mode, and leaves an empty one of the site', async () => {
  const { at, site, release, change, undo, tree } = carriedApp();
  const good = await release({ 'old/deep/a': '1' });
  chmodSync(at('old'), 0o750);
  mkdirSync(at('uploads'));
  const before = tree();
  await change(site({ 'new/deep/a': '1', 'uploads/a': '1' }));
  expect(existsSync(at('old'))).toBe(false);
  await undo(good);
  expect(tree()).toEqual(before);
});

// g[verify report.file-notices]
it('an undo reports an unreadable journal, and uses the ledger instead', async () => {
  const { site, release, change, undo, tree, state } = carriedApp();
  const good = await release({ a: '1' });
  await change(site({ a: '2', 'new/bad': '2' }));
  writeFileSync(state('journal/kiosk.json'), 'damaged');
  expect(await undo(good)).toMatchObject({ failure: null, notices: [{ kind: 'no-journal' }] });
  expect(tree()).toEqual({ a: '644 1' });
  expect((await change(good)).notices).toBeUndefined();
});

// g[verify copies.work]
it.each(['placed', 'replacing'])(
  'takes back a change of 0.6.0, whose journal lists every copy, in the phase %s',
  async (phase) => {
    const { at, site, release, change, undo, recover, tree, state } = carriedApp();
    const good = await release({ same: '1', changed: '1' });
    const bad = site({ same: '1', changed: '2', 'new/bad': '2' });
    await change(bad);
    const content = { size: 1, blocks: [hashOf(Buffer.from('1'))], mode: 0o644 };
    const files = ['same', 'changed'].map((name) => ({ target: at(name), content, isLost: false }));
    const earlier = [...files, { target: at('new/bad'), content: null, isLost: false, isCopy: true }];
    const tried = phase === 'placed' ? {} : null;
    writeFileSync(
      state('journal/kiosk.json'),
      JSON.stringify({ phase, earlier, tried, good: { values: {}, files } }),
    );
    expect(await (phase === 'placed' ? undo(good) : recover(bad))).toMatchObject({
      failure: null,
      remarks: [],
    });
    expect(tree()).toEqual({ same: '644 1', changed: '644 1' });
  },
);

// g[verify copies.links]
it("follows the machine's link, and not the link that a removed app has left", async () => {
  const { at, site, release, change, forget } = carriedApp();
  mkdirSync(at('../outside'));
  symlinkSync('../outside', at('own'));
  symlinkSync('left', at('alias'));
  await forget(await release({ 'own/a': '1', left: '-> ../outside' }));
  for (const path of ['left/b', 'alias/b', 'left/deep/b', 'alias/deep/b'])
    expect((await change(site({ [path]: '1' }, {}, { app: 'other' }))).failure?.message).toContain(
      'a symbolic link of a source',
    );
  expect(readdirSync(at('../outside'))).toEqual(['a']);
});

// g[verify copies.work]
it('one changed file rewrites no entry of the others, also after a torn write', async () => {
  const { at, site, release, change, state } = carriedApp();
  await release(pages);
  const ledger = readFileSync(state('ledger/kiosk.json'), 'utf8');
  appendFileSync(state('ledger/kiosk.log'), '\ntorn');
  await change(site({ ...pages, added: '1' }));
  expect(statSync(state('journal/kiosk.json')).size).toBeLessThan(1_024);
  await release(pages);
  expect([existsSync(at('added')), readFileSync(state('ledger/kiosk.json'), 'utf8')]).toEqual([
    false,
    ledger,
  ]);
});
