/** The node's events in plain words, newest first. */

import { signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import type { EventRecord } from '../../contract.ts';
import { route } from '../app/route.ts';
import { areEventsLoaded, events, followEventLog, routineEvents } from '../data/events.ts';
import { eventWords } from '../data/plain-words.ts';
import { isFinding, isFound } from '../grove/find.tsx';
import { actorName } from '../grove/history-words.ts';
import { Section } from '../parts/section.tsx';
import { WithCommands } from '../parts/sentence.tsx';
import { Tick } from '../parts/tick.tsx';
import { clockText, dateText } from '../parts/time.tsx';

const shownMax = 60;

/** Links come and go by the dozen: they are shown on request. */
const withRoutine = signal(false);

export function Activity() {
  useEffect(followEventLog, []);
  // The statecharts link here for the reasons that they did not record.
  const isSought = route.value.options.events === 'all' && areEventsLoaded.value;
  useEffect(() => {
    if (!isSought) return;
    withRoutine.value = true;
    document.getElementById('activity')?.scrollIntoView();
  }, [isSought]);
  // Whoever has scrolled down reads on undisturbed: the list stands still until it is back at its head.
  const [heldFrom, holdFrom] = useState<string | null>(null);
  const all = (withRoutine.value ? merged(events.value, routineEvents.value) : events.value).filter((event) =>
    isFound(eventWords(event), event.actor === undefined ? null : actorName(event.actor)),
  );
  const start = Math.max(
    0,
    all.findIndex(({ id }) => id === heldFrom),
  );
  const list = all.slice(start, start + shownMax);
  return (
    <Section
      title="Events"
      id="activity"
      actions={
        <Tick
          text="Links and routine too"
          value={withRoutine.value}
          change={(is) => (withRoutine.value = is)}
        />
      }
    >
      {list.length === 0 ? (
        <p class="empty">
          {!areEventsLoaded.value
            ? 'Loading the events…'
            : isFinding()
              ? 'No event matches.'
              : 'No events yet.'}
        </p>
      ) : (
        // A list that grows at its head scrolls in a box of its own: what stands below it does not move.
        <ol
          class="activity"
          // biome-ignore lint/a11y/noNoninteractiveTabindex: a box that scrolls must be reachable with the keyboard
          tabIndex={0}
          aria-label="Events, newest first"
          onScroll={({ currentTarget }) =>
            holdFrom(currentTarget.scrollTop <= 0 ? null : (heldFrom ?? list[0]?.id ?? null))
          }
        >
          {list.map((event, place) => (
            // A row is a place: a new event changes what the rows say, and moves none of them.
            <li key={place} data-event={event.type}>
              <time dateTime={event.timestamp} title={dateText(event.at)}>
                {clockText(event.at).slice(0, 8)}
              </time>
              <span>
                <WithCommands text={eventWords(event)} />
              </span>
              {event.actor !== undefined && (
                <span class="faint" title={`by ${actorName(event.actor)}`}>
                  by {actorName(event.actor)}
                </span>
              )}
            </li>
          ))}
        </ol>
      )}
    </Section>
  );
}

/** Both are newest first, and so is the result: ids are sortable. */
function merged(one: readonly EventRecord[], other: readonly EventRecord[]): readonly EventRecord[] {
  return [...one, ...other].sort((a, b) => (a.id < b.id ? 1 : -1));
}
