/**
 * Whether a `--wait` is over, and with which outcome. The command line asks the leader, calls `judgeWait`,
 * and prints.
 *
 * It runs in the client, which alone knows the time waited and the options. So it reads only what every
 * leader answers, and takes the states of members as text, because a newer leader may know others.
 */
import {
  appsAwaitingWindow,
  type WaitingMember,
  type WindowWait,
  windowWaits,
} from '../../apps/rules/windows/window-waits.ts';
import { type ChangeProgress, prospectOf } from './change-progress.ts';
import { holdsUpWait } from './member-status.ts';
import { fullPatience, type Patience, patienceAfter, type Wait, type WatchedMember } from './patience.ts';

/** The leader's answers at one moment, for a version. */
export interface VersionPoll<Member> {
  readonly rollout: {
    readonly seq: number | null;
    readonly is_through: boolean;
    readonly members: readonly Member[];
  };
  /** Null when the whole grove is judged. */
  readonly progress: ChangeProgress | null;
}

interface TrialPoll {
  readonly trial: {
    readonly state: string;
    readonly promotes: boolean;
    readonly members: readonly (WaitingMember & { readonly state: string })[];
  };
}

export type WaitEnd =
  | 'done'
  /** Only members with a closed maintenance window are left. */
  | 'windows'
  /** A later version has replaced a value of the change. */
  | 'overtaken'
  /** Nothing more is expected of the awaited members. */
  | 'failed'
  | 'timed-out'
  | 'aborted'
  | 'paused'
  /** The trial has passed or waits for windows, and will not get the promotion that the command asks for. */
  | 'unpromoted';

/** A trial names its members itself, so for a trial the lists of members are empty. */
export interface WaitState<Member> {
  /** Null while the wait goes on. */
  readonly end: WaitEnd | null;
  /** The members that keep the wait from succeeding. */
  readonly awaited: readonly Member[];
  /** Members that are not waited for, because they fail only in apps that the change did not concern. */
  readonly excused: readonly Member[];
  /** Members that the change has not reached, and that are not waited for. */
  readonly away: readonly Member[];
  /** Present when the members that are left only wait for their maintenance windows. */
  readonly windows?: readonly WindowWait[] | undefined;
  readonly patience: Patience;
}

const begun: WaitState<never> = { end: null, awaited: [], excused: [], away: [], patience: fullPatience };

/** `before`: the result for the previous poll of this wait. */
export function judgeWait<Member extends WatchedMember>(
  wait: Wait,
  poll: VersionPoll<Member> | TrialPoll,
  waitedMs: number,
  before: WaitState<Member> = begun,
): WaitState<Member> {
  if ('trial' in poll) return judgeTrialWait(wait, poll, waitedMs);
  const { progress } = poll;
  const { isDone, awaited, excused = [], away = [] } = sortMembers(wait, poll);
  const prospect =
    progress !== null && wait.all !== true
      ? progress
      : {
          ...prospectOf(awaited.map((member) => member.outcome ?? { is: 'busy' })),
          awaited: awaited.map(({ fingerprint }) => fingerprint),
        };
  const times = new Map(prospect.awaited.map((fp, index) => [fp, prospect.windows_open_at?.[index]]));
  const windows = windowWaits(
    awaited.map(({ label, fingerprint, troubles = [] }) => ({
      label,
      fingerprint,
      window_opens_at: times.get(fingerprint),
      waiting_apps: progress?.waiting_apps?.[fingerprint] ?? appsAwaitingWindow(troubles),
    })),
  );
  const patience = patienceAfter(before.patience, wait, { awaited, prospect, waitedMs });
  const state = { awaited, excused, away, windows, patience };
  if (isDone) return { ...state, end: 'done' };
  if (progress?.state === 'overtaken') return { ...state, end: 'overtaken' };
  return { ...state, end: windows ? 'windows' : patience.end };
}

/** There is no default time-out, because the leader bounds every wait of a trial and then pauses it. */
function judgeTrialWait(
  { timeout = Number.POSITIVE_INFINITY, promote }: Wait,
  { trial: { state, promotes, members } }: TrialPoll,
  waitedMs: number,
): WaitState<never> {
  const isUnpromoted = promote === true && !promotes;
  if (state === 'promoted') return { ...begun, end: 'done' };
  if (state === 'aborted' || state === 'paused') return { ...begun, end: state };
  if (state === 'passed' && !promotes) return { ...begun, end: isUnpromoted ? 'unpromoted' : 'done' };
  const windows = windowWaits(members.filter((one) => !['confirmed', 'no-evidence'].includes(one.state)));
  if (windows) return { ...begun, windows, end: isUnpromoted ? 'unpromoted' : 'windows' };
  return { ...begun, end: waitedMs >= timeout * 1_000 ? 'timed-out' : null };
}

function sortMembers<Member extends WatchedMember>(
  { seq = 0, all, absent }: Wait,
  { rollout, progress }: VersionPoll<Member>,
) {
  const holdsUp = ({ state, lost_after: lostAfterSeq = null }: Member, isForAll = false) =>
    holdsUpWait({ state, lostAfterSeq }, { seq, all: isForAll });
  const holding = rollout.members.filter((member) => holdsUp(member, all));
  // Until one member confirms the version, every joined member holds up the wait.
  const ofGrove =
    holding.length > 0 || rollout.is_through ? holding : rollout.members.filter((one) => holdsUp(one, true));
  const isGroveDone = rollout.is_through && (rollout.seq ?? 0) >= seq && ofGrove.length === 0;
  if (progress === null || (all && !isGroveDone)) return { isDone: isGroveDone, awaited: ofGrove };

  const named = (fingerprints: readonly string[]) => {
    const listed = new Set(fingerprints);
    return rollout.members.filter(({ fingerprint }) => listed.has(fingerprint));
  };
  // A member that has been back meanwhile is awaited again.
  const isStillAbsent = (one: Member) => absent?.get(one.fingerprint)?.seq === one.seq && !holdsUp(one);
  const unawaited = named(progress.awaited).filter(isStillAbsent);
  const awaited = named(progress.awaited).filter((member) => !isStillAbsent(member));
  const areOnlyAbsentLeft = progress.state === 'waiting' && awaited.length === 0 && unawaited.length > 0;
  return {
    isDone: progress.state === 'confirmed' || areOnlyAbsentLeft,
    awaited,
    excused: named(progress.failing_otherwise),
    away: [...named(progress.away), ...unawaited],
  };
}
