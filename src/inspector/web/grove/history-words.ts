/** Texts for the entries of the grove's history. */
import type { RequestActor } from '../../contract.ts';
import type { History } from '../data/node.ts';

/**
 * The author of a change. Only the node that received the operator's request knows the operator; other nodes
 * know the leader's signature.
 */
export function authorOf({ actor, user }: History): string {
  return actor === undefined || actor === null ? 'signed by the leader' : `by ${user ?? actorName(actor)}`;
}

/** For a command on the node's own machine, the system's user who ran it. */
export function actorName({ user, display }: RequestActor): string {
  return user ?? display;
}
