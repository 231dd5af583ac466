/**
 * Each `test/released/format-N` that is used here has the data directory of a released leader, and that
 * program's last answers. In formats 24 and 27, the app `vault` fails unless it gets the grove's secret.
 *
 * - Format 24, of 0.4.0: `shop` has undone a value, and `sign` is held.
 * - Format 27, of 0.5.0, with a backup: the capacity is raised, and versions are stored compressed. The apps
 *   are signed. `vault` was restarted, `kiosk` waits for the hours 03:00-04:00, and `shop` runs the value of
 *   a trial that has passed.
 * - Format 30, of 0.6.0, with the target directory `www`: `menu` runs the second release of its carried
 *   files.
 * - Format 31, of 0.7.0, likewise: the second release of `shop` has turned the link `current`, and the
 *   service has changed a kept file.
 * - Format 32, of 0.8.0, likewise: `shop` had the pages 1 to 4, of which 3 failed. Each migration added its
 *   page to the file `migrated`.
 * - Format 33, of 0.9.0, likewise, with a recovery file of releases: `shop` had the pages 1 to 5, of which 3
 *   failed and 4 was rolled back.
 * - Format 34, of 0.10.0, likewise: `shop` had the pages 1 to 4, of which 3 failed. Then page 1 was deployed
 *   again.
 * - Format 34 too, of 0.11.0 inside a program, which published a param and a secret: `shop` had the pages 1
 *   to 4, of which 3 failed.
 * - Format 34 too, of 0.12.0 with `notify`: the same pages, and the notifier has told the failure and its
 *   end.
 *
 * The formats of `groves` have a leader `office` and a member `site`, which have used what their release
 * offered: values on three levels, a secret, a token, a standby, a recovery key, a signed app `shop`, and a
 * trial of `server` that has passed. The site's app `web` writes `server` and the secret to `www/web.conf`,
 * and a line to `www/runs` at each run. From 0.1.0 on there is an encrypted backup of the leader. The grove
 * of 0.14.0 has also reverted a group's value, and resumed `shop` from the leader, which repaired a hand
 * edit. Beside it lies the directory `till` of a program, whose config has accepted the `port` 80 and a
 * secret, and then refused the `port` eighty. In the groves of 0.15.0 and 0.16.0, `web` comes after `shop`.
 * The third release of `shop` was rolled back, and a `price` of 40 from a file was undone.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { startNode } from '../../src/daemon/index.ts';
import { variations } from '../long-run.ts';
import { publishTo } from './publishing.ts';
import { createPlace, ctl, type Daemon, deadlineMs, type Place } from './support.ts';

/** The number of the format, with a word where two releases have the same. */
type Format = number | string;

const fileOf = (format: Format, name: string) =>
  join(import.meta.dirname, `../released/format-${format}/${name}`);

function placeWith(format: Format, directory = '.'): Place {
  const place = createPlace();
  onTestFinished(() => place.clear());
  const target = place.directory(directory);
  mkdirSync(target, { recursive: true });
  execFileSync('tar', ['-xzf', fileOf(format, 'data.tar.gz'), '--no-same-owner', '-C', target]);
  return place;
}

/** Puts the recorded target directory at the path that the signed definition names. */
function targetOf(place: Place, format: Format) {
  const site = `/var/tmp/grove-format-${format}`;
  const remove = () => rmSync(site, { recursive: true, force: true });
  remove();
  onTestFinished(remove);
  const www = `${site}/www`;
  cpSync(place.directory('www'), www, { recursive: true, verbatimSymlinks: true });
  const pages = () =>
    execFileSync('grep', ['-R', ''], { cwd: www, encoding: 'utf8' }).trim().split('\n').sort();
  return { www, pages };
}

const answersOf = (format: Format): Record<string, object> =>
  JSON.parse(readFileSync(fileOf(format, 'answers.json'), 'utf8'));

const answerOf = (node: Daemon, command: string) =>
  expect.poll(() => node.ask(...command.split(' ')), { timeout: deadlineMs, message: command });

function startOutsideWindow(place: Place, name: string): Promise<Daemon> {
  const TZ = new Date().getUTCHours() < 6 ? 'Etc/GMT-12' : 'UTC';
  return place.start(name, { env: { TZ, SEEDLING_APP_SIGNERS: place.directory('app-signers') } });
}

// g[verify store.migrations]
it('a leader of 0.4.0 keeps its history, keys, secrets and apps, and runs no command for the upgrade', async () => {
  const leader = await placeWith(24, 'office').start('office');
  for (const [command, answer] of Object.entries(answersOf(24)))
    expect(await leader.ask(...command.split(' ')), command).toMatchObject(answer);

  await leader.ask('apps', 'run', 'vault');
  await answerOf(leader, 'apps show vault').toMatchObject({
    operations: [{ state: 'succeeded' }, { state: 'succeeded' }],
  });
  await leader.ask('set', 'release', '2.0', '--accept', 'holding');
  // The directory is a copy, and its members are away.
  await leader.ask('apps', 'run', 'shop');
  await answerOf(leader, 'apps show shop').toMatchObject({
    state: 'idle',
    params: [{ value: '2.0' }],
    operations: { length: 4 },
  });
  expect(await leader.ask('apps', 'show', 'sign')).toMatchObject({
    state: 'held',
    operations: { length: 1 },
  });
});

// g[verify store.migrations]
it('a leader of 0.5.0 keeps its capacity, signed apps, waiting value and trial, and runs no command for the upgrade', async () => {
  const leader = await startOutsideWindow(placeWith(27), 'office');
  for (const [command, answer] of Object.entries(answersOf(27)))
    await answerOf(leader, command).toMatchObject(answer);
  expect((await leader.ctl('get', 'list-5', '--seq', '11')).stdout).toContain('a line\n'.repeat(8_999));

  await leader.ask('trial', 'resume');
  await answerOf(leader, 'trial').toMatchObject({ trial: { state: 'passed' } });
  await leader.ask('trial', 'promote');
  await leader.ask('set', 'quiet-hours', 'always');
  await leader.ask('restart', 'vault', '--on', 'office', '--wait');
  for (const [app, value, runs] of [
    ['kiosk', 'Closed', 2],
    ['shop', '2.0', 2],
    ['vault', null, 3],
  ] as const)
    await answerOf(leader, `apps show ${app}`).toMatchObject({
      state: 'idle',
      params: [{ value }],
      operations: Array(runs).fill({ state: 'succeeded' }),
    });
});

it('a backup of 0.5.0 is restored, and its signed app runs with the secret', async () => {
  const place = placeWith(27);
  expect(
    await ctl(['restore', place.directory('office.backup'), '--data-dir', place.directory('restored')]),
  ).toMatchObject({ exitCode: 0 });
  const leader = await startOutsideWindow(place, 'restored');
  const { fingerprint, capacity, trial } = answersOf(27);
  for (const [command, answer] of Object.entries({ fingerprint, capacity, trial }))
    expect(await leader.ask(command), command).toMatchObject(answer as object);
  await answerOf(leader, 'apps show vault').toMatchObject({
    state: 'idle',
    operations: Array(3).fill({ state: 'succeeded' }),
  });
});

// g[verify store.migrations]
it('a leader of 0.6.0 runs nothing for the upgrade, and repairs and undoes its carried files', async () => {
  const place = placeWith(30);
  const { www, pages } = targetOf(place, 30);
  const leader = await startOutsideWindow(place, 'office');
  await leader.ask('rollout', '--wait');
  for (const [command, answer] of Object.entries(answersOf(30)))
    await answerOf(leader, command).toMatchObject(answer);

  rmSync(`${www}/style.css`);
  await expect.poll(pages).toEqual(['cake.html:cake', 'index.html:2', 'style.css:plain']);
  await leader.ask('undo', '--wait');
  expect(pages()).toEqual(['index.html:1', 'old/soup.html:soup', 'style.css:plain']);
});

// g[verify store.migrations]
it('a leader of 0.7.0 runs nothing for the upgrade, repairs its link, and goes back without touching the kept file', async () => {
  const place = placeWith(31);
  const { www, pages } = targetOf(place, 31);
  const leader = await startOutsideWindow(place, 'office');
  await leader.ask('rollout', '--wait');
  for (const [command, answer] of Object.entries(answersOf(31)))
    await answerOf(leader, command).toMatchObject(answer);

  rmSync(`${www}/current`);
  await expect.poll(pages).toEqual(['current/index.html:2', 'data/orders:two cakes', 'v2/index.html:2']);
  // Before 0.9.0, a leader kept no recovery file of the releases that worked.
  await leader.ask('apps', 'rollback', 'shop', '--accept', 'unproven');
  expect(pages()).toEqual(['current/index.html:1', 'data/orders:two cakes', 'v1/index.html:1']);
});

// g[verify store.migrations]
it('a leader of 0.8.0 runs nothing for the upgrade, and rolls back through its releases, past the failed one and without migrating', async () => {
  const place = placeWith(32);
  const { pages } = targetOf(place, 32);
  const leader = await startOutsideWindow(place, 'office');
  await leader.ask('rollout', '--wait');
  for (const [command, answer] of Object.entries(answersOf(32)))
    await answerOf(leader, command).toMatchObject(answer);

  for (const page of [2, 1]) {
    await leader.ask('apps', 'rollback', 'shop', '--accept', 'unproven');
    expect(pages()).toEqual([`index.html:${page}`, 'migrated:1234']);
  }
});

// g[verify store.migrations]
it.each([
  { release: '0.9.0', format: 33, earlierPages: [2, 1] },
  { release: '0.10.0', format: 34, earlierPages: [4, 2] },
  { release: '0.11.0', format: '34-embedded', earlierPages: [2] },
  { release: '0.12.0', format: '34-notifying', earlierPages: [2] },
])(
  'a leader of $release runs nothing for the upgrade, and rolls back by its record of releases',
  async ({ format, earlierPages }) => {
    const place = placeWith(format);
    const { pages } = targetOf(place, format);
    const leader = await startOutsideWindow(place, 'office');
    await leader.ask('rollout', '--wait');
    for (const [command, answer] of Object.entries(answersOf(format)))
      await answerOf(leader, command).toMatchObject(answer);

    for (const page of earlierPages) {
      await leader.ask('apps', 'rollback', 'shop');
      expect(pages()).toEqual([`index.html:${page}`]);
    }
  },
);

const groves = [
  { release: '0.16.0', format: '34-taken-back', hasTrial: true },
  { release: '0.15.0', format: '34-order', hasTrial: true },
  { release: '0.14.0', format: '34-config', hasTrial: true },
  { release: '0.13.0', format: '34-grove', hasTrial: true },
  { release: '0.3.0', format: 23, hasTrial: true },
  { release: '0.2.0', format: 18, hasTrial: true },
  { release: '0.1.0', format: 7, hasTrial: false },
  { release: 'the preview', format: '3-grove', hasTrial: false },
] as const;

/** The nodes listen elsewhere than when they were recorded. */
const introduce = (office: Daemon, site: Daemon) => office.ask('peers', 'add', 'site', site.listening[0]);

/** Compares the recorded answers of one node, or those of them that `commands` matches. */
async function expectAnswers(format: Format, name: string, node: Daemon, commands = /./): Promise<void> {
  const own = Object.entries(answersOf(format)).filter(
    ([step]) => step.startsWith(`${name}: `) && commands.test(step),
  );
  expect(own).not.toEqual([]);
  for (const [step, answer] of own)
    await answerOf(node, step.slice(`${name}: `.length)).toMatchObject(answer);
}

// g[verify store.migrations]
it.each(groves)(
  'a grove of $release keeps all that it stored, runs nothing for the upgrade, and goes on with its secret and its trial',
  async ({ format, hasTrial }) => {
    const place = placeWith(format);
    const { www, pages } = targetOf(place, format);
    const before = pages();
    const [office, site] = await Promise.all([
      startOutsideWindow(place, 'office'),
      startOutsideWindow(place, 'site'),
    ]);
    await expectAnswers(format, 'office', office);
    await introduce(office, site);
    await office.ask('rollout', '--wait', '--all');
    await expectAnswers(format, 'site', site);
    expect(pages()).toEqual(before);

    if (hasTrial) await office.ask('trial', 'abort', '--wait');
    await office.ask('set', 'server', 'three', '--wait');
    expect(readFileSync(`${www}/web.conf`, 'utf8')).toBe('three hidden-word');
  },
);

// g[verify store.migrations]
it('a program of 0.14.0 starts with the values that its config last accepted', async () => {
  const node = await startNode({
    dataDir: placeWith('34-config').directory('till'),
    listen: ['127.0.0.1:0'],
  });
  onTestFinished(() => node.close());
  const config = await node.config({ port: z.coerce.number(), pin: z.string() }, () => {});
  expect(config.current).toEqual({ port: 80, pin: 'hidden-word' });
});

it.each(groves.slice(0, -1))('an encrypted backup of $release is restored', async ({ format }) => {
  const place = placeWith(format);
  writeFileSync(place.directory('passphrase'), 'correct horse battery\n');
  const words = [
    'restore',
    place.directory('office.backup'),
    '--passphrase-file',
    place.directory('passphrase'),
  ];
  expect(await ctl([...words, '--data-dir', place.directory('restored')])).toMatchObject({ exitCode: 0 });
  const restored = await startOutsideWindow(place, 'restored');
  await expectAnswers(format, 'office', restored, /fingerprint|payload|history|group|standby/);
});

// g[verify healing.record]
it.each(variations<(typeof groves)[number]>(groves[4], ...groves.slice(0, 4), ...groves.slice(5)))(
  'a member of $release has its record after the first start, and then heals',
  async ({ format }) => {
    const place = placeWith(format);
    targetOf(place, format);
    // Killed at once: the recovery file has to be on the disk before the node is ready.
    await (await startOutsideWindow(place, 'site')).stop('SIGKILL');
    truncateSync(place.directory('site/grove.db'));
    const [office, healed] = await Promise.all([
      startOutsideWindow(place, 'office'),
      startOutsideWindow(place, 'site'),
    ]);
    await expectAnswers(format, 'site', healed, /fingerprint/);
    await introduce(office, healed);
    await answerOf(office, 'grove status').toMatchObject({ members_count: 2, connected_peers: 1 });
    await publishTo(place, office, [healed], 'back again');
  },
);

// g[verify apps.upgrade]
it.each(groves.slice(-2))(
  'the upgrade from $release leaves a file that was edited by hand',
  async ({ format }) => {
    const place = placeWith(format);
    const { www, pages } = targetOf(place, format);
    writeFileSync(`${www}/web.conf`, 'by hand');
    const before = pages();
    const site = await place.start('site');
    await answerOf(site, 'apps show web').toMatchObject({ state: 'idle', difference: expect.any(String) });
    expect(pages()).toEqual(before);
  },
);
