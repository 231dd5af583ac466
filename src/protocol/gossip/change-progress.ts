/**
 * Whether one change has landed: the rule behind the `--wait` of a command that publishes.
 *
 * "Every member is up to date" answers another question. Members confirm a version that changes nothing for them, so it can be
 * true while the only site with the new value is off, or after a colleague has put the old value back. And it is false while some
 * app fails with a param that the change never touched.
 *
 * So a change is taken apart into its values, each a param on a level with the members that get it. Only those members are waited
 * for, and only their apps that follow those params count.
 *
 * What must always hold: a change is confirmed only while each of its values is in force and a member that gets the value has
 * confirmed it. If any of those members is known to follow the param, the confirmation has to come from one that follows it.
 */
import { changedNames, likenessIn, readableValues } from '../levels/member-values.ts';
import { placeKey } from '../levels/places.ts';
import type { Payload, Place, Version } from '../types.ts';
import type { JudgedMember } from './grove-verdicts.ts';
import { holdsUpWait } from './member-standing.ts';
import { detailsOf, failsApartFrom, listsName } from './report-details.ts';

export interface AwaitedChange {
  readonly before: Payload;
  readonly after: Payload;
  /**
   * A command found these values as it wanted them in `payload`, and published nothing. It is judged by the last change of one of
   * them, so that repeating a command does not turn its failure into a success.
   */
  readonly repeated?: { readonly payload: Payload; readonly places: readonly Place[] };
}

export interface GroveNow {
  readonly payload: Payload;
  readonly hash: string;
  readonly members: readonly JudgedMember[];
  /** An earlier version of this leader's history; null for any other. Slow, and asked only about members that are away. */
  payloadOf(version: Version): Payload | null;
}

/** Members are named by their fingerprints. */
export interface ChangeProgress {
  /** `rolled-back`: every awaited member has undone the values, and does not try them again. */
  readonly state: 'waiting' | 'confirmed' | 'overtaken' | 'rolled-back';
  /** The members that keep the change from being confirmed. */
  readonly awaited: readonly string[];
  /** Members that get a value, do not have it yet, and are not waited for. */
  readonly away: readonly string[];
  /** Members that fail only in ways that have nothing to do with the change. */
  readonly failing_otherwise: readonly string[];
  /** Params whose new value a later version has replaced. */
  readonly overtaken: readonly string[];
}

/** What the change means for one member. Members with the same levels have the same object. */
interface Share {
  /** The params that the member is judged by, without those that a later version has changed for it. */
  readonly names: readonly string[];
  /** The values that the change gave it or took from it. */
  readonly changed: readonly Place[];
}

interface Receiver extends JudgedMember, Share {}

interface ChangedValue {
  readonly name: string;
  readonly receivers: Receiver[];
  /** Members to which a later version has given another value. */
  readonly former: JudgedMember[];
}

// g[impl report.change]
export function judgeChange(change: AwaitedChange, now: GroveNow): ChangeProgress {
  const shareOf = sharesIn(change, now.payload);
  const present = new Map(now.members.map((member) => [member.fp, member]));
  const values = new Map<string, ChangedValue>();
  const everybody: Receiver[] = [];
  for (const { fp } of (change.repeated?.payload ?? change.after).members) {
    const [share, member] = [shareOf(fp), present.get(fp)];
    const receiver = member && { ...member, ...share };
    if (receiver !== undefined) everybody.push(receiver);
    for (const place of share.changed) {
      const value = values.get(placeKey(place)) ?? { name: place.name, receivers: [], former: [] };
      values.set(placeKey(place), value);
      if (receiver?.names.includes(place.name)) value.receivers.push(receiver);
      else if (member !== undefined) value.former.push(member);
    }
  }

  const { seq } = change.after;
  const confirms = once((member: Receiver) => hasConfirmed(member, seq, now));
  const receivers = everybody.filter(({ names }) => names.length > 0);
  // A version that changes nobody's values has only to arrive.
  const concerned = receivers.length === 0 ? everybody : receivers;
  const isFollowed = concerned.some((member) => follows(member, member.names) === true);
  const holding = concerned.filter((member) => holdsUp(member, seq, isFollowed) && !confirms(member));
  const wanted = values.size === 0 ? [{ name: '', receivers: concerned }] : [...values.values()];
  const unproven = wanted
    .flatMap(({ name, receivers }) =>
      witnessesOf(name, receivers, now.payload.leader_fp).filter((some) => !some.some(confirms)),
    )
    .flat();
  const awaited = new Set((holding.length > 0 ? holding : unproven).map(({ fp }) => fp));
  const overtaken = [...values.values()].filter(isOvertaken).map(({ name }) => name);
  const unconfirmed = holding.length > 0 && holding.every(hasRolledBack) ? 'rolled-back' : 'waiting';
  const others = (members: readonly JudgedMember[]) =>
    members.flatMap(({ fp }) => (awaited.has(fp) ? [] : [fp]));
  return {
    state: overtaken.length > 0 ? 'overtaken' : awaited.size > 0 ? unconfirmed : 'confirmed',
    awaited: [...awaited],
    away: others(
      receivers.filter(
        ({ changed, verdict, evidence }) =>
          changed.length > 0 && awayStates.includes(verdict.state) && (evidence.heard?.report.seq ?? 0) < seq,
      ),
    ),
    failing_otherwise: others(now.members.filter(({ verdict }) => verdict.state === 'failing')),
    overtaken: [...new Set(overtaken)],
  };
}

const awayStates: readonly string[] = ['off', 'silent', 'behind'];

function sharesIn(
  { before, after, repeated }: AwaitedChange,
  current: Payload,
): (fingerprint: string) => Share {
  const meant = repeated?.payload ?? after;
  const places = new Set(repeated?.places.map(placeKey));
  const { trial, ...beforeTrial } = before;
  // A promotion changes nothing for the members of the trial, and yet they are the first that ran its values.
  const starts = trial === undefined || trial.id === after.trial?.id ? [before] : [before, beforeTrial];

  function shareOf(fp: string): Share {
    const values = readableValues(meant, fp);
    const changed = [...new Set(starts.flatMap((start) => changedNames(start, after, fp)))].map(
      (name) => values.get(name) ?? { name },
    );
    const isMeant = (place: Place) => repeated === undefined || places.has(placeKey(place));
    const judged = repeated === undefined ? changed : [...values.values()].filter(isMeant);
    const later = new Set(changedNames(meant, current, fp));
    return {
      names: judged.flatMap(({ name }) => (later.has(name) ? [] : [name])),
      changed: changed.filter(isMeant),
    };
  }

  const likenesses = [...new Set([before, after, meant, current])].map(likenessIn);
  const shares = new Map<string, Share>();
  return (fp) => {
    const likeness = likenesses.map((likenessOf) => likenessOf(fp)).join();
    const share = shares.get(likeness) ?? shareOf(fp);
    shares.set(likeness, share);
    return share;
  };
}

/** Later versions have taken the value from all of its members, or from all that follow it. */
function isOvertaken({ name, receivers, former }: ChangedValue): boolean {
  const isFollower = (member: JudgedMember) => follows(member, [name]) === true;
  return receivers.length === 0 || (former.some(isFollower) && !receivers.some(isFollower));
}

/** Where apps follow the change, a member without such an app is given a moment to store the version, and no more. */
function holdsUp(member: Receiver, seq: number, isFollowed: boolean): boolean {
  const { state, lostAfter } = member.verdict;
  if (isFollowed && awayStates.includes(state) && follows(member, member.names) === false) return false;
  return holdsUpWait({ state, lostAfterSeq: lostAfter?.seq ?? null }, { seq, all: false });
}

/** One member of each list has to confirm the value: one whose app runs it, and one that shows that the version has left the leader. */
function witnessesOf(
  name: string,
  receivers: readonly Receiver[],
  leader: string,
): readonly (readonly Receiver[])[] {
  const joined = receivers.filter(({ fp, verdict }) => fp !== leader && verdict.state !== 'invited');
  const reached = joined.length > 0 ? joined : receivers;
  if (!receivers.some((member) => follows(member, [name]) === true)) return [reached];
  return [
    reached,
    receivers.filter((member) => member.verdict.state !== 'invited' && follows(member, [name]) !== false),
  ];
}

/** Null when the member has not said. */
function follows({ evidence: { heard } }: JudgedMember, names: readonly string[]): boolean | null {
  if (heard === null) return null;
  const details = detailsOf(heard.report);
  return names.some((name) => listsName(details.follows, name)) || (details.hasAllFollows ? false : null);
}

/** The member's last word is that it has these values, and that no app which follows one of them fails or waits. */
function hasConfirmed({ fp, names, verdict, evidence }: Receiver, seq: number, now: GroveNow): boolean {
  if (verdict.hasConfirmed) return true;
  const report = evidence.heard?.report;
  // Every other cause is a doubt about the report itself, such as a copied key or a program that does not understand the version.
  const isDoubted = verdict.cause !== null && verdict.cause !== 'cut-off';
  if (report === undefined || report.seq < seq || isDoubted || evidence.lacksKey) return false;
  const { features, waitingFollows } = detailsOf(report);
  if (features === null || report.problems.some((code) => blindingProblems.includes(code))) return false;
  const fails = report.apps.failing > 0 || report.problems.includes('file-differs');
  if (fails && !failsApartFrom(report, names)) return false;
  if (
    report.apps.waiting > 0 &&
    names.some((name) => waitingFollows === undefined || listsName(waitingFollows, name))
  )
    return false;
  if (report.hash === now.hash) return true;
  const held = awayStates.includes(verdict.state) ? now.payloadOf(report) : null;
  return held !== null && !changedNames(held, now.payload, fp).some((name) => names.includes(name));
}

function hasRolledBack({ names, verdict, evidence: { heard } }: Receiver): boolean {
  if (heard === null || verdict.state !== 'failing') return false;
  return detailsOf(heard.report).troubles.some(
    ({ code, params = [] }) => code === 'app-rolled-back' && params.some((name) => names.includes(name)),
  );
}

/** With these problems a member cannot say how its apps stand. */
const blindingProblems: readonly string[] = ['upgrade-needed', 'store-unreadable'];

function once<Key, Result>(compute: (key: Key) => Result): (key: Key) => Result {
  const results = new Map<Key, Result>();
  return (key) => {
    const result = results.get(key) ?? compute(key);
    results.set(key, result);
    return result;
  };
}
