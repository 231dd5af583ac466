/** The node's newest events, while a view shows them. */
import { batch, signal } from '@preact/signals';
import { type EventRecord, type FeedFrame, newestEventsMax, routineEventTypes } from '../../contract.ts';
import { rememberEvent, subscribeToChannel } from './feed.ts';

/**
 * Newest first. Routine events such as opened links have their own list, so that they cannot displace
 * changes.
 */
export const events = signal<readonly EventRecord[]>([]);
export const routineEvents = signal<readonly EventRecord[]>([]);
export const areEventsLoaded = signal(false);

export function followEventLog(): () => void {
  const stop = subscribeToChannel('events', takeFrame);
  return () => {
    stop();
    areEventsLoaded.value = false;
  };
}

function takeFrame(frame: FeedFrame): void {
  if (frame.type === 'events.caught-up') areEventsLoaded.value = true;
  if (frame.type !== 'events') return;
  const newest = frame.events.filter((event): event is EventRecord => 'id' in event).reverse();
  if (newest[0] !== undefined) rememberEvent(newest[0].id);
  const isRoutine = ({ type }: EventRecord) => routineEventTypes.has(type);
  batch(() => {
    events.value = [...newest.filter((event) => !isRoutine(event)), ...events.value].slice(
      0,
      newestEventsMax,
    );
    routineEvents.value = [...newest.filter(isRoutine), ...routineEvents.value].slice(0, newestEventsMax);
  });
}
