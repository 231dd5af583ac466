/** The events between the links actor, the supervisor and the subscribers. */
import type { GroveEvent } from '../grove-events.ts';
import type { LinkMemory, LinkStep, NodeFacts } from './links-context.ts';

/** The actors that keep state for each link, and the endpoint, which enforces the trust gate. */
export const subscribers = ['endpoint', 'tree', 'reports', 'enrolments', 'dialLoop', 'publisher'] as const;
export type Subscriber = (typeof subscribers)[number];

// Supervisor → links.
/**
 * The node's state of membership has changed, for example by a join, a new payload or a removal.
 * `membersRemoved` is present when a payload changed the list of members.
 */
export type NodeChanged = {
  readonly type: 'node.changed';
  /**
   * The node's new state. When the node returns to a grove, this includes the stored `revocationReporters`,
   * because the links actor cleared them when the node left.
   */
  readonly node: NodeFacts & Partial<Pick<LinkMemory, 'revocationReporters'>>;
  readonly membersRemoved?: readonly string[] | undefined;
};
/** The subscriber has just started, and needs an event for each open link. */
export type LinksSubscribe = { readonly type: 'links.subscribe'; readonly subscriber: Subscriber };
/**
 * Tells a new links actor to close the links in its table, because they belonged to its failed predecessor.
 */
type LinksInherit = { readonly type: 'links.inherit' };
/** The node stops: close every link, and accept no more. */
type LinksClose = { readonly type: 'links.close' };
export type SupervisorToLinks = NodeChanged | LinksSubscribe | LinksInherit | LinksClose;

// Links → supervisor.
/**
 * Tells the supervisor which fields of the links actor's context a step has changed, and which events the
 * step has for operators.
 */
export type LinksChanged = {
  readonly type: 'links.changed';
  readonly changes: LinkStep['changes'];
  readonly events: readonly GroveEvent[];
};
/** The last link has closed after `links.close`. */
export type LinksClosed = { readonly type: 'links.closed' };
export type LinksToSupervisor = LinksChanged | LinksClosed;
