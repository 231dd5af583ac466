/**
 * The events of the `replaced` actor. When a payload is discarded, for example by a change of leader, that
 * actor tells the leader, so that lost changes are noticed.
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
 * A peer has sent a message about a discarded payload: a member's claim that the payload was replaced, the
 * leader's verdict on such a claim, or the payload itself.
 */
type ReplacedHeard = {
  readonly type: 'replaced.heard';
  readonly linkId: string;
  readonly message: ReplacedMessage | SetAsideMessage;
};
/** The operator has dismissed the problem that reported a version's changes as lost. */
type ReplacedDismissed = { readonly type: 'replaced.dismissed' };
/**
 * The actor's timer has fired. It is time to tell the leader, for the first time or again, which payloads
 * were replaced on this node.
 */
type ClaimsDue = { readonly type: 'claims.due' };

export type ToReplaced = ReplacedNews | ReplacedHeard | ReplacedDismissed | ClaimsDue;
