/**
 * The state, events, outputs and times of the broadcast tree. `broadcast-tree.ts` explains how the tree
 * works.
 */

import type { HelloMessage, PushMode, VersionId } from '../types.ts';
import type { Claim } from '../wire/hello-from.ts';

/** The newest payload that this node has verified, whether or not it is stored yet. */
export interface Offer {
  readonly version: VersionId;
  /** The size in bytes of the `version` message that carries the whole payload. */
  readonly lineBytes: number;
  /**
   * The patch from the previous payload to this one: `base` is the previous payload's hash, and `lineBytes`
   * is the size of the patch's message. Null if there is no such patch.
   */
  readonly patch: { readonly base: string; readonly lineBytes: number } | null;
}

export interface TreeLink {
  readonly linkId: string;
  readonly fingerprint: string;
  /**
   * The peer's boot number, a random number that changes each time its process starts. Null until the peer
   * has said hello.
   */
  readonly boot: string | null;
  /**
   * The newest payload that the peer is known to have, because the peer named it in a hello or sent it to
   * this node.
   */
  readonly theirs: VersionId;
  /** The number of the version that the peer named in its last hello. */
  readonly claimedSeq: number;
  /**
   * Whether the peer wants payloads (`version`: the link is eager) or only announcements (`hello`: the link
   * is lazy). Each end of a link chooses this for the payloads that it receives.
   */
  readonly theyWant: PushMode;
  readonly weWant: PushMode;
  /**
   * This node has changed whether it wants the link to be eager or lazy, and has not told the peer in a hello
   * yet.
   */
  readonly isModeUnsent: boolean;
  /** This node asked for a lazy link, with announcements only, when the link opened. */
  readonly beganLazy: boolean;
  /** The peer has grafted the link, so even long payloads are sent over it without being announced first. */
  readonly grafted: boolean;
  readonly readsPatches: boolean;
  /** The last patch could not be applied, so the peer has to send the next payload whole. */
  readonly needsWhole: boolean;
  /** The last payload that this node sent over this link. */
  readonly sent: VersionId | null;
  /** The payload that this node named in its last hello over this link. */
  readonly announced: VersionId | null;
  /**
   * True until a round of announcements has covered this link. A round covers new links first, because a new
   * peer can request a long payload only after an announcement.
   */
  readonly isNew: boolean;
  /** This link duplicates another link to the same peer, and closes in a moment. */
  readonly retiring: boolean;
}

/**
 * How a payload that a peer has announced is expected to arrive.
 * - `over-this-link`: the announcing link is eager and has just opened, so the payload should follow on it.
 * - `over-another`: the announcing link is lazy, so another link should bring the payload.
 * - `over-either`: the announcing link or another one may bring it.
 * - `when-asked`: the payload comes only if this node grafts the link.
 */
export type Coming = 'over-this-link' | 'over-another' | 'over-either' | 'when-asked';

export interface Announcer {
  readonly linkId: string;
  readonly version: VersionId;
  readonly comes: Coming;
}

/**
 * The search for a payload that was announced but has not arrived. It records the peers that announced the
 * payload, and the peer whose link was grafted to request it.
 */
export interface Search {
  readonly wanted: VersionId;
  /**
   * The peers that announced the payload and have not been asked for it yet, in the order of their
   * announcements.
   */
  readonly announcers: readonly Announcer[];
  readonly asked: Announcer | null;
}

export interface TreeState {
  readonly fingerprint: string;
  /** This node's boot number, a random number that changes each time its process starts. */
  readonly boot: string;
  /**
   * A payload whose message has more bytes than this counts as long. A long payload is announced before it is
   * sent, unless the link was grafted or has carried a payload before.
   */
  readonly announceFirstBytes: number;
  /** The stored payload, which this node names in its hellos. Null while the node is in no grove. */
  readonly claim: Claim | null;
  /**
   * The newest verified payload. It is forwarded before it is stored, and during that time the stored list of
   * members is outdated. `unlisted` names the members that have been removed since, so that the payload is
   * not sent to them.
   */
  readonly newest: Offer & { readonly unlisted?: readonly string[] };
  /** The open links, in the order in which they were opened. */
  readonly links: readonly TreeLink[];
  /**
   * The eager link that is expected to deliver the next payload; null when no open link delivered the newest
   * one.
   */
  readonly source: string | null;
  /** Which node delivered or published the newest payload. Only the inspector reads this. */
  readonly delivery: { readonly hash: string; readonly fingerprint: string } | null;
  readonly search: Search | null;
  /**
   * The hashes of payloads that this node has refused, or has parked because their date or number is too far
   * ahead. It does not request them when a peer announces them.
   */
  readonly refused: readonly string[];
  /** How many rounds of announcements have passed since a link last had to be grafted, pruned or replaced. */
  readonly quietRounds: number;
  /** How many of the next rounds announce over every link, even in a burst. */
  readonly fullRounds: number;
  /** True while a round of announcements is scheduled. */
  readonly announcing: boolean;
  /**
   * True if payloads are arriving in a burst. That is, the payload of the last scheduled round of
   * announcements followed the previous payload without a pause (see `isRested`).
   */
  readonly isInBurst: boolean;
  /**
   * True if no payload was stored for some time, and the announcements that the rounds had skipped have been
   * sent.
   */
  readonly isRested: boolean;
  /** The process has just started after a crash, in which it may have lost its newest payload. */
  readonly isRecovering: boolean;
}

export type TreeEvent =
  /**
   * A link has opened, and no hello has come over it yet. `isKnown` is true if this node has had another link
   * to the same peer since its own start, or still has one.
   */
  | {
      readonly type: 'link.opened';
      readonly linkId: string;
      readonly fingerprint: string;
      readonly isKnown: boolean;
    }
  | { readonly type: 'link.greeted' | 'link.heard'; readonly linkId: string; readonly hello: HelloMessage }
  /**
   * The link `linkId` will be closed in favour of `keptId`, another link to the same peer. `isSameProcess`
   * says that both links lead to the same process.
   */
  | {
      readonly type: 'link.replaced';
      readonly linkId: string;
      readonly keptId: string;
      readonly isSameProcess: boolean;
    }
  | { readonly type: 'link.gone'; readonly linkId: string }
  /** The dial loop has more links than it wants, and proposes closing the links to this peer. */
  | { readonly type: 'link.surplus'; readonly fingerprint: string }
  /** The payload in force removes this link's peer from the grove. */
  | {
      readonly type: 'link.revoked';
      readonly linkId: string;
      readonly version: VersionId;
      /**
       * The peer had already been removed when the link opened. It is sent the payload that removed it,
       * unless it has that payload or a later one.
       */
      readonly isFormer?: boolean;
    }
  /**
   * A payload was verified. `linkId` and `boot` identify the link and the process that delivered it. They are
   * null if this node published the payload, or had parked it because its date or number was too far ahead.
   */
  | {
      readonly type: 'payload.verified';
      readonly linkId: string | null;
      readonly fingerprint: string;
      readonly boot: string | null;
      readonly offer: Offer;
      readonly membersRemoved: readonly string[];
    }
  | { readonly type: 'payload.stored'; readonly claim: Claim; readonly lineBytes: number }
  /**
   * The link delivered a duplicate of a payload that this node has already stored. The tree prunes such a
   * link.
   */
  | { readonly type: 'payload.copied'; readonly linkId: string; readonly seq: number }
  /** The peer has a different payload with the same number as ours (a fork), and this node keeps its own. */
  | { readonly type: 'payload.forked'; readonly linkId: string; readonly version: VersionId }
  | { readonly type: 'payload.refused'; readonly hash: string }
  | { readonly type: 'refusal.forgotten'; readonly hash: string }
  /** A patch arrived over this link, but this node lacks the payload to which the patch applies. */
  | { readonly type: 'patch.unreadable'; readonly linkId: string }
  | { readonly type: 'grove.left' }
  | { readonly type: 'announcements.due' }
  /** An announced payload is still missing: request it from the next announcer. */
  | { readonly type: 'search.due' }
  /**
   * No payload was stored for some time, so a burst is over. The tree sends the announcements that it has
   * skipped, and will announce the next payload without a long delay.
   */
  | { readonly type: 'rest.due' }
  /**
   * A minute has passed since this node restarted after a crash, so its hellos stop carrying the flag
   * `recovering`.
   */
  | { readonly type: 'recovery.due' };

export type TreeOutput =
  | { readonly do: 'say-hello'; readonly linkId: string; readonly hello: HelloMessage }
  /**
   * Sends a payload. `base` and `baseSeq` are the hash and number of a payload that the peer holds, so that
   * it can be sent a patch.
   */
  | {
      readonly do: 'send-payload';
      readonly linkId: string;
      readonly version: VersionId;
      readonly base: string | null;
      readonly baseSeq?: number;
    }
  | { readonly do: 'close-link'; readonly linkId: string }
  /** Starts the timer, or restarts it if it is running. */
  | { readonly do: 'wait'; readonly timer: 'announcements' | 'search' | 'rest'; readonly ms: number }
  | { readonly do: 'stop-waiting'; readonly timer: 'search' };

export type PayloadVerified = Extract<TreeEvent, { type: 'payload.verified' }>;

/** The times of the broadcast tree, in milliseconds. */
export const treeTimes = {
  /**
   * The shortest delay between storing a payload and announcing it. It applies to the first rounds of
   * announcements after the tree has changed.
   */
  announceMin: 30,
  /**
   * The longest delay of a round of announcements. A tree that has needed no repair for a while needs few
   * announcements.
   */
  announceMax: 1_000,
  /**
   * After this long without a payload, a burst counts as over, and the next payload is announced with the
   * shortest delay again. That costs a few extra messages, but shows quickly which peers have the payload.
   */
  rest: 1_500,
  /**
   * The delay between the end of a burst of payloads (see `rest`) and a final announcement of the stored
   * payload. The final announcement goes even to the peers that already have the payload.
   */
  tellAll: 3_000,
  /**
   * How long this node waits for an announced payload to arrive over an eager link, before it requests the
   * payload.
   */
  search: 18,
  /**
   * After this node has requested a payload from a peer, the peer has this long to start sending it. Then the
   * next peer that announced the payload is asked.
   */
  answer: 2_000,
  /**
   * How long a node counts as recovering after it has restarted from a crash. Within this time, a running
   * peer will have sent any payload that the node lost in the crash.
   */
  recovery: 60_000,
};

export function linkOf({ links }: Pick<TreeState, 'links'>, linkId: string | null): TreeLink | undefined {
  return links.find((link) => link.linkId === linkId);
}

export function sameVersion(left: VersionId | null, right: VersionId | null): boolean {
  return left !== null && right !== null && left.seq === right.seq && left.hash === right.hash;
}

/** Whether the peer has greeted over the link, and the link is not about to close as a duplicate. */
export function isStaying({ boot, retiring }: TreeLink): boolean {
  return boot !== null && !retiring;
}
