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
   * `caught-up`: not while a healed node lacks the version that it had, nor while its store is a copy in
   * memory.
   */
  readonly lifetime: 'always' | 'caught-up' | 'leading';
  /**
   * A failure counts against the node's restarts. Otherwise the child is replaced after a growing pause,
   * however often it fails.
   */
  readonly isVital: boolean;
  /** The child's errors may quote a secret, so their messages are not kept. */
  readonly holdsSecrets: boolean;
}

/** What a child's input is made from. */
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
 * The child gets `event`, and answers with `child.settled`. The supervisor answers for a child that waits or
 * fails.
 */
export type ChildRequest = {
  readonly type: 'child.request';
  readonly requestId: string;
  readonly child: string;
  readonly event: EventObject;
  /** The beginning of the refusal while the node has not caught up, and the refusal if the child fails. */
  readonly words: { readonly waits: string; readonly lost: string };
};

// Supervisor → children (PublishRefused too).
/** The leader has another version. The children hear of it before any other actor. */
type VersionTaken = {
  readonly type: 'version.taken';
  readonly before: Membership | null;
  readonly taken: PayloadApplied | PayloadPublished;
};
/**
 * A version has changed these values of the node, or asks it for a retry. The children hear of it after all
 * other actors.
 */
type ValuesChanged = {
  readonly type: 'values.changed';
  readonly seq: number;
  readonly names: readonly string[];
};
export type ChildNews = VersionTaken | ValuesChanged | PublishRefused;

// Child → supervisor (Publish and RequestWithdraw too).
/** The answer to a `child.request`. */
export type ChildSettled = { readonly type: 'child.settled' } & Omit<RequestSettled, 'type'>;
/** Events for operators, which the node logs without knowing them. The supervisor emits them one by one. */
export type ChildHappened = { readonly type: 'child.happened'; readonly events: readonly AnyOperatorEvent[] };
