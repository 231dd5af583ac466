/** `grove rollout`, and commands that wait for it. */
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import type { MemberStanding, TrialStatus } from '../../src/operator/index.ts';
import type { TrialControl } from '../../src/operator/trial-control.ts';
import { type OperatorNode, startNode } from '../operator/fixture.ts';
import { type CtlRun, ctl } from './ctl.ts';

let node: OperatorNode;
beforeEach(async () => {
  node = await startNode();
  await run('grove', 'init', '--label', 'head-office');
});
afterEach(() => node.stop());

function run(...argv: readonly string[]): Promise<CtlRun> {
  return ctl(['--data-dir', node.directory, ...argv]);
}

function member(label: string, state: MemberStanding['state'], text: string): MemberStanding {
  const none = { since: null, heard_at: null, reason: null, next: null, problems: [], apps: null };
  return { fingerprint: label, label, is_leader: false, is_self: false, state, text, seq: 1, ...none };
}

const van = member('Mobile van', 'off', 'off since 19:35');
const westport = member('Westport', 'failing', 'has the new version, but a command of an app fails');

function behind(): void {
  node.control.spread = {
    is_through: false,
    sentences: [
      { text: '6 of 8 members are up to date.', next: null, mood: 'bad', fingerprint: null },
      { text: 'Mobile van: off since 19:35.', next: 'see that it runs', mood: 'bad', fingerprint: 'van' },
    ],
    members: [van, westport],
  };
}

// i[verify ctl.status-first]
it('status begins with a sentence per member and the operator’s next step', async () => {
  behind();
  const { stdout } = await run('status');
  expect(stdout).toMatch(
    /^6 of 8 members are up to date\.\nMobile van: off since 19:35\.\n {2}next: see that it runs\n\nnode /,
  );
  expect(JSON.parse((await run('--json', 'status')).stdout)).toMatchObject({
    rollout: { is_through: false },
  });
});

// i[verify ctl.rollout-order]
it('the table is sorted by label, with removed members last, and JSON keeps the order of the payload', async () => {
  const labels = ['clinic-10', 'Clinic-2', 'clinic-1'];
  const members = [
    member('annex', 'revoked', 'revoked since 19:35'),
    ...labels.map((label) => member(label, 'up-to-date', 'up to date')),
  ];
  node.control.spread = { members };
  const { stdout } = await run('grove', 'rollout');
  const rows = stdout.split('\n').flatMap((line) => /^(\S+) +1 /.exec(line)?.[1] ?? []);
  expect(rows).toEqual(['clinic-1', 'Clinic-2', 'clinic-10', 'annex']);
  const answer = JSON.parse((await run('--json', 'grove', 'rollout')).stdout);
  expect(answer.members.map(({ label }: { label: string }) => label)).toEqual(['annex', ...labels]);
});

// i[verify ctl.interrupted]
it('an interrupted wait ends with 4 and says that the version is published', async () => {
  behind();
  const interrupt = new AbortController();
  const waiting = ctl(
    ['--data-dir', node.directory, 'grove', 'param', 'set', 'greeting', 'kia ora', '--wait'],
    { signal: interrupt.signal, onStderr: (text) => text.includes('6 of 8') && interrupt.abort() },
  );
  expect(await waiting).toMatchObject({
    exitCode: 4,
    stderr: expect.stringContaining('version 2 is published, and not followed everywhere: Westport.'),
  });
});

// i[verify ctl.wait] i[verify ctl.exit-codes]
it('waiting ends with exit code 4 and names the reachable members that do not follow', async () => {
  behind();
  const waited = await run('grove', 'rollout', '--wait', '--timeout', '0.3');
  expect([waited.exitCode, waited.stdout]).toEqual([
    4,
    expect.stringContaining('Mobile van  1        -     off since'),
  ]);
  expect(waited.stderr).toContain('not followed everywhere: Westport.');
  const set = await run(
    '--json',
    'grove',
    'param',
    'set',
    'greeting',
    'kia ora',
    '--wait',
    '--timeout',
    '0.3',
  );
  expect(set.exitCode).toBe(4);
  expect(JSON.parse(set.stdout)).toMatchObject({ seq: 2, rollout: { is_through: false } });
  expect(JSON.parse(set.stderr)).toMatchObject({
    error: { code: 'not_followed', details: { members: ['Westport'] } },
  });
});

// i[verify ctl.wait]
it('waiting ends with exit code 0 as soon as every reachable member follows, and says so once', async () => {
  behind();
  const waiting = run('grove', 'param', 'set', 'greeting', 'kia ora', '--wait');
  await expect.poll(() => node.control.executed.length).toBe(2);
  node.control.spread = { members: [van] };
  const { exitCode, stdout, stderr } = await waiting;
  expect([exitCode, `${stdout}${stderr}`.match(/All is well\./g)]).toEqual([0, ['All is well.']]);
});

// i[verify ctl.wait]
it('every command that publishes params can wait', async () => {
  behind();
  await run('grove', 'param', 'set', 'greeting', 'kia ora');
  const stdin = 'set: { greeting: hello }';
  const applied = await ctl(['--data-dir', node.directory, 'grove', 'apply', '-', '--timeout', '0'], {
    stdin,
  });
  expect([applied.exitCode, applied.stdout]).toEqual([4, expect.stringContaining('6 of 8 members')]);
  for (const words of [
    ['revert', '2'],
    ['param', 'unset', 'greeting'],
  ]) {
    const { exitCode, stdout } = await run('--json', 'grove', ...words, '--wait', '--timeout', '0');
    expect([exitCode, JSON.parse(stdout)]).toMatchObject([4, { rollout: { is_through: false } }]);
  }
});

// i[verify ctl.wait]
it('a member that does not lead says where to wait', async () => {
  const leader = { ...member('head-office', 'up-to-date', 'up to date'), is_leader: true };
  node.control.spread = { is_complete: false, members: [leader] };
  const { exitCode, stderr } = await run('grove', 'rollout', '--wait');
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining('run this on head-office')]);
});

// i[verify grove.standing]
it('lists members with their last known version and the time when they went off', async () => {
  node.control.spread = {
    members: [{ ...van, fingerprint: node.identity.fingerprint, since: '2026-05-07T12:00:00Z' }],
  };
  expect((await run('grove', 'members')).stdout).toMatch(/head-office +1 +off since 19:35/);
});

// i[verify ctl.wait]
it('--all also waits for members that are off', async () => {
  node.control.spread = { members: [van] };
  expect((await run('grove', 'rollout', '--wait', '--timeout', '0')).exitCode).toBe(0);
  expect(await run('grove', 'rollout', '--wait', '--all', '--timeout', '0')).toMatchObject({
    exitCode: 4,
    stderr: expect.stringContaining('not followed everywhere: Mobile van.'),
  });
});

// i[verify ctl.wait]
it('a member that was lost after the awaited version fails the wait, although a later version is through', async () => {
  node.control.spread = { seq: 3, is_through: true, members: [{ ...van, lost: false, lost_after: 2 }] };
  expect(await run('grove', 'param', 'set', 'greeting', 'kia ora', '--timeout', '0')).toMatchObject({
    exitCode: 4,
    stderr: expect.stringContaining('Lost after this version, which is the likely cause: Mobile van.'),
  });
});

// i[verify ctl.wait]
it('an undo ends the wait at once', async () => {
  node.control.spread = { is_through: false, members: [{ ...westport, problems: ['app-rolled-back'] }] };
  expect((await run('grove', 'rollout', '--wait', '--timeout', '3600')).exitCode).toBe(4);
});

// i[verify ctl.wait]
it('without --timeout the wait lasts a minute, and the time that apps of members report', async () => {
  const waiting = { ...member('Westport', 'applying', 'on probation'), takes_seconds: 300 };
  node.control.spread = { is_through: false, members: [waiting] };
  // The clock of the command gains two minutes with each look at the node.
  const looks = vi.spyOn(node.control, 'rollout');
  const realNow = performance.now.bind(performance);
  // The connection to the node reads the same clock, and would end after two minutes of silence.
  const gainedMs = () =>
    new Error().stack?.includes('commands/rollout.ts') ? looks.mock.calls.length * 120_000 : 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => realNow() + gainedMs());
  onTestFinished(() => clock.mockRestore());
  expect([(await run('grove', 'rollout', '--wait')).exitCode, looks.mock.calls.length]).toEqual([4, 3]);
});

function promoted(failing_otherwise: readonly string[]): void {
  const status: TrialStatus = {
    ...{
      id: 1,
      state: 'promoted',
      verdict: 'passed',
      text: 'The trial was promoted.',
      reason: null,
      next: null,
    },
    ...{ started_at: '', bake_secs: 1, bake_left_secs: null, promotes: true, ended_seq: 1 },
    ...{ changes: [], members: [], failing_otherwise },
  };
  vi.spyOn<TrialControl, 'trial'>(node.control, 'trial').mockResolvedValue({ ok: true, value: status });
}

// i[verify ctl.trial-wait]
it.each([[['trial']], [['trial', 'promote']]])(
  '`grove %s --wait` only warns of a member that fails in apps which the promotion did not concern',
  async (words) => {
    behind();
    promoted(['Westport']);
    const { exitCode, stdout } = await run('--json', 'grove', ...words, '--timeout', '0');
    expect([exitCode, JSON.parse(stdout)]).toMatchObject([
      0,
      { warnings: [expect.stringContaining('apps fail on Westport')], rollout: { is_through: false } },
    ]);
    promoted([]);
    expect((await run('grove', ...words, '--timeout', '0')).exitCode).toBe(4);
  },
);

// i[verify ctl.trial-wait]
it('a promotion must reach another member, also when the leader fails in other apps only', async () => {
  node.control.spread = { is_through: false, members: [van, { ...westport, is_leader: true }] };
  promoted(['Westport']);
  expect(await run('grove', 'trial', '--timeout', '0')).toMatchObject({
    exitCode: 4,
    stderr: expect.stringContaining('not followed everywhere: Mobile van.'),
  });
});
