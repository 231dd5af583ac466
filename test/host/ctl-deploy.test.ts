/**
 * What `apps deploy` and `apply` say about releases, with the real git and ssh-keygen, and a leader in
 * memory.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { releasesOf } from '../../src/deploy/operate/fleet/releases.ts';
import { historyVersionsMax } from '../../src/node/protocol/limits.ts';
import { createEphemeralIdentity } from '../../src/node/transport/index.ts';
import { SimulatedBlocks } from '../../src/simulation/world/simulated-blocks.ts';
import { type CtlOptions, ctl, temporaryDirectory } from '../cli/ctl.ts';
import { makeSigningKey } from '../deploy/apps/signing-key.ts';
import { type OperatorNode, startNode } from '../node/operator/fixture.ts';

const definition = `app: shop
user: root
confirm: false
render: [{source: shop/, target: /srv/shop/, exclude: [notes]}, {template_file: conf, target: /etc/shop}]
`;
let laptop: ReturnType<typeof temporaryDirectory>;
let node: OperatorNode;
const at = (path: string) => join(laptop.path, 'apps', path);
const write = (path: string, content: string) => writeFileSync(at(path), content);
const gitAsUser =
  'git() { command git -c user.name=a -c user.email=a@example.org -c protocol.file.allow=always "$@"; }';
const shell = (script: string) =>
  execFileSync('sh', ['-ec', `${gitAsUser}\n${script}`], { cwd: at(''), stdio: 'pipe' });
async function ask(...words: string[]) {
  const { stdout, stderr } = await ctl(['--data-dir', node.directory, '--json', ...words]);
  return JSON.parse(stdout || expect.fail(stderr));
}
/** The site has not joined, so the wait is cut short. */
function deployOn(place: string, ...more: string[]) {
  const key = more.includes('--key') ? [] : ['--key', at('../key')];
  return ask('apps', 'deploy', at('shop.yaml'), ...key, '--on', place, '--timeout', '0.01', ...more);
}
const deploy = (...more: string[]) => deployOn('sites', ...more);
const atTerminal = (place: string, options: CtlOptions) =>
  ctl(
    `--data-dir ${node.directory} apps deploy ${at('shop.yaml')} --key ${at('../key')} --on ${place} --timeout 0.01 --message mine`.split(
      ' ',
    ),
    { terminal: true, env: { NO_COLOR: '1' }, ...options },
  );

const appIn = (file: string) => ({ 'app-shop': { kind: 'app', file } });
/** Writes the params file, and returns a job that applies it with an operator key of its own. */
async function paramsJob(settings: object) {
  const env = { XDG_STATE_HOME: at('../job') };
  const jobKey = (await ctl(['fingerprint', '--own'], { env })).stdout.trim();
  await ask('keys', 'authorise', jobKey, 'job', '--role', 'publish');
  write('settings.json', JSON.stringify(settings));
  return () => ctl(['--host', node.address, '--accept-new', 'apply', at('settings.json')], { env });
}

beforeEach(async () => {
  laptop = temporaryDirectory();
  makeSigningKey(laptop.path);
  mkdirSync(at('shop'), { recursive: true });
  write('shop.yaml', definition);
  for (const path of ['conf', 'shop/page', 'shop/logo']) write(path, 'one');
  node = await startNode({ blocks: new SimulatedBlocks() });
  await node.own.found();
  await ask('invite', createEphemeralIdentity().fingerprint, 'site');
  await ask('group', 'add', 'sites', 'site');
});
afterEach(async () => {
  await node.stop();
  laptop.remove();
});

it('names a release by its commit, and marks uncommitted changes of its own files only', async () => {
  const git = (...words: string[]) =>
    execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.org', ...words], {
      cwd: laptop.path,
      encoding: 'utf8',
      stdio: 'pipe',
    });
  const message = async (...more: string[]) => {
    await deploy('--accept=stale-checkout', ...more);
    return (await releasesOf(node.served, 'shop'))?.[0]?.message;
  };
  git('init');
  expect(await message()).toBeUndefined();
  write('conf', 'two');
  git('add', '.');
  git('commit', '-m', 'Add\treceipts');
  const commit = `${git('rev-parse', '--short', 'HEAD').trim()} Add receipts`;
  for (const path of ['README', 'shop/notes']) write(path, 'not carried');
  utimesSync(at('conf'), 1, 1);
  const index = readFileSync(at('../.git/index'));
  expect(await message()).toBe(commit);
  expect(readFileSync(at('../.git/index'))).toEqual(index);
  for (const edit of [
    () => write('shop.yaml', `${definition}diagnose: true\n`),
    () => write('conf', 'three'),
    () => rmSync(at('shop/logo')),
    () => write('shop/new', ''),
  ]) {
    git('checkout', '.');
    edit();
    expect(await message()).toBe(`${commit} (with uncommitted changes)`);
  }
  write('conf', 'four');
  expect(await message('--message', 'mine')).toBe('mine');
});

it("stops at a migrate that would run another owner's code as root, unless that is signed already", async () => {
  write(
    'shop.yaml',
    `${definition.replace('exclude', 'owner: www-data, exclude')}migrate: [npm, run, migrate]\n`,
  );
  await expect(deploy()).rejects.toThrow(/user: www-data.*doubtful-source/);
  await ask('apps', 'sign', at('shop.yaml'), '--key', at('../key'), '--accept=doubtful-source');
  const { seq, signing } = await deploy();
  expect([seq, signing.warnings]).toEqual([expect.any(Number), [expect.stringContaining('user: www-data}')]]);
});

/** Deploys two releases, and puts the signed file of the first one back. */
async function fallBehind(): Promise<void> {
  await deploy('--message', 'first');
  const signed = readFileSync(at('shop.yaml.signed'), 'utf8');
  write('conf', 'two');
  expect(await deploy('--message', 'second')).not.toHaveProperty('warnings');
  write('shop.yaml.signed', signed);
}

it('stops a stale clone at the release that it replaces, and only names that without a signed file', async () => {
  await fallBehind();
  expect(await deploy('--dry-run')).not.toHaveProperty('warnings');
  write('conf', 'three');
  const replaces = [expect.stringContaining('this replaces release 5 "second"')];
  expect((await deploy('--dry-run')).warnings).toEqual(replaces);
  await expect(deploy('--yes')).rejects.toThrow('--accept stale-checkout');
  rmSync(at('shop.yaml.signed'));
  const { warnings, notes } = await deploy('--dry-run');
  expect([warnings, notes]).toEqual([undefined, replaces]);
});

it('warns a stale clone whose release the history no longer has', async () => {
  await fallBehind();
  const signed = readFileSync(at('shop.yaml.signed'), 'utf8');
  for (let count = 0; count < 11; count += 1) {
    write('conf', String(count));
    await deploy('--accept=stale-checkout');
  }
  write('shop.yaml.signed', signed);
  for (let count = 0; count <= historyVersionsMax; count += 1) await node.own.set('motd', String(count));
  expect(await releasesOf(node.served, 'shop')).not.toContainEqual(
    expect.objectContaining({ message: 'first' }),
  );
  write('conf', 'three');
  expect((await deploy('--dry-run')).warnings).toEqual([expect.stringContaining('more may change')]);
});

it('warns of a newer release at another place without asking, and later names it as the replaced one', async () => {
  await fallBehind();
  write('conf', 'three');
  await ask('invite', createEphemeralIdentity().fingerprint, 'staging');
  expect((await deployOn('staging', '--dry-run')).warnings).toEqual([
    expect.stringMatching(/^release 5 "second" .* set for the group sites/),
  ]);
  const { stderr } = await atTerminal('staging', { stdin: 'y\n' });
  expect(stderr).toMatch(/warning: release 5 .*\nSign 1 definition\? /);
  const { warnings, notes } = await deploy();
  expect([warnings, notes]).toEqual([
    undefined,
    [expect.stringMatching(/^this replaces release 5 "second" \(.+, .+ ago\)$/)],
  ]);
  write('conf', 'four');
  expect(await deployOn('staging')).not.toHaveProperty('warnings');
});

it('stops if a colleague changes the release meanwhile, and takes its signature back', async () => {
  await deploy('--message', 'first');
  write('conf', 'two');
  await deploy('--message', 'second');
  write('conf', 'three');
  const signed = readFileSync(at('shop.yaml.signed'), 'utf8');
  const stdin = new PassThrough();
  const onStderr = async (text: string) => {
    if (!text.endsWith('definition? [y/N] ')) return;
    await ask('undo');
    stdin.write('y\n');
  };
  expect((await atTerminal('sites', { stdin, onStderr })).stderr).toMatch(
    /now replaces release 4 "first".*stale-checkout/s,
  );
  expect((await releasesOf(node.served, 'shop'))?.find(({ places }) => places.length > 0)?.message).toBe(
    'first',
  );
  expect(readFileSync(at('shop.yaml.signed'), 'utf8')).toBe(signed);
});

it("a params job stops at a colleague's release that its checkout lacks, and goes on after a revert", async () => {
  const set = { 'app-shop': { kind: 'app', file: 'shop.yaml' } };
  write('settings.json', JSON.stringify({ groups: { sites: { members: ['site'], set } } }));
  await deploy();
  shell(
    'git init -b main; git add .; git commit -m one; git switch -c fix; echo two >conf; git commit -am fix',
  );
  await deploy();
  shell('git commit -am signed; git switch main');
  await expect(ask('apply', at('settings.json'))).rejects.toThrow('--accept stale-checkout');
  shell('git merge fix; git revert --no-edit HEAD HEAD~1');
  expect((await ask('apply', at('settings.json'))).changes).toHaveLength(1);
});

it("without git's answer, a job goes back behind its own release, and stops at a person's", async () => {
  const job = await paramsJob({ groups: { sites: { members: ['site'], set: appIn('shop.yaml') } } });
  await deploy();
  shell('mkdir ../first; cp -r . ../first; echo two >conf');
  await ask('apps', 'sign', at('shop.yaml'), '--key', at('../key'));
  expect((await job()).exitCode).toBe(0);
  shell('cp -r ../first/. .');
  expect(await job()).toMatchObject({ exitCode: 0 });

  write('conf', 'three');
  await deploy();
  shell('cp -r ../first/. .');
  expect((await job()).stderr).toMatch(/which this checkout lacks.*--accept stale-checkout/s);
});

it("a job reverts a person's release that was deployed before its commit", async () => {
  const job = await paramsJob({ groups: { sites: { members: ['site'], set: appIn('shop.yaml') } } });
  await deploy();
  shell('git init -b main; git add .; git commit -m one; echo two >conf');
  await deploy();
  shell('git commit -am two; git switch -c stale HEAD~1');
  expect((await job()).stderr).toContain('--accept stale-checkout');
  shell('git switch main; git revert --no-edit HEAD');
  expect(await job()).toMatchObject({ exitCode: 0 });
});

it("a job pins a site to the release before a person's, which another file of the app has", async () => {
  const job = await paramsJob({
    set: appIn('pinned.signed'),
    groups: { sites: { members: ['site'], set: appIn('shop.yaml') } },
    members: { site: { set: appIn('pinned.signed') } },
  });
  await deploy();
  shell('cp shop.yaml.signed pinned.signed; echo two >conf');
  await deploy();
  shell('git init -b main; git add .; git commit -m pin');
  expect(await job()).toMatchObject({ exitCode: 0 });
});

it('stops at a new directory of ./ that git does not track, also at the first deploy and without a list', async () => {
  const project = (exclude = '') =>
    write(
      'shop.yaml',
      `app: shop\nuser: root\nconfirm: false\nrender: [{source: ./, target: /srv/shop/${exclude}}]\n`,
    );
  project();
  shell('git init -q; mkdir secrets; touch secrets/.gitkeep; echo secrets > .gitignore; git add -f .');
  expect((await deploy()).signing.warnings).toBeUndefined();
  shell(
    'for name in secrets backups dist node_modules added; do mkdir -p $name/a; touch $name/a/b; done; git add added',
  );
  await expect(deploy()).rejects.toThrow(/has backups\/, secrets\/, which .*doubtful-source/);
  rmSync(at('shop.yaml.signed.files'));
  await expect(deploy()).rejects.toThrow('has backups/, secrets/');
  const [warning] = (await deploy('--dry-run', '--accept=doubtful-source')).signing.warnings;
  project(`, ${/`(exclude.*)`/.exec(warning)?.[1]}`);
  expect((await deploy()).signing.warnings).toBeUndefined();
  expect(readFileSync(at('shop.yaml.signed.files'), 'utf8')).not.toMatch(/secrets|backups/);
  await ask('unset', 'app-shop', '--on', 'sites');
  shell('rm shop.yaml.signed*');
  project();
  await expect(deploy()).rejects.toThrow('has backups/, secrets/');
  await deploy('--accept=doubtful-source');
  shell('rm shop.yaml.signed*; echo built >secrets/a/b');
  expect((await deploy()).signing.warnings).toBeUndefined();
});

it('compares with the release that a member inherits, without fetching the whole version', async () => {
  const payload = vi.spyOn(node.methods['/grove/payload'], 'run');
  await fallBehind();
  write('conf', 'three');
  expect((await deployOn('site', '--dry-run')).warnings).toEqual([expect.stringContaining('"second"')]);
  expect(payload).not.toHaveBeenCalled();
});

it('names a member that keeps its own release once in the warnings of JSON', async () => {
  await deployOn('site');
  await deploy();
  write('conf', 'two');
  const kept = ['site keeps its own release: `seedling-ctl unset app-shop --on site` ends that.'];
  for (const answer of [
    await deploy('--dry-run'),
    await deploy(),
    await ask('set', 'app-shop', '--file', at('shop.yaml'), '--on', 'sites'),
    await ask('apps', 'rollback', 'shop', '--to', '4', '--on', 'sites', '--dry-run'),
  ])
    expect(answer).toMatchObject({ warnings: kept, notes: expect.arrayContaining(kept) });
});

it('warns when a params file takes back a release or ends an app, but not when the app only moves', async () => {
  const set = { 'app-shop': { kind: 'app', file: 'shop.yaml' } };
  const warningsOf = async (file: object, ...flags: string[]) => {
    write('settings.json', JSON.stringify(file));
    return (await ask('apply', at('settings.json'), '--prune', ...flags)).warnings;
  };
  await fallBehind();
  write('conf', 'one');
  for (const flags of [['--dry-run'], []])
    expect(await warningsOf({ groups: { sites: { members: ['site'], set } } }, ...flags)).toEqual([
      expect.stringContaining('back from release 5 "second" to the older release 4 "first"'),
    ]);
  expect(await warningsOf({ members: { site: { set } } }, '--dry-run')).toBeUndefined();
  for (const sites of [{ members: ['site'] }, { members: [], set }])
    expect(await warningsOf({ groups: { sites } }, '--dry-run')).toContainEqual(
      expect.stringContaining('ends the app shop on site'),
    );
  for (const flags of [[], ['--try-on', '1']])
    await expect(warningsOf({ groups: { sites: { members: [], set } } }, ...flags)).rejects.toThrow(
      '--accept ended-app',
    );
  expect(await warningsOf({ groups: { sites: { members: ['site'] } } })).toHaveLength(1);
});

it('warns that a release moves the published target, also if that release is signed already', async () => {
  const keeping = definition.replace('exclude', 'keep');
  write('shop.yaml', keeping);
  await deploy();
  write('shop.yaml', keeping.replace('/srv/shop/', '/opt/shop/'));
  await ask('apps', 'sign', at('shop.yaml'), '--key', at('../key'), '--accept=doubtful-source');
  const { signing } = await deploy('--dry-run');
  expect(signing.warnings).toEqual([expect.stringContaining('would stay in /srv/shop/')]);
});

it.each([
  ['holds the commit', 'git merge job', false],
  ['holds an equal patch', 'git cherry-pick job', false],
  [
    'has its files in a squash',
    'echo 4 >shop/page; git add .; git checkout job -- conf; git commit -m squash',
    false,
  ],
  ['has changed its file in another way', 'echo other >conf; git commit -am other', true],
  ['has only fetched the commit', '', true],
  ['has only its subject', 'git commit --allow-empty -m two', true],
  [
    'has never seen the commit',
    'git branch -D job; git reflog expire --expire=now --all; git gc --prune=now',
    true,
  ],
])('asks git about a checkout that %s, whatever its signed file says', async (_title, script, isWarned) => {
  const warns = async (...more: string[]) => /pull first/.test((await deploy('--dry-run', ...more)).warnings);
  shell('git init -b main; git add .; git commit -m one');
  await deploy();
  shell('git add .; git commit -m signed; git switch -c job; echo two >conf; git commit -am two');
  await deploy();
  shell(`cp shop.yaml.signed ..; git switch -f main; echo 3 >shop/page; git commit -am three; ${script}`);
  expect(await warns()).toBe(isWarned);
  // A job may replace its own release of another branch, but not a colleague's.
  shell('rm shop.yaml.signed');
  expect([await warns(), await warns('--key', makeSigningKey(laptop.path, 'ben').file)]).toEqual([
    false,
    isWarned,
  ]);
  shell('cp ../shop.yaml.signed .');
  expect(await warns()).toBe(false);
});

it('counts every commit of a release, and tells empty commits apart', async () => {
  shell(`git init -b main; git add .; git commit -m one; git switch -c job; echo two >conf; git commit -am two
    git commit --allow-empty -m rebuild; echo two >shop/logo; git commit -am logo`);
  await deploy();
  shell('rm shop.yaml.signed*; git switch main; echo 3 >shop/page; git commit -am three');
  const ben = makeSigningKey(laptop.path, 'ben').file;
  for (const [script, isWarned] of [
    ['git cherry-pick job', true],
    ['git cherry-pick job~2; git commit --allow-empty -m unrelated', true],
    ['git cherry-pick --allow-empty job~1', false],
  ] as const) {
    shell(script);
    expect(/pull first/.test((await deploy('--dry-run', '--key', ben)).warnings), script).toBe(isWarned);
  }
});

it('has a release after a rebase that settled a conflict in the signed files, but lacks one from a later empty commit', async () => {
  const warns = async () => /pull first/.test((await deploy('--dry-run')).warnings);
  const sign = () => ask('apps', 'sign', at('shop.yaml'), '--key', at('../key'));
  await sign();
  shell('git init -b main; git add .; git commit -m one; git switch -c job; echo two >conf');
  await sign();
  shell('git commit -am two');
  await deploy();
  shell('git switch main; echo 3 >shop/page');
  await sign();
  shell('git commit -am three; git switch job; git rebase main || git checkout --ours -- shop.yaml.signed*');
  await sign();
  shell('git add shop.yaml.signed*; git -c core.editor=true rebase --continue');
  expect(await warns()).toBe(false);

  shell('git switch -c rebuild; git commit --allow-empty -m rebuild; echo built >.git/info/exclude');
  write('shop/built', 'anew');
  await deploy('--accept', 'doubtful-source');
  shell('git switch -f job; rm shop/built');
  expect(await warns()).toBe(true);
});

it("has the release in HEAD's signed file, although its commit is unknown and a deploy has overwritten that file", async () => {
  await deploy('--message', 'abc1234 Rebased later');
  shell('git init; git add .; git commit -m signed; echo two >conf');
  await deployOn('site');
  expect((await deploy('--dry-run')).notes).toContainEqual(expect.stringContaining('this replaces release'));
  shell('git rm --cached shop.yaml.signed; git commit --amend -m unsigned');
  expect((await deploy('--dry-run')).warnings).toContainEqual(expect.stringContaining('pull first'));
});

it.each([
  ['abc1234 Fix', 'git rev-parse HEAD >.git/shallow'],
  ['abc1234 Fix (with uncommitted changes)', ''],
  ['20260314 nightly', ''],
])('goes by the signed file where git cannot tell: %s %s', async (message, script) => {
  await deploy();
  shell(`git init; git add .; git commit -m one; echo two >conf; ${script}`);
  await deploy('--message', message);
  shell('git checkout .');
  expect((await deploy('--dry-run')).warnings).toEqual([expect.stringContaining('is newer')]);
  shell('rm shop.yaml.signed');
  expect(await deploy('--dry-run')).not.toHaveProperty('warnings');
  await expect(deploy('--key', makeSigningKey(laptop.path, 'ben').file)).rejects.toThrow('stale-checkout');
});

it.each(['apply', 'deploy'])(
  "a new release from a shallow clone does not replace another key's: %s",
  async (way) => {
    await paramsJob({ groups: { sites: { set: appIn('shop.yaml') } } });
    const words =
      way === 'apply'
        ? ['apply', at('settings.json')]
        : ['apps', 'deploy', at('shop.yaml'), '--key', at('../key'), '--timeout', '0.01'];
    const job = (...more: string[]) =>
      ctl(['--host', node.address, '--accept-new', '--json', ...words, ...more], {
        env: { XDG_STATE_HOME: at('../job') },
      });
    const release = async (text: string) => {
      write('conf', text);
      await ask('apps', 'sign', at('shop.yaml'), '--key', at('../key'));
      shell(`git add .; git commit -m ${text}`);
    };
    shell('git init');
    await release('hotfix');
    await deploy();
    await release('next');
    shell('git rev-parse HEAD >.git/shallow');
    expect(JSON.parse((await job('--dry-run')).stdout)).toMatchObject({
      guards: [{ code: 'stale-checkout' }],
    });
    expect((await job()).stderr).toMatch(/whole clone.*--accept stale-checkout/);
    shell('rm .git/shallow');
    expect(JSON.parse((await job()).stdout)).toMatchObject({ changes: [{ change: 'param-set' }] });
  },
);

it('a deploy to a group without members ends with 0', async () => {
  await ask('group', 'add', 'later');
  const words = ['apps', 'deploy', at('shop.yaml'), '--key', at('../key'), '--on', 'later'];
  expect(await ctl(['--data-dir', node.directory, ...words])).toMatchObject({ exitCode: 0 });
});

it.each([
  ['lib/', 'git submodule deinit -f shop/lib'],
  ['lib/inner/', 'git -C shop/lib submodule deinit -f inner'],
])('stops at the missing submodule %s, also without an earlier list', async (name, script) => {
  const excluding = (more: string) => write('shop.yaml', definition.replace('notes', `.git${more}`));
  excluding('');
  shell(`for name in inner lib; do git init ../$name; (cd ../$name; touch code
      [ $name = inner ] || git submodule add ../inner; git add .; git commit -m one); done
    git init; git submodule add ../lib shop/lib; git submodule update --init --recursive; git add .; git commit -m one`);
  expect((await deploy()).signing.warnings).toBeUndefined();
  shell(script);
  makeSigningKey(laptop.path, 'ben');
  for (const key of ['../key', '../ben'])
    await expect(deploy('--key', at(key))).rejects.toThrow(
      new RegExp(`submodule ${name}, .*doubtful-source`),
    );
  excluding(`, "/${name}**"`);
  expect((await deploy('--dry-run')).signing.warnings).toBeUndefined();
  shell('rm shop.yaml.signed*');
  expect((await deploy('--dry-run')).signing.warnings).toBeUndefined();
  for (const source of ['shop/', `shop/${name}`]) {
    write('shop.yaml', definition.replace('notes', '.git').replace('shop/', source));
    expect((await deploy('--dry-run', '--accept', 'doubtful-source')).signing.warnings).toContainEqual(
      expect.stringContaining('git submodule update'),
    );
  }
  excluding('');
  await expect(deploy()).rejects.toThrow('doubtful-source');
});

const withoutGit = definition.replace('notes', '.git');
const withSubmodule = `git init ../lib; (cd ../lib; for n in 1 2; do echo $n >code; git add .; git commit -m $n; done)
  mkdir -p other shop/docs; touch other/file shop/docs/page
  echo '${withoutGit}' >shop.yaml
  git init; git submodule add ../lib shop/lib; git add .; git commit -m one`;
const doubted = async () => (await deploy('--dry-run', '--accept', 'doubtful-source')).signing.warnings;
const followAdvice = (text: string) => shell(/run `(.*?)`/.exec(text)?.[1] ?? expect.fail(text));

it.each([
  ['submodule lib/, which has nothing but .git', 'rm shop/lib/code', 'lib/'],
  ['lacks docs/page in this sparse', 'git sparse-checkout set --skip-checks shop/lib', 'docs/'],
  [
    'lacks lib/ in this sparse',
    "git submodule deinit --all; git sparse-checkout set --no-cone '/*' '!/shop/lib'",
    'lib/',
  ],
])('stops where signed files are lacking, unless they are excluded: %s', async (words, script, name) => {
  shell(withSubmodule);
  await deploy();
  shell(script);
  await expect(deploy()).rejects.toThrow(new RegExp(`${words}.*doubtful-source`));
  write('shop.yaml', withoutGit.replace('.git', `.git, ${name}`));
  expect(await doubted()).toBeUndefined();
  write('shop.yaml', withoutGit);
  shell('rm shop.yaml.signed*');
  const warnings = await doubted();
  expect(warnings).toEqual([expect.stringContaining(words)]);
  followAdvice(warnings[0]);
  shell('git submodule update --init');
  expect(await doubted()).toBeUndefined();
});

it('says nothing of a sparse checkout that has every signed file, or whose commit deletes one', async () => {
  shell(`${withSubmodule}; git sparse-checkout set shop`);
  expect((await deploy()).signing.warnings).toBeUndefined();
  shell('git rm -r shop/docs; git commit -m less');
  expect(await doubted()).toBeUndefined();
});

it('warns of a submodule at another commit than HEAD names, and deploys', async () => {
  shell(`${withSubmodule}; git -C shop/lib checkout HEAD~1; git add shop/lib`);
  const moved = (name: string) => [expect.stringContaining(`submodule ${name}, which is at another commit`)];
  expect(await deploy()).toMatchObject({ seq: expect.any(Number), signing: { warnings: moved('lib/') } });
  write('shop.yaml', withoutGit.replace('shop/', 'shop/lib/'));
  expect(await doubted()).toEqual(moved('./'));
  write('shop.yaml', withoutGit.replace('.git', '.git, lib/'));
  expect(await doubted()).toBeUndefined();
  write(
    'shop/lib/own.yaml',
    'app: own\nuser: root\nconfirm: false\nrender: [{source: ./, target: /srv/own/}]',
  );
  shell('git -C shop/lib add own.yaml');
  const signing = ['apps', 'sign', at('shop/lib/own.yaml'), '--key', at('../key'), '--dry-run'];
  expect(await ask(...signing)).not.toHaveProperty('warnings');
  write('shop.yaml', withoutGit);
  shell('git -C shop/lib rm -f own.yaml; git reset');
  followAdvice((await doubted())[0]);
  expect(await doubted()).toBeUndefined();
});

it('refuses to apply a definition, but applies params that are named like its fields', async () => {
  for (const text of [definition, '{"app": "motd", "on_change": ["/bin/true"]}']) {
    write('my app.yaml', text);
    await expect(ask('apply', at('my app.yaml'), '--on', 'sites')).rejects.toThrow(
      /apps deploy '.*my app.yaml' --on sites/,
    );
  }
  expect(
    await (await node.connect()).request('/grove/apply-file', {
      text: definition.replace('template_file', 'template'),
    }),
  ).toMatchObject({ reason: { message: expect.stringContaining('apps deploy') } });
  for (const more of ['migrate: true', 'check: strict', 'user: root, diagnose: true, confirm: true']) {
    write('values.yaml', `{app: till, ${more}}`);
    expect((await ask('apply', at('values.yaml'))).changes).not.toEqual([]);
  }
});

it('shortens the hashes of a deploy, also in a pipe', async () => {
  write('shop.yaml', `${definition}restart: {unit: shop}\n`);
  await deploy();
  write('shop/page', 'two');
  const { stdout } = await atTerminal('sites', { stdin: 'y\n' });
  expect(stdout).toMatch(/grove-source:\w{12}…\n.* by SHA256:.{12}…\n/s);
  expect(stdout).toContain('each member applies this and restarts shop');
  write('shop/page', 'three');
  expect((await atTerminal('sites', { terminal: false })).stdout).toMatch(
    /grove-source:\w{12}…\n.* by SHA256:.{12}…\n/s,
  );
});

it('unset of an app says that its service stays, also for a group', async () => {
  await deploy();
  await ask('set', 'motd', 'hello', '--on', 'sites');
  const unset = async (...words: string[]) =>
    (await ctl(['--data-dir', node.directory, 'unset', ...words, '--on', 'sites'])).stderr;
  expect(await unset('motd')).not.toContain('service');
  for (const more of [['--dry-run'], []])
    expect(await unset('app-shop', ...more)).toContain('its service stay');
});
