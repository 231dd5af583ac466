/**
 * The report relay makes this node's reports, and forwards those of other members. It is a pure function from
 * a state and an event to a new state and outputs, and uses no clock, randomness or IO.
 *
 * It has three parts, each with its own state and timers. The parts never call each other. Instead, this file
 * passes each event to the parts that need it.
 * - `report-pacing.ts` decides when this node makes its own report.
 * - `report-routing.ts` gets reports to the leader.
 * - `loss-evidence.ts` keeps the newest report of each member, and the evidence that a member is off.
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
   * `loss` is set if the link broke, or if the peer is shutting down or leaving the grove. It is null if the
   * link was closed normally for any other reason.
   */
  | { readonly type: 'link.gone'; readonly linkId: string; readonly loss: Omit<LostLink, 'fp'> | null }
  /** This node has refused a peer's connection, because the peer runs too old a release of Grove. */
  | { readonly type: 'peer.refused'; readonly fingerprint: string; readonly now: number }
  /**
   * This node's apps or problems may have changed, so its report may be outdated. If the cause is that an app
   * has finished a run or its probation, `resultOf` names that app.
   */
  | { readonly type: 'facts.changed'; readonly resultOf?: string }
  /**
   * The wall clock has jumped. The node must report again, because the date in its last report no longer
   * matches its clock.
   */
  | { readonly type: 'clock.moved' }
  | { readonly type: 'store.degraded' | 'store.recovered' }
  | ReportsVerified
  /**
   * The actor has made this node's report. `report` is null if it skipped the report because nothing had
   * changed.
   */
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
  // After a restart, take the list of lost members from this node's last stored report. They still count as
  // lost, because the node has no links yet.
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

/**
 * What a handler works with during one event: the relay's three parts, and the copy of the state that they
 * change.
 */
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
    // This node had no route to the leader when it made its last report. Now that it has one, it reports
    // again, to name the next hop as its upstream neighbour.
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
  // Only the reports of ordinary members travel in batches, and the leader's report is flooded. So if a batch
  // contains our leader's report, the sender must be following a different leader. Ignore the sender's rank,
  // because it is the distance from that other leader.
  const message = batch === undefined ? verified : { ...verified, leaderCount: null };
  const leader = state.membership?.leaderFingerprint;
  if (leader === undefined) return;
  const known = (author: string) => state.known.get(author)?.report;
  const from = state.links.find((link) => link.linkId === linkId);
  // Each node names an upstream: its neighbour towards the leader, which is expected to report it if the node
  // vanishes. If this node's upstream now sends reports here, the route has reversed, and the two nodes may
  // name each other. If both then vanished, no other node would be expected to report them. So make a new
  // report that names another upstream.
  if (batch !== undefined && evidence.isUpstream(from)) pacing.request('change');
  routing.hearNumbers(message);
  const taken = batch === undefined ? reports : reports.filter(({ fingerprint }) => fingerprint !== leader);
  const fresh = taken.filter(({ fingerprint, report }) => report.count > (known(fingerprint)?.count ?? -1));
  // Find the reminders. When a member loses its report counter, peers send one of its old reports back to it,
  // to show which serial number (`count`) it must exceed. A reminder has a higher `count` than the member's
  // latest known report, but names an older version.
  const reminders = fresh.filter(({ fingerprint, report }) => report.seq < (known(fingerprint)?.seq ?? 0));
  evidence.keep(fresh, now, from);
  routing.remind(linkId, recounting);
  if (batch === undefined) for (const { fingerprint } of reminders) routing.passReminder(fingerprint, linkId);
  const authors = fresh.map(({ fingerprint }) => fingerprint);
  // A peer has sent back one of this node's own reports, and its serial number (`count`) is higher than any
  // that this node remembers. So this node has lost its report counter. Report again, with a count above that
  // one.
  if (authors.includes(state.fingerprint)) pacing.request('publish');
  routing.relay(message, authors);
}

// g[impl report.conflicts]
/**
 * Returns the members whose key is being used by two processes at once. There are three sources: what this
 * node has seen itself (`own`), what other members report, and alternating boot numbers in the member's own
 * reports.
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
