/**
 * Says when a user's rule failed, as the plan of the simulation counts time, and leads to the version that
 * the rule saw.
 */
import type { Timeline } from '../data/timeline.ts';
import { firstStoreOf } from './read-trace.ts';
import { filter, lookAt } from './selection.ts';
import { openFilter, type Row } from './sequence-model.ts';

export function ViolationCause({ timeline, row }: { readonly timeline: Timeline; readonly row: Row }) {
  const { record } = row.entry;
  if (record.kind !== 'event' || typeof record.event.plan_at !== 'number') return null;
  const version = `${record.event.version}`;
  // The version with which the nodes begin was never published.
  const stored = firstStoreOf(timeline, version);
  const show = (n: number) => {
    // A filter could hide the row.
    filter.value = { ...openFilter, folded: [] };
    lookAt(n);
  };
  return (
    <p>
      The rule failed at {record.event.plan_at.toLocaleString('en')} ms of the plan.{' '}
      {stored !== undefined && (
        <button type="button" onClick={() => show(stored.n)}>
          Show version {Number.parseInt(version.slice('seq='.length), 10)}
        </button>
      )}
    </p>
  );
}
