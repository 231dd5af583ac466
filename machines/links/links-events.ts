/** The events between the links actor, the supervisor, and the actors that subscribe to news about links. */
import type { GroveEvent } from '../grove-events.ts';
import type { LinkMemory, LinkStep, NodeFacts } from './links-context.ts';

/**
 * The actors that subscribe to the links actor. Most of them keep state for each link. The endpoint
 * subscribes because it has to know who may connect.
 */
export const subscribers = ['endpoint', 'tree', 'reports', 'enrolments', 'dialLoop', 'publisher'] as const;
export type Subscriber = (typeof subscribers)[number];

// The supervisor sends the following events to the links actor.
/**
 * The node's place in its grove has changed, for example through a join, a new payload or the node's removal.
 * `membersRemoved` is present when a payload has changed the list of members.
 */
export type NodeChanged = {
  readonly type: 'node.changed';
  /**
   * The node's new state. When the node returns to a grove that it had left, this also has the stored list of
   * peers that claim that the node was removed (`revocationReporters`). The links actor needs that list
   * again, because it cleared its own copy when the node left.
   */
  readonly node: NodeFacts & Partial<Pick<LinkMemory, 'revocationReporters'>>;
  readonly membersRemoved?: readonly string[] | undefined;
};
/** An actor has just started, and asks the links actor for an event about each link that is already open. */
export type LinksSubscribe = { readonly type: 'links.subscribe'; readonly subscriber: Subscriber };
/**
 * Sent to a links actor that replaces a failed one. It has inherited the old table of links but cannot use
 * those links, so it must close them.
 */
type LinksInherit = { readonly type: 'links.inherit' };
/** The node stops: close every link, and accept no more. */
type LinksClose = { readonly type: 'links.close' };
export type SupervisorToLinks = NodeChanged | LinksSubscribe | LinksInherit | LinksClose;

// The links actor sends the following events to the supervisor.
/**
 * Sent after a step of the links actor. It has the changes to that actor's context, so that the supervisor
 * can update its copy, and the events that the supervisor should emit for operators.
 */
export type LinksChanged = {
  readonly type: 'links.changed';
  readonly changes: LinkStep['changes'];
  readonly events: readonly GroveEvent[];
};
/** The last link has closed after `links.close`. */
export type LinksClosed = { readonly type: 'links.closed' };
export type LinksToSupervisor = LinksChanged | LinksClosed;
