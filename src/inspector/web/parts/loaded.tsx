/**
 * Shows the answer of a query once it is there. While the answer loads the view says so, and an answer that
 * could not be refreshed has its age.
 */
import type { ComponentChildren } from 'preact';
import { useRef } from 'preact/hooks';
import { type Query, type QueryState, silentSince } from '../data/query.ts';
import { Sentence } from './sentence.tsx';
import { Age } from './time.tsx';

interface LoadedProps<Value> {
  readonly of: Query<Value> | QueryState<Value>;
  /** For the messages: `the params`. */
  readonly what: string;
  readonly children: (value: Value) => ComponentChildren;
}

export function Loaded<Value>({ of, what, children }: LoadedProps<Value>) {
  const { value, refusal, staleSince } = 'staleSince' in of ? of : of.value;
  if (value === null) {
    const waiting =
      silentSince.value === null ? `Loading ${what}…` : `Could not load ${what}: the node does not answer.`;
    return (
      <p class="empty" role="status">
        {refusal === null ? (
          waiting
        ) : (
          <>
            Could not load {what}. <Sentence text={refusal.message} />
          </>
        )}
      </p>
    );
  }
  // When the whole node is silent, the frame says so once for all.
  const isOld = refusal !== null && staleSince !== null;
  return (
    <>
      {isOld && (
        <p class="warning" role="alert">
          Could not refresh {what}. <Sentence text={refusal.message} /> <Age since={staleSince} />
        </p>
      )}
      <div class={isOld ? 'loaded stale' : 'loaded'}>{children(value)}</div>
    </>
  );
}

/** While a query with other params loads, the previous answer stays on the screen. */
export function useLast<Value>({ value: reading }: Query<Value>): QueryState<Value> {
  const last = useRef(reading);
  if (reading.value !== null || reading.refusal !== null || silentSince.value !== null)
    last.current = reading;
  return last.current;
}
