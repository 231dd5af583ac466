/** The events of the actor that tells the leader of replaced payloads. */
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

/** A link delivered a claim, a verdict or a set-aside payload. */
type ReplacedHeard = {
  readonly type: 'replaced.heard';
  readonly linkId: string;
  readonly message: ReplacedMessage | SetAsideMessage;
};
/** The operator dismissed an undone version. */
type ReplacedDismissed = { readonly type: 'replaced.dismissed' };
/** The actor's timer has fired: it is time to send or repeat this node's claims. */
type ClaimsDue = { readonly type: 'claims.due' };

export type ToReplaced = ReplacedNews | ReplacedHeard | ReplacedDismissed | ClaimsDue;
