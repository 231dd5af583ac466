/**
 * Carries claims about replaced payloads to the leader, and the leader's signed verdicts back. A claim is
 * flooded, so that no single member can block it. If the leader wants the payload, it travels along the path
 * on which the claim arrived first.
 */

import type { AnyActorRef } from 'xstate';
import type { Membership } from '../../machines/events.ts';
import { sendFrom, wireOfLink } from '../../machines/index.ts';
import type { ToReplaced } from '../../machines/replaced-events.ts';
import type { LinkRecord } from '../../machines/supervisor/supervisor-context.ts';
import type { GroveStore, ReplacedRow } from '../../src/node/ports/index.ts';
import { backOffMs, isListed, isVerdictOf, payloadView, signVerdict } from '../../src/node/protocol/index.ts';
import type {
  Payload,
  ReplacedClaim,
  ReplacedMessage,
  ReplacedVerdict,
  SetAsideMessage,
} from '../../src/node/protocol/types.ts';
import { callbackActor } from '../inbox.ts';
import type { Needs } from '../node-resources.ts';
import { noticesOf } from '../notice-board.ts';
import { storedWithHash } from '../payloads/last-listing.ts';
import { whenStoreFails } from '../store-failure.ts';
import { judgeClaim, type OwnRun, reviewRows, takeHanded, verdictOnRow } from './judge-replaced.ts';

type Message = ReplacedMessage | SetAsideMessage;
type ReplacedNeeds = Needs<'cache' | 'links' | 'work' | 'log', 'store' | 'clock' | 'signer'>;

/** A claim waits this long, so that its lines do not compete with the payload that caused it. */
const firstWaitMs = 2_000;
/** Time-out for the sender of the newer payload to confirm that it held the replaced payload. */
const askWaitMs = 5_000;
/**
 * The length of a round. A node passes a claim on at most once in each round, so that flooding comes to an
 * end.
 */
const roundMs = 10_000;
/** A node repeats its own claim after a pause that doubles from `retryMsMin` up to `retryMsMax`. */
const retryMsMin = 15_000;
const retryMsMax = 10 * 60_000;
/**
 * How long a node keeps another member's claim. This is longer than `retryMsMax`, so the claim stays as long
 * as that member repeats it.
 */
const relayedMs = 15 * 60_000;
const claimsMax = 256;
/** The most claims that are kept from one peer. A settled claim still counts for one round. */
const claimsPerPeerMax = 32;
/** The most peers that the leader asks for one payload within a round. */
const wantsPerRoundMax = 3;

/** This node's own claim, or a relayed claim. Times are monotonic. */
interface Claim extends ReplacedClaim {
  /** When this node next sends the claim; null for a claim of another member. */
  dueMs: number | null;
  retryMs: number;
  /** The peer that sent the newer payload, and whether it has been asked if it held the replaced one. */
  sender: { readonly fingerprint: string; isAsked: boolean } | null;
  /** Start of the present round. */
  roundAtMs: number;
  /** The peers that sent the claim in this round, in order of arrival. They are sent the verdict. */
  tellers: string[];
  /** The peers that wanted the payload in this round. */
  wanters: string[];
  verdict: ReplacedVerdict | null;
}

export function replacedActor(needs: ReplacedNeeds) {
  return callbackActor<ToReplaced, Record<never, never>>(({ receive, self, inbox }) => {
    const { clock } = needs.ports;
    const timer = inbox.timer(clock, 'claims.due');
    let dueMs = 0;
    const wakeIn = (delayMs: number): void => {
      const atMs = clock.monotonicMs() + delayMs;
      if (timer.isSet && dueMs <= atMs) return;
      dueMs = atMs;
      timer.set(delayMs, () => handle({ type: 'claims.due' }));
    };
    const relay = new ClaimRelay(needs, self, wakeIn);
    const handle = (event: ToReplaced) => guarded(() => relay.handle(event));
    const guarded = (work: () => void) =>
      whenStoreFails<void>(work, (detail) => {
        needs.log.warn('a replaced version could not be read or stored: it is tried again', { detail });
        wakeIn(retryMsMin);
      });
    guarded(() => {
      if (needs.ports.store.replacedPayloads().length > 0) wakeIn(0);
    });
    receive(handle);
  });
}

class ClaimRelay {
  readonly #needs: ReplacedNeeds;
  readonly #self: AnyActorRef;
  readonly #claims = new Map<string, Claim>();
  /** Schedules `claims.due` to arrive within the given delay. */
  readonly #wakeIn: (delayMs: number) => void;
  #leader: string | null = null;
  /** The peer that sent the last payload. */
  #sender: string | null = null;
  #published: OwnRun | null = null;

  constructor(needs: ReplacedNeeds, self: AnyActorRef, wakeIn: (delayMs: number) => void) {
    this.#needs = needs;
    this.#self = self;
    this.#wakeIn = wakeIn;
  }

  handle(event: ToReplaced): void {
    if (event.type === 'grove.payload-received') {
      this.#sender = event.peer_fp;
      return;
    }
    const { membership, revoked } = noticesOf(this.#self.system).supervisor;
    // A removed node keeps its rows of replaced payloads, and sends their claims when it is a member again.
    if (membership === null || revoked || event.type === 'grove.left') {
      this.#claims.clear();
      this.#published = null;
      return;
    }
    if (membership.leaderFingerprint !== this.#leader) this.#claims.clear();
    this.#leader = membership.leaderFingerprint;
    if (event.type === 'replaced.heard') this.#hear(membership, event.linkId, event.message);
    else if (event.type === 'grove.peer-connected') this.#welcome(membership, event.fp);
    else this.#readRows(membership);
    if (event.type === 'claims.due') this.#speak(membership);
    if (event.type !== 'grove.payload-applied') return;
    const { seq, hash } = membership.version;
    this.#published = event.actor === undefined ? null : { fromSeq: this.#published?.fromSeq ?? seq, hash };
  }

  /**
   * A member makes a claim for each stored replaced payload. The leader judges these payloads, and sends
   * changed verdicts to its peers.
   */
  #readRows(membership: Membership): void {
    const { store } = this.#needs.ports;
    const rows = store.replacedPayloads();
    if (membership.role === 'leader') {
      // Wait if the applier has just stored a successor's payload but the membership does not show it yet.
      // The replaced payload would be compared with itself and seem to have lost nothing, so its row would be
      // closed.
      if (rows.some((row) => row.hash === membership.version.hash && isToTell(row))) return;
      if (rows.length > 0) reviewRows(this.#needs, this.#payload(membership), this.#published);
      for (const claim of this.#claims.values()) this.#followRow(membership, claim);
      return;
    }
    const own = new Map(rows.filter(isToTell).map((row) => [keyOf(claimOf(row)), claimOf(row)]));
    for (const [key, { dueMs }] of this.#claims)
      if (dueMs !== null && !own.has(key)) this.#claims.delete(key);
    for (const [key, ours] of own) {
      const claim = this.#claims.get(key) ?? this.#open(ours);
      if (claim.dueMs !== null) continue;
      claim.dueMs = this.#nowMs + firstWaitMs;
      // Do not ask a sender that the replaced payload had removed, because it could hide its own removal by
      // falsely answering `held`.
      if (!ours.left_out && this.#sender !== null && lists(store, ours, this.#sender))
        claim.sender = { fingerprint: this.#sender, isAsked: false };
      this.#wakeIn(firstWaitMs);
    }
  }

  // g[impl undone.told]
  #speak(membership: Membership): void {
    const nowMs = this.#nowMs;
    for (const claim of this.#claims.values()) {
      if (claim.dueMs === null) continue;
      if (claim.dueMs <= nowMs && claim.sender?.isAsked === false) {
        claim.sender.isAsked = true;
        claim.dueMs = nowMs + askWaitMs;
        this.#send(membership, [claim.sender.fingerprint], wordOf(claim, 'asked'));
      } else if (claim.dueMs <= nowMs) {
        this.#beginRound(claim);
        this.#tell(membership, claim);
        claim.retryMs = backOffMs(claim.retryMs, 1, retryMsMax);
      }
      this.#wakeIn(claim.dueMs - nowMs);
    }
  }

  /**
   * Sends the open claims over a new link, because it may be the route to the leader. The leader itself also
   * gets the unsettled claims that have a verdict, because a restored leader has forgotten its verdicts.
   */
  #welcome(membership: Membership, fingerprint: string): void {
    if (membership.role === 'leader') return;
    for (const claim of this.#claims.values()) {
      const isOpen = claim.verdict === null || fingerprint === membership.leaderFingerprint;
      if (!isOpen || this.#nowMs - claim.roundAtMs > relayedMs || claim.verdict?.step === 'settled') continue;
      claim.wanters = [];
      this.#send(membership, [fingerprint], wordOf(claim, 'told'));
    }
  }

  #hear(membership: Membership, linkId: string, message: Message): void {
    const peer = this.#links[linkId]?.fingerprint;
    if (peer === undefined || !isListed(membership.members, peer)) return;
    if (message.type === 'set-aside') {
      this.#hearPayload(membership, message);
      return;
    }
    const claim = this.#claims.get(keyOf(message));
    if (message.step === 'asked') {
      // By answering `held`, this node takes on the duty to report the payload, which it has also replaced or
      // soon will.
      const hasHeld = this.#needs.ports.store.payloadAt(message.seq)?.version.hash === message.hash;
      const isLeftOut = this.#claims.has(keyOf({ ...message, left_out: true }));
      if (hasHeld && !isLeftOut) this.#send(membership, [peer], wordOf(message, 'held'));
    } else if (message.step === 'held') {
      if (claim?.sender?.fingerprint !== peer || claim.verdict !== null) return;
      this.#noteRow(claim, 'closed');
      // Keep the claim if peers have sent it too, because this node still relays it for them.
      Object.assign(claim, { dueMs: null, sender: null });
      if (claim.tellers.length === 0) this.#claims.delete(keyOf(claim));
    } else if ('signature' in message) {
      if (claim !== undefined) this.#hearVerdict(membership, claim, message, peer);
    } else {
      const opened = claim ?? (this.#hasRoomFor(peer) ? this.#open(message) : null);
      if (opened !== null) this.#hearClaim(membership, opened, peer);
    }
  }

  #hearClaim(membership: Membership, claim: Claim, peer: string): void {
    const isNewRound = this.#nowMs - claim.roundAtMs >= roundMs;
    if (isNewRound) this.#beginRound(claim);
    if (!claim.tellers.includes(peer)) claim.tellers.push(peer);
    if (membership.role === 'leader' && (isNewRound || claim.verdict === null)) {
      const current = this.#payload(membership);
      reviewRows(this.#needs, current, null);
      this.#decide(membership, claim, judgeClaim(this.#needs, current, claim, peer));
    }
    const { verdict, tellers } = claim;
    if (verdict !== null && (verdict.step !== 'wanted' || tellers.length <= wantsPerRoundMax))
      this.#send(membership, [peer], verdict);
    if (membership.role !== 'leader' && isNewRound && verdict?.step !== 'settled')
      this.#tell(membership, claim);
  }

  #hearVerdict(membership: Membership, claim: Claim, verdict: ReplacedVerdict, peer: string): void {
    const { leaderKey, groveId, role } = membership;
    const { store, signer } = this.#needs.ports;
    const isKnown =
      verdict.step === 'wanted' ? claim.wanters.includes(peer) : verdict.step === claim.verdict?.step;
    if (isKnown || claim.verdict?.step === 'settled' || role === 'leader' || leaderKey === null) return;
    if (!isVerdictOf(leaderKey, groveId, verdict, signer)) return;
    if (verdict.step === 'wanted') {
      const signed = storedWithHash(store, claim)?.signed;
      claim.wanters.push(peer);
      if (signed !== undefined && signed.leader_key !== null)
        this.#send(membership, [peer], { type: 'set-aside', ...signed, leader_key: signed.leader_key });
      else if (claim.wanters.length === 1) this.#send(membership, claim.tellers.slice(0, 1), verdict);
      return;
    }
    // Keep the row until the claim is settled, so that a later leader also receives the claim.
    if (claim.dueMs !== null) this.#noteRow(claim, verdict.step === 'settled' ? 'closed' : 'left-out');
    claim.verdict = verdict;
    this.#send(membership, claim.tellers, verdict);
    if (verdict.step === 'settled') claim.dueMs = null;
  }

  // g[impl undone.handed]
  #hearPayload(membership: Membership, message: SetAsideMessage): void {
    const isWanted = ({ verdict, wanters }: Claim) => verdict?.step === 'wanted' || wanters.length > 0;
    const wanted = [...this.#claims.values()].filter(isWanted);
    if (wanted.length === 0) return;
    const digest = this.#needs.work.digestPayload(message.payload);
    for (const claim of wanted.filter(({ hash }) => hash === digest.hash)) {
      if (membership.role === 'leader') {
        takeHanded(this.#needs, this.#payload(membership), message, digest);
        this.#followRow(membership, claim);
      } else this.#send(membership, claim.wanters.splice(0), message);
    }
  }

  /** On the leader: sends the verdict on a claim to all peers if the verdict has changed. */
  #followRow(membership: Membership, claim: Claim): void {
    if (claim.verdict === null || claim.verdict.step === 'settled') return;
    const step = verdictOnRow(this.#needs.ports.store, claim.hash);
    if (step === null || step === claim.verdict.step) return;
    const peers = this.#peers(membership).map(({ fingerprint }) => fingerprint);
    this.#send(membership, peers, this.#decide(membership, claim, step));
  }

  #decide({ groveId }: Membership, claim: Claim, step: ReplacedVerdict['step']): ReplacedVerdict {
    if (claim.verdict?.step !== step)
      claim.verdict = signVerdict(groveId, claim, step, this.#needs.ports.signer);
    return claim.verdict;
  }

  #noteRow({ hash }: Claim, state: 'closed' | 'left-out'): void {
    const { store } = this.#needs.ports;
    const row = store.replacedPayloads().find((open) => open.hash === hash);
    if (row === undefined || (state === 'left-out' && row.state !== 'doubted')) return;
    store.noteReplaced({ ...row, state, undone: null });
  }

  #open({ seq, hash, left_out }: ReplacedClaim): Claim {
    const claim: Claim = {
      ...{ seq, hash, left_out, dueMs: null, retryMs: retryMsMin, sender: null },
      ...{ roundAtMs: -Infinity, tellers: [], wanters: [], verdict: null },
    };
    this.#claims.set(keyOf(claim), claim);
    return claim;
  }

  #beginRound(claim: Claim): void {
    Object.assign(claim, { roundAtMs: this.#nowMs, tellers: [], wanters: [] });
    // Postpone this node's own claim, because a round that another holder of the payload started serves the
    // same purpose.
    if (claim.dueMs !== null) claim.dueMs = this.#nowMs + claim.retryMs;
  }

  /**
   * Drops expired claims of other members, and returns whether the limits allow another claim from this peer.
   */
  #hasRoomFor(peer: string): boolean {
    let ofPeer = 0;
    for (const [key, { dueMs, roundAtMs, verdict, tellers }] of this.#claims) {
      const keptMs = verdict?.step === 'settled' ? roundMs : relayedMs;
      if (dueMs === null && this.#nowMs - roundAtMs > keptMs) this.#claims.delete(key);
      else if (tellers[0] === peer) ofPeer += 1;
    }
    return ofPeer < claimsPerPeerMax && this.#claims.size < claimsMax;
  }

  #tell(membership: Membership, claim: Claim): void {
    const { leaderFingerprint } = membership;
    const peers = this.#peers(membership).map(({ fingerprint }) => fingerprint);
    const others = peers.filter((peer) => !claim.tellers.includes(peer));
    this.#send(
      membership,
      peers.includes(leaderFingerprint) ? [leaderFingerprint] : others,
      wordOf(claim, 'told'),
    );
  }

  #send(membership: Membership, fingerprints: readonly string[], message: Message): void {
    for (const fingerprint of new Set(fingerprints)) {
      const link = this.#peers(membership).find((peer) => peer.fingerprint === fingerprint);
      if (link === undefined) continue;
      // Skip a link with a backlog, which could overflow. The next round requests the payload again.
      if (message.type === 'set-aside' && this.#needs.links.get(link.linkId)?.waitingBytes !== 0) continue;
      sendFrom(this.#self, wireOfLink(this.#self.system, link.linkId), message);
    }
  }

  /** Greeted links with members. */
  #peers({ members }: Membership): readonly LinkRecord[] {
    return Object.values(this.#links).filter(
      ({ greetedAt, retiring, fingerprint }) =>
        greetedAt !== null && !retiring && isListed(members, fingerprint),
    );
  }

  #payload({ version }: Membership): Payload {
    const cached = this.#needs.cache.get(version);
    if (cached === null) throw new Error('the payload in force is at hand');
    return cached.payload;
  }

  get #links() {
    return noticesOf(this.#self.system).links.links;
  }

  get #nowMs(): number {
    return this.#needs.ports.clock.monotonicMs();
  }
}

/**
 * Whether this node has to report the row's payload to the leader. A former leader does not report a payload
 * that was only claimed to it, and that it never received.
 */
function isToTell({ state }: ReplacedRow): boolean {
  return state !== 'claimed';
}

function lists(store: GroveStore, claim: ReplacedClaim, fingerprint: string): boolean {
  const stored = storedWithHash(store, claim);
  return stored !== null && payloadView(stored.signed.payload).members.some(({ fp }) => fp === fingerprint);
}

function claimOf({ seq, hash, state }: ReplacedRow): ReplacedClaim {
  return { seq, hash, left_out: state !== 'doubted' };
}

/**
 * Identifies a claim by all three of its values. A verdict applies to exactly those values, so the verdict on
 * a false claim cannot settle a true one.
 */
function keyOf({ seq, hash, left_out }: ReplacedClaim): string {
  return `${seq} ${hash} ${left_out}`;
}

function wordOf({ seq, hash, left_out }: ReplacedClaim, step: 'asked' | 'held' | 'told'): ReplacedMessage {
  return { type: 'replaced', step, seq, hash, left_out };
}
