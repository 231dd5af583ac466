/** Packages with the real apt and dpkg, whose root is a temporary directory. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { systemClock } from '../../src/daemon/system-ports.ts';
import { createHookRunner, KeptFiles, openAppChanges } from '../../src/deploy/apps/index.ts';
import { DpkgWatch } from '../../src/deploy/helper/node/dpkg-watch.ts';
import { temporaryDirectory } from '../deploy/apps/fixture.ts';
import { sourceTasks } from '../deploy/helper/source-fixture.ts';

function machine() {
  const directory = temporaryDirectory();
  const at = (name: string) => join(directory, name);
  const write = (name: string, text = '') => {
    mkdirSync(dirname(at(name)), { recursive: true, mode: 0o755 });
    writeFileSync(at(name), text, { mode: 0o755 });
  };
  for (const name of [
    'etc/apt/apt.conf.d',
    'etc/apt/preferences.d',
    'var/cache/apt/archives/partial',
    'var/lib/apt/lists/partial',
    'var/log/apt',
  ])
    mkdirSync(at(name), { recursive: true });
  for (const name of ['var/lib/dpkg/status', 'meanwhile', 'mirror/Packages']) write(name);
  write('etc/apt/sources.list', `deb [trusted=yes] copy:${at('mirror')} ./\n`);
  write(
    'apt.conf',
    `Dir "${directory}/"; Dir::State::status "${at('var/lib/dpkg/status')}"; Dir::Cache::pkgcache ""; Dir::Cache::srcpkgcache ""; Dir::Bin::dpkg "${at('bin/dpkg')}";\n`,
  );
  const programs = {
    ...Object.fromEntries(
      ['apt-get', 'apt-mark', 'apt-config'].map((name) => [name, `env APT_CONFIG=${at('apt.conf')} ${name}`]),
    ),
    dpkg: `dpkg --root=${directory} --log=${at('dpkg.log')} --force-not-root --force-script-chrootless`,
    'dpkg-query': `dpkg-query --admindir=${at('var/lib/dpkg')}`,
    'dpkg-deb': 'dpkg-deb',
    sync: 'true',
  };
  for (const [name, line] of Object.entries(programs))
    write(
      `bin/${name}`,
      `#!/bin/sh\nPATH=/usr/sbin:/usr/bin:/sbin:/bin\n. ${at('meanwhile')}\nexec ${line} "$@"\n`,
    );
  const changes = openAppChanges({
    directory,
    runner: createHookRunner({
      clock: systemClock,
      environment: { PATH: at('bin') },
      node: `carried-${process.pid}`,
    }),
    kept: new KeptFiles(directory, systemClock.now),
    warn: (message) => expect.unreachable(message),
  });
  const tasks = sourceTasks(() => changes);
  const run = (program: string, ...words: string[]) =>
    execFileSync(at(`bin/${program}`), words, { encoding: 'utf8', stdio: 'pipe' });
  return {
    ...tasks,
    at,
    write,
    run,
    listing: (...packages: string[]) => tasks.define({ user: 'root', packages }, {}),
    /** Such as `ii till 1`. */
    states: () =>
      [...run('dpkg', '-l').matchAll(/^([a-z]\w+) +(\S+) +(\S+)/gm)].map((row) => row.slice(1).join(' ')),
    offer(name: string, version: number, files = {}, relations = '') {
      const [tree, file] = [`${name}-${version}`, `${name}-${version}.deb`];
      const control = `Package: ${name}\nVersion: ${version}\nArchitecture: all\nMaintainer: Vendor\n${relations}Description: a test\n`;
      for (const [path, text] of Object.entries({ ...files, 'DEBIAN/control': control }))
        write(`${tree}/${path}`, text);
      execFileSync('dpkg-deb', ['-Znone', '--build', at(tree), at(`mirror/${file}`)]);
      const bytes = readFileSync(at(`mirror/${file}`));
      const hash = createHash('sha256').update(bytes).digest('hex');
      appendFileSync(
        at('mirror/Packages'),
        `${control}Filename: ${file}\nSize: ${bytes.length}\nSHA256: ${hash}\n\n`,
      );
    },
    /** Offers the mirror's packages only in unsigned repositories, which saves the test a keyring. */
    vendor(name: string, key = 'mQABBA==') {
      write('etc/apt/sources.list');
      write(
        'etc/apt/apt.conf.d/unsigned',
        'Acquire::AllowInsecureRepositories "true"; APT::Get::AllowUnauthenticated "true";',
      );
      if (!existsSync(at(name))) symlinkSync('mirror', at(name));
      return { url: `file://${at(name)}`, suite: './', key };
    },
    /** The repositories in an app's list. Throws if apt cannot read the machine's sources. */
    listed(app = 'kiosk') {
      run('apt-get', 'update', '--print-uris');
      const list = readFileSync(at(`etc/apt/sources.list.d/grove-app-${app}.sources`), 'utf8');
      return list.match(/(?<=^URIs: .*\/)\w+$/gm) ?? [];
    },
    addsSource: `echo 'deb [signed-by=/own.asc] file:${at('vendor')}/ ./' >${at('etc/apt/sources.list.d/own.list')}`,
    installed: () => readFileSync(at('opt/till'), 'utf8'),
    carrying(name: string, version: string, text: string) {
      write(
        'build/DEBIAN/control',
        `Package: ${name}\nVersion: ${version}\nArchitecture: all\nMaintainer: Vendor\nDescription: a till\n`,
      );
      write('build/opt/till', text);
      execFileSync('dpkg-deb', ['-Znone', '--build', at('build'), at('vendor.deb')]);
      return tasks.define(
        { user: 'root', packages: ['./vendor.deb'] },
        { './vendor.deb': readFileSync(at('vendor.deb')) },
      );
    },
  };
}

// g[verify copies.packages]
it.runIf(existsSync('/usr/bin/apt-get'))(
  'installs a carried package and a new build of it, and goes back without the node',
  async () => {
    const { carrying, prepare, accept, installed, objects } = machine();
    const installs = async (app: ReturnType<typeof carrying>, text: string) => {
      const { failure, output } = await prepare(app);
      expect(failure, output).toBeNull();
      expect(installed()).toBe(text);
    };
    const good = carrying('till', '1', 'good');
    await installs(good, 'good');
    await accept(good);
    await installs(carrying('till', '2', 'bad'), 'bad');
    await installs(carrying('till', '2', 'rebuilt'), 'rebuilt');
    objects.clear();
    await installs(good, 'good');
    expect((await prepare(carrying('grove-node', '9', ''))).failure?.message).toContain('Grove itself');
  },
);

// g[verify change.later-values]
it.runIf(existsSync('/usr/bin/apt-get'))(
  'keeps the carried package of a state that an undo with later values has made the last good one',
  async () => {
    const { carrying, prepare, change, undo, accept, installed, objects } = machine();
    const good = carrying('till', '1', 'good');
    await prepare(good);
    await accept(good);
    for (const version of ['2', '3']) {
      const bad = carrying('till', version, 'bad');
      await prepare(bad);
      await change(bad);
      objects.clear();
      const carry = () => undo(good, {}, { goodValues: {} });
      for (const step of [carry, () => prepare(good, { isGoodPrepare: true }), carry, () => accept(good)])
        expect(await step()).toMatchObject({ failure: null });
      expect(installed()).toBe('good');
    }
  },
);

describe.runIf(existsSync('/usr/bin/apt-get'))('packages from a mirror', () => {
  const failing = { 'DEBIAN/postinst': '#!/bin/sh\nexit 1\n' };

  it('go back to their earlier version or say why not, and keep an edited configuration file', async () => {
    const { offer, prepare, accept, listing, write, states, at, run } = machine();
    for (const version of [1, 2])
      offer('till', version, { 'etc/till': `${version}`, 'DEBIAN/conffiles': '/etc/till\n' });
    await prepare(listing('till=1'));
    await accept(listing('till'));
    write('etc/till', 'edited');
    await prepare(listing('till=2'));
    expect([states(), readFileSync(at('etc/till'), 'utf8')]).toEqual([['ii till 2'], 'edited']);
    await prepare(listing('till'), { isGoodPrepare: true });
    expect(states()).toEqual(['ii till 1']);
    await prepare(listing('till=2'));
    rmSync(at('mirror/till-1.deb'));
    run('apt-get', 'clean');
    expect(await prepare(listing('till'), { isGoodPrepare: true })).toMatchObject({
      failure: null,
      notUndone: 'till stays at 2, because apt cannot install 1',
    });
  });

  it('do not remove a package that somebody installs during their download', async () => {
    const { offer, prepare, listing, write, states, at } = machine();
    offer('till', 1);
    offer('rival', 1, {}, 'Conflicts: till\n');
    write(
      'meanwhile',
      `case $* in *--download-only*) ${at('bin/dpkg')} -i ${at('mirror/till-1.deb')} ;; esac`,
    );
    expect(await prepare(listing('rival'))).not.toHaveProperty('isPackageBroken');
    expect(states()).toEqual(['ii till 1']);
  });

  it('report the first error, and an undo restores the package that a broken package replaced', async () => {
    const { offer, prepare, undo, listing, states, run, at } = machine();
    offer('till', 1);
    offer(
      'rival',
      1,
      { ...failing, 'etc/rival': '', 'DEBIAN/conffiles': '/etc/rival\n' },
      'Conflicts: till\n',
    );
    run('dpkg', '-i', at('mirror/till-1.deb'));
    const app = listing('rival', 'till-');
    const bad = {
      isPackageBroken: true,
      failure: { message: expect.stringMatching(/rival.*exit status 1$/) },
    };
    expect([await prepare(app), await prepare(app)]).toMatchObject([bad, bad]);
    await undo(app, null);
    expect(states()).toEqual(['rc rival 1', 'ii till 1']);
  });

  it('stay broken when another package would go with them, which is no fault of the next change', async () => {
    const { offer, prepare, undo, listing, states, run, at } = machine();
    offer('till', 1, failing);
    offer('plugin', 1, {}, 'Depends: till\n');
    await prepare(listing('till'));
    run('dpkg', '--force-depends', '-i', at('mirror/plugin-1.deb'));
    expect((await undo(listing('till'), null)).notUndone).toContain('till stays half-configured');
    expect(states()).toEqual(['ii plugin 1', 'iF till 1']);
    expect(await prepare(listing('misspelt'))).not.toHaveProperty('isPackageBroken');
  });

  it('are marked as manual, and a failed repair installs only the missing one', async () => {
    const { offer, prepare, change, listing, states, run } = machine();
    for (const version of [1, 2]) offer('till', version);
    offer('tool', 1);
    const app = listing('till=1', 'tool');
    await prepare(app);
    run('apt-mark', 'auto', 'tool');
    await prepare(app);
    expect(run('apt-mark', 'showauto')).toBe('');
    run('apt-get', 'install', '-y', 'till=2', 'tool-');
    await change(app, { isAfterFailure: true });
    expect(states()).toEqual(['ii till 2', 'ii tool 1']);
  });

  it('count as unfinished after dpkg was killed, until an app has installed them', async () => {
    const { offer, prepare, listing, run, at } = machine();
    offer('till', 1, { 'DEBIAN/postinst': `#!/bin/sh\nif mkdir ${at('killed')}; then kill -9 $PPID; fi\n` });
    expect(() => run('dpkg', '-i', at('mirror/till-1.deb'))).toThrow();
    const watch = new DpkgWatch(at('var/lib/dpkg'));
    for (let count = 0; count < 3; count += 1) watch.look();
    expect(watch.broken).toEqual(['till']);
    await prepare(listing('till'));
    watch.look();
    expect(watch.broken).toEqual([]);
  });

  it('leave no source that the machine has with another key', async () => {
    const { define, prepare, write, at } = machine();
    const url = `file:${at('vendor')}`;
    write('etc/apt/sources.list.d/own.list', `deb [signed-by=/own.asc] ${url} stable main\n`);
    const app = define({ user: 'root', repositories: [{ url, suite: 'stable', key: 'mQABBA==' }] }, {});
    expect((await prepare(app)).failure?.message).toContain('with another Signed-By');
    expect(readdirSync(at('etc/apt/sources.list.d'))).toEqual(['own.list']);
  });
});

describe.runIf(existsSync('/usr/bin/apt-get'))('an entry of repositories', () => {
  const gaveWay = { remarks: [expect.stringContaining('gives way')] };
  const otherKey = 'mQABBQ==';

  it("gives way to a package's own source, through releases and undos, while that source is there", async () => {
    const { offer, define, prepare, accept, vendor, listed, addsSource, at } = machine();
    offer('till', 1, { 'DEBIAN/postinst': `#!/bin/sh\n${addsSource}\n` });
    const app = (...repositories: object[]) => define({ user: 'root', repositories, packages: ['till'] }, {});
    const good = app(vendor('vendor'), vendor('tools'));
    expect([await prepare(good), listed()]).toMatchObject([{ failure: null, ...gaveWay }, ['tools']]);
    await accept(good);
    const quiet = { failure: null, remarks: [] };
    expect([await prepare(app(vendor('vendor', otherKey))), listed()]).toMatchObject([quiet, []]);
    expect([await prepare(good, { isGoodPrepare: true }), listed()]).toMatchObject([quiet, ['tools']]);
    rmSync(at('etc/apt/sources.list.d/own.list'));
    expect([await prepare(good), listed()]).toMatchObject([quiet, ['vendor', 'tools']]);
  });

  it("gives way to the source that another app's failing prepare has added", async () => {
    const { define, prepare, vendor, listed, addsSource } = machine();
    await prepare(define({ user: 'root', repositories: [vendor('vendor')] }, {}));
    const other = define(
      { app: 'other', user: 'root', prepare: ['/bin/sh', '-c', `${addsSource}; exit 3`] },
      {},
    );
    expect([await prepare(other), listed()]).toMatchObject([{ exitCode: 3, ...gaveWay }, []]);
  });

  it("gives way to another app's entry only while its own app is removed", async () => {
    const { define, prepare, accept, forget, vendor, listed } = machine();
    const first = define({ user: 'root', repositories: [vendor('vendor'), vendor('tools')] }, {});
    const second = define({ app: 'other', user: 'root', repositories: [vendor('vendor', otherKey)] }, {});
    const refused = { failure: { message: expect.stringContaining('with another Signed-By') } };
    for (const task of [prepare, accept, forget, prepare]) await task(first);
    expect(await prepare(second)).toMatchObject(refused);
    await forget(first);
    expect(await prepare(second)).toMatchObject({ failure: null, ...gaveWay });
    expect([await prepare(first), listed(), listed('other')]).toMatchObject([refused, ['tools'], ['vendor']]);
  });
});
