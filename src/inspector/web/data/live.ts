/** Feeds the live timeline from the `machines` channel, and the contexts of the watched actors. */
import { signal } from '@preact/signals';
import type { ActorContext, FeedFrame } from '../../contract.ts';
import { onFrame, subscribeToChannel } from './feed.ts';
import { Timeline } from './timeline.ts';

export const liveTimeline = new Timeline('this node, live', true);
export const contexts = signal<ReadonlyMap<string, ActorContext>>(new Map());

/** The next list of actors may be that of another process, also when the view was closed meanwhile. */
let isNewConnection = false;
onFrame(({ type }) => {
  isNewConnection ||= type === 'hello';
});

export function followMachines(): () => void {
  return subscribeToChannel('machines', takeFrame);
}

function takeFrame(frame: FeedFrame): void {
  if (frame.type === 'actors' && isNewConnection) {
    isNewConnection = false;
    liveTimeline.retireActors();
    contexts.value = new Map();
  }
  if (frame.type === 'actors') liveTimeline.setActors(frame.actors, frame.past);
  else if (frame.type === 'records') liveTimeline.add(frame.records, frame.lost, frame.now);
  else if (frame.type === 'contexts') {
    const next = new Map(contexts.value);
    for (const actor of frame.actors) next.set(actor.id, actor);
    // Removes the oldest watched contexts above the limit.
    while (next.size > contextsMax) next.delete(next.keys().next().value ?? '');
    contexts.value = next;
  }
}

const contextsMax = 16;
