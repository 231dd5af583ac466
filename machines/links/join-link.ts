/** The links actor's steps during a join, which uses only one link at a time. */
import { closeCodes } from '../../src/node/protocol/index.ts';
import type { LinkAccepted } from '../events.ts';
import { nothing, sending } from '../step.ts';
import type { JoinDropped, JoinReached, ToJoin } from '../supervisor/join-events.ts';
import { greetPeer, turnAway } from './link-steps.ts';
import { callersOf, type LinkFacts, type LinkStep } from './links-context.ts';

export function greetInviter(context: LinkFacts, event: JoinReached): LinkStep {
  if (context.join === null) return nothing;
  const { changes, effects } = greetPeer(context, { ...event, type: 'link.dialled' });
  return { changes: { ...changes, join: { ...context.join, linkId: event.linkId } }, effects };
}

// g[impl membership.join-dialled]
/**
 * Handles an inbound link during a join. The link is accepted if it comes from the leader that the invite
 * names. If the node is rejoining after it has rebuilt its database, any member that it knew before is
 * accepted. A join uses one link at a time, so further links are closed.
 */
export function admitLeader(context: LinkFacts, event: LinkAccepted): LinkStep {
  const { join } = context;
  const { linkId, fingerprint, address } = event;
  if (join === null || join.linkId !== null || !callersOf(join).includes(fingerprint))
    return turnAway(context, event);
  const { changes, effects } = greetPeer(context, event);
  return {
    changes: { ...changes, join: { ...join, linkId } },
    effects: [...effects, { do: 'join', event: { type: 'join.dialled', linkId, address } }],
  };
}

export function dropInviter(_context: LinkFacts, { linkId, reason }: JoinDropped): LinkStep {
  return sending({ do: 'peer', linkId, event: { type: 'peer.close', code: closeCodes.ok, reason } });
}

// g[impl membership.rejoin]
/**
 * Passes an event on to the join machine, but only if the event is about the link that the join uses. Other
 * links may still be closing, if the node has just left another grove.
 */
export function tellJoin({ join }: LinkFacts, event: ToJoin): LinkStep {
  if (join === null || join.linkId !== event.linkId) return nothing;
  const changes = event.type === 'peer.closed' ? { join: { ...join, linkId: null } } : {};
  return { changes, effects: [{ do: 'join', event }] };
}
