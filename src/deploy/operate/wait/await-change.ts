/**
 * The wait for a change: `--wait` of the command line, and `wait` of a client and of a node. It asks the
 * leader until `judgeWait` says that the wait is over. It prints nothing: a command shows the progress
 * through its `WaitWatcher`.
 */
import type { AnswerOf, RequestOf } from '../../../daemon/methods/index.ts';
import { OperatorError } from '../../../node/operator/operator-error.ts';
import { pause } from '../../../node/operator/pause.ts';
import { isName, refusalOf } from '../../../node/protocol/index.ts';
import { ownTimeZone } from '../../../support/text/index.ts';
import type { ChangeProgress } from '../../rollouts/rules/change-progress.ts';
import type { Wait } from '../../rollouts/rules/patience.ts';
import { judgeWait } from '../../rollouts/rules/wait-end.ts';
import type { AskedValue } from '../contract/publish-results.ts';
import type {
  EndedRollout,
  EndedTrial,
  EndedWait,
  RolloutAnswer,
  TrialAnswer,
  WaitFailure,
} from '../contract/wait-types.ts';
import { safe } from '../words/safe-text.ts';
import { type AskedLeader, askUntil, LateAnswerError, pollPauseMs } from './ask-leader.ts';
import { leftOutFailure, noVerdict, rolloutFailure, trialFailure, unfinishedTrial } from './wait-failures.ts';

/** What a wait reads of an answer. A version in the history has the same fields. */
export type AwaitedAnswer = Pick<Applied, 'seq'> &
  Partial<Pick<Applied, 'changes' | 'trial' | 'first_values_seq' | 'left_out'>> & {
    readonly retry?: unknown;
  };
type Applied = AnswerOf<'/grove/params/apply'>;
type AwaitedChange = RequestOf<'/grove/rollout/change'>;

export interface WaitOptions extends Omit<Wait, 'seq'> {
  readonly wait?: true;
  /** The values that the request sets. They are judged when it had nothing to publish. */
  readonly values?: AwaitedChange['values'];
  /**
   * The request removes the values that it does not name, so with nothing to publish it repeats earlier
   * removals.
   */
  readonly prune?: boolean | undefined;
}

/**
 * With `change` the leader judges that change, and without it the whole grove. A `seq` of 0 means the newest
 * version.
 */
interface AwaitedVersion {
  readonly seq: number;
  readonly change: AwaitedChange | null;
  /** What the version asks of members, if it changes no value. */
  readonly request?: string | undefined;
}

export interface WaitTarget {
  readonly version?: AwaitedVersion | undefined;
  readonly trial?: number | undefined;
  /** In place of the two: the number of a version, whose change the leader reads from its history. */
  readonly numbered?: number | undefined;
}

export interface WaitWatcher {
  /** Before each pause. */
  rolloutGoesOn?(state: EndedRollout, leftMs: number): Promise<void>;
  trialBegins?(version: EndedRollout | null): void;
  trialGoesOn?(trial: TrialAnswer): void;
  trialEnded?(ended: EndedTrial): Promise<void>;
  /** The watcher shows why a trial has ended, so the failure does not repeat that. */
  readonly showsReason?: boolean;
}

/** Waits for the version, then for the verdict of the trial, and after a promotion for its rollout. */
export async function awaitChange(
  leader: AskedLeader,
  target: WaitTarget,
  options: WaitOptions,
  watcher: WaitWatcher = {},
): Promise<EndedWait> {
  if (target.numbered !== undefined) return awaitNumbered(leader, target.numbered, options, watcher);
  const optionsNow = countingDown(options);
  let version = target.version ? await awaitRollout(leader, target.version, options, watcher) : null;
  if (version?.end === 'done' && options.prune && target.version?.change?.values) {
    const { seq } = version;
    const values = await askFirst(leader, seq, optionsNow(), removedAmong(leader, troubledValues(version)));
    if (values.length > 0)
      version = await awaitRollout(leader, { seq, change: { seq, values } }, optionsNow(), watcher);
  }
  const ofVersion = rolloutFailure(version, target.version?.request);
  if (target.trial === undefined || (ofVersion !== null && !version?.windows))
    return { version, tried: null, promotion: null, failure: ofVersion };
  watcher.trialBegins?.(version);
  const tried = await awaitTrial(leader, target.trial, optionsNow(), watcher);
  await watcher.trialEnded?.(tried);
  const seq = tried.trial.ended_seq ?? 0;
  const isPromoted = tried.trial.state === 'promoted';
  const promotion = isPromoted
    ? await awaitRollout(leader, { seq, change: { seq } }, optionsNow(), watcher)
    : null;
  return { version, tried, promotion, failure: tried.failure ?? rolloutFailure(promotion) ?? ofVersion };
}

/**
 * Runs `awaitChange`, then handles the rest of the answer to a params file: members' first own values, and
 * values that were left out.
 */
export async function awaitAnswer(
  leader: AskedLeader,
  answer: AwaitedAnswer,
  target: WaitTarget,
  options: WaitOptions,
  watcher: WaitWatcher = {},
): Promise<EndedWait> {
  const optionsNow = countingDown({ ...options, values: undefined });
  const ended = await awaitChange(leader, target, options, watcher);
  const { failure } = ended;
  if (failure !== null && failure.code !== 'awaits_window') return ended;
  const first = answer.first_values_seq;
  const ofFirst = first === undefined ? null : await awaitEarlier(leader, first, optionsNow(), watcher);
  const isOnlyWindows = ofFirst === null || ofFirst.code === 'awaits_window';
  return { ...ended, failure: isOnlyWindows ? leftOutFailure(answer, ofFirst ?? failure) : ofFirst };
}

/**
 * Rebuilds the answer to that version from the history. If later requests got the same number, the verdict
 * covers them too.
 */
async function awaitNumbered(
  leader: AskedLeader,
  seq: number,
  options: WaitOptions,
  watcher: WaitWatcher,
): Promise<EndedWait> {
  const optionsNow = countingDown(options);
  const { answered, ...entry } = await askFirst(leader, seq, options, () => askVersion(leader, seq));
  const { values, repeated, ...noted } = answered ?? {};
  const answer = { ...entry, ...noted };
  const target = targetOf(answer, { ...options, values }, trialIn(entry) ?? answer.trial);
  const ended = await awaitAnswer(leader, answer, target, optionsNow(), watcher);
  // A leader that does not know those requests has to assume that they repeated every value with which a
  // member has trouble.
  const troubled = troubledValues(ended.promotion ?? ended.version);
  const more = answered === undefined && troubled.length > 0 ? troubled : repeated;
  if (ended.failure !== null || more === undefined) return ended;
  const version = { seq, change: more === 'all' ? null : { seq, values: more } };
  // The command line prunes a flat file by itself, so the leader cannot tell which requests prune.
  const again = await awaitChange(leader, { version }, { ...optionsNow(), prune: true }, watcher);
  return again.failure === null ? ended : again;
}

const troubledValuesMax = 32;

/** The params that members name in their troubles, each with one such member. */
function troubledValues(ended: EndedRollout | null): readonly AskedValue[] {
  const values = (ended?.rollout.members ?? []).flatMap(({ fingerprint: on, troubles = [] }) =>
    troubles.flatMap(({ params = [] }) => params.filter(isName).map((name) => ({ name, on }))),
  );
  return [...new Map(values.map((value) => [value.name, value])).values()].slice(0, troubledValuesMax);
}

/** Asks which of these params a version has unset. Secrets are never pruned, and have no `old_value`. */
function removedAmong({ request }: AskedLeader, values: readonly AskedValue[]) {
  return async () => {
    const removed: AskedValue[] = [];
    for (const value of values) {
      const changes = (await request('/grove/history', { name: value.name })).flatMap((one) => one.changes);
      if (changes.some((one) => one.change === 'param-unset' && !one.tried && one.old_value !== null))
        removed.push(value);
    }
    return removed;
  };
}

async function askVersion({ request, errorOf }: AskedLeader, seq: number) {
  const listed = await request('/grove/history', { limit: 1, before_seq: seq + 1 });
  const entry = listed.find((one) => one.seq === seq && one.set_aside_by === undefined);
  if (entry !== undefined) return entry;
  // The node may be a member that is just behind. Ask for the right error: a member refuses and names its
  // leader, and a leader answers `not_found`.
  await request('/grove/rollout/change', { seq });
  throw errorOf({ code: 'operation_in_progress', message: `version ${seq} has only just been stored` });
}

/**
 * The trial that the version starts, advances or promotes. An abort leaves no trial to wait for, even if it
 * resumes a displaced trial.
 */
function trialIn({ changes = [] }: AwaitedAnswer): number | undefined {
  const steps = changes.filter((one) => 'trial' in one);
  const stepOf = (change: string) => steps.find((one) => one.change === change);
  const own = stepOf('trial-started') ?? stepOf('trial-promoted');
  return (own ?? (stepOf('trial-aborted') ? undefined : steps[0]))?.trial;
}

/**
 * The first answer of a wait for a published version. Throws if no answer comes, because the wait then has
 * nothing to judge.
 */
async function askFirst<Answer>(
  leader: AskedLeader,
  seq: number,
  { timeout }: Wait,
  ask: () => Promise<Answer>,
) {
  const first = await askLeader(leader, seq, performance.now() + (timeout ?? Infinity) * 1_000, ask);
  if (!(first instanceof OperatorError)) return first;
  if (!leader.signal?.aborted) throw leader.errorOf(noVerdict(seq, first));
  const message = `the wait for version ${seq} was interrupted. See \`seedling-ctl rollout\``;
  throw leader.errorOf({ code: 'not_followed', message, details: { seq } });
}

/**
 * A version that the leader lacks is a verdict, and wrong usage is found before any question. Any other
 * refusal leaves the wait without one.
 */
function askLeader<Answer>(leader: AskedLeader, seq: number, latest: number, ask: () => Promise<Answer>) {
  return askUntil(leader, latest, ask).catch((error: OperatorError | WaitFailure) => {
    const code = error instanceof OperatorError ? error.failure : error.code;
    throw [undefined, 'not_found', 'usage'].includes(code) ? error : leader.errorOf(noVerdict(seq, error));
  });
}

/**
 * What a publish has to wait for. A file can have a trial's values and publish others too: then both are
 * awaited.
 */
export function targetOf(answer: AwaitedAnswer, options: WaitOptions, trial: number | undefined): WaitTarget {
  if (trial !== undefined && !isBesideTrial(answer)) return { trial };
  const request = options.all === true ? undefined : requestIn(answer);
  return { version: { seq: answer.seq, change: changeOf(answer, options), request }, trial };
}

/**
 * A version before the trial is judged last, because its apps may need the tried values. Where those replaced
 * a value, the trial has judged its members.
 */
export async function awaitEarlier(
  leader: AskedLeader,
  seq: number,
  options: WaitOptions,
  watcher: WaitWatcher = {},
): Promise<WaitFailure | null> {
  const ended = await awaitRollout(
    leader,
    { seq, change: { seq, values: options.values } },
    options,
    watcher,
  );
  return ended.end === 'overtaken' ? null : rolloutFailure(ended);
}

/** The options with what is left of `timeout`, which bounds all waits for a change together. */
export function countingDown<Options extends WaitOptions>(options: Options): () => Options {
  const { timeout } = options;
  if (timeout === undefined) return () => options;
  const began = performance.now();
  return () => ({ ...options, timeout: Math.max(0, timeout - (performance.now() - began) / 1_000) });
}

/** The version has changes, and is no step of a trial. `apply` awaits first own values by itself. */
function isBesideTrial({ seq, changes = [], first_values_seq }: AwaitedAnswer): boolean {
  return (
    seq !== first_values_seq &&
    changes.length > 0 &&
    !changes.some(({ change }) => change.startsWith('trial-'))
  );
}

function requestIn(answer: object): string | undefined {
  return ['restart', 'resume'].find((request) => request in answer);
}

function changeOf(answer: AwaitedAnswer, { values }: WaitOptions): AwaitedChange | null {
  const { seq, changes = [], retry } = answer;
  if (requestIn(answer) !== undefined) return { seq };
  if (retry === undefined ? changes.length > 0 : values === undefined) return { seq };
  return values === undefined ? null : { seq, values: values.map(({ name, on }) => ({ name, on })) };
}

/** Ends when the members follow the version or a newer one, an app has undone it, or the time is over. */
async function awaitRollout(
  leader: AskedLeader,
  { seq, change }: AwaitedVersion,
  options: WaitOptions,
  watcher: WaitWatcher,
): Promise<EndedRollout> {
  const began = performance.now();
  const ask = () => pollLeader(leader, change);
  // Only a node that has published the version is known to exist.
  let poll = await (seq === 0 ? ask() : askFirst(leader, seq, options, ask));
  let state: EndedRollout | undefined;
  const wait = { ...options, seq: seq === 0 ? (poll.rollout.seq ?? 0) : seq };
  for (;;) {
    const waitedMs = performance.now() - began;
    state = { ...poll, ...judgeWait(wait, poll, waitedMs, state), seq: wait.seq };
    if (state.end !== null || leader.signal?.aborted) return state;
    const { endsMs } = state.patience;
    await watcher.rolloutGoesOn?.(state, endsMs - waitedMs);
    await pause(pollPauseMs(waitedMs, endsMs - waitedMs), leader.signal);
    const next = await askLeader(leader, wait.seq, began + endsMs, ask);
    const isTimeOver = next instanceof LateAnswerError && performance.now() - began >= endsMs;
    // After the signal or the time-out, the wait ends with the reports that it has.
    if (!(next instanceof OperatorError)) poll = next;
    else if (!leader.signal?.aborted && !isTimeOver) throw leader.errorOf(noVerdict(wait.seq, next));
  }
}

async function pollLeader(leader: AskedLeader, change: AwaitedChange | null) {
  // Request the rollout last, so that the printed state is no older than `progress`.
  const progress = change === null ? null : await leader.request('/grove/rollout/change', change);
  const rollout = await askRollout(leader, progress);
  if (!rollout.is_member || !rollout.is_complete) throw leader.errorOf(notHere(rollout));
  return { rollout, progress };
}

/** `progress`: the leader names the failures of that change first. */
export function askRollout(
  { request }: Pick<AskedLeader, 'request'>,
  progress: ChangeProgress | null = null,
): Promise<RolloutAnswer> {
  return request('/grove/rollout', {
    time_zone: ownTimeZone(Date.now()),
    ...(progress?.failed_params && { failed_params: [...progress.failed_params] }),
  });
}

/** A member knows only the reports that it relayed to the leader. */
function notHere({ is_member, members }: RolloutAnswer): WaitFailure {
  if (!is_member) return refusalOf('no-grove').reason;
  const leader = members.find((member) => member.is_leader)?.label;
  const message = `only the leader hears from every member: run this on ${safe(leader ?? 'the leader')}`;
  return { code: 'requirements_invalid', message };
}

/** Ends with the verdict of the trial, and does not wait for the rollout of its promotion. */
export async function awaitTrial(
  leader: AskedLeader,
  id: number,
  wait: Wait,
  watcher: WaitWatcher,
): Promise<EndedTrial> {
  const began = performance.now();
  const deadline = began + (wait.timeout ?? Infinity) * 1_000;
  let seen: TrialAnswer | undefined;
  const cutShort = (why: string): EndedTrial => {
    const failure = unfinishedTrial(id, why, seen);
    if (seen === undefined) throw leader.errorOf(failure);
    return { trial: seen, end: null, failure };
  };
  const ask = async () => {
    const newest = await leader.request('/grove/trial');
    const answer = newest.trial?.id === id ? newest : await leader.request('/grove/trial', { id });
    // A takeover may have lost the version that began the trial.
    if (answer.trial?.id !== id) await askVersion(leader, id);
    return answer;
  };
  for (;;) {
    const answer = await askLeader(leader, id, deadline, ask);
    if (leader.signal?.aborted) return cutShort(`the wait was interrupted, and trial ${id} goes on`);
    if (answer instanceof OperatorError && seen === undefined) throw leader.errorOf(noVerdict(id, answer));
    if (answer instanceof OperatorError)
      return cutShort(
        `the leader stopped answering during trial ${id}: ${answer.message}. The trial goes on after a restart, and a takeover pauses it`,
      );
    const { trial } = answer;
    if (trial?.id !== id)
      return cutShort(`trial ${id} is no longer the newest: \`history\` shows how it ended`);
    seen = trial;
    const now = performance.now();
    const state = judgeWait(wait, { trial }, now - began);
    const { end } = state;
    if (end === null || end === 'timed-out') watcher.trialGoesOn?.(trial);
    if (end !== null)
      return { trial, end, failure: trialFailure(trial, state, now - began, watcher.showsReason) };
    await pause(pollPauseMs(now - began, deadline - now), leader.signal);
  }
}
