/**
 * Trials on real nodes, through the command line. The whole nodes of test/deploy/trials/actors have the other
 * cases.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { Rollout } from '../../src/deploy/operate/contract/rollout-results.ts';
import type { TrialStatus } from '../../src/deploy/operate/contract/trial-results.ts';
import { Notes } from './apps-support.ts';
import { allLinked, appsReported } from './publishing.ts';
import { confirmWithin, createPlace, type Daemon, deadlineMs, type Place } from './support.ts';

let place: Place;
beforeEach(() => {
  place = createPlace();
});
afterEach(() => place.clear());

const patiently = { timeout: deadlineMs, interval: 500 };

function fileWith(name: string, content: string): string {
  const path = join(place.path, name);
  writeFileSync(path, content);
  return path;
}

async function trialOn(leader: Daemon): Promise<TrialStatus> {
  return ((await leader.ask('grove', 'trial')) as unknown as { trial: TrialStatus }).trial;
}

async function rolloutOn(leader: Daemon): Promise<Rollout> {
  return (await leader.ask('grove', 'rollout')) as unknown as Rollout;
}

/** An app whose health check fails with a release that is called broken. Returns the notes of its command. */
async function installShop(node: Daemon, name: string): Promise<Notes> {
  const notes = new Notes(place, name);
  const target = join(place.path, `${name}.conf`);
  const definition = {
    app: 'shop',
    params: [{ name: 'release' }, { name: 'key', kind: 'password' }],
    follow: { release: 'release', key: 'key' },
    render: [{ target, template: '{{release}}' }],
    on_change: notes.command,
    confirm: { command: ['grep', '-qv', 'broken', target], within: confirmWithin },
  };
  await node.ask('apps', 'apply', fileWith(`${name}.json`, JSON.stringify(definition)));
  return notes;
}

const valuesIn = ({ runs }: Notes, name: string) => [...new Set(runs.map(({ params }) => params[name]))];

// g[verify trial.methods] g[verify trial.metrics]
it('a broken release is aborted, a good secret is promoted, and after a takeover only an operator promotes', {
  timeout: 4 * deadlineMs,
}, async () => {
  const [office, one, two, first] = await Promise.all([
    place.start('office', { argv: ['--metrics', '127.0.0.1:0'] }),
    place.start('one'),
    place.start('two'),
    place.start('spare'),
  ]);
  await office.ask('grove', 'init', '--label', 'office');
  for (const [label, node] of Object.entries({ one, two, spare: first })) {
    const { invite } = (await office.ask('grove', 'invite', node.fingerprint, label)) as { invite: string };
    await node.ask('grove', 'join', invite);
  }
  const set = (...words: readonly string[]) => office.ctl('grove', 'param', 'set', ...words);
  const setKey = (key: string, ...words: readonly string[]) =>
    set('key', '--kind', 'password', '--file', fileWith('key', key), ...words);
  await allLinked(office, one, two, first);
  await office.ask('grove', 'standby', 'add', 'spare');
  expect(await set('release', '1.5', '--wait', '--all')).toMatchObject({ exitCode: 0 });
  expect(await setKey('the key from before', '--wait')).toMatchObject({ exitCode: 0 });
  const [atOne, , atSpare] = await Promise.all([
    installShop(one, 'one'),
    installShop(two, 'two'),
    installShop(first, 'spare'),
  ]);
  await appsReported(office, one, two, first);

  await first.stop();
  const shortly = ['--bake', '1s', '--promote', '--wait'];
  const [broken, spare] = await Promise.all([
    set('release', 'broken', '--try-on', 'one,two', ...shortly),
    place.start('spare'),
  ]);
  expect(broken).toMatchObject({
    exitCode: 4,
    stderr: expect.stringMatching(/was aborted: (one|two) undid release: the health check failed/),
  });
  await expect.poll(async () => (await rolloutOn(office)).up_to_date, patiently).toBe(4);
  expect(atOne.runs.at(-1)?.params.release).toBe('1.5');

  expect(await setKey('the key that is tried', '--try-on', '2', ...shortly)).toMatchObject({ exitCode: 0 });
  expect((await trialOn(office)).members.map(({ label }) => label).sort()).toEqual(['one', 'two']);
  expect(valuesIn(atSpare, 'key')).toEqual(['the key from before', 'the key that is tried']);

  two.process.kill('SIGSTOP');
  const cutOff = await set('release', '1.6', '--try-on', 'one,two', ...shortly, '--timeout', '2');
  expect(cutOff).toMatchObject({
    exitCode: 4,
    stderr: expect.stringContaining('has no verdict'),
  });
  const metrics = await (
    await fetch(String(office.log().find(({ msg }) => msg === 'metrics are served')?.url))
  ).text();
  for (const line of [
    'grove_trial_state{state="confirming"} 1',
    'grove_trials_started_total 3',
    'grove_trials_aborted_total 1',
  ])
    expect(metrics).toContain(`\n${line}\n`);

  await office.ask('grove', 'trial', 'resume', '--bake', '1h');
  two.process.kill('SIGCONT');
  await expect.poll(() => trialOn(office), patiently).toMatchObject({ state: 'baking', bake_secs: 3_600 });
  expect(await office.ask('grove', 'trial', 'resume')).toMatchObject({ changes: [] });
  const { seq: newest } = await rolloutOn(office);
  await expect.poll(() => spare.ask('grove', 'status'), patiently).toMatchObject({ current_seq: newest });
  await office.stop('SIGKILL');
  await spare.ask('grove', 'take-over');
  expect(await trialOn(spare)).toMatchObject({
    state: 'paused',
    reason: expect.stringContaining('replaced'),
  });
  expect(valuesIn(atSpare, 'release')).toEqual(['1.5']);

  const { seq } = (await spare.ask('grove', 'trial', 'promote', '--accept=not-passed')) as { seq: number };
  expect(await spare.ask('grove', 'trial', 'promote')).toMatchObject({ seq, changes: [] });
  expect((await spare.ctl('grove', 'trial', 'abort')).stderr).toContain(`was promoted in version ${seq}`);
  await expect.poll(() => valuesIn(atSpare, 'release'), patiently).toEqual(['1.5', '1.6']);
});
