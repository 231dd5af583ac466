/**
 * The relay of reports: one function from state and event to state and outputs, without clock, randomness or
 * IO.
 *
 * It has three parts, each with its own state and timers. No part calls another: this file hands each event
 * to the parts that it concerns.
 * - `report-pacing.ts`: when this node makes its own report.
 * - `report-routing.ts`: how reports reach the leader.
 * - `loss-evidence.ts`: the newest report of each member, and what the leader needs to find out that a member
 *   is off.
 */
import { identityConflictMs } from '../limits.ts';
import { isListed } from '../payload/member-list.ts';
import type { Report, Writable } from '../types.ts';
import { Evidence, type EvidenceState, evidenceTimes, noEvidence } from './loss-evidence.ts';
import { type LostLink, lostLinksOf } from './member-losses.ts';
import type { Holdings } from './next-hop.ts';
import type { Greeting, RelayFacts, RelayMembership, RelayOutput, ReportsVerified } from './relay-part.ts';
import { detailsOf } from './report-details.ts';
import { idlePacing, Pacing, type PacingState, pacingTimes } from './report-pacing.ts';
import { idleRouting, Routing, type RoutingState, routingTimes } from './report-routing.ts';

export type {
  KnownReport,
  RelayFacts,
  RelayMembership,
  RelayOutput,
  RelayTimer,
  VerifiedReport,
} from './relay-part.ts';

export interface RelayState extends RelayFacts {
  /** The store is degraded, so nothing can be written to the disk. */
  readonly isDegraded: boolean;
  readonly pacing: PacingState;
  readonly routing: RoutingState;
  readonly evidence: EvidenceState;
}

export type RelayEvent =
  | { readonly type: 'membership.changed'; readonly membership: RelayMembership }
  | { readonly type: 'grove.left' }
  | Greeting
  /**
   * `loss` is set if the link broke, or if the peer stops or leaves the grove. It is null if the link was
   * closed in good order.
   */
  | { readonly type: 'link.gone'; readonly linkId: string; readonly loss: Omit<LostLink, 'fp'> | null }
  /** The peer got no link, because its program is too old. */
  | { readonly type: 'peer.refused'; readonly fingerprint: string; readonly now: number }
  /**
   * The apps or problems that this node's report lists may have changed. If the cause is that an app's run or
   * probation has ended, `resultOf` names that app.
   */
  | { readonly type: 'facts.changed'; readonly resultOf?: string }
  /** The wall clock was stepped: the date of the last report no longer says what this node's clock shows. */
  | { readonly type: 'clock.moved' }
  | { readonly type: 'store.degraded' | 'store.recovered' }
  | ReportsVerified
  /** This node's own report; null when nothing has changed. */
  | { readonly type: 'report.made'; readonly report: Report | null; readonly now: number }
  /**
   * The timers of pacing. `report.due` means that the node may report again, `pause.due` that a burst of
   * publishes has paused, `burst.due` that a burst has lasted too long, and `pulse.due` that it is time for
   * the heartbeat report.
   */
  | { readonly type: 'report.due' | 'pause.due' | 'burst.due' | 'pulse.due' }
  | { readonly type: 'relay.due'; readonly holdings?: Holdings | undefined }
  /**
   * The timers of routing and of the loss evidence. `watch.due` looks for unconfirmed batches of reports,
   * `telling.due` lets the leader flood its report again, and `save.due` saves the received reports.
   */
  | { readonly type: 'watch.due' | 'telling.due' | 'save.due' };

export const relayTimes = { ...pacingTimes, ...routingTimes, ...evidenceTimes };

export function initialRelay({ fingerprint, known }: Pick<RelayFacts, 'fingerprint' | 'known'>): RelayState {
  const own = known.get(fingerprint);
  // After a restart, the members that the node's last report names as lost still count as lost, because none
  // has linked since.
  const lost = own === undefined ? [] : lostLinksOf(own);
  const parts = { pacing: idlePacing, routing: idleRouting, evidence: noEvidence };
  return { fingerprint, membership: null, links: [], rank: null, known, lost, isDegraded: false, ...parts };
}

export function handleInRelay(
  before: RelayState,
  event: RelayEvent,
): { readonly state: RelayState; readonly outputs: readonly RelayOutput[] } {
  const { pacing, routing, evidence } = before;
  const state = { ...before, pacing: { ...pacing }, routing: { ...routing }, evidence: { ...evidence } };
  const outputs: RelayOutput[] = [];
  const turn = {
    state,
    pacing: new Pacing(state.pacing, state, outputs),
    routing: new Routing(state.routing, state, outputs),
    evidence: new Evidence(state.evidence, state, outputs),
  };
  (handlers[event.type] as Handler<RelayEvent>)(turn, event);
  return { state, outputs };
}

/** The three parts during one event, with the copy of the state that they change. */
type Turn = { state: Writable<RelayState>; pacing: Pacing; routing: Routing; evidence: Evidence };
type Handler<Event> = (turn: Turn, event: Event) => void;

const handlers: { [Event in RelayEvent as Event['type']]: Handler<Event> } = {
  'membership.changed': (turn, { membership }) => changeMembership(turn, membership),
  'grove.left': ({ state, routing, evidence }) => {
    state.membership = null;
    routing.leave();
    evidence.keepOnly(() => false);
  },
  'link.greeted': ({ state, pacing, routing, evidence }, greeting) => {
    const { fingerprint: peer } = greeting;
    const loss = evidence.endLoss(peer);
    const link = routing.addLink(greeting, loss?.sinceMs);
    if (loss !== undefined) pacing.request(routing.withdrawOwn(peer) ? 'publish' : 'change');
    if (peer === state.membership?.leaderFingerprint && evidence.unmarkReported()) pacing.request('change');
    routing.greet(link);
  },
  'link.gone': ({ state, pacing, routing, evidence }, { linkId, loss }) => {
    const link = state.links.find((open) => open.linkId === linkId);
    if (link === undefined) return;
    routing.removeLink(link);
    if (evidence.noteLinkEnd(link, loss)) pacing.request('change');
    routing.resend(link, loss?.sinceMs ?? null);
  },
  'peer.refused': ({ pacing, evidence }, { fingerprint, now }) => {
    if (evidence.noteTooOld(fingerprint, now)) pacing.request('change');
  },
  'reports.verified': hear,
  'facts.changed': ({ pacing }, { resultOf }) => {
    pacing.request('change');
    if (resultOf !== undefined) pacing.hurry(resultOf);
  },
  'clock.moved': ({ pacing }) => pacing.request('publish'),
  'store.degraded': noteStore,
  'store.recovered': noteStore,
  'report.due': ({ pacing, evidence }) => pacing.makeIfDue() && evidence.chooseUpstream(),
  'pause.due': ({ pacing, evidence }) => pacing.endBurst() && evidence.chooseUpstream(),
  'burst.due': ({ pacing, evidence }) => pacing.endBurst() && evidence.chooseUpstream(),
  'pulse.due': ({ pacing, evidence }) => {
    if (evidence.unmarkReported()) pacing.request('change');
    pacing.request('publish');
    pacing.awaitPulse('next');
  },
  'report.made': ({ state: { fingerprint }, pacing, routing, evidence }, { report, now }) => {
    if (report === null) return pacing.noteUnchanged();
    evidence.keep([{ fingerprint, report }], now, { fingerprint });
    if (evidence.markReported(report)) pacing.requestRemainder();
    routing.sendOwn(report);
  },
  'relay.due': ({ state, pacing, routing }, { holdings }) => {
    // The last report was made without a route to the leader. Now that there is one, report again to name the
    // right upstream.
    if (routing.handOn(holdings)?.process && state.evidence.lackedRoute) pacing.request('change');
  },
  'watch.due': ({ routing }) => routing.watch(),
  'telling.due': ({ routing }) => routing.endLeaderRest(),
  'save.due': ({ evidence }) => evidence.save(),
};

function noteStore({ state, pacing }: Turn, { type }: RelayEvent): void {
  state.isDegraded = type === 'store.degraded';
  pacing.request('change');
}

function changeMembership({ state, pacing, routing, evidence }: Turn, membership: RelayMembership): void {
  const before = state.membership;
  const hasSameLeader = before?.leaderFingerprint === membership.leaderFingerprint;
  state.membership = membership;
  if (!hasSameLeader) routing.turnToNewLeader();
  if (before === null) pacing.awaitPulse('first');
  if (before?.members !== membership.members)
    for (const part of [evidence, routing]) part.keepOnly((author) => isListed(membership.members, author));
  pacing.renewHurries();
  if (hasSameLeader) pacing.notePublish();
  else if (before !== null) routing.handOnKnown();
  pacing.request('publish');
}

function hear({ state, pacing, routing, evidence }: Turn, verified: ReportsVerified): void {
  const { linkId, reports, batch, recounting = [], now } = verified;
  // A leader's report is flooded, and only members' reports come in batches. So a peer that sends our
  // leader's report in a batch takes our leader for an ordinary member. Ignore that peer's rank, which is its
  // distance from a different leader.
  const message = batch === undefined ? verified : { ...verified, leaderCount: null };
  const leader = state.membership?.leaderFingerprint;
  if (leader === undefined) return;
  const known = (author: string) => state.known.get(author)?.report;
  const from = state.links.find((link) => link.linkId === linkId);
  // A batch from this node's own upstream neighbour shows that the neighbour now reaches the leader through
  // this node. Report again with another upstream, because two members must not each rely on the other to
  // report their loss.
  if (batch !== undefined && evidence.isUpstream(from)) pacing.request('change');
  routing.hearNumbers(message);
  const taken = batch === undefined ? reports : reports.filter(({ fingerprint }) => fingerprint !== leader);
  const fresh = taken.filter(({ fingerprint, report }) => report.count > (known(fingerprint)?.count ?? -1));
  // A report with a higher count but an older version was made before its author lost its report counter. It
  // is being sent back to the author as a reminder of the count that it must exceed.
  const reminders = fresh.filter(({ fingerprint, report }) => report.seq < (known(fingerprint)?.seq ?? 0));
  evidence.keep(fresh, now, from);
  routing.remind(linkId, recounting);
  if (batch === undefined) for (const { fingerprint } of reminders) routing.passReminder(fingerprint, linkId);
  const authors = fresh.map(({ fingerprint }) => fingerprint);
  // A peer has sent one of this node's own reports with a higher count than this node knows, so this node has
  // lost its report counter. Report again, with a count above that one.
  if (authors.includes(state.fingerprint)) pacing.request('publish');
  routing.relay(message, authors);
}

// g[impl report.conflicts]
/**
 * Returns the members whose key is used by two processes. This node may have seen that itself (`own`), other
 * members may report it, or the member's own reports may show it.
 */
export function conflictsOf(
  known: RelayState['known'],
  own: readonly string[],
  nowMs: number,
): ReadonlySet<string> {
  const conflicts = new Set(own);
  for (const [fingerprint, { report, heardMs, clonedMs }] of known) {
    if (clonedMs !== undefined && nowMs - clonedMs < identityConflictMs) conflicts.add(fingerprint);
    if (nowMs - heardMs < identityConflictMs) for (const fp of detailsOf(report).conflicts) conflicts.add(fp);
  }
  return conflicts;
}
