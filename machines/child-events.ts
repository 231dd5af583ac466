/**
 * Other layers of the program can add their own child actors to the supervisor. This file has the settings of
 * such a child, and the events between the child and the supervisor.
 */
import type { EventObject } from 'xstate';
import type {
  Membership,
  PayloadApplied,
  PayloadPublished,
  PublishRefused,
  RequestSettled,
} from './events.ts';
import type { AnyOperatorEvent } from './grove-events.ts';

export interface ChildTerms {
  /**
   * When the child runs:
   * - `always`: in every role of the node.
   * - `leading`: only while the node is the leader.
   * - `caught-up`: like `always`, with two exceptions. The child does not run while the node waits to get
   *   back a version that it lost with a damaged database, or while the store is only a copy in memory.
   */
  readonly lifetime: 'always' | 'caught-up' | 'leading';
  /**
   * Decides what happens when the child fails. A vital child is replaced at once, but the node stops working
   * if vital children fail too often. Any other child is replaced after a growing pause, no matter how often
   * it fails.
   */
  readonly isVital: boolean;
  /** True if the child's error messages may contain a secret. They are then not logged or kept. */
  readonly holdsSecrets: boolean;
}

/** The facts about the node that a child is given when it starts. */
export interface ChildStart {
  readonly ownFingerprint: string;
  readonly membership: Membership | null;
}

// The daemon sends the following events to the supervisor.
/**
 * Adds child actors to the supervisor, or replaces those with the same names. A null value removes the child.
 */
export type ChildrenSet = {
  readonly type: 'children.set';
  readonly children: { readonly [name: string]: ChildTerms | null };
};

// An operator's request reaches a child in the following events. The supervisor passes it on.
/**
 * Asks the supervisor to pass `event` to the child named `child`, which answers with `child.settled`. If the
 * child has not started yet or fails, the supervisor refuses the request on its behalf.
 */
export type ChildRequest = {
  readonly type: 'child.request';
  readonly requestId: string;
  readonly child: string;
  readonly event: EventObject;
  /**
   * The messages for the operator if the child cannot answer, so that the supervisor has to refuse the
   * request:
   * - `waits` is for a child that has not started, because the node is still recovering its store. The
   *   supervisor adds the rest of the message.
   * - `lost` is for a child that fails before it answers. It is the complete message.
   */
  readonly words: { readonly waits: string; readonly lost: string };
};

// The supervisor sends the following events to its children. The children also receive `PublishRefused`.
/**
 * This node is the leader and has stored a new version. The supervisor tells the children from other layers
 * before it tells its own actors.
 */
type VersionTaken = {
  readonly type: 'version.taken';
  readonly before: Membership | null;
  readonly taken: PayloadApplied | PayloadPublished;
};
/**
 * A new version has changed this node's values of the params in `names`, or asks the node to retry its apps.
 * The children from other layers get this event last, after the supervisor has told its own actors about the
 * version.
 */
type ValuesChanged = {
  readonly type: 'values.changed';
  readonly seq: number;
  readonly names: readonly string[];
};
export type ChildNews = VersionTaken | ValuesChanged | PublishRefused;

// A child sends the following events to the supervisor. It may also send `Publish` and `RequestWithdraw`.
/** The answer to a `child.request`. */
export type ChildSettled = { readonly type: 'child.settled' } & Omit<RequestSettled, 'type'>;
/**
 * A child passes events for operators to the supervisor, which emits them one by one. The node logs them
 * without interpreting them.
 */
export type ChildHappened = { readonly type: 'child.happened'; readonly events: readonly AnyOperatorEvent[] };
