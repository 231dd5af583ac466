/**
 * The broadcast tree along which payloads travel, after Plumtree (Leitão, Pereira, Rodrigues, "Epidemic
 * Broadcast Trees", 2007).
 *
 * Every member needs every payload quickly, and many members pay for each byte. Sending a payload over all
 * links is quick and survives failures, but costs a copy for each link. A fixed tree costs one copy for each
 * member, but one dead node cuts off all members behind it.
 *
 * So each link is eager or lazy, as the receiver chooses. Over an eager link a payload is sent at once. Over
 * a lazy link it is only announced, with a short `hello`. A node that gets a second copy prunes the link that
 * brought it, which makes the link lazy. A node that hears an announcement and gets no payload grafts the
 * announcing link, which makes it eager. The eager links thus settle into a tree of the quickest paths, and
 * the lazy links repair that tree.
 *
 * What must always hold:
 * - Only verified payloads are sent, and a hello claims only a payload that is stored.
 * - When publishing pauses, every greeted peer that lacks the stored payload is sent it or an announcement of
 *   it.
 * - A missing payload is requested from one announcer at a time, so that a slow line carries one copy.
 * - A removed member is sent no payload but the one that removes it.
 *
 * This file is one function from state and event to state and outputs, without clock, randomness or IO.
 */

import { backOffMs } from '../back-off.ts';
import { leaderLinksMax } from '../dialling/dial-limits.ts';
import { announcersMax, refusedPayloadsMax } from '../limits.ts';
import { isListed } from '../payload/member-list.ts';
import { isLater, isSameTermChain, versionFrom } from '../payload/payload-order.ts';
import type { HelloMessage, PushMode, VersionId, Writable } from '../types.ts';
import { type Claim, helloFrom } from '../wire/hello-from.ts';

/** The newest payload that was verified here, stored or not. */
export interface Offer {
  readonly version: VersionId;
  /** Of its whole `version` line. */
  readonly lineBytes: number;
  /** The previous payload, and the size of the patch against it; null when there is no such patch. */
  readonly patch: { readonly base: string; readonly lineBytes: number } | null;
}

/** The tree's state for one link. */
export interface TreeLink {
  readonly linkId: string;
  readonly fingerprint: string;
  /** The peer's boot number; null until it said hello. */
  readonly boot: string | null;
  /** The newest payload the peer is known to hold: it claimed it, or brought it. */
  readonly theirs: VersionId;
  /** Of its last hello. */
  readonly claimedSeq: number;
  /**
   * Whether the peer wants whole payloads (`version`: the link is eager) or announcements (`hello`: it is
   * lazy). Each peer chooses this for the payloads it receives.
   */
  readonly theyWant: PushMode;
  readonly weWant: PushMode;
  /** We changed the push mode we want, and no hello has carried it yet. */
  readonly isModeUnsent: boolean;
  /** The link was lazy for us from the start. */
  readonly beganLazy: boolean;
  /** The peer grafted the link, which makes it eager for payloads of any length. */
  readonly grafted: boolean;
  readonly readsPatches: boolean;
  /** The last patch could not be applied, so the peer has to send the next payload whole. */
  readonly needsWhole: boolean;
  /** The last payload we sent. */
  readonly sent: VersionId | null;
  /** What our last hello claimed. */
  readonly announced: VersionId | null;
  /**
   * No round has announced over this link yet. A new peer needs an announcement to request a long payload.
   */
  readonly isNew: boolean;
  /** The surplus link of two to one peer: it closes in a moment. */
  readonly retiring: boolean;
}

/**
 * How an announced payload should arrive: over the announcing link, which is eager, right after its greeting;
 * over another eager link, because this one is lazy; over either; or only after a graft.
 */
type Coming = 'over-this-link' | 'over-another' | 'over-either' | 'when-asked';

interface Announcer {
  readonly linkId: string;
  readonly version: VersionId;
  readonly comes: Coming;
}

/**
 * A payload that was announced and has not arrived: the peers that announced it, and the one that was grafted
 * for it.
 */
interface Search {
  readonly wanted: VersionId;
  /** In the order of their announcements. */
  readonly announcers: readonly Announcer[];
  readonly asked: Announcer | null;
}

export interface TreeState {
  readonly fingerprint: string;
  /** The process's boot number. */
  readonly boot: string;
  /**
   * Whole lines with more bytes are announced before they are sent, unless the link was grafted or has
   * carried a payload.
   */
  readonly announceFirstBytes: number;
  /** Null while the node is in no grove. */
  readonly claim: Claim | null;
  /** `unlisted`: members of the stored payload that a newer one removes, until the newest is stored. */
  readonly newest: Offer & { readonly unlisted?: readonly string[] };
  /** In the order in which the links were opened. */
  readonly links: readonly TreeLink[];
  /**
   * The eager link that is expected to deliver the next payload; null when no open link delivered the newest
   * one.
   */
  readonly source: string | null;
  /** Which node delivered or published the newest payload. Only the inspector reads this. */
  readonly delivery: { readonly hash: string; readonly fingerprint: string } | null;
  readonly search: Search | null;
  /** Hashes of payloads that were refused or parked: they are not asked for. */
  readonly refused: readonly string[];
  /** Rounds of announcements since a link had to be grafted, pruned or replaced. */
  readonly quietRounds: number;
  /** How many of the next rounds announce over every link, even in a burst. */
  readonly fullRounds: number;
  /** A round of announcements is due. */
  readonly announcing: boolean;
  /** The last scheduled round belongs to a burst: its payload was stored before the tree had rested. */
  readonly isInBurst: boolean;
  /** No payload was stored for some time, and the stored payload has been announced to every peer. */
  readonly isRested: boolean;
  /** The process has just started after a crash, which may have taken its newest payload. */
  readonly isRecovering: boolean;
}

export type TreeEvent =
  /** A link is up; nothing was said on it. `isKnown`: the peer is or was linked since the process started. */
  | {
      readonly type: 'link.opened';
      readonly linkId: string;
      readonly fingerprint: string;
      readonly isKnown: boolean;
    }
  | { readonly type: 'link.greeted' | 'link.heard'; readonly linkId: string; readonly hello: HelloMessage }
  /** Another link to the same peer is kept. `isSameProcess`: both lead to one process. */
  | {
      readonly type: 'link.replaced';
      readonly linkId: string;
      readonly keptId: string;
      readonly isSameProcess: boolean;
    }
  | { readonly type: 'link.gone'; readonly linkId: string }
  /** The dial loop has more links than it wants and offers this peer's for closing. */
  | { readonly type: 'link.surplus'; readonly fingerprint: string }
  /** The payload in force removes the peer. */
  | {
      readonly type: 'link.revoked';
      readonly linkId: string;
      readonly version: VersionId;
      /**
       * The peer was removed before the link came up: it is sent its removal unless it holds a later payload.
       */
      readonly isFormer?: boolean;
    }
  /** `linkId` and `boot` are null for our own payload and for one that had been parked. */
  | {
      readonly type: 'payload.verified';
      readonly linkId: string | null;
      readonly fingerprint: string;
      readonly boot: string | null;
      readonly offer: Offer;
      readonly membersRemoved: readonly string[];
    }
  | { readonly type: 'payload.stored'; readonly claim: Claim; readonly lineBytes: number }
  /** The link delivered a payload that was stored already, and is pruned. */
  | { readonly type: 'payload.copied'; readonly linkId: string; readonly seq: number }
  /** The peer holds another payload under our number, and ours is kept. */
  | { readonly type: 'payload.forked'; readonly linkId: string; readonly version: VersionId }
  | { readonly type: 'payload.refused'; readonly hash: string }
  | { readonly type: 'refusal.forgotten'; readonly hash: string }
  /** A patch arrived over this link, and its base payload is missing here. */
  | { readonly type: 'patch.unreadable'; readonly linkId: string }
  | { readonly type: 'grove.left' }
  | { readonly type: 'announcements.due' }
  /** An announced payload is still missing: request it from the next announcer. */
  | { readonly type: 'search.due' }
  /** No payload was stored for some time: announce the next one soon. */
  | { readonly type: 'rest.due' }
  /** The start after a crash was a minute ago: hellos stop saying `recovering`. */
  | { readonly type: 'recovery.due' };

export type TreeOutput =
  | { readonly do: 'say-hello'; readonly linkId: string; readonly hello: HelloMessage }
  /**
   * `base`, `baseSeq`: the hash and number of a payload that the peer holds, and of which it can be sent a
   * patch.
   */
  | {
      readonly do: 'send-payload';
      readonly linkId: string;
      readonly version: VersionId;
      readonly base: string | null;
      readonly baseSeq?: number;
    }
  | { readonly do: 'close-link'; readonly linkId: string }
  /** Set the timer anew. */
  | { readonly do: 'wait'; readonly timer: 'announcements' | 'search' | 'rest'; readonly ms: number }
  | { readonly do: 'stop-waiting'; readonly timer: 'search' };

export type PayloadVerified = Extract<TreeEvent, { type: 'payload.verified' }>;
type SendPayload = Extract<TreeOutput, { do: 'send-payload' }>;

interface TreeStep {
  readonly state: TreeState;
  readonly outputs: readonly TreeOutput[];
}

/** Milliseconds. */
export const treeTimes = {
  /**
   * The first rounds of announcements after a change of the tree come this long after a payload is stored.
   */
  announceMin: 30,
  /** The longest wait: a tree that needed no repair for a while is hardly watched. */
  announceMax: 1_000,
  /**
   * After this long without a payload, the next one is announced soon again: a few extra messages show
   * quickly which peers have it.
   */
  rest: 1_500,
  /** After the rest and this time, the payload is announced even to the peers that hold it. */
  tellAll: 3_000,
  /** A payload is requested this long after its announcement if no eager link delivered it. */
  search: 18,
  /** A link asked for a payload has this long to begin its answer, before the next announcer is asked. */
  answer: 2_000,
  /** By this time after a crash, a running peer has sent any payload that the crash took. */
  recovery: 60_000,
};

/** Rounds that announce over every link. A peer that links again is a sign that more links may break. */
const fullRoundsAfter = { repair: 2, relink: 12 };
/**
 * How many links a round of a burst announces over, once the full rounds are done. With fewer, the members
 * behind a crashed node get the payload later than log2(n) + 2 latencies.
 */
const steadyLinksMax = 4;
/** Rounds without a repair after which each next wait is twice as long. */
const quietRoundsMin = 12;
/** Rounds without a repair after which announcements have their longest delay. */
const quietRoundsMax = quietRoundsMin + Math.ceil(Math.log2(treeTimes.announceMax / treeTimes.announceMin));
/**
 * At the longest delay only one of this many rounds announces. A member whose payloads stop says hello by
 * itself.
 */
const calmRoundsApart = 4;
/** A peer that announced none of more than this many versions is taken to announce seldom. */
const silentVersions = 4;

const noVersion: VersionId = { seq: 0, hash: '' };

type TreeInput = Pick<TreeState, 'fingerprint' | 'boot' | 'announceFirstBytes' | 'claim'> & {
  readonly lineBytes: number;
  readonly isRecovering?: boolean | undefined;
};

export function initialTree(input: TreeInput): TreeState {
  const { fingerprint, boot, announceFirstBytes, claim, lineBytes, isRecovering = false } = input;
  return {
    fingerprint,
    boot,
    announceFirstBytes,
    claim,
    newest: { version: claim?.version ?? noVersion, lineBytes, patch: null },
    links: [],
    source: null,
    delivery: null,
    search: null,
    refused: [],
    quietRounds: 0,
    fullRounds: fullRoundsAfter.repair,
    announcing: false,
    isInBurst: false,
    isRested: true,
    isRecovering,
  };
}

export function handleInTree(state: TreeState, event: TreeEvent): TreeStep {
  const turn = new Turn(state);
  turn.take(event);
  return { state: turn.state, outputs: turn.outputs };
}

export function linkOf({ links }: Pick<TreeState, 'links'>, linkId: string | null): TreeLink | undefined {
  return links.find((link) => link.linkId === linkId);
}

export function sameVersion(left: VersionId | null, right: VersionId | null): boolean {
  return left !== null && right !== null && left.seq === right.seq && left.hash === right.hash;
}

type Handler<Event> = (turn: Turn, event: Event) => void;

/** One event on its way through the rules: replaces what changes of the state and collects the outputs. */
class Turn {
  readonly state: Writable<TreeState>;
  readonly outputs: TreeOutput[] = [];

  constructor(state: TreeState) {
    this.state = { ...state };
  }

  static readonly #handlers: { [Event in TreeEvent as Event['type']]: Handler<Event> } = {
    'link.opened': (turn, event) => turn.#open(event),
    'link.greeted': (turn, { linkId, hello }) => turn.#greet(linkId, hello),
    'link.heard': (turn, { linkId, hello }) => turn.#hear(linkId, hello),
    'link.replaced': (turn, event) => turn.#replace(event),
    'link.gone': (turn, { linkId }) => turn.#forget(linkId),
    'link.surplus': (turn, { fingerprint }) => turn.#spare(fingerprint),
    'link.revoked': (turn, { linkId, version, isFormer = false }) => turn.#prove(linkId, version, isFormer),
    'payload.verified': (turn, event) => turn.#push(event),
    'payload.stored': (turn, { claim, lineBytes }) => turn.#store(claim, lineBytes),
    'payload.copied': (turn, { linkId, seq }) => turn.#prune(linkId, seq),
    'payload.forked': (turn, { linkId, version }) => turn.#settleFork(linkId, version),
    'payload.refused': (turn, { hash }) => turn.#refuse(hash),
    'refusal.forgotten': (turn, { hash }) =>
      turn.#change({ refused: turn.state.refused.filter((known) => known !== hash) }),
    'patch.unreadable': (turn, { linkId }) => turn.#askForWhole(linkId),
    'grove.left': (turn) => turn.#leave(),
    'announcements.due': (turn) => turn.#announce(),
    'rest.due': (turn) => turn.#rest(),
    'recovery.due': (turn) => turn.#change({ isRecovering: false }),
    'search.due': (turn) => turn.#askNext(),
  };

  take(event: TreeEvent): void {
    // Like every actor, the tree ignores an event that it does not know.
    (Turn.#handlers[event.type] as Handler<TreeEvent> | undefined)?.(this, event);
  }

  // Links.

  // g[impl gossip.hello]
  #open({ linkId, fingerprint, isKnown }: Extract<TreeEvent, { type: 'link.opened' }>): void {
    const weWant = this.#firstMode(fingerprint, isKnown);
    const link: TreeLink = {
      linkId,
      fingerprint,
      boot: null,
      theirs: noVersion,
      claimedSeq: 0,
      theyWant: 'version',
      weWant,
      isModeUnsent: false,
      beganLazy: weWant === 'hello',
      grafted: false,
      readsPatches: false,
      needsWhole: false,
      sent: null,
      announced: null,
      isNew: true,
      retiring: false,
    };
    this.#change({ links: [...this.state.links, link] });
    if (isKnown) this.state.fullRounds = fullRoundsAfter.relink;
    this.#sayHello(linkId);
  }

  // g[impl gossip.fresh]
  /**
   * Links to new peers start eager, since a new peer may be nearer to the leader. Links to known peers start
   * lazy.
   */
  #firstMode(fingerprint: string, isKnown: boolean): PushMode {
    const source = this.#source()?.fingerprint;
    const mayBeNearer =
      source === undefined || [source, this.state.claim?.leaderFingerprint].includes(fingerprint);
    return isKnown && !mayBeNearer ? 'hello' : 'version';
  }

  #greet(linkId: string, hello: HelloMessage): void {
    const link = this.#note(linkId, hello);
    if (link === null) return;
    if (this.#shouldSend(link, 'greeting')) this.#send(linkId);
    else if (this.#isBehind(link)) this.#hearAnnouncement(linkId, 'over-this-link');
    else this.#announceStored(linkId);
    // g[impl gossip.graft]
    // Every link that delivered payloads is closed, so the first new link is grafted.
    if (this.state.source === null && link.beganLazy && !link.retiring) this.#graft(linkId);
  }

  // g[impl gossip.announcement]
  #hear(linkId: string, hello: HelloMessage): void {
    const before = this.#link(linkId);
    const link = this.#note(linkId, hello);
    if (before === undefined || link === null) return;
    if (link.theyWant !== before.theyWant) this.#disturb();
    if (before.readsPatches && !link.readsPatches) {
      // It could not apply the patch it was sent.
      this.#edit(link).sent = null;
      if (isLater(this.state.newest.version, link.theirs)) this.#send(linkId);
    } else if (this.#asksAgain(link, hello)) {
      // Its hello may have crossed the payload. The hello that answers this announcement has not.
      this.#sayHello(linkId);
      this.#update(linkId, { sent: null });
    } else if (this.#shouldSend(link, 'hello')) this.#send(linkId);
    else if (this.#isBehind(link)) this.#hearAnnouncement(linkId, 'when-asked');
    else if (this.#wasLeftOut(link)) this.#announceStored(linkId);
  }

  // g[impl gossip.burst]
  /**
   * The peer lacks a stored payload, and the rounds of a burst may not announce it to this peer for a long
   * time.
   */
  #wasLeftOut({ theirs }: TreeLink): boolean {
    const { claim, isInBurst } = this.state;
    const skipsLinks = roundLinksMax(this.state, isInBurst) !== null;
    return skipsLinks && claim !== null && claim.version.seq > theirs.seq + 1;
  }

  // g[impl gossip.once]
  /**
   * The peer wants whole payloads and claims an older one than we announced and sent, so it needs the payload
   * again.
   */
  #asksAgain({ sent, announced, theirs }: TreeLink, hello: HelloMessage): boolean {
    const { version } = this.state.newest;
    const isSent = sameVersion(announced, sent) && sameVersion(version, sent);
    return isSent && hello.push === 'version' && isLater(version, theirs);
  }

  /** Notes what a hello says about the peer. */
  #note(linkId: string, hello: HelloMessage): TreeLink | null {
    const link = this.#link(linkId);
    if (link === undefined) return null;
    const claimed = versionFrom(hello.line, hello.our_seq, hello.our_payload_hash);
    // A hello that wants payloads and claims nothing new asks for what was announced, or the peer lost the
    // link that brought it.
    const isGraft = link.theyWant === 'hello' || (link.boot !== null && link.claimedSeq === claimed.seq);
    const noted = this.#edit(link);
    noted.boot = hello.nonce;
    // A hello claims stored payloads only. The peer may already have sent a newer payload before storing it.
    if (!isLater(link.theirs, claimed)) noted.theirs = claimed;
    noted.claimedSeq = claimed.seq;
    noted.theyWant = hello.push ?? 'version';
    noted.grafted = hello.push === 'version' && (link.grafted || isGraft);
    noted.readsPatches = hello.patches === true;
    return noted;
  }

  // g[impl gossip.duplicate-links]
  #replace({ linkId, keptId, isSameProcess }: Extract<TreeEvent, { type: 'link.replaced' }>): void {
    if (this.#link(linkId) === undefined) return;
    this.#update(linkId, { retiring: true });
    if (this.state.source === linkId) {
      this.#change({ source: keptId });
      this.#graft(keptId);
    }
    if (isSameProcess) this.#wantAnnouncements(linkId);
  }

  // g[impl gossip.graft]
  /** When the eager link that brings payloads is gone, another one is grafted at once. */
  #forget(linkId: string): void {
    const gone = this.#link(linkId);
    if (gone === undefined) return;
    const links = this.state.links.filter((link) => link !== gone);
    const wasSource = linkId === this.state.source;
    this.#change({ links });
    if (wasSource) {
      this.#disturb();
      const staying = links.filter(isStaying);
      const twin = staying.find(({ fingerprint }) => fingerprint === gone.fingerprint);
      // Graft a link whose peer receives its payloads from another node, if there is one. The other peers may
      // depend on this node.
      const other = twin ?? staying.find((link) => !this.#feeds(link)) ?? staying[0];
      this.#change({ source: twin?.linkId ?? null });
      if (other !== undefined) this.#graft(other.linkId);
    }
    const { search } = this.state;
    if (search === null) return;
    const announcers = search.announcers.filter((announcer) => announcer.linkId !== linkId);
    this.#change({ search: { ...search, announcers } });
    if (search.asked?.linkId === linkId) this.#askNext();
  }

  // g[impl dial.surplus]
  /**
   * Closes surplus links to this peer, unless payloads travel over them and no other link could replace them.
   */
  #spare(fingerprint: string): void {
    const { links, source, search } = this.state;
    const isSpare = (link: TreeLink) => link.linkId !== source && !this.#feeds(link);
    const offered = links.filter((link) => link.fingerprint === fingerprint);
    if (offered.some(({ linkId }) => linkId === source || linkId === search?.asked?.linkId)) return;
    if (!offered.filter(isStaying).every(isSpare) && links.filter(isStaying).some(isSpare)) return;
    for (const { linkId } of offered) this.outputs.push({ do: 'close-link', linkId });
  }

  /**
   * Whether the peer gets its payloads over this link. An eager link carries long payloads only after a graft
   * or a first payload.
   */
  #feeds({ theyWant, grafted, sent }: TreeLink): boolean {
    return theyWant === 'version' && (!hasLongPayloads(this.state) || grafted || sent !== null);
  }

  // g[impl gossip.revocation]
  /**
   * Sends the payload that removes the peer, if the peer holds the payload before it or is receiving that
   * one.
   */
  #prove(linkId: string, version: VersionId, isFormer: boolean): void {
    const link = this.#link(linkId);
    if (link === undefined) return;
    const before = version.seq - 1;
    const follows = link.theirs.seq === before || link.sent?.seq === before;
    const lacksIt = !sameVersion(link.sent, version) && !sameVersion(link.theirs, version);
    if (!lacksIt || !(follows || (isFormer && isLater(version, link.theirs)))) return;
    this.outputs.push(this.#sending(link, version));
    this.#edit(link).sent = version;
  }

  // Payloads.

  // g[impl gossip.relay-before-store]
  #push(event: PayloadVerified): void {
    const { linkId, offer } = event;
    const unlisted = [...new Set([...(this.state.newest.unlisted ?? []), ...event.membersRemoved])];
    if (!this.#takeOffer(offer)) return;
    this.state.delivery = { hash: offer.version.hash, fingerprint: event.fingerprint };
    if (unlisted.length > 0) this.state.newest = { ...offer, unlisted };
    if (event.fingerprint !== this.state.fingerprint)
      this.state.source = linkOf(this.state, linkId)?.linkId ?? null;
    for (const link of this.state.links) {
      if (this.#isPushedOver(link, event)) this.#send(link.linkId);
      else if (staysInGrove(link, event) && hasDelivered(link, event))
        this.#noteHeld(link.linkId, offer.version);
    }
    this.#endSearch(offer.version);
  }

  /** False for a known payload: one that could not be stored is verified a second time. */
  #takeOffer(offer: Offer): boolean {
    const { version } = this.state.newest;
    if (isLater(version, offer.version) || sameVersion(offer.version, version)) return false;
    this.state.newest = offer;
    return true;
  }

  #isPushedOver(link: TreeLink, event: PayloadVerified): boolean {
    if (isTakenBack(this.state, event)) return false;
    return this.#shouldSend(link, 'verified') && staysInGrove(link, event) && !hasDelivered(link, event);
  }

  #store(claim: Claim, lineBytes: number): void {
    const { claim: before, newest, source, announceFirstBytes, isRested } = this.state;
    const isNewest = !isLater(newest.version, claim.version);
    const isKnown = sameVersion(claim.version, newest.version);
    this.#change({
      claim,
      newest: isNewest && !isKnown ? { version: claim.version, lineBytes, patch: null } : newest,
    });
    if (isKnown && newest.unlisted !== undefined)
      this.state.newest = { version: newest.version, lineBytes: newest.lineBytes, patch: newest.patch };
    // After a fork the other payload with this number is no longer stored, so hellos must stop claiming it.
    const isReplaced =
      before?.version.seq === claim.version.seq && before.version.hash !== claim.version.hash;
    // g[impl gossip.announce-first]
    const isUrgent = lineBytes > announceFirstBytes && roundLinksMax(this.state, !isRested) === null;
    if (isReplaced || isUrgent) {
      for (const { linkId, boot, theyWant } of this.state.links)
        if (boot !== null && (isReplaced || (linkId !== source && theyWant === 'version')))
          this.#announceOver(linkId);
    }
    if (this.state.announcing) return;
    this.outputs.push({ do: 'wait', timer: 'announcements', ms: announceDelay(this.state, !isRested) });
    this.#change({ announcing: true, isInBurst: !this.state.isRested, isRested: false });
  }

  // g[impl gossip.announcement] g[impl gossip.burst]
  /**
   * Announces the stored payload. In a burst over a settled tree the links take turns: a single announcement
   * lets a peer graft, and its other neighbours announce as well.
   */
  #announce(): void {
    const { quietRounds, fullRounds, isInBurst } = this.state;
    const linksMax = roundLinksMax(this.state, isInBurst);
    this.#change({
      announcing: false,
      quietRounds: quietRounds + 1,
      fullRounds: Math.max(0, fullRounds - 1),
    });
    if (this.state.claim === null) return;
    if (linksMax !== 0) {
      const due = this.#due();
      for (const { linkId } of linksMax === null ? due : longestUnannounced(due, linksMax))
        this.#announceOver(linkId);
    }
    this.outputs.push({ do: 'wait', timer: 'rest', ms: treeTimes.rest });
  }

  /**
   * After a pause in publishing, announces the stored payload over the skipped links. Later, peers that hold
   * the stored payload learn that this node has it too, for their operators.
   */
  #rest(): void {
    const { isRested } = this.state;
    const links = isRested ? this.#unannounced() : this.#due();
    for (const { linkId } of links) this.#announceOver(linkId);
    if (!isRested) this.#probe(links);
    if (this.#unannounced().length > 0)
      this.outputs.push({ do: 'wait', timer: 'rest', ms: treeTimes.tellAll });
    this.#change({ isRested: true });
  }

  // g[impl gossip.burst]
  /**
   * Repeats the last announcement to one lazy peer, unless one is among the links `justAnnounced`. If the
   * burst goes on and only this node's eager link has stopped, the peer answers with its newer version.
   */
  #probe(justAnnounced: readonly TreeLink[]): void {
    const { links, newest, isInBurst } = this.state;
    const hasOtherSource = (link: TreeLink) =>
      isStaying(link) && link.weWant === 'hello' && !this.#feeds(link);
    if (!isInBurst || justAnnounced.some(hasOtherSource)) return;
    const lazy = links.filter(hasOtherSource);
    const silent = lazy.find(({ theirs }) => theirs.seq < newest.version.seq - silentVersions);
    // In a calm tree even a peer that announced recently may skip this node for many seconds.
    const probed = silent ?? (isCalm(this.state) ? lazy[0] : undefined);
    if (probed !== undefined) this.#sayHello(probed.linkId);
  }

  /**
   * Unannounced links to peers that may lack the stored payload, and to the leader, which shows its operator
   * who has it.
   */
  #due(): readonly TreeLink[] {
    const { claim } = this.state;
    if (claim === null) return [];
    const isDue = ({ isModeUnsent, theirs, fingerprint }: TreeLink) =>
      isModeUnsent || isLater(claim.version, theirs) || fingerprint === claim.leaderFingerprint;
    return this.#unannounced().filter(isDue);
  }

  /** Links of greeted peers to which the stored payload was neither sent nor announced. */
  #unannounced(): readonly TreeLink[] {
    return this.state.links.filter((link) => link.boot !== null && !this.#isInformed(link));
  }

  /** A link was grafted, pruned or lost: until the tree has settled, announcements follow soon. */
  #disturb(): void {
    const { isInBurst, announcing, fullRounds } = this.state;
    if (announcing && isInBurst && isCalm(this.state))
      this.outputs.push({ do: 'wait', timer: 'announcements', ms: treeTimes.announceMin });
    this.state.quietRounds = 0;
    this.state.fullRounds = Math.max(fullRounds, fullRoundsAfter.repair);
  }

  #announceOver(linkId: string): void {
    const link = this.#link(linkId);
    if (link === undefined) return;
    if (link.isNew) this.#edit(link).isNew = false;
    if (this.#shouldSend(link, 'verified')) this.#send(linkId);
    this.#announceStored(linkId);
  }

  /** Sends a hello with the stored payload and the push mode we want, unless the peer knows both. */
  #announceStored(linkId: string): void {
    const link = this.#link(linkId);
    if (link !== undefined && !this.#isInformed(link)) this.#sayHello(linkId);
  }

  #isInformed({ announced, sent, isModeUnsent }: TreeLink): boolean {
    const version = this.state.claim?.version ?? noVersion;
    return !isModeUnsent && (sameVersion(announced, version) || sameVersion(sent, version));
  }

  // g[impl gossip.prune]
  /**
   * A payload came twice: the link that brought the copy becomes lazy, unless the next payload is expected
   * over it.
   */
  #prune(linkId: string, seq: number): void {
    const { links, source, newest } = this.state;
    const link = this.#link(linkId);
    if (link === undefined) return;
    const twins = links.filter(({ fingerprint }) => fingerprint === link.fingerprint);
    // Noted for every link to that process: this one may be the duplicate that closes soon, and neither side
    // will mention a payload again that both have sent.
    if (seq === newest.version.seq)
      for (const twin of twins) if (twin.boot === link.boot) this.#noteHeld(twin.linkId, newest.version);
    // Two links to one peer would carry every payload twice, and the duplicate link closes soon.
    if (linkId === source || twins.length > 1) return;
    this.#disturb();
    this.#wantAnnouncements(linkId);
  }

  // g[impl gossip.fork]
  #settleFork(linkId: string, version: VersionId): void {
    this.#noteHeld(linkId, version);
    const link = this.#link(linkId);
    if (link !== undefined && this.#shouldSend(link, 'verified')) this.#send(linkId);
  }

  #askForWhole(linkId: string): void {
    const link = this.#link(linkId);
    if (link === undefined) return;
    this.#update(linkId, { needsWhole: true, weWant: 'version' });
    this.#sayHello(linkId);
    this.#update(linkId, { needsWhole: false });
  }

  #leave(): void {
    this.#change({
      claim: null,
      newest: { version: noVersion, lineBytes: 0, patch: null },
      source: null,
      refused: [],
    });
    this.#stopSearch();
  }

  // The newest announced payload that is missing here.

  // g[impl gossip.pull]
  #hearAnnouncement(linkId: string, ifEager: Coming): void {
    const { refused, search, newest } = this.state;
    const link = this.#link(linkId);
    if (link === undefined) return;
    const { theirs: version } = link;
    // g[impl gossip.refused]
    if (!isLater(version, newest.version) || refused.includes(version.hash)) return;
    const comes = this.#comingOver(linkId, link, ifEager);
    // g[impl gossip.ask-one]
    // Announcers are asked in the order of their first announcement, so a peer that announces without sending
    // cannot block the others.
    const others = search?.announcers.filter((announcer) => announcer.linkId !== linkId) ?? [];
    const announcers = [...others, { linkId, version, comes }].slice(0, announcersMax);
    const wanted = search !== null && !isLater(version, search.wanted) ? search.wanted : version;
    this.#change({ search: { wanted, announcers, asked: search?.asked ?? null } });
    if (search?.asked !== undefined && search.asked !== null) return;
    if (comes === 'when-asked') this.#askNext();
    else if (search === null) this.outputs.push({ do: 'wait', timer: 'search', ms: treeTimes.search });
  }

  #comingOver(linkId: string, { weWant }: TreeLink, ifEager: Coming): Coming {
    const { source } = this.state;
    const comes = weWant === 'version' ? ifEager : 'over-another';
    if (source === null) return comes === 'over-another' ? 'when-asked' : comes;
    return comes === 'when-asked' && linkId !== source ? 'over-either' : comes;
  }

  #askNext(): void {
    const { search } = this.state;
    if (search === null) return;
    const [next, ...announcers] = search.announcers;
    if (next === undefined) {
      this.#stopSearch();
      return;
    }
    const asked = { ...next, linkId: this.#stayingTwin(next.linkId) };
    this.#change({ search: { ...search, asked, announcers } });
    this.#disturb();
    this.#graft(asked.linkId);
    this.outputs.push({ do: 'wait', timer: 'search', ms: treeTimes.answer });
  }

  /** Returns the given link. If it is retiring, returns the remaining link to the same process. */
  #stayingTwin(linkId: string): string {
    const link = this.#link(linkId);
    if (link?.retiring !== true) return linkId;
    const isTwin = (other: TreeLink) =>
      other.fingerprint === link.fingerprint && other.boot === link.boot && isStaying(other);
    return this.state.links.find(isTwin)?.linkId ?? linkId;
  }

  #endSearch(arrived: VersionId): void {
    const { search } = this.state;
    if (search === null) return;
    const announcers = search.announcers.filter(({ version }) => isLater(version, arrived));
    if (!isLater(search.wanted, arrived)) {
      const nearer = nearerThanSender(search, arrived);
      this.#stopSearch();
      if (nearer !== undefined) this.#swap(nearer.linkId);
      return;
    }
    this.#change({ search: { ...search, announcers } });
    // The requested payload arrived, and a newer one was announced meanwhile.
    if (search.asked !== null && announcers.length > 0) this.#askNext();
  }

  #stopSearch(): void {
    if (this.state.search === null) return;
    this.#change({ search: null });
    this.outputs.push({ do: 'stop-waiting', timer: 'search' });
  }

  #refuse(hash: string): void {
    const { refused, search } = this.state;
    this.#change({
      refused: [...refused.filter((known) => known !== hash), hash].slice(-refusedPayloadsMax),
    });
    if (search === null) return;
    const announcers = search.announcers.filter(({ version }) => version.hash !== hash);
    const wanted = announcers.reduce<VersionId | null>(newerOf, null);
    if (search.wanted.hash !== hash) this.#change({ search: { ...search, announcers } });
    else if (wanted === null) this.#stopSearch();
    else {
      this.#change({ search: { ...search, wanted, announcers } });
      if (search.asked !== null) this.#askNext();
    }
  }

  // g[impl gossip.swap]
  /**
   * The link that announced the payload before the eager link delivered it becomes eager, and the slower link
   * lazy. The leader's link is never demoted.
   */
  #swap(linkId: string): void {
    const { source, claim } = this.state;
    const nearer = this.#link(linkId);
    const further = this.#source();
    if (nearer === undefined || further === undefined || source === null || nearer.retiring) return;
    if ([nearer.fingerprint, claim?.leaderFingerprint].includes(further.fingerprint)) return;
    this.#change({ source: linkId });
    this.#disturb();
    this.#wantLater(linkId, 'version');
    this.#wantLater(source, 'hello');
  }

  // What goes out.

  #graft(linkId: string): void {
    this.#update(linkId, { weWant: 'version' });
    this.#sayHello(linkId);
  }

  #wantAnnouncements(linkId: string): void {
    const link = this.#link(linkId);
    if (link === undefined || (link.weWant === 'hello' && !link.isModeUnsent)) return;
    this.#update(linkId, { weWant: 'hello' });
    this.#sayHello(linkId);
  }

  /** The next hello carries the new push mode, and is sent even if the peer knows which payload we hold. */
  #wantLater(linkId: string, push: PushMode): void {
    const link = this.#link(linkId);
    if (link === undefined || link.weWant === push) return;
    this.#update(linkId, { weWant: push, isModeUnsent: true });
  }

  #sayHello(linkId: string): void {
    const link = this.#link(linkId);
    if (link === undefined) return;
    const said = this.#edit(link);
    if (this.#wouldSendCopy(link)) said.weWant = 'hello';
    const hello = helloFrom(this.state, said.weWant, !link.needsWhole);
    said.announced = this.state.claim?.version ?? noVersion;
    said.isModeUnsent = false;
    this.outputs.push({ do: 'say-hello', linkId, hello });
  }

  // g[impl gossip.one-copy]
  /**
   * A peer that is ahead takes any hello that wants payloads for a request, and another peer was asked
   * already.
   */
  #wouldSendCopy(link: TreeLink): boolean {
    const asked = this.state.search?.asked?.linkId;
    if (asked === undefined || asked === link.linkId || link.needsWhole) return false;
    return hasLongPayloads(this.state) && this.#isBehind(link);
  }

  // g[impl removal.sent-nothing-else]
  /**
   * Sends the newest payload, but never to a peer that it does not list, whatever that peer claims to hold.
   */
  #send(linkId: string): void {
    const link = this.#link(linkId);
    const { claim, newest } = this.state;
    if (link === undefined || newest.unlisted?.includes(link.fingerprint)) return;
    if (claim?.members !== undefined && !isListed(claim.members, link.fingerprint)) return;
    const { version } = newest;
    this.outputs.push(this.#sending(link, version));
    this.#edit(link).sent = version;
  }

  #sending(link: TreeLink, version: VersionId): SendPayload {
    const base = this.#baseFor(link, version);
    const whole = { do: 'send-payload', linkId: link.linkId, version, base: null } as const;
    return base === null ? whole : { ...whole, base: base.hash, baseSeq: base.seq };
  }

  // g[impl gossip.patch]
  /**
   * The newest payload that the peer holds or was sent over this link; null if `version` has to be sent
   * whole.
   */
  #baseFor({ readsPatches, theirs, sent }: TreeLink, version: VersionId): VersionId | null {
    const base = sent !== null && isLater(sent, theirs) ? sent : theirs;
    return readsPatches && base.seq > 0 && isLater(version, base) ? base : null;
  }

  /**
   * Whether to send the newest payload over this link now. Long payloads are announced first and sent after a
   * graft, or in answer to a hello that followed the announcement.
   */
  #shouldSend(link: TreeLink, trigger: 'verified' | 'greeting' | 'hello'): boolean {
    const { version, lineBytes, patch } = this.state.newest;
    const { theirs, sent, announced } = link;
    if (version.seq === 0 || isLater(theirs, version) || sameVersion(version, theirs)) return false;
    // g[impl gossip.once]
    if (sameVersion(version, sent)) return false;
    // g[impl gossip.fork]
    if (!isLater(version, theirs)) return true;
    // g[impl gossip.joiner]
    if (theirs.seq === 0 && trigger !== 'verified') return true;
    if (link.theyWant !== 'version') return false;
    // g[impl gossip.announce-first]
    const isPatchFirst = trigger === 'verified' && isFirstToHave(this.state);
    const isPatched = isPatchFirst && patch !== null && patch.base === this.#baseFor(link, version)?.hash;
    if ((isPatched ? patch.lineBytes : lineBytes) <= this.state.announceFirstBytes) return true;
    if (trigger === 'hello') return link.grafted || (announced !== null && isLater(announced, theirs));
    // g[impl gossip.branch]
    return trigger === 'verified' && (sent !== null || link.grafted);
  }

  #isBehind({ theirs }: TreeLink): boolean {
    return isLater(theirs, this.state.newest.version);
  }

  // The state.

  #source(): TreeLink | undefined {
    return linkOf(this.state, this.state.source);
  }

  /** What a peer holds never becomes less while the link lasts. */
  #noteHeld(linkId: string, version: VersionId): void {
    const link = this.#link(linkId);
    if (link !== undefined && !isLater(link.theirs, version)) this.#edit(link).theirs = version;
  }

  #update(linkId: string, changes: Partial<TreeLink>): void {
    const link = this.#link(linkId);
    if (link !== undefined) Object.assign(this.#edit(link), changes);
  }

  #link(linkId: string): TreeLink | undefined {
    return linkOf(this.state, linkId);
  }

  /** Replaces the link by a copy, which the caller changes. */
  #edit(link: TreeLink): Writable<TreeLink> {
    const copy = { ...link };
    this.state.links = this.state.links.map((known) => (known === link ? copy : known));
    return copy;
  }

  #change(changes: Partial<TreeState>): void {
    Object.assign(this.state, changes);
  }
}

function hasLongPayloads({ newest, announceFirstBytes }: TreeState): boolean {
  return newest.lineBytes > announceFirstBytes;
}

// g[impl gossip.patch-first]
/**
 * The leader and a hub have a new payload before most of their peers, so an announcement would seldom save a
 * copy.
 */
function isFirstToHave({ claim, links }: TreeState): boolean {
  return claim?.role === 'leader' || links.length > leaderLinksMax;
}

/**
 * The tree has needed no repair for a long time. Announcements of long payloads are never delayed, because
 * new links depend on them.
 */
function isCalm(state: TreeState): boolean {
  return state.quietRounds > quietRoundsMin && !hasLongPayloads(state);
}

/** Over how many links a round announces; null: over all that are due. */
function roundLinksMax(state: TreeState, isInBurst: boolean): number | null {
  const { quietRounds, fullRounds } = state;
  if (!isInBurst || fullRounds > 0) return null;
  if (!isCalm(state)) return steadyLinksMax;
  return quietRounds <= quietRoundsMax || quietRounds % calmRoundsApart === 0 ? 1 : 0;
}

function announceDelay(state: TreeState, isInBurst: boolean): number {
  if (!isInBurst || !isCalm(state)) return treeTimes.announceMin;
  return backOffMs(treeTimes.announceMin, state.quietRounds - quietRoundsMin, treeTimes.announceMax);
}

/** Both sides use the link, and neither gives it up. */
export function isStaying({ boot, retiring }: TreeLink): boolean {
  return boot !== null && !retiring;
}

// g[impl leader.recovery]
/**
 * A member sent the leader its own payload. The leader stores it first, and the next round of announcements
 * sends it.
 */
function isTakenBack({ claim, fingerprint }: TreeState, event: PayloadVerified): boolean {
  if (claim?.role !== 'leader' || event.fingerprint === fingerprint) return false;
  return isSameTermChain(event.offer.version, claim.version);
}

/** The peer has greeted, and the payload does not remove it. */
function staysInGrove({ boot, fingerprint }: TreeLink, { membersRemoved }: PayloadVerified): boolean {
  return boot !== null && !membersRemoved.includes(fingerprint);
}

/**
 * Whether the peer delivered the payload, over this link or another one. The boot number has to match,
 * because a restarted process may have lost the payload. A parked payload records only its sender's key.
 */
function hasDelivered(link: TreeLink, { fingerprint, boot }: PayloadVerified): boolean {
  return fingerprint === link.fingerprint && (boot === null || boot === link.boot);
}

// g[impl gossip.swap]
/**
 * The lazy link that announced the payload before the eager link delivered it: the one that was grafted, or
 * else the first announcer. An eager link outside the tree would only announce the next long payload as well.
 */
function nearerThanSender({ asked, announcers }: Search, arrived: VersionId): Announcer | undefined {
  const ways: readonly Coming[] = asked === null ? ['over-another'] : ['over-another', 'over-either'];
  const known = asked === null ? announcers : [asked];
  return known.find(({ version, comes }) => sameVersion(version, arrived) && ways.includes(comes));
}

/** Selects at most `max` of the links: new ones, then those that went longest without an announcement. */
function longestUnannounced(links: readonly TreeLink[], max: number): readonly TreeLink[] {
  const announcedSeq = ({ isNew, announced }: TreeLink) => (isNew ? 0 : (announced?.seq ?? 0));
  return links.toSorted((left, right) => announcedSeq(left) - announcedSeq(right)).slice(0, max);
}

function newerOf(newest: VersionId | null, { version }: Announcer): VersionId {
  return newest !== null && !isLater(version, newest) ? newest : version;
}
