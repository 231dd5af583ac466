/**
 * Reports the progress of the newest version, for `status`, `grove rollout`, `grove members` and the top of the
 * page.
 */
import { reportedApps } from '../../../actors/index.ts';
import type { MemberStanding, Rollout, RolloutSentence } from '../../operator/index.ts';
import {
  formatTimestamp,
  type HeardReport,
  isMesh,
  isSettled,
  judgeStanding,
  linkedWithinMs,
  linkOf,
  lostMembers,
  type MemberFacts,
  type NewestVersion,
  parseTimestamp,
  type RelayState,
} from '../../protocol/index.ts';
import type { Member } from '../../protocol/types.ts';
import { momentText, spanText } from '../../text/index.ts';
import { futurePayload } from '../problems/future-payload.ts';
import type { ControlSources } from './control-sources.ts';
import {
  connectedPeers,
  currentPayload,
  knownAddresses,
  knownLinks,
  knownReports,
  stateOf,
} from './grove-view.ts';
import { adviceHere, describeMember } from './member-words.ts';

/** Largest number of members with a sentence of their own. The others are only counted. */
const sentencesMax = 10;
/** Removed members are listed this long. */
const revokedShownMs = 24 * 60 * 60_000;
const revokedShownMax = 8;
/** The leader is heard every five minutes: after two times nothing, something is wrong. */
const leaderSilentMs = 11 * 60_000;

/** Input for computing the rollout answer. */
interface Scene {
  readonly parts: ControlSources;
  readonly now: number;
  readonly newest: NewestVersion;
  /** The version that this node has. */
  readonly ownSeq: number;
  /** Only the leader receives the reports of every member. */
  readonly leads: boolean;
  readonly reports: RelayState['known'];
  readonly say: (atMs: number) => string;
}

// g[impl report.rollout]
export function rolloutOf(parts: ControlSources, timeZone?: string): Rollout {
  const { standing } = parts.system.supervisor.getSnapshot().context;
  const payload = currentPayload(parts);
  if (standing === null || payload === null) return outside;
  const now = parts.clock.now();
  const { known: reports } = knownReports(parts);
  const leaderSaid = reports.get(standing.leaderFingerprint)?.report.seq ?? 0;
  const seq = Math.max(standing.version.seq, leaderSaid);
  const newest = { seq, publishedMs: parseTimestamp(standing.createdAt) ?? 0 };
  const leads = standing.role === 'leader';
  const ownSeq = standing.version.seq;
  const say = (atMs: number) => momentText(atMs, now, timeZone);
  const scene: Scene = { parts, now, newest, ownSeq, leads, reports, say };
  const current = standMembers(scene, payload.members, standing.leaderFingerprint);
  const members = [...current, ...revokedMembers(scene)];
  return {
    is_member: true,
    sentences: leads ? leaderSentences(current, members) : [ownSentence(scene, standing, current)],
    seq,
    published_at: standing.createdAt,
    is_through: current.every(({ state }) => state !== 'revoked' && isSettled(state)),
    is_complete: leads,
    up_to_date: current.filter(({ state }) => state === 'up-to-date').length,
    members,
  };
}

const outside: Rollout = {
  is_member: false,
  sentences: [
    {
      text: 'This node is in no grove.',
      next: 'run `seedling-ctl grove init` to start one, or `seedling-ctl grove join` with an invitation',
      mood: 'bad',
      fingerprint: null,
    },
  ],
  seq: null,
  published_at: null,
  is_through: false,
  is_complete: false,
  up_to_date: 0,
  members: [],
};

/** States that follow from silence: only the leader can tell, because every member reports to it. */
const uncertain: readonly MemberStanding['state'][] = ['off', 'silent', 'applying', 'invited'];

function standMembers(scene: Scene, members: readonly Member[], leader: string): MemberStanding[] {
  const { parts, reports, newest, now } = scene;
  const links = connectedPeers(parts);
  const spread = knownLinks(parts);
  const book = knownAddresses(parts);
  const lost = lostMembers(heardReports(scene));
  // g[impl report.after-start]
  // Reports from before a start would otherwise count for up to an hour. In a large grove others are linked with the member.
  const expectsLinks = scene.leads && (links.size === 0 || isMesh({ members }));
  return members.map(({ fp, label }): MemberStanding => {
    const isSelf = fp === parts.ownFingerprint;
    const known = isSelf ? ownReport(scene) : reports.get(fp);
    const link = links.get(fp);
    const linkedSeq = isSelf
      ? scene.ownSeq
      : link === undefined
        ? null
        : (linkOf(spread, link.linkId)?.theirs.seq ?? 0);
    const seenMs = Math.max(known?.heardMs ?? 0, parseTimestamp(book[fp]?.lastSeenAt ?? '') ?? 0);
    const isUnheard = expectsLinks && link === undefined && seenMs > 0 && seenMs < parts.startedMs;
    const isAwaited = isUnheard && now < parts.startedMs + linkedWithinMs;
    const facts: MemberFacts = {
      report: known?.report ?? null,
      heardMs: known?.heardMs ?? 0,
      linkedSeq,
      lostMs: lost.get(fp) ?? (isUnheard && !isAwaited ? seenMs : null),
      isAwaited,
      hasJoined: (book[fp]?.addresses.length ?? 0) > 0 || (book[fp]?.lastConnectedAt ?? null) !== null,
    };
    const judged = judgeStanding(facts, newest, now);
    const isKnown = scene.leads || isSelf || !uncertain.includes(judged);
    const state = isKnown ? judged : linkedSeq !== null && linkedSeq >= newest.seq ? 'up-to-date' : 'unknown';
    const since = sinceOf(judged, facts, known?.sinceMs ?? null, newest);
    const problems = known?.report.problems ?? [];
    const sinceText = since === null ? null : scene.say(since);
    return {
      fingerprint: fp,
      label,
      is_leader: fp === leader,
      is_self: isSelf,
      state,
      since: since === null ? null : formatTimestamp(since),
      seq:
        known === undefined && linkedSeq === null ? null : Math.max(known?.report.seq ?? 0, linkedSeq ?? 0),
      heard_at: known === undefined ? null : formatTimestamp(known.heardMs),
      problems,
      apps: known?.report.apps ?? null,
      ...(isKnown || state === 'up-to-date'
        ? describeMember({ state, fingerprint: fp, problems, sinceText })
        : {
            text: judged === 'off' ? `no link since ${sinceText}` : 'not known here',
            reason: 'only the leader hears from every member',
            next: null,
          }),
    };
  });
}

function sinceOf(
  state: MemberStanding['state'],
  { lostMs, heardMs }: MemberFacts,
  sinceMs: number | null,
  { publishedMs }: NewestVersion,
): number | null {
  if (state === 'off') return lostMs;
  if (state === 'behind') return publishedMs;
  if (state === 'silent') return heardMs === 0 ? publishedMs : heardMs;
  return sinceMs;
}

/** The known reports. Links that this node lost itself count at once, before its next report lists them. */
function heardReports({ parts, reports, now }: Scene): HeardReport[] {
  const own = { at: formatTimestamp(now), lost: knownReports(parts).lost };
  return [
    ...[...reports].map(([fingerprint, { report, heardMs }]) => ({
      fingerprint,
      report,
      heardMs,
    })),
    { fingerprint: parts.ownFingerprint, report: own, heardMs: now },
  ];
}

/** A report of this node made from its present state, because the last one sent may be outdated. */
function ownReport({ parts, reports, newest, ownSeq, now }: Scene) {
  const { apps, problems } = reportedApps(parts.store);
  const sinceMs = reports.get(parts.ownFingerprint)?.sinceMs ?? newest.publishedMs;
  return { report: { seq: ownSeq, apps, problems }, heardMs: now, sinceMs };
}

/** Members removed by the newest version, so that the operator sees that they are out. */
function revokedMembers({ parts: { store }, now, say }: Scene): MemberStanding[] {
  // Newest first: each look reads whole payloads.
  const newest = [...store.formerMembers()].sort((left, right) => right.removedAtSeq - left.removedAtSeq);
  return newest.slice(0, revokedShownMax).flatMap(({ fingerprint, removedAtSeq }): MemberStanding[] => {
    const removed = store.payloadAt(removedAtSeq);
    const removedMs = parseTimestamp(removed?.receivedAt ?? '') ?? 0;
    if (now - removedMs >= revokedShownMs) return [];
    const before = store.payloadAt(removedAtSeq - 1)?.signed.payload.members as readonly Member[] | undefined;
    const label = before?.find(({ fp }) => fp === fingerprint)?.label;
    if (label === undefined) return [];
    return [
      {
        fingerprint,
        label,
        is_leader: false,
        is_self: false,
        state: 'revoked',
        since: formatTimestamp(removedMs),
        seq: null,
        heard_at: null,
        problems: [],
        apps: null,
        ...describeMember({ state: 'revoked', fingerprint, problems: [], sinceText: say(removedMs) }),
      },
    ];
  });
}

/** What is worst comes first. */
const order: readonly MemberStanding['state'][] = [
  'failing',
  'behind',
  'off',
  'silent',
  'invited',
  'unknown',
  'revoked',
];

function leaderSentences(
  current: readonly MemberStanding[],
  members: readonly MemberStanding[],
): RolloutSentence[] {
  const told = members
    .filter(({ state }) => state !== 'up-to-date' && state !== 'applying')
    .sort((left, right) => order.indexOf(left.state) - order.indexOf(right.state));
  const rest = told.length - sentencesMax;
  const more: RolloutSentence = {
    text: `And ${rest} more.`,
    next: 'run `seedling-ctl grove rollout`',
    mood: 'bad',
    fingerprint: null,
  };
  return [headline(current), ...told.slice(0, sentencesMax).map(sentenceOf), ...(rest > 0 ? [more] : [])];
}

function headline(members: readonly MemberStanding[]): RolloutSentence {
  const count = (wanted: MemberStanding['state']) => members.filter(({ state }) => state === wanted).length;
  const [upToDate, applying] = [count('up-to-date'), count('applying')];
  const about = { next: null, fingerprint: null };
  if (members.length === 1 && upToDate === 1) {
    const next = 'run `seedling-ctl grove invite` to let others in';
    return { text: 'This node is the only member of its grove.', mood: 'good', ...about, next };
  }
  if (upToDate === members.length)
    return { text: `All ${upToDate} members are up to date.`, mood: 'good', ...about };
  const text = `${upToDate} of ${members.length} members ${upToDate === 1 ? 'is' : 'are'} up to date.`;
  const working = `${applying} ${applying === 1 ? 'is' : 'are'} being told of the new version.`;
  return {
    text: applying === 0 ? text : `${text} ${working}`,
    mood: upToDate + applying === members.length ? 'working' : 'bad',
    ...about,
  };
}

function sentenceOf({ label, text, next, state, fingerprint }: MemberStanding): RolloutSentence {
  return { text: `${label}: ${text}.`, next, mood: state === 'revoked' ? 'good' : 'bad', fingerprint };
}

// g[impl report.removed]
/** On a member that does not lead: how it stands towards the leader. */
function ownSentence(
  { parts, now, newest, reports, say }: Scene,
  standing: {
    readonly version: { readonly seq: number };
    readonly leaderFingerprint: string;
    readonly createdAt: string;
  },
  members: readonly MemberStanding[],
): RolloutSentence {
  const { leaderFingerprint: leader, version } = standing;
  const isLinked = connectedPeers(parts).has(leader);
  const heardMs = isLinked ? now : (reports.get(leader)?.heardMs ?? null);
  const about = { fingerprint: null };
  // Before anything about versions: the newest version that a removed node has is no news about the grove.
  const state = stateOf(parts);
  if (state === 'revoked') {
    const removedMs = parseTimestamp(standing.createdAt);
    return {
      text: `Removed from the grove${removedMs === null ? '' : ` since ${say(removedMs)}`}.`,
      next: 'when that was a mistake, have it invited again on the leader: it then comes back by itself',
      mood: 'bad',
      ...about,
    };
  }
  if (state === 'suspected-revoked') {
    return {
      text: 'Perhaps removed from the grove: other members say so, and the proof has not reached this node.',
      next: 'ask the operator of the leader',
      mood: 'bad',
      ...about,
    };
  }
  const waiting = futurePayload(parts);
  if (waiting !== null && waiting.seq > version.seq) {
    return {
      text: `Behind: version ${waiting.seq} is dated more than five minutes ahead of this node's clock, and waits for its time.`,
      next: 'set the clocks of this node and of the leader',
      mood: 'bad',
      ...about,
    };
  }
  if (version.seq < newest.seq) {
    return {
      text: `Behind: the leader has published version ${newest.seq}, and this node has ${version.seq}.`,
      next: 'wait a moment; if it stays so, see `seedling-ctl grove status`',
      mood: 'bad',
      ...about,
    };
  }
  const own = members.find(({ is_self }) => is_self);
  if (own?.state === 'failing') {
    return {
      text: `This node ${own.text}.`,
      next: own.next === null ? null : adviceHere(own.next),
      mood: 'bad',
      ...about,
    };
  }
  if (heardMs === null)
    return {
      text: `Has version ${version.seq}; the leader has not been heard yet.`,
      next: null,
      mood: 'working',
      ...about,
    };
  if (now - heardMs >= leaderSilentMs) {
    return {
      text: `Nothing from the leader since ${say(heardMs)}.`,
      next: 'see that the leader runs, and that this node reaches the network',
      mood: 'bad',
      ...about,
    };
  }
  return {
    text: `Up to date; heard from the leader ${spanText(now - heardMs)} ago.`,
    next: null,
    mood: 'good',
    ...about,
  };
}
