/**
 * The example repository's job through a week of commits, on real nodes whose shop has a maintenance window.
 */
import { execFile } from 'node:child_process';
import { appendFileSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { unpackReleased } from '../released/program.ts';
import { formGrove } from './publishing.ts';
import { type CtlRun, createPlace, ctlProgram, type Daemon, deadlineMs } from './support.ts';

const script = join(import.meta.dirname, '../../docs/example-repository/ci.sh');
const patiently = { timeout: deadlineMs, interval: 500 };

/** A day that is not today in any time zone. */
const closedHours = new Date(Date.now() + 3 * 86_400_000).toUTCString().slice(0, 3);

it('each site ends the week with the newest green commit', { timeout: 8 * deadlineMs }, async () => {
  const place = createPlace();
  onTestFinished(() => place.clear());
  const work = place.directory('work');
  mkdirSync(work);
  symlinkSync(ctlProgram, join(work, 'seedling-ctl'));
  const [first, ...sites] = await Promise.all([
    place.start('office'),
    place.start('one'),
    place.start('two', { program: unpackReleased(place.directory('released')) }),
    place.start('three'),
  ]);
  let leader = first;
  await formGrove(place, leader, ...sites);

  const shell = (line: string) =>
    new Promise<CtlRun>((resolve) => {
      const env = {
        PATH: [work, dirname(process.execPath), process.env.PATH].join(':'),
        HOME: work,
        XDG_STATE_HOME: work,
        BAKE: '1s',
        SEEDLING_HOST: leader.listening[0],
        SEEDLING_FINGERPRINT: leader.fingerprint,
      };
      execFile('sh', ['-ec', line], { cwd: work, env }, (error, stdout, stderr) =>
        resolve({ exitCode: error === null ? 0 : Number(error.code), stdout, stderr }),
      );
    });
  const key = await shell('git init -q . && seedling-ctl fingerprint --own');
  await leader.ask('keys', 'authorise', key.stdout.trim(), 'ci', '--role', 'publish');

  writeFileSync(join(work, 'pin'), 'a secret that waits');
  const set: Record<string, unknown> = {
    release: '1',
    port: '80',
    motto: 'first',
    phone: 'none',
    hours: closedHours,
  };
  const towns = ['Nelson', 'Picton', 'Westport'];
  const table = (heading: string, cells: (index: number) => unknown) =>
    writeFileSync(
      join(work, 'sites.csv'),
      [`label,${heading}`, ...sites.map(({ fingerprint }, index) => `${fingerprint},${cells(index)}`)].join(
        '\n',
      ),
    );
  const write = (values: typeof set) =>
    writeFileSync(
      join(work, 'settings.yaml'),
      JSON.stringify({ set: Object.assign(set, values), members: 'sites.csv' }),
    );
  async function commit(day: string, values: typeof set, exitCode = 0): Promise<void> {
    write(values);
    const run = await shell(
      `git -c user.name=Ana -c user.email=ana@example.org commit -q --allow-empty -m ${day}
      GROVE_KEY=$(base64 < seedling/client.key) sh '${script}' publish`,
    );
    expect(run.exitCode, `${day}: ${run.stdout}${run.stderr}`).toBe(exitCode);
  }
  const fileOf = (app: string, site: number) => join(work, `${app}-${site}`);
  /**
   * The service's own log of each configuration that it has loaded: the shared values, a slash, and the
   * site's own.
   */
  const loaded = (app: string, site: number) =>
    readFileSync(`${fileOf(app, site)}.log`, 'utf8')
      .trim()
      .split('\n');
  const shown = (app: string) => [
    ...new Set(sites.map((_site, index) => loaded(app, index).at(-1)?.split('/')[0])),
  ];

  table('town', (index) => towns[index]);
  write({});
  await leader.ask('apply', join(work, 'settings.yaml'), '--wait', '--all');
  const apps = [
    {
      app: 'shop',
      follow: { release: 'release', port: 'port', town: 'town' },
      template: '{{release}} {{port}}/{{town}}\n',
      window: 'hours',
    },
    { app: 'banner', follow: { motto: 'motto', phone: 'phone' }, template: '{{motto}}/{{phone}}\n' },
  ];
  async function install(site: Daemon, index: number, some = apps): Promise<void> {
    for (const { template, ...app } of some) {
      const target = fileOf(app.app, index);
      const definition = {
        ...app,
        params: Object.keys(app.follow).map((name) => ({ name, required: true })),
        render: [{ target, template }],
        on_change: ['sh', '-c', 'cat "$0" >> "$0.log" && grep -qv broken "$0"', target],
        confirm: { command: ['true'] },
      };
      writeFileSync(join(work, 'app.json'), JSON.stringify(definition));
      await site.ask('apps', 'apply', join(work, 'app.json'));
    }
  }
  for (const [index, site] of sites.entries()) await install(site, index);
  const running = sites.map(({ fingerprint }) =>
    expect.objectContaining({ fingerprint, apps: { followed: 2, waiting: 0, failing: 0 } }),
  );
  await expect
    .poll(() => leader.ask('rollout'), patiently)
    .toMatchObject({ members: expect.arrayContaining(running) });

  await commit('Monday', { release: '2', pin: { kind: 'password', file: 'pin' } });
  table('town,phone', (index) => `${towns[index]},10${index}`);
  await commit('Tuesday', { motto: 'broken' }, 4);
  expect(
    sites.filter((_site, index) => loaded('banner', index).join().includes('broken')).length,
  ).toBeLessThanOrEqual(2);
  await commit('Wednesday', { motto: 'second' });
  expect([shown('shop'), shown('banner')]).toEqual([['1 80'], ['second']]);
  expect(sites.map((_site, index) => loaded('banner', index).at(-1))).toEqual([
    'second/100',
    'second/101',
    'second/102',
  ]);
  await commit('Thursday', { port: '81' });

  // Friday's change overtakes the waiting trial, and loses both its job and its leader.
  write({ motto: 'third' });
  await leader.ask('apply', join(work, 'settings.yaml'), '--try-on', '3', '--bake', '8s', '--promote');
  await leader.stop('SIGKILL');
  leader = await place.start('office');
  await expect.poll(() => shown('banner'), patiently).toEqual(['third']);
  expect(shown('shop')).toEqual(['1 80']);

  // No job runs on Sunday, when the window opens.
  await leader.ask('set', 'hours', 'always');
  await expect.poll(() => shown('shop'), patiently).toEqual(['2 81']);
  expect((await leader.ctl('history', '--limit', '1')).stdout).toMatch(/Thursday.*Monday/);

  // A shop opens while a bad release waits for the night.
  await leader.ask('set', 'hours', closedHours, '--wait');
  await commit('Release', { release: 'broken' });
  const opened = await place.start('four');
  const { invite } = (await leader.ask('invite', opened.fingerprint, 'four')) as { invite: string };
  await opened.ask('join', invite);
  await install(opened, 3, apps.slice(0, 1));
  await expect
    .poll(() => leader.ask('apps', 'fleet', 'shop').then(JSON.stringify), patiently)
    .toContain(opened.fingerprint);
  appendFileSync(join(work, 'sites.csv'), '\nfour,Hokitika,');
  await commit('Opening', {});
  expect(loaded('shop', 3)).toEqual(['2 81/Hokitika']);
  await leader.ask('set', 'hours', 'always');
  await expect.poll(() => leader.ask('trial'), patiently).toMatchObject({ trial: { state: 'aborted' } });
  await leader.ask('rollout', '--timeout', '60');
  expect([shown('shop'), loaded('shop', 3)]).toEqual([['2 81'], ['2 81/Hokitika']]);

  // A script resumes the trial after each restart, and comes after the promotion.
  await leader.ask('set', 'motto', 'fourth', '--try-on', '1', '--bake', '1h');
  await leader.stop('SIGKILL');
  leader = await place.start('office');
  await leader.ask('trial', 'promote', '--accept', 'not-passed');
  expect(await leader.ctl('trial', 'resume')).toMatchObject({
    exitCode: 0,
    stdout: expect.not.stringContaining('runs'),
  });
});
