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
   * When the child runs. A child with `caught-up` does not run while a healed node still lacks the version
   * that it had before, or while the store is only a copy in memory.
   */
  readonly lifetime: 'always' | 'caught-up' | 'leading';
  /**
   * The failures of a vital child count towards the limit at which the node gives up. Any other child is
   * replaced after a growing pause, however often it fails.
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
   * The texts of the supervisor's refusals: `waits` begins the refusal while the node has not caught up, and
   * `lost` is the refusal if the child fails.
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
 * A version has changed this node's values of the params in `names`, or asks the node for a retry. The
 * children hear of it after all other actors.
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
