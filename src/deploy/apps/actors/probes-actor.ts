/**
 * Takes the `probe` messages of all links: it makes the connections that peers ask for, and hands answers to
 * the app that waits.
 */

import { callbackActor } from '../../../../actors/inbox.ts';
import { sendFrom, wireOfLink } from '../../../../machines/index.ts';
import type { ProbeHeard } from '../../../../machines/peer/peer-events.ts';
import type { Link } from '../../../node/ports/index.ts';
import type { ProbeMessage } from '../../../node/protocol/index.ts';
import type { Needs } from '../../actors/resources.ts';
import { peersAskedMax } from './link-probes.ts';
import { Slots } from './slots.ts';

/** Limit on concurrent dial-backs for peers. Each link has at most one pending. */
const dialBacksAtOnceMax = 16;

// g[impl message.probe]
export function probesActor({ probes, links }: Needs<'probes' | 'links', never>) {
  return callbackActor<ProbeHeard, Record<never, never>>(({ receive, self, system, inbox }) => {
    const dialBackSlots = new Slots(dialBacksAtOnceMax);
    /** By link id: the requests that wait for the result of the running probe. */
    const unanswered = new Map<string, number[]>();
    /**
     * Dials only the remote address of the requesting link, so that a peer cannot direct this node at third
     * parties.
     */
    const dialBack = (link: Link) => {
      const answer = (reached: boolean): void => {
        for (const id of unanswered.get(link.id) ?? [])
          sendFrom<ProbeMessage>(self, wireOfLink(system, link.id), { type: 'probe', id, reached });
        unanswered.delete(link.id);
        release();
      };
      const release = dialBackSlots.take(() => probes.dial(link, answer, inbox));
    };
    receive(({ linkId, message: { id, reached } }) => {
      if (reached !== undefined) return probes.answered(linkId, id, reached);
      const link = links.get(linkId);
      if (link === undefined) return;
      const earlier = unanswered.get(linkId);
      unanswered.set(linkId, [...(earlier ?? []), id].slice(-peersAskedMax));
      if (earlier === undefined) dialBack(link);
    });
  });
}
