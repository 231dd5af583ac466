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
 * During a join, admits an inbound link from the leader that the invite names. A node that rejoins after
 * rebuilding its database admits the members that it knew before. A join uses one link at a time, so further
 * links are turned away.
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
 * Passes an event to the join only if it concerns the join's own link. Links of the grove that the node has
 * just left may be closing at the same time.
 */
export function tellJoin({ join }: LinkFacts, event: ToJoin): LinkStep {
  if (join === null || join.linkId !== event.linkId) return nothing;
  const changes = event.type === 'peer.closed' ? { join: { ...join, linkId: null } } : {};
  return { changes, effects: [{ do: 'join', event }] };
}
