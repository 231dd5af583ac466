/**
 * The levels, trials and CI job of docs/operating/fleet.md, with the commands read from the page and run by a
 * shell on four real nodes.
 */
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ctl } from '../cli/ctl.ts';
import { appsReported } from './publishing.ts';
import { type CtlRun, confirmWithin, createPlace, ctlProgram, type Daemon, type Place } from './support.ts';

const page = readFileSync(new URL('../../docs/operating/fleet.md', import.meta.url), 'utf8');
const blocks = [...page.matchAll(/^```\w+\n([\s\S]*?)^```$/gm)].map(([, block = '']) =>
  block.replaceAll('--bake 10m', '--bake 1s').replace('within: 2m', `within: ${confirmWithin}`),
);
const [levels = '', app = '', promoted = '', byHand = ''] = blocks;
const makeKey = blocks.at(-1) ?? '';
const job = readFileSync(new URL('../../docs/example-repository/ci.sh', import.meta.url), 'utf8');

let place: Place;
let leader: Daemon;
let clinics: Daemon[];
let work: string;

beforeAll(async () => {
  place = createPlace();
  work = place.directory('work');
  mkdirSync(work);
  symlinkSync(ctlProgram, join(work, 'seedling-ctl'));
  writeFileSync(join(work, '3.key'), 'the key of clinic-3');
  const script = (name: string, line: string) =>
    writeFileSync(join(work, name), `#!/bin/sh\n${line}\n`, { mode: 0o755 });
  script('menu-deploy', 'echo "$PARAM_RELEASE" >> "$SEEDLING_DATA_DIR/deployed"');
  script('menu-health', '[ "$PARAM_RELEASE" != broken ]');
  writeFileSync(join(work, 'menu.yaml'), app.replace('user: root\n', '').replaceAll('/usr/local/bin', work));
  writeFileSync(join(work, 'job.sh'), job);
  [leader, ...clinics] = await Promise.all([
    place.start('head-office'),
    ...[1, 2, 3].map((number) => place.start(`clinic-${number}`)),
  ]);
  await leader.ask('grove', 'init', '--label', 'head-office');
  await leader.ask('set', 'release', '1.5.0');
  for (const [index, clinic] of clinics.entries()) {
    const { invite } = (await leader.ask('grove', 'invite', clinic.fingerprint, `clinic-${index + 1}`)) as {
      invite: string;
    };
    await clinic.ask('grove', 'join', invite);
    await clinic.ask('apps', 'apply', join(work, 'menu.yaml'));
  }
  await appsReported(leader, ...clinics);
  await leader.ask('rollout', '--wait', '--all');
});
afterAll(() => place.clear());

/** Runs a script on the leader's machine, or with other variables elsewhere. */
function shell(
  script: string,
  variables: { readonly [name: string]: string } = { SEEDLING_DATA_DIR: leader.dataDir },
): Promise<CtlRun> {
  const env = {
    PATH: [work, dirname(process.execPath), process.env.PATH].join(':'),
    HOME: work,
    ...variables,
  };
  return new Promise((resolve) => {
    execFile('sh', ['-ec', script], { cwd: work, env }, (error, stdout, stderr) =>
      resolve({ exitCode: error === null ? 0 : Number(error.code), stdout, stderr }),
    );
  });
}

async function succeeds(running: Promise<CtlRun>): Promise<CtlRun> {
  const run = await running;
  expect(run.exitCode, run.stdout + run.stderr).toBe(0);
  return run;
}

/** For each clinic, every release that its app has run with. */
function deployed(): readonly (readonly string[])[] {
  return clinics.map(({ dataDir }) => readFileSync(join(dataDir, 'deployed'), 'utf8').trim().split('\n'));
}

describe('the page on params and trials', () => {
  it('gives a group and a member their own values', async () => {
    const { stdout, stderr } = await succeeds(shell(levels));
    expect(stdout).toContain('+ in the group north: clinic-1, clinic-2\n');
    expect(stdout).toMatch(/^192\.0\.2\.9$/m);
    expect(stderr).toContain('from the group north\n');
    expect(stdout).toMatch(/^ntp-server +text +member clinic-2 +1 +192\.0\.2\.7$/m);
    expect((await leader.ctl('members')).stdout).toMatch(/clinic-1 +[0-9a-f]{12} +north /);
    expect((await leader.ctl('history')).stdout).toContain(
      '+ ntp-server (for the group north) = 192.0.2.9\n',
    );
  });

  it('promotes a good release after its bake time', async () => {
    const { stderr } = await succeeds(shell(promoted));
    expect(stderr).toMatch(/bak/i);
    expect(deployed()).toEqual(clinics.map(() => ['1.5.0', '1.6.0']));
  });

  it('leaves the promotion to a person without --promote', async () => {
    const { stdout } = await succeeds(shell(byHand));
    expect(stdout).toContain('~ release (on trial): 1.6.0 → 1.7.0\n');
    expect(stdout).toMatch(/^promoted trial \d+, version \d+$/m);
    expect(deployed().map((releases) => releases.at(-1))).toEqual(['1.7.0', '1.7.0', '1.7.0']);
  });

  // i[verify roles.refusal]
  it('lets a CI job preview a change, fail on a bad release and promote a good one, and change a group unless that has a secret', async () => {
    await succeeds(shell(makeKey));
    const exported = readFileSync(join(work, 'settings.yaml'), 'utf8');
    const variables = {
      GROVE_KEY: readFileSync(join(work, 'grove-key.txt'), 'utf8'),
      BAKE: '1s',
      SEEDLING_HOST: leader.listening[0],
      SEEDLING_FINGERPRINT: leader.fingerprint,
    };
    const commit = (old: string, text: string, step: string) => {
      writeFileSync(join(work, 'settings.yaml'), exported.replace(old, text));
      const git = `git init -q . && git -c user.name=Ana -c user.email=ana@example.org commit -q --allow-empty -m "Use ${text}"`;
      return shell(`${git} && sh job.sh ${step}`, variables);
    };
    expect((await succeeds(commit('1.7.0', 'broken', ''))).stdout).toContain('1.7.0 → broken');
    expect(deployed().flat()).not.toContain('broken');

    expect(await commit('1.7.0', 'broken', 'publish')).toMatchObject({
      exitCode: 4,
      stderr: expect.stringMatching(/error: trial \d+ was aborted: .*the health check failed/),
    });
    await leader.ask('rollout', '--wait');
    expect(deployed().filter((releases) => !releases.includes('broken'))).not.toEqual([]);

    await succeeds(commit('1.7.0', '1.8.0', 'publish'));
    expect(deployed().map((releases) => releases.at(-1))).toEqual(['1.8.0', '1.8.0', '1.8.0']);
    expect((await leader.ctl('history')).stdout).toMatch(/ by ci\n {2}"[0-9a-f]+ Ana: Use 1\.8\.0"\n/);

    await succeeds(commit('clinic-2', 'clinic-3', 'publish'));
    expect((await leader.ctl('get', 'ntp-server', '--on', 'clinic-3')).stdout).toBe('192.0.2.9\n');
    await leader.ask('group', 'add', 'north', 'clinic-2');
    await leader.ask('group', 'remove', 'north', 'clinic-3');
    await leader.ask('set', 'vpn-key', 'hunter2', '--kind', 'password', '--on', 'north');
    expect(await commit('clinic-2', 'clinic-3', 'publish')).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('needs the role admin'),
    });

    const breaking = ['set', 'release', 'broken', '--on', 'clinic-3', '--accept', 'failed-value', '--wait'];
    expect((await leader.ctl(...breaking)).exitCode).toBe(4);
    await succeeds(shell('seedling-ctl export > settings.yaml'));
    await succeeds(shell('sh job.sh publish', variables));
    await leader.ask('unset', 'release', '--on', 'clinic-3', '--wait');
  });
});

describe('in the grove of that page', () => {
  it.each([
    [['--try-on', '']],
    [['--on', '']],
    [['--on', 'north', '--on', 'clinic-3']],
    [['--bake', '10m']],
    [['--promote']],
    [['--try-on', '2', '--bake', '10 minutes']],
  ])('a change with %j is wrong usage, and not one for everybody', async (options) => {
    expect((await leader.ctl('set', 'release', 'by mistake', ...options)).exitCode).toBe(2);
    expect((await leader.ctl('get', 'release')).stdout).not.toContain('by mistake');
  });

  it('a new value of a secret that only a member has stays a secret, and a revert names it', async () => {
    const { seq } = (await leader.ask('set', 'tls-key', 'the next key', '--on', 'clinic-3')) as {
      seq: number;
    };
    expect((await leader.ctl('grove', 'payload')).stdout).not.toContain('the next key');
    const revert = (...options: string[]) => leader.ctl('grove', 'revert', String(seq - 1), ...options);
    expect((await revert()).stderr).toContain('the secret tls-key of the member clinic-3 changed since');
    expect(await revert('--secrets')).toMatchObject({
      stdout: expect.stringContaining('published 1 change'),
      stderr: 'note: tls-key on clinic-3 can be read by clinic-3, head-office.\n',
    });
  });

  it('a value of an earlier version is the one that the member had then', async () => {
    const { seq } = (await leader.ask('unset', 'ntp-server', '--on', 'north')) as { seq: number };
    const then = await leader.ask('get', 'ntp-server', '--on', 'clinic-1', '--seq', String(seq - 1));
    expect(then).toMatchObject({ value: '192.0.2.9', source: 'group', group: 'north' });
  });

  // g[verify trial.key-revoked]
  it('a wait ends with 4 when its time is over, when the key of its trial is revoked, and when the leader goes off', async () => {
    const failure = async (...argv: string[]) => {
      const { exitCode, stderr } = await leader.ctl('--json', ...argv);
      return [exitCode, JSON.parse(stderr).error.code];
    };
    const begin = ['set', 'release', '2.0.0', '--try-on', 'clinic-1', '--bake', '1h', '--promote'];
    const remote = `seedling-ctl --host ${leader.listening[0]} --fingerprint ${leader.fingerprint}`;
    await succeeds(
      shell('seedling-ctl keys authorise "$(seedling-ctl fingerprint --own)" ana --role publish'),
    );
    await succeeds(shell(`${remote} ${begin.join(' ')}`, {}));
    expect(await failure('grove', 'trial', '--timeout', '0')).toEqual([4, 'trial_unfinished']);
    const paused = failure('grove', 'trial', '--wait');
    await leader.ask('keys', 'revoke', 'ana');
    expect(await paused).toEqual([4, 'trial_paused']);
    await leader.ask('grove', 'trial', 'abort');

    const argv = ['--data-dir', leader.dataDir, ...begin.with(4, 'clinic-2'), '--timeout', '6'];
    const orphaned = await ctl(argv, { onStderr: () => void leader.stop('SIGKILL') });
    expect(orphaned).toMatchObject({
      exitCode: 4,
      stderr: expect.stringContaining('the leader stopped answering'),
    });
  });

  it('a grove that is founded again names the level of each secret to set anew', async () => {
    const { stdout } = await (clinics[1] as Daemon).ctl('grove', 'found-again', '--accept=leader-heard');
    expect(stdout).toContain('set tls-key --kind password --file FILE --on clinic-3\n');
  });
});
