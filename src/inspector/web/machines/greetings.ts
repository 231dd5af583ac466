/**
 * Tells a link's greeting from its repeats. The greeting is the first `hello` and the first `peers` in each
 * direction.
 */
import type { Timeline, TimelineEntry } from '../data/timeline.ts';
import { tracedPeer } from './actor-names.ts';

/** The returned function must be called with every record, in order. */
export function greetingFinder({ actors, isLive }: Timeline): (record: TimelineEntry['record']) => boolean {
  // By wire, or by node in a trace. A wire that is older than the timeline has greeted already, and gets no
  // entry.
  const seen = new Map<string | null, Set<string>>();
  const reopen = (node: string | null, peer?: string) => {
    for (const type of ['hello', 'peers']) seen.get(node)?.delete(`${type} ${peer}`);
  };
  return (record) => {
    if (record.kind === 'started' && (isLive ? record.actor.name === 'wire' : record.actor.parent === null))
      seen.set(record.actor.id, new Set());
    if (record.kind === 'ended') seen.delete(record.actor);
    if (record.kind !== 'event') return false;
    const { from, to, event } = record;
    // A trace does not say which link carried a line. A new peer actor, a closed link or a restart means a
    // new greeting.
    const actor = actors.get(to);
    if (event.type === 'xstate.init' && actor?.machine === 'peer')
      reopen(actor.parent, tracedPeer(actor.name));
    if (event.type.startsWith('peer-disconnected ')) reopen(to, /fp=(\S+)/.exec(event.type)?.[1]);
    if (event.type.startsWith('started ')) seen.get(to)?.clear();
    if (event.type !== 'hello' && event.type !== 'peers') return false;
    const [ofLink, message] = [seen.get(from) ?? seen.get(to), `${event.type} ${to}`];
    if (ofLink === undefined || ofLink.has(message)) return false;
    ofLink.add(message);
    return true;
  };
}
