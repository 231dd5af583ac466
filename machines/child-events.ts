/** What the supervisor knows of the children that other layers add, and the events between the two. */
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
   * When the child runs: always, only while the node leads, or only once the node has caught up. A node has
   * not caught up while it lacks a version that it lost with a damaged database, or while its store is only a
   * copy in memory.
   */
  readonly lifetime: 'always' | 'caught-up' | 'leading';
  /**
   * A vital child is replaced at once, and if vital children fail too often, the node stops working. Any
   * other child is replaced after a growing pause, however often it fails.
   */
  readonly isVital: boolean;
  /** The child's errors may quote a secret, so their messages are not kept. */
  readonly holdsSecrets: boolean;
}

/** The facts from which a child's input is built when the child starts. */
export interface ChildStart {
  readonly ownFingerprint: string;
  readonly membership: Membership | null;
}

// Daemon → supervisor.
/** Adds or replaces the children with these names. Null removes one. */
export type ChildrenSet = {
  readonly type: 'children.set';
  readonly children: { readonly [name: string]: ChildTerms | null };
};

// Operator → supervisor → child.
/**
 * A request for the child named `child`, which gets `event` and answers with `child.settled`. If the child
 * has not started yet or fails, the supervisor answers in its place.
 */
export type ChildRequest = {
  readonly type: 'child.request';
  readonly requestId: string;
  readonly child: string;
  readonly event: EventObject;
  /**
   * The texts with which the supervisor refuses the request. `waits` begins the message if the child has not
   * started because the node has not caught up. `lost` is the message if the child fails before it answers.
   */
  readonly words: { readonly waits: string; readonly lost: string };
};

// Supervisor → children, who also receive `PublishRefused`.
/** This node leads and has stored a new version. The children hear of it before any other actor does. */
type VersionTaken = {
  readonly type: 'version.taken';
  readonly before: Membership | null;
  readonly taken: PayloadApplied | PayloadPublished;
};
/**
 * A new version has changed this node's values of the params in `names`, or asks the node to retry its apps.
 * The children get this event after all other actors have heard of the version.
 */
type ValuesChanged = {
  readonly type: 'values.changed';
  readonly seq: number;
  readonly names: readonly string[];
};
export type ChildNews = VersionTaken | ValuesChanged | PublishRefused;

// Child → supervisor. A child may also send `Publish` and `RequestWithdraw`.
/** The answer to a `child.request`. */
export type ChildSettled = { readonly type: 'child.settled' } & Omit<RequestSettled, 'type'>;
/**
 * Events for operators. The node logs them without interpreting them, and the supervisor emits them one by
 * one.
 */
export type ChildHappened = { readonly type: 'child.happened'; readonly events: readonly AnyOperatorEvent[] };
