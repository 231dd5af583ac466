/** The example repository's job through a week of commits, on real nodes whose shop has a maintenance window. */
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { unpackReleased } from '../released/program.ts';
import { formGrove } from './publishing.ts';
import { type CtlRun, createPlace, ctlProgram, deadlineMs } from './support.ts';

const script = fileURLToPath(new URL('../../docs/example-repository/ci.sh', import.meta.url));
const patiently = { timeout: deadlineMs, interval: 500 };

/** A day that is not today in any time zone. */
const closedHours = new Date(Date.now() + 3 * 86_400_000).toUTCString().slice(0, 3);

it('each site ends the week with the newest green commit', { timeout: 6 * deadlineMs }, async () => {
  const place = createPlace();
  onTestFinished(() => place.clear());
  const work = place.directory('work');
  mkdirSync(work);
  symlinkSync(ctlProgram, join(work, 'seedling-ctl'));
  const [first, ...sites] = await Promise.all([
    place.start('office'),
    place.start('one'),
    place.start('two', { program: unpackReleased(place.directory('released'), '5100b3b7') }),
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
  const set: Record<string, unknown> = { release: '1', port: '80', motto: 'first', hours: closedHours };
  const write = (values: typeof set) =>
    writeFileSync(join(work, 'settings.yaml'), JSON.stringify({ set: Object.assign(set, values) }));
  async function commit(day: string, values: typeof set, exitCode = 0): Promise<void> {
    write(values);
    const run = await shell(
      `git -c user.name=Ana -c user.email=ana@example.org commit -q --allow-empty -m ${day}
      GROVE_KEY=$(base64 < seedling/client.key) sh '${script}' publish`,
    );
    expect(run.exitCode, `${day}: ${run.stdout}${run.stderr}`).toBe(exitCode);
  }
  const fileOf = (app: string, site: number) => join(work, `${app}-${site}`);
  const shown = (app: string) => [
    ...new Set(sites.map((_site, index) => readFileSync(fileOf(app, index), 'utf8'))),
  ];

  write({});
  await leader.ask('apply', join(work, 'settings.yaml'), '--wait', '--all');
  const apps = [
    { app: 'shop', follow: { release: 'release', port: 'port' }, window: 'hours' },
    { app: 'banner', follow: { motto: 'motto' } },
  ];
  for (const [index, site] of sites.entries()) {
    for (const app of apps) {
      const [names, target] = [Object.keys(app.follow), fileOf(app.app, index)];
      const definition = {
        ...app,
        params: names.map((name) => ({ name })),
        render: [{ target, template: names.map((name) => `{{${name}}}`).join(' ') }],
        on_change: ['grep', '-qv', 'broken', target],
        confirm: { command: ['true'] },
      };
      writeFileSync(join(work, 'app.json'), JSON.stringify(definition));
      await site.ask('apps', 'apply', join(work, 'app.json'));
    }
  }
  const running = sites.map(({ fingerprint }) =>
    expect.objectContaining({ fingerprint, apps: { followed: 2, waiting: 0, failing: 0 } }),
  );
  await expect
    .poll(() => leader.ask('rollout'), patiently)
    .toMatchObject({ members: expect.arrayContaining(running) });

  await commit('Monday', { release: '2', pin: { kind: 'password', file: 'pin' } });
  await commit('Tuesday', { motto: 'broken' }, 4);
  await commit('Wednesday', { motto: 'second' });
  expect([shown('shop'), shown('banner')]).toEqual([['1 80'], ['second']]);
  await commit('Thursday', { port: '81' });

  // Friday's change overtakes the waiting trial, and loses both its job and its leader.
  write({ motto: 'third' });
  await leader.ask('apply', join(work, 'settings.yaml'), '--try-on', '3', '--bake', '8s', '--promote');
  expect((await leader.ctl('hand-over', sites[1].fingerprint)).stderr).toContain('--accept displaced-trial');
  await leader.stop('SIGKILL');
  leader = await place.start('office');
  await expect.poll(() => shown('banner'), patiently).toEqual(['third']);
  expect(shown('shop')).toEqual(['1 80']);

  // No job runs on Sunday, when the window opens.
  await leader.ask('set', 'hours', 'always');
  await expect.poll(() => shown('shop'), patiently).toEqual(['2 81']);
  expect((await leader.ctl('history', '--limit', '1')).stdout).toMatch(/Thursday.*Monday/);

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
