/**
 * The sentences that `status` and the page begin with: of the whole grove on the leader, and of itself on a
 * member.
 */
import type { Membership } from '../../../../machines/events.ts';
import {
  connectedPeers,
  futurePayload,
  knownLinks,
  knownReports,
  stateOf,
} from '../../../node/operator/index.ts';
import {
  ctlStep,
  isLater,
  type NextSteps,
  nextSteps,
  parseTimestamp,
  run,
  say,
  type Wording,
} from '../../../node/protocol/index.ts';
import { spanText } from '../../../support/text/index.ts';
import type { DeployView } from '../../method.ts';
import { blamesAny } from '../../rules.ts';
import type { MemberStatus, RolloutSentence } from '../contract/rollout-results.ts';
import { plainSentence } from '../words/member-words.ts';

/** Largest number of members with a sentence of their own. The others are only counted. */
const sentencesMax = 10;
/** The leader is heard every five minutes: after two times nothing, something is wrong. */
export const leaderSilentMs = 11 * 60_000;

/** What is worst comes first. */
const order: readonly MemberStatus['state'][] = [
  'failing',
  'behind',
  'off',
  'silent',
  'applying',
  'invited',
  'unknown',
  'revoked',
];

function rankOf({ state, lost }: MemberStatus): number {
  return lost === true ? -1 : order.indexOf(state);
}

export function leaderSentences(
  current: readonly MemberStatus[],
  members: readonly MemberStatus[],
  ofTrial: readonly RolloutSentence[],
  failedParams: readonly string[] = [],
): RolloutSentence[] {
  const isAsked = ({ troubles = [] }: MemberStatus) =>
    Number(troubles.some((one) => blamesAny(one, failedParams)));
  const notable = members
    .filter(({ state, reason }) => state !== 'up-to-date' && (state !== 'applying' || reason !== null))
    // A replaced machine would be taken for its successor, which has the same label.
    .filter(({ state, label }) => state !== 'revoked' || !current.some((one) => one.label === label))
    .sort((left, right) => rankOf(left) - rankOf(right) || isAsked(right) - isAsked(left));
  const room = sentencesMax - ofTrial.length;
  const rest = notable.length - room;
  const more = badSentence(`And ${rest} more.`, run(ctlStep('grove rollout')));
  const named = [headline(current), ...ofTrial, ...notable.slice(0, room).map(sentenceOf)];
  return rest > 0 ? [...named, more] : [...named];
}

function headline(members: readonly MemberStatus[]): RolloutSentence {
  const count = (wanted: MemberStatus['state']) => members.filter(({ state }) => state === wanted).length;
  const [upToDate, applying] = [count('up-to-date'), count('applying')];
  const about = { next: null, fingerprint: null };
  if (members.length === 1 && upToDate === 1) {
    const next = nextSteps(say`${run(ctlStep('grove invite'))} to let others in`);
    return { text: 'This node is the only member of its grove.', mood: 'good', ...about, ...next };
  }
  if (upToDate === members.length)
    return { text: `All ${upToDate} members are up to date.`, mood: 'good', ...about };
  const text = `${upToDate} of ${members.length} members ${upToDate === 1 ? 'is' : 'are'} up to date.`;
  const waiting = members.filter(({ window_opens_at }) => window_opens_at !== undefined).length;
  const busy = applying - waiting;
  const working = [
    ...(busy > 0 ? [`${busy} ${busy === 1 ? 'is' : 'are'} applying the new version.`] : []),
    ...(waiting > 0
      ? [`${waiting} ${waiting === 1 ? 'waits for its window' : 'wait for their windows'}.`]
      : []),
  ].join(' ');
  return {
    ...(applying === 0 ? { text } : { text: `${text} ${working}`, heading: text }),
    mood: upToDate + applying === members.length ? 'working' : 'bad',
    ...about,
  };
}

function sentenceOf(member: MemberStatus): RolloutSentence {
  const { label, text, text_form, next, state, fingerprint } = member;
  const mood = state === 'revoked' ? 'good' : state === 'applying' && next === null ? 'working' : 'bad';
  return {
    text: `${label}${text_form === 'deed' ? '' : ':'} ${text}.`,
    ...stepsOf(member),
    mood,
    fingerprint,
  };
}

function stepsOf({ next, actions = [] }: NextSteps): NextSteps {
  return next === null ? { next } : { next, actions };
}

/** A node that does not lead. `say` gives the text for a time of the monotonic clock. */
export interface MemberScene {
  readonly parts: DeployView;
  readonly membership: Membership;
  readonly say: (atMs: number) => string;
}

// g[impl report.removed]
/** Before anything about versions: the newest version that a removed node has is no news about the grove. */
export function removalSentence({ parts, membership, say: moment }: MemberScene): RolloutSentence | null {
  const state = stateOf(parts);
  if (state === 'suspected-revoked') {
    return badSentence(
      'Perhaps revoked: other members say so, and the proof has not reached this node.',
      'ask the operator of the leader',
    );
  }
  if (state !== 'revoked') return null;
  const agoMs = parts.clock.now() - (parseTimestamp(membership.createdAt) ?? 0);
  return badSentence(
    `Revoked since ${moment(parts.clock.monotonicMs() - agoMs)}.`,
    'when that was a mistake, have it invited again on the leader: it then comes back by itself',
  );
}

// g[impl report.own-standing]
/** Why the payload of this node may not be the leader's; null when nothing speaks against it. */
export function doubtSentence({ parts, membership, say: moment }: MemberScene): RolloutSentence | null {
  const { leaderFingerprint: leader, version } = membership;
  const waiting = futurePayload(parts);
  if (waiting !== null && waiting.seq > version.seq) {
    return badSentence(
      `Behind: version ${waiting.seq} is dated more than five minutes ahead of this node's clock, and waits for its time.`,
      'set the clocks of this node and of the leader',
    );
  }
  const { known, lost } = knownReports(parts);
  const said = known.get(leader)?.report ?? { seq: 0, hash: '' };
  const look = say`wait a moment; if it stays so, see ${ctlStep('grove status')}`;
  if (version.seq < said.seq)
    return badSentence(
      `Behind: the leader has published version ${said.seq}, and this node has ${version.seq}.`,
      look,
    );
  if (version.seq === said.seq && version.hash !== said.hash)
    return badSentence(`Behind: the leader has another version ${said.seq} than this node.`, look);
  if (connectedPeers(parts).size === 0) {
    const since = lost.at(-1)?.sinceMs ?? parts.system.reporter.startedMs;
    return badSentence(
      `Has version ${version.seq}, which may be old: no link with any member since ${moment(since)}.`,
      'see that the leader runs, and that this node reaches the network',
    );
  }
  const { links } = knownLinks(parts);
  const later = links.find(({ theirs }) => isLater(theirs, version))?.theirs;
  if (later !== undefined)
    return badSentence(
      `Behind: a linked member has version ${later.seq}, and this node has ${version.seq}.`,
      look,
    );
  const heardMs = leaderHeardMs(parts, leader);
  if (heardMs === null)
    return plainSentence(`Has version ${version.seq}; the leader has not been heard yet.`, 'working');
  if (parts.clock.monotonicMs() - heardMs < leaderSilentMs) return null;
  return badSentence(
    `Nothing from the leader since ${moment(heardMs)}.`,
    'see that the leader runs, and that this node reaches the network',
  );
}

/** How a member stands that has the leader's payload, as far as it knows. */
export function ownSentence({ parts, membership }: MemberScene, own: MemberStatus): RolloutSentence {
  if (own.state !== 'up-to-date') {
    const hasVerb = own.text_form === 'verb' || own.text_form === 'deed';
    const text = `This node${hasVerb ? '' : ':'} ${own.text}.`;
    return { text, ...stepsOf(own), mood: own.next === null ? 'working' : 'bad', fingerprint: null };
  }
  const now = parts.clock.monotonicMs();
  const ago = spanText(now - (leaderHeardMs(parts, membership.leaderFingerprint) ?? now));
  return plainSentence(`Up to date; heard from the leader ${ago} ago.`, 'good');
}

export function leaderHeardMs(parts: Pick<DeployView, 'system' | 'clock'>, leader: string): number | null {
  if (connectedPeers(parts).has(leader)) return parts.clock.monotonicMs();
  return knownReports(parts).known.get(leader)?.heardMs ?? null;
}

export function badSentence(text: string, next: Wording | string | null): RolloutSentence {
  return { text, ...nextSteps(next === null ? null : say`${next}`), mood: 'bad', fingerprint: null };
}
