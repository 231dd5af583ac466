/** When a wait ends and how, from the leader's answers and the time waited. */
import { expect, it } from 'vitest';
import type { Wait, WatchedMember } from '../../../src/deploy/rollouts/rules/patience.ts';
import {
  judgeWait,
  type VersionPoll,
  type WaitEnd,
  type WaitState,
} from '../../../src/deploy/rollouts/rules/wait-end.ts';
import type { ChangeProgress, TrialMember } from '../../../src/deploy/rules.ts';

type Poll = VersionPoll<WatchedMember>;
type Fields = Partial<WatchedMember>;

const opens = '2026-05-07T19:00:00+00:00';
const site = { fingerprint: 'a', label: 'site', state: 'applying', seq: 2, apps: null };

function grove(fields: Fields, is_through = false, seq = 2): Poll {
  return { rollout: { seq, is_through, members: [{ ...site, ...fields }] }, progress: null };
}

function change(progress: Partial<ChangeProgress>, fields: Fields = {}): Poll {
  const lists = { awaited: ['a'], away: [], failing_otherwise: [], overtaken: [] };
  return { ...grove(fields), progress: { state: 'waiting', ...lists, ...progress } };
}

const confirmed = { state: 'confirmed', awaited: [] } as const;
const off = { state: 'off', seq: 1 };
const absent = new Map([['a', off]]);
const stuck = change({ is_stuck: true });
const fetching = change({ is_fetching: true });
const check = (count: number) =>
  change({}, { troubles: [{ app: 'shop', code: 'app-failing', step: 'check', count }] });
const prepare = (count: number) =>
  change({}, { troubles: [{ app: 'shop', code: 'app-failing', step: 'prepare', exit: 79, count }] });
const undone = (count: number, waiting = 0) =>
  change(
    { state: 'rolled-back' },
    { apps: { waiting }, troubles: [{ app: 'shop', code: 'app-rolled-back', count }] },
  );

/** The polls of a row are keyed by the seconds waited. Only the last poll may end the wait. */
const versions: readonly (readonly [string, WaitEnd | null, Wait, Record<number, Poll>])[] = [
  ['an up-to-date grove', 'done', {}, { 0: grove({ state: 'up-to-date' }, true) }],
  ['a grove at an older version', null, {}, { 0: grove({ state: 'up-to-date' }, true, 1) }],
  ['a member that was off before', 'done', {}, { 0: grove(off, true) }],
  ['that member with --all', null, { all: true }, { 0: grove(off, true) }],
  ['a member lost after the version', null, {}, { 0: grove({ ...off, lost_after: 2 }, true) }],
  ['a closed window', 'windows', {}, { 0: grove({ outcome: { is: 'waiting', until: opens } }) }],
  ['a change that is confirmed too late', 'done', {}, { 99: change(confirmed) }],
  ['a confirmed change with --all', null, { all: true }, { 0: change(confirmed) }],
  ['a replaced value', 'overtaken', {}, { 0: change({ state: 'overtaken', windows_open_at: [opens] }) }],
  ['a change behind a window', 'windows', {}, { 99: change({ windows_open_at: [opens] }) }],
  ['an accepted absence', 'done', { absent }, { 0: change({}, off) }],
  ['an absent member that was back', null, { absent }, { 0: change({}, { ...off, seq: 2 }) }],
  ['a slow member', 'timed-out', {}, { 59: change({}), 60: change({}) }],
  ['a slow app', 'timed-out', {}, { 0: change({}, { takes_seconds: 30 }), 89: change({}), 90: change({}) }],
  ['a minute without files', 'timed-out', {}, { 500: fetching, 559: change({}), 560: change({}) }],
  ['arriving files with --timeout', 'timed-out', { timeout: 9 }, { 8: fetching, 9: fetching }],
  ['an undone change', 'failed', {}, { 0: change({ state: 'rolled-back' }) }],
  ['a stuck member', 'failed', {}, { 4: stuck, 5: stuck }],
  ['a stuck member with --timeout', null, { timeout: 60 }, { 4: stuck, 59: stuck }],
  ['a new app that fails once more', 'failed', {}, { 0: undone(1), 1: undone(1), 2: undone(2) }],
  ['that app while another one starts', null, {}, { 0: undone(1), 1: undone(1, 1), 2: undone(2) }],
  [
    'a failing check at a terminal',
    'failed',
    { isAtTerminal: true },
    { 0: check(1), 8: check(2), 9: check(2) },
  ],
  ['an old failure of a check', null, { isAtTerminal: true }, { 0: check(1), 20: check(1) }],
  ['a failing check in a script', null, {}, { 0: check(1), 20: check(4) }],
  ['a prepare that exits with 79', 'failed', {}, { 0: prepare(1), 9: prepare(2) }],
];

it.for(versions)('for %s, the end of the wait is %s', ([, end, wait, polls]) => {
  let state: WaitState<WatchedMember> | undefined;
  for (const [seconds, poll] of Object.entries(polls)) {
    expect(state?.end ?? null).toBeNull();
    const [before, copy] = [state, structuredClone(state)];
    state = judgeWait({ seq: 2, ...wait }, poll, Number(seconds) * 1_000, before);
    expect(before).toEqual(copy);
  }
  expect(state?.end).toBe(end);
});

it('names the members that are awaited, excused and away', () => {
  const members = [...'abcd'].map((label) => ({
    ...site,
    ...(label === 'a' && off),
    label,
    fingerprint: label,
  }));
  const { rollout, progress } = change({ awaited: ['a', 'b'], failing_otherwise: ['c'], away: ['d'] });
  const { awaited, excused, away } = judgeWait(
    { seq: 2, absent },
    { rollout: { ...rollout, members }, progress },
    0,
  );
  expect([awaited, excused, away].map((some) => some.map(({ label }) => label).join())).toEqual([
    'b',
    'c',
    'd,a',
  ]);
});

const trials: readonly (readonly [string, WaitEnd | null, Wait, { promotes?: true; isClosed?: true }])[] = [
  ['baking', null, {}, {}],
  ['baking', 'timed-out', { timeout: 3_600 }, {}],
  ['promoted', 'done', { promote: true }, {}],
  ['passed', 'done', {}, {}],
  ['passed', null, {}, { promotes: true }],
  ['passed', 'unpromoted', { promote: true }, {}],
  ['aborted', 'aborted', { timeout: 1 }, {}],
  ['paused', 'paused', {}, { isClosed: true }],
  ['waiting', 'windows', { timeout: 1 }, { isClosed: true }],
  ['waiting', 'windows', { promote: true }, { isClosed: true, promotes: true }],
  ['waiting', 'unpromoted', { promote: true }, { isClosed: true }],
];

it.for(trials)(
  'after an hour, a trial that is %s gives the end %s, with %j and %j',
  ([state, end, wait, facts]) => {
    const members = [
      { fingerprint: 'a', label: 'quick', state: 'confirmed' },
      {
        fingerprint: 'b',
        label: 'slow',
        state: 'waiting',
        ...(facts.isClosed && { window_opens_at: opens }),
      },
    ] as TrialMember[];
    const trial = { state, promotes: facts.promotes === true, members };
    expect(judgeWait(wait, { trial }, 3_600_000).end).toBe(end);
  },
);
