/**
 * `grove rollout`, and commands that wait for it. The members are real nodes, whose time passes when a test
 * says so.
 */
import { syncBuiltinESMExports } from 'node:module';
import promisedTimers from 'node:timers/promises';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { appDefinitionSchema } from '../../src/deploy/apps/index.ts';
import { rolloutOf } from '../../src/deploy/operate/fleet/rollout.ts';
import { progressOfVersion } from '../../src/deploy/operate/fleet/version-progress.ts';
import { failedOn } from '../../src/deploy/operate/going-back/undo.ts';
import { sharedSettings } from '../../src/simulation/reference-fleet.ts';
import type { TestNode } from '../actors/test-grove.ts';
import { type OperatorNode, startNode } from '../node/operator/fixture.ts';
import { type CtlOptions, type CtlRun, ctl } from './ctl.ts';

let node: OperatorNode;
let van: TestNode;
let westport: TestNode;

beforeEach(async () => {
  node = await startNode();
  await run('grove init --label head-office');
  await node.own.set('greeting', 'hello');
  van = await node.addMember('Mobile van');
  westport = await node.addMember('Westport');
  await van.stop();
  settle();
});
afterEach(() => node.stop());

function run(words: string, options: CtlOptions = {}): Promise<CtlRun> {
  return ctl(['--data-dir', node.directory, ...words.split(' ')], options);
}

function settle(): void {
  node.grove.advance(120_000);
}

/** Gives the member an app that follows a param, and fails for the value `bad`. */
async function follow(member: TestNode, param = 'greeting', more: object = {}): Promise<void> {
  member.hooks.manner = ({ environment }) => ({ exitCode: environment.PARAM_VALUE === 'bad' ? 3 : 0 });
  const definition = appDefinitionSchema.parse({
    app: param,
    params: [{ name: 'value' }],
    follow: { value: param },
    on_change: ['/bin/changed'],
    ...more,
  });
  expect(await member.askApp(param, { what: 'apply', definition })).toMatchObject({ ok: true });
  settle();
}

async function fail(member: TestNode, more: object = {}): Promise<void> {
  await follow(member, 'greeting', more);
  await node.own.set('greeting', 'bad');
  settle();
}

/** Publishes ten signed apps, whose signer no node trusts. */
async function publishRecipes(): Promise<void> {
  await node.own.change({ kind: 'settings', set: sharedSettings(node.own.signer).change.set ?? [] });
  settle();
}

const unfollowed = (text: string) => ({ exitCode: 4, stderr: expect.stringContaining(text) });

it('status ends with a sentence per member and the operator’s next step', async () => {
  await fail(westport);
  const [rest, sentences] = (await run('status')).stdout.split('\n\n');
  expect(sentences).toMatch(/Mobile van: off since .*\n {2}next: .*\n(.*\n)*1 of 3 members .*\n$/);
  expect(rest).toMatch(/^node /);
  expect(JSON.parse((await run('--json status')).stdout)).toMatchObject({ rollout: { is_through: false } });
});

/** Runs a command on a terminal while the grove's time passes. `screen`: the lines visible when it exits. */
async function watch(words: string, env = {}) {
  let written = '';
  const stream = () => {
    let length = 0;
    return (text: string) => {
      written += text.slice(length);
      length = text.length;
    };
  };
  const passing = setInterval(() => written !== '' && node.grove.advance(500), 50);
  const options = { terminal: true, env: { NO_COLOR: '1', ...env }, onStdout: stream(), onStderr: stream() };
  const { exitCode } = await run(words, options).finally(() => clearInterval(passing));
  const lines = written.trimEnd().split('\n');
  return { exitCode, written, screen: lines.map((line) => line.split('\r\u001b[K').at(-1)) };
}

it('on a terminal, status and set end with their result', async () => {
  await follow(westport);
  const { screen, written } = await watch('status');
  expect(screen.at(-1)).toMatch(/^2 of 3 members are up to date/);
  expect(written.match(/[0-9a-f]{64}/g)).toHaveLength(1);
  expect((await watch('set greeting hi')).screen.at(-1)).toMatch(/^set greeting, version/);
  expect((await run('set greeting ho')).stdout).toMatch(/^1 member follows.*\nset greeting, version/);
});

it('status prints one of many problems that the same command fixes', async () => {
  await publishRecipes();
  const { written } = await watch('status');
  expect(written.match(/problem: app-/g)).toHaveLength(1);
  expect(written).toContain('and 9 more');
  expect((await run('status')).stderr.match(/problem: app-/g)).toHaveLength(1);
});

it('on a terminal, status prints each failure that needs its own command', async () => {
  for (const number of [1, 2, 3, 4, 5]) {
    await node.own.set(`port-${number}`, 'bad');
    await follow(node.own, `port-${number}`);
  }
  expect((await watch('status')).written.match(/retry port-\d/g)).toHaveLength(5);
});

it('members that went off minutes apart share a sentence, without one from an hour before', async () => {
  node.grove.advance(3_600_000);
  for (const number of [1, 2, 3, 4, 5]) {
    const member = await node.addMember(`clinic-${number}`);
    settle();
    await member.stop();
    settle();
  }
  const { written } = await watch('status', { COLUMNS: '200' });
  expect(written.match(/.*off since/g)?.sort()).toEqual([
    expect.stringMatching(/^5 members \(.*\), such as .*: off/),
    'Mobile van: off since',
  ]);
  expect((await run('status')).stdout.match(/off since/g)).toHaveLength(2);
});

it('on a terminal, a promoted trial leaves no progress and no table behind', async () => {
  await follow(westport);
  const { screen, written } = await watch('set greeting hi --try-on Westport --bake 5s --promote --wait');
  expect(written).toMatch(/trial \d+, /);
  expect(screen).toEqual(
    [
      /^1 member follows greeting/,
      /^bake time: 5 seconds/,
      /^set greeting, version/,
      /^The trial of greeting on Westport was promoted/,
      /^warning: the promotion has not reached Mobile van/,
      /^Version \d+ is confirmed/,
    ].map((line) => expect.stringMatching(line)),
  );
});

it('a failed trial keeps its table, and a dumb terminal gets no escape codes', async () => {
  await follow(westport);
  const { exitCode, written } = await watch('set greeting bad --try-on Westport --wait', { TERM: 'dumb' });
  expect([exitCode, written]).toEqual([4, expect.stringMatching(/^Westport +failed/m)]);
  expect(written).not.toContain('\u001b');
});

it('the table is sorted by label, with removed members last, and JSON keeps the order of the payload', async () => {
  for (const [index, label] of ['annex', 'clinic-10', 'Clinic-2', 'clinic-1'].entries())
    await node.own.change({ kind: 'invite', member: { fp: String(index).repeat(64), label } });
  await run('grove revoke annex');
  const { stdout } = await run('grove rollout');
  expect(stdout.match(/^(annex|clinic-\d+)(?= {2})/gim)).toEqual([
    'clinic-1',
    'Clinic-2',
    'clinic-10',
    'annex',
  ]);
  const answer = (await run('--json grove rollout')).stdout;
  expect(answer.split('"members":').at(-1)).toMatch(/"clinic-10".*"Clinic-2".*"clinic-1"/);
});

it('an interrupted wait ends with 4 and says that the version is published', async () => {
  const interrupt = new AbortController();
  expect(
    await run('set greeting hei --wait', { signal: interrupt.signal, onStderr: () => interrupt.abort() }),
  ).toMatchObject(unfollowed('version 5 is published, and these members are not up to date: Westport.'));
});

it('waiting ends with exit code 4 and names the reachable members that do not follow', async () => {
  await fail(westport);
  const waited = await run('grove rollout --wait --timeout 0.3');
  expect(waited).toMatchObject(unfollowed('these members are not up to date: Westport.'));
  expect(waited.stdout).toMatch(/Mobile van +4 +- +off since/);
  expect(JSON.parse((await run('--json grove rollout --timeout 0')).stderr)).toMatchObject({
    error: { code: 'not_followed', details: { members: ['Westport'] } },
  });
});

it('waiting ends with exit code 0 as soon as every reachable member follows, and says so once', async () => {
  const { exitCode, stdout, stderr } = await run('set greeting hei --wait', { onStderr: settle });
  expect([exitCode, `${stdout}${stderr}`.match(/is confirmed by the reachable members/g)?.length]).toEqual([
    0, 1,
  ]);
});

it('every command that publishes params can wait', async () => {
  for (const words of ['set greeting hei', 'grove apply -', 'grove revert 2', 'unset greeting']) {
    const { exitCode, stdout } = await run(`--json ${words} --timeout 0`, {
      stdin: 'set: { greeting: talofa }',
    });
    expect([exitCode, JSON.parse(stdout)], words).toMatchObject([4, { rollout: { is_through: false } }]);
  }
});

it('a member that does not lead says where to wait', async () => {
  await run('grove hand-over Westport');
  settle();
  const { exitCode, stderr } = await run('grove rollout --wait');
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining('run this on Westport')]);
});

// i[verify grove.standing]
it('lists members with their last known version and the time when they went off', async () => {
  expect((await run('grove members')).stdout).toMatch(/Mobile van +[0-9a-f]{12} +4 +off since \d\d:\d\d/);
});

it('--all also waits for members that are off', async () => {
  await node.own.set('greeting', 'hei');
  settle();
  expect((await run('grove rollout --timeout 0')).exitCode).toBe(0);
  expect(await run('grove rollout --all --timeout 0')).toMatchObject(
    unfollowed('these members are not up to date: Mobile van.'),
  );
});

it('a member that was lost after the awaited version fails the wait, although a later version is through', async () => {
  await node.addMember('Nelson');
  const interrupt = new AbortController();
  const waiting = run('set greeting hei --wait', { signal: interrupt.signal });
  await expect.poll(() => node.own.param('greeting')).toBe('hei');
  await westport.crash();
  settle();
  await node.own.set('motd', 'talofa');
  settle();
  expect(rolloutOf(node.served).is_through).toBe(true);
  const looks = vi.spyOn(node.methods['/grove/rollout'], 'run');
  await expect.poll(() => looks.mock.calls.length).toBeGreaterThan(1);
  interrupt.abort();
  expect(await waiting).toMatchObject(
    unfollowed('Lost after this version, which is the likely cause: Westport.'),
  );
});

it('an undo ends the wait at once', async () => {
  await fail(westport, { confirm: { command: ['/bin/healthy'], for: '5s', within: '20s' } });
  expect((await run('grove rollout --timeout 3600')).exitCode).toBe(4);
  // Setting the value again is a retry, which the member undoes too.
  const { seq } = node.own;
  const waiting = run('set greeting bad --timeout 3600');
  await expect.poll(() => node.own.seq).toBe(seq + 1);
  settle();
  expect((await waiting).exitCode).toBe(4);
});

it.each([
  [1, 0],
  [Number.POSITIVE_INFINITY, 4],
])(
  'a new app whose first %d tries fail ends the wait with %d, which prints the failure',
  async (failures, exitCode) => {
    const more = {
      params: [{ name: 'value', required: true }],
      confirm: { command: ['/bin/healthy'], within: '1s' },
    };
    await follow(westport, 'shop', more);
    const tries = () => westport.hooks.runs.filter(({ input }) => input.operation === 'on_change').length;
    westport.hooks.manner = ({ command }) => ({
      exitCode: Number(command[0] === '/bin/healthy' && tries() <= failures),
    });
    // The members' time passes while the command looks at them.
    const { run: rollout } = node.methods['/grove/rollout'];
    vi.spyOn(node.methods['/grove/rollout'], 'run').mockImplementation((...asked) => {
      setImmediate(() => node.grove.advance(2_000));
      return rollout(...asked);
    });
    expect(await run('set shop open --timeout 3600')).toMatchObject({
      exitCode,
      stderr: expect.stringContaining('Westport: undid shop'),
    });
  },
);

it.each([
  [1, 5, 'at a terminal', 0, 0],
  [1, 14, 'at a terminal', 4, 1],
  [75, 14, 'at a terminal', 0, 0],
  [1, 5, 'in a script', 0, 0],
  [1, 20, 'in a script', 0, 1],
  [1, 20, 'with --json', 0, 0],
  [1, 999, 'in a script', 4, 1],
])(
  'a check that exits with %d for %d seconds ends the wait %s with %d, and its error is printed %d times',
  async (code, seconds, where, exitCode, errors) => {
    await follow(westport, 'greeting', { check: ['/bin/check'], tell_leader: true });
    passTimeInPauses();
    const endsMs = westport.clock.now() + seconds * 1_000;
    westport.hooks.manner = () => ({
      exitCode: westport.clock.now() < endsMs ? code : 0,
      output: 'no database',
    });
    const words = `set greeting checked --wait${where === 'with --json' ? ' --json' : ''}`;
    const ended = await run(words, { terminal: where === 'at a terminal' });
    expect([ended.exitCode, ended.stderr.split('no database').length - 1]).toEqual([exitCode, errors]);
  },
);

it("a prepare that exits with 79 ends a script's wait early", async () => {
  westport.hooks.manner = () => ({ exitCode: 79 });
  const definition = appDefinitionSchema.parse({ app: 'shop', prepare: ['/bin/prepare'] });
  await westport.askApp('shop', { what: 'apply', definition });
  node.grove.advance(2_000);
  const pauses = passTimeInPauses();
  expect((await run('rollout --wait')).exitCode).toBe(4);
  expect(pauses.totalMs).toBeLessThan(60_000);
});

it('a first change whose undo fails too ends the wait after one more try', async () => {
  const confirm = { command: ['/bin/healthy'], within: '1s' };
  await follow(westport, 'shop', {
    params: [{ name: 'value', required: true }],
    confirm,
    on_first_undo: ['/bin/undo'],
  });
  westport.hooks.manner = () => ({ exitCode: 1 });
  const pauses = passTimeInPauses();
  expect(await run('set shop open --wait')).toMatchObject({
    exitCode: 4,
    stdout: expect.stringContaining('undo'),
  });
  expect(pauses.totalMs).toBeLessThan(20_000);
  westport.hooks.manner = ({ command: [program], environment: { PARAM_VALUE } }) => ({
    exitCode: Number(program === '/bin/undo' || PARAM_VALUE !== 'fixed'),
  });
  expect((await run('set shop fixed --wait')).exitCode).toBe(0);
});

it('the failing undo of another app that has worked does not hold up the wait for an undone change', async () => {
  const confirm = { command: ['/bin/healthy'], within: '1s' };
  await node.own.set('motd', 'old');
  for (const param of ['motd', 'greeting']) await follow(westport, param, { confirm });
  westport.hooks.manner = ({ environment: { APP, PARAM_VALUE } }) => ({
    exitCode: Number(APP === 'motd' || PARAM_VALUE === 'bad'),
  });
  await node.own.set('motd', 'new');
  node.grove.advance(300_000);
  const pauses = passTimeInPauses();
  expect((await run('set greeting bad --wait')).exitCode).toBe(4);
  expect(pauses.totalMs).toBeLessThan(20_000);
});

it.each([
  ['', 'Etc/GMT+0'],
  ['GMT+2', 'Etc/GMT+2'],
  ['JST-9', 'Etc/GMT-9'],
  ['GMT+24', undefined],
  ['Europe/Berlin', 'Europe/Berlin'],
])('with TZ="%s", a wait works, and asks for times in the zone %s', async (zone, asked) => {
  vi.stubEnv('TZ', zone);
  onTestFinished(() => void vi.unstubAllEnvs());
  const looks = vi.spyOn(node.methods['/grove/rollout'], 'run');
  expect((await run('rollout --wait')).exitCode).toBe(0);
  expect(looks.mock.lastCall?.[1].time_zone).toBe(asked);
});

/** The members' time passes with the pauses of the command's wait. */
function passTimeInPauses() {
  const [pauses, beganMs] = [skipPauses(), westport.clock.now()];
  const { run: rollout } = node.methods['/grove/rollout'];
  vi.spyOn(node.methods['/grove/rollout'], 'run').mockImplementation((...asked) => {
    setImmediate(() => node.grove.advance(Math.max(0, beganMs + pauses.totalMs - westport.clock.now())));
    return rollout(...asked);
  });
  return pauses;
}

// g[verify report.change]
it('an app that undid or still tries other params neither ends nor holds up the wait of a change', async () => {
  const confirm = (time: string) => ({ confirm: { command: ['/bin/healthy'], for: time, within: '10m' } });
  for (const name of ['banner', 'motd']) await node.own.set(name, 'old');
  await follow(westport, 'banner', confirm('20s'));
  await follow(westport, 'motd', confirm('100s'));
  await fail(westport, { ...confirm('5s'), spread: '60s' });
  const failed = node.own.seq;
  const stateAfter = async (ms: number) => {
    node.grove.advance(ms);
    const progress = await progressOfVersion(node.served, node.own.seq);
    return progress?.ok && progress.value.state;
  };
  await node.own.set('motd', 'new');
  await node.own.set('banner', 'new');
  expect([await stateAfter(10_000), await stateAfter(30_000)]).toEqual(['waiting', 'confirmed']);
  expect(await failedOn(node.served, westport.fingerprint)).toBe(failed);
  await node.own.set('greeting', 'fixed');
  expect([await stateAfter(3_000), await stateAfter(120_000)]).toEqual(['waiting', 'confirmed']);
});

it('without --timeout the wait lasts a minute, and the time that apps of members report', async () => {
  await follow(westport, 'greeting', { rest: '5m' });
  await node.own.set('greeting', 'hei');
  const pauses = skipPauses();
  expect((await run('grove rollout --wait')).exitCode).toBe(4);
  expect(pauses.totalMs).toBeCloseTo(360_000, -3);
});

/** Lets the pauses of a wait pass at once, and gives the wait a clock that counts only those pauses. */
function skipPauses() {
  const pauses = { count: 0, totalMs: 0, longestMs: 0 };
  // The connection to the node uses the same clock and timers, and must keep the real ones.
  const isCalledBy = (file: RegExp) =>
    file.test(new Error().stack?.split('\n').find((line) => line.includes('/src/')) ?? '');
  const [realNow, realTimeout] = [performance.now.bind(performance), promisedTimers.setTimeout];
  const clock = vi
    .spyOn(performance, 'now')
    .mockImplementation(() =>
      isCalledBy(/operate\/wait\/|cli\/\w+\/\w+-watch\.ts/) ? pauses.totalMs : realNow(),
    );
  const timers = vi.spyOn(promisedTimers, 'setTimeout').mockImplementation((ms = 0, ...rest) => {
    if (!isCalledBy(/operator\/pause\.ts/)) return realTimeout(ms, ...rest);
    pauses.count += 1;
    pauses.totalMs += ms;
    pauses.longestMs = Math.max(pauses.longestMs, ms);
    return realTimeout(0, ...rest);
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    clock.mockRestore();
    timers.mockRestore();
    syncBuiltinESMExports();
  });
  return pauses;
}

it.each([
  ['rollout --all', 1, 4, 250],
  ['rollout --all', 300, 86, 5_000],
  ['set greeting hi --try-on Westport', 300, 86, 5_000],
])('%s --timeout %i pauses %i times, and ends on time', async (words, seconds, count, longestMs) => {
  await follow(westport);
  const pauses = skipPauses();
  expect((await run(`${words} --timeout ${seconds}`)).exitCode).toBe(4);
  expect(pauses).toEqual({ count, longestMs, totalMs: expect.closeTo(seconds * 1_000, -3) });
});

/** Tries a value of the param `banner` on a new member, whose app takes every value. */
async function passTrial(value: string): Promise<TestNode> {
  const nelson = await node.addMember('Nelson');
  await node.own.set('banner', 'old');
  await follow(nelson, 'banner');
  nelson.hooks.manner = () => ({});
  await follow(westport, 'banner');
  await run(`set banner ${value} --try-on Nelson --bake 1s`);
  settle();
  return nelson;
}

it.each([
  [
    'only warns of a member that fails in other apps',
    'good',
    0,
    {
      warnings: [
        expect.stringContaining('apps fail on Westport'),
        expect.stringContaining('not reached Mobile van'),
      ],
    },
  ],
  ['fails for a member that fails with the promoted value', 'bad', 4, {}],
])('the wait for a promotion %s', async (_title, value, code, more) => {
  await fail(westport);
  await passTrial(value);
  await run('grove trial promote');
  settle();
  for (const words of ['trial', 'trial promote']) {
    const { exitCode, stdout } = await run(`--json grove ${words} --timeout 0`);
    expect([exitCode, JSON.parse(stdout)]).toMatchObject([code, { ...more, rollout: { is_through: false } }]);
  }
});

it('a promotion must reach another member, also when the leader fails in other apps only', async () => {
  await fail(node.own);
  for (const member of [await passTrial('good'), westport]) await member.stop();
  settle();
  await run('grove trial promote --accept not-passed');
  settle();
  expect(await run('grove trial --timeout 0')).toMatchObject(
    unfollowed('these members are not up to date: '),
  );
});

// g[verify report.likely-cause]
it('a wait blames no version for a member that was not heard after the version before', async () => {
  await node.own.set('motd', 'missed');
  await node.own.set('motd', 'next');
  await westport.crash();
  settle();
  const { error } = JSON.parse((await run('--json grove rollout --timeout 0')).stderr);
  expect(error.details.lost).toEqual(['Westport']);
  expect(error.message).not.toContain('likely cause');
});

it('prints a failure when it is reported, and goes on waiting for the next try', async () => {
  await follow(westport);
  const interrupt = new AbortController();
  const waiting = run('set greeting bad --wait', { signal: interrupt.signal });
  await expect.poll(() => node.own.param('greeting')).toBe('bad');
  node.grove.advance(5_000);
  const looks = vi.spyOn(node.methods['/grove/rollout'], 'run');
  await expect.poll(() => looks.mock.calls.length).toBeGreaterThan(2);
  interrupt.abort();
  expect((await waiting).stderr.match(/Westport: greeting failed .*exited with 3/g)).toHaveLength(1);
});

// g[verify report.reason]
it('ends the wait at once with the pattern that a value breaks, and sends nobody to the site', async () => {
  await follow(westport, 'greeting', { params: [{ name: 'value', pattern: '[a-z]+' }] });
  const waiting = run('set greeting 42 --wait');
  await expect.poll(() => node.own.param('greeting')).toBe('42');
  node.grove.advance(5_000);
  const { exitCode, stdout } = await waiting;
  expect([exitCode, stdout]).toEqual([4, expect.stringContaining('does not match the pattern [a-z]+')]);
  expect(stdout).not.toContain(' on it');
});

// g[verify report.failure-order]
it('a wait names the failure of its change on a member that also trusts no signer', async () => {
  await follow(westport, 'greeting', { confirm: true });
  await publishRecipes();
  const { exitCode, written } = await watch('set greeting bad --wait');
  expect([exitCode, written]).toEqual([4, expect.stringContaining('Westport undid greeting')]);
});

// g[verify report.likely-cause] g[verify report.failure-order]
it('each failure of a member has its own cause, and a wait names that of its change first', async () => {
  await node.own.set('port', '80');
  await follow(westport, 'port', { confirm: true });
  await fail(westport, { confirm: true });
  const older = node.own.seq;
  const setBad = async (name: string) => {
    const { seq } = node.own;
    const waiting = run(`set ${name} bad --wait`);
    await vi.waitUntil(() => node.own.seq > seq, { timeout: 30_000 });
    settle();
    return waiting;
  };
  const { exitCode, stdout, stderr } = await setBad('port');
  expect(exitCode).toBe(4);
  expect(stdout).toMatch(
    new RegExp(
      `port failed on Westport.*undo ${older + 1}\ngreeting failed on Westport.*undo ${older}\n`,
      's',
    ),
  );
  expect(stderr).not.toContain('undid greeting');
  const causes = [
    { app: 'port', cause_seq: older + 1 },
    { app: 'greeting', cause_seq: older },
  ];
  expect(JSON.parse((await run('--json members Westport')).stdout)).toMatchObject({
    cause_seq: older + 1,
    troubles: causes,
    apps: causes.toReversed(),
  });
  expect((await setBad('greeting')).stdout).toMatch(
    new RegExp(`greeting failed on Westport.*undo ${older}\nport failed on Westport`, 's'),
  );
});
