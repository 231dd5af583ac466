/**
 * The state, events, outputs and times of the broadcast tree. `broadcast-tree.ts` explains how the tree
 * works.
 */

import type { HelloMessage, PushMode, VersionId } from '../types.ts';
import type { Claim } from '../wire/hello-from.ts';

/** The newest payload that was verified here, stored or not. */
export interface Offer {
  readonly version: VersionId;
  /** The length of the payload's whole `version` line. */
  readonly lineBytes: number;
  /**
   * The hash of the previous payload, and the length of the line that patches it into this one. Null if there
   * is no such patch.
   */
  readonly patch: { readonly base: string; readonly lineBytes: number } | null;
}

export interface TreeLink {
  readonly linkId: string;
  readonly fingerprint: string;
  /** The peer's boot number; null until it said hello. */
  readonly boot: string | null;
  /** The newest payload that the peer is known to hold, because it claimed or delivered that payload. */
  readonly theirs: VersionId;
  /** The version number that the peer's last hello claimed. */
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
  /** The payload that our last hello over this link claimed. */
  readonly announced: VersionId | null;
  /**
   * No round has announced over this link yet. A new peer needs an announcement to request a long payload.
   */
  readonly isNew: boolean;
  /** This link duplicates another link to the same peer, and closes in a moment. */
  readonly retiring: boolean;
}

/**
 * How an announced payload is expected to arrive. `over-this-link`: the announcing link is eager, and has
 * just greeted. `over-another`: the announcing link is lazy, so another link should bring the payload.
 * `over-either`: both are possible. `when-asked`: the payload comes only after a graft.
 */
export type Coming = 'over-this-link' | 'over-another' | 'over-either' | 'when-asked';

export interface Announcer {
  readonly linkId: string;
  readonly version: VersionId;
  readonly comes: Coming;
}

/**
 * A payload that was announced and has not arrived: the peers that announced it, and the one that was grafted
 * for it.
 */
export interface Search {
  readonly wanted: VersionId;
  /** The announcers that are still to be asked, in the order of their announcements. */
  readonly announcers: readonly Announcer[];
  readonly asked: Announcer | null;
}

export interface TreeState {
  readonly fingerprint: string;
  /** The boot number of this node's process. */
  readonly boot: string;
  /**
   * A payload whose line is longer than this is announced before it is sent, unless the link was grafted or
   * has carried a payload.
   */
  readonly announceFirstBytes: number;
  /** The stored payload that hellos claim, or null while the node is in no grove. */
  readonly claim: Claim | null;
  /**
   * The newest verified payload. Until it is stored, `unlisted` has the members of the stored payload that
   * have been removed since.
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
  /** The process has just started after a crash, in which it may have lost its newest payload. */
  readonly isRecovering: boolean;
}

export type TreeEvent =
  /**
   * A link has opened, and no hello has come over it yet. `isKnown` says that the peer has had a link to this
   * process before, or still has one.
   */
  | {
      readonly type: 'link.opened';
      readonly linkId: string;
      readonly fingerprint: string;
      readonly isKnown: boolean;
    }
  | { readonly type: 'link.greeted' | 'link.heard'; readonly linkId: string; readonly hello: HelloMessage }
  /**
   * This link is given up for another one to the same peer. `isSameProcess` says that both links lead to the
   * same process.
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
  /**
   * A payload was verified. `linkId` and `boot` are null for our own payload, and for one that had been
   * parked.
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
   * The first rounds of announcements after a change of the tree come this long after a payload is stored.
   */
  announceMin: 30,
  /**
   * The longest delay of a round of announcements. A tree that has needed no repair for a while needs few
   * announcements.
   */
  announceMax: 1_000,
  /**
   * After this long without a payload, the next one is announced soon again: a few extra messages show
   * quickly which peers have it.
   */
  rest: 1_500,
  /**
   * When the tree has rested and this further time has passed, the payload is announced even to the peers
   * that already hold it.
   */
  tellAll: 3_000,
  /** A payload is requested this long after its announcement if no eager link delivered it. */
  search: 18,
  /** A link asked for a payload has this long to begin its answer, before the next announcer is asked. */
  answer: 2_000,
  /** By this time after a crash, a running peer has sent any payload that this node lost in the crash. */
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
