/** Collects the state of all actors and their recent events for a bug report. */
import type { Clock } from '../node/ports/index.ts';
import type { Json } from '../node/protocol/types.ts';
import { actorsBelow, type InspectedActor, recordOf, snapshotOf } from './feed/actors.ts';
import { watchTimers } from './feed/armed-timers.ts';
import type { FeedBroadcaster } from './feed/feed-broadcaster.ts';
import { FlightRecorder, type Inspectable } from './feed/flight-recorder.ts';
import { contextOf } from './feed/records.ts';

/** Records in one report, the newest. */
const recordsMax = 1_000;

/**
 * Collects data for this long. Earlier events and timers of statecharts are included only when the inspector
 * runs.
 */
export async function reportMachines(
  parts: {
    readonly supervisor: unknown;
    readonly broadcaster: FeedBroadcaster | null;
    readonly clock: Clock;
  },
  seconds: number,
): Promise<{ readonly actors: Json; readonly records: Json }> {
  const { supervisor, broadcaster, clock } = parts;
  const failures: unknown[] = [];
  const idle = (): void => {};
  const noteTimers = watchTimers(clock);
  const recorder =
    broadcaster?.recorder ??
    new FlightRecorder(
      supervisor as Inspectable,
      clock,
      (_actor, event) => noteTimers(event),
      idle,
      (error) => failures.push(error),
    );
  const endDetail = broadcaster?.addReader(idle) ?? (() => recorder.close());
  if (broadcaster === null) recorder.detailed = true;
  await new Promise<void>((resolve) => clock.setTimeout(() => resolve(), seconds * 1_000));
  const records: Json[] = [];
  const first = Math.max(recorder.oldest, recorder.next - recordsMax);
  for (let number = first; number < recorder.next; number += 1) {
    const text = recorder.json(number);
    if (text !== null) records.push(JSON.parse(text) as Json);
  }
  endDetail();
  if (failures.length > 0) throw failures[0];
  return { actors: describeActors(supervisor as InspectedActor), records };
}

function describeActors(root: InspectedActor): Json {
  return actorsBelow(root).map(({ actor, parent }) => {
    const { context, delays } = contextOf(actor);
    return { ...recordOf({ actor, parent }), status: snapshotOf(actor).status ?? null, context, delays };
  }) as unknown as Json;
}
