/**
 * The events of the `replaced` actor. A payload that this node has applied may later be discarded, for
 * example after a change of leader. The `replaced` actor then tells the leader, so that the lost changes are
 * noticed.
 */
import type { ReplacedMessage, SetAsideMessage } from '../src/node/protocol/types.ts';
import type { GroveEvent } from './grove-events.ts';

/** The types of the operator events that are also sent to the `replaced` actor. */
export const replacedNews = [
  'grove.payload-received',
  'grove.payload-applied',
  'grove.peer-connected',
  'grove.joined',
  'grove.left',
] as const;
type ReplacedNews = Extract<GroveEvent, { readonly type: (typeof replacedNews)[number] }>;

/** Whether this operator event must also go to the `replaced` actor. */
export function concernsReplaced(event: GroveEvent): event is ReplacedNews {
  return replacedNews.some((type) => type === event.type);
}

/**
 * A peer has sent a message about a discarded payload. It is one of three things: a member's claim that the
 * payload was discarded, the leader's answer to such a claim, or the payload itself.
 */
type ReplacedHeard = {
  readonly type: 'replaced.heard';
  readonly linkId: string;
  readonly message: ReplacedMessage | SetAsideMessage;
};
/**
 * The node had reported a problem because the changes of a discarded version were lost. The operator has now
 * dismissed that problem.
 */
type ReplacedDismissed = { readonly type: 'replaced.dismissed' };
/**
 * The actor's timer has fired. It is time to tell the leader which of this node's payloads were discarded, or
 * to repeat that message.
 */
type ClaimsDue = { readonly type: 'claims.due' };

export type ToReplaced = ReplacedNews | ReplacedHeard | ReplacedDismissed | ClaimsDue;
