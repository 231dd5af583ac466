/**
 * When a member's payload is replaced by a payload that might not build on it, changes may have been lost.
 * The member then tells the leader, in a message called a *claim*. This actor carries claims to the leader,
 * and carries the leader's signed verdicts back.
 *
 * A node without a link to the leader floods a claim over all its links, so that no single member can block
 * the claim. If the leader asks for the replaced payload, the payload is sent along the path on which the
 * claim arrived first.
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

/**
 * A node waits this long before it tells the leader of a replaced payload, so that its messages do not
 * compete with the spreading of the new payload.
 */
const firstWaitMs = 2_000;
/**
 * A node cannot always tell whether its replaced payload was lost. Before it tells the leader, it asks the
 * peer that sent the newer payload whether that peer held the replaced payload too. This is how long it waits
 * for the answer.
 */
const askWaitMs = 5_000;
/**
 * A node forwards the same claim at most once in this period, which is called a round. Otherwise a flooded
 * claim would circulate for ever.
 */
const roundMs = 10_000;
/** A node repeats its own claim after a pause that doubles from `retryMsMin` up to `retryMsMax`. */
const retryMsMin = 15_000;
const retryMsMax = 10 * 60_000;
/**
 * How long a node remembers a claim (that a payload was replaced) which it relays for another member. This is
 * longer than `retryMsMax`, so the claim stays as long as that member repeats it.
 */
const relayedMs = 15 * 60_000;
const claimsMax = 256;
/**
 * The most claims about replaced payloads that this node keeps for any one peer. A claim that the leader has
 * settled still counts towards this limit for up to `roundMs`.
 */
const claimsPerPeerMax = 32;
/**
 * Several peers may send the leader the same claim. Within one round (`roundMs`), the leader asks at most
 * this many of them for the replaced payload.
 */
const wantsPerRoundMax = 3;

/**
 * A claim that a payload was replaced, which this node either makes itself or relays for another member. Its
 * times come from the monotonic clock.
 */
interface Claim extends ReplacedClaim {
  /** When this node next sends the claim. Null if this node only relays the claim for another member. */
  dueMs: number | null;
  retryMs: number;
  /**
   * The peer that sent the replacing payload. `isAsked` is set once this node has asked that peer whether it
   * held the replaced payload too.
   */
  sender: { readonly fingerprint: string; isAsked: boolean } | null;
  /** When the claim's current round began. The claim is forwarded at most once in each round. */
  roundAtMs: number;
  /**
   * The peers that have sent this claim in the current round, in order of arrival. The leader's verdict is
   * passed back to them.
   */
  tellers: string[];
  /** The peers that have asked this node for the replaced payload in this round. */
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
  /** Schedules the event `claims.due` to arrive within the given delay. */
  readonly #wakeIn: (delayMs: number) => void;
  #leader: string | null = null;
  /** The fingerprint of the peer that sent the most recently received payload. */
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
    // A removed node forgets the claims that it has in memory, but keeps its stored list of replaced
    // payloads. If the node later becomes a member again, it sends new claims for that list.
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
   * Acts on the stored list of replaced payloads. A member starts a claim for each payload, to tell the
   * leader about it. The leader instead checks the payloads for lost changes itself, and sends its peers any
   * verdict that has changed.
   */
  #readRows(membership: Membership): void {
    const { store } = this.#needs.ports;
    const rows = store.replacedPayloads();
    if (membership.role === 'leader') {
      // The applier may have just stored a payload that replaces the current one, while `membership` still
      // shows the old payload. Wait in that case. Otherwise the replaced payload would be compared with
      // itself, and its record would be closed because no change seems to be lost.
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
      // This node may be unable to tell whether the newer payload builds on the replaced one. Before it
      // involves the leader, it asks the peer that sent the newer payload. If that peer held the replaced
      // payload too, it answers `held`, and this node leaves the matter to the peer.
      //
      // Ask only a peer that is a member in the replaced payload. Any other peer may have been removed by
      // that payload, and could answer `held` so that the leader never learns of the lost removal.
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
   * Called when a peer connects. The new link may lead to the leader, so the peer is sent all claims that the
   * leader has not answered with a verdict yet. If the peer is the leader itself, it is also sent the claims
   * with any verdict other than `settled`. The leader may have been restored from a backup, and have
   * forgotten those verdicts.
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
      // This node has sent the peer a payload that replaced the peer's previous one. The peer now asks
      // whether this node held that previous payload too. If so, this node answers `held`, and the peer does
      // not report the payload to the leader. One report is enough, and it is now up to this node, where the
      // same payload has been replaced or soon will be.
      const hasHeld = this.#needs.ports.store.payloadAt(message.seq)?.version.hash === message.hash;
      const isLeftOut = this.#claims.has(keyOf({ ...message, left_out: true }));
      if (hasHeld && !isLeftOut) this.#send(membership, [peer], wordOf(message, 'held'));
    } else if (message.step === 'held') {
      if (claim?.sender?.fingerprint !== peer || claim.verdict !== null) return;
      this.#noteRow(claim, 'closed');
      // The peer will tell the leader about the replaced payload, so this node stops sending its own claim.
      // If other peers have sent the same claim, keep the entry in order to relay the claim for them.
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
    // Close the stored record of the replaced payload only if the leader's verdict is `settled`, which means
    // that nothing is left to do. While the record stays open, this node also sends the claim to any later
    // leader.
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
    // Several members may have lost the same payload, and their claims about it count as one. If this node is
    // one of them, postpone its next retry, because the claim is on its way to the leader right now.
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
      // Do not add a whole payload to a link that still has unsent bytes, because the link's buffer could
      // overflow. Skipping it is safe: the leader asks for the payload again when the claim is repeated.
      if (message.type === 'set-aside' && this.#needs.links.get(link.linkId)?.waitingBytes !== 0) continue;
      sendFrom(this.#self, wireOfLink(this.#self.system, link.linkId), message);
    }
  }

  /**
   * The links to current members that have sent their hello, apart from links that are about to be closed.
   */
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
 * Whether this node has to tell the leader about the replaced payload in this record. That is true in every
 * state except `claimed`.
 *
 * Only a leader writes a `claimed` record, when it has heard of a replaced payload but has not received that
 * payload yet. If the node stops leading, the record remains, but the node has no payload to report.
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
 * Identifies a claim by `seq`, `hash` and `left_out` together, and a verdict applies only to a claim with
 * exactly those values. If the hash alone were the key, a member could send a false claim, and the verdict on
 * it would also settle a true claim about the same payload.
 */
function keyOf({ seq, hash, left_out }: ReplacedClaim): string {
  return `${seq} ${hash} ${left_out}`;
}

function wordOf({ seq, hash, left_out }: ReplacedClaim, step: 'asked' | 'held' | 'told'): ReplacedMessage {
  return { type: 'replaced', step, seq, hash, left_out };
}
