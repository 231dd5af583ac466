/**
 * When a maintenance window is open. `read-hours.ts` makes its hours of a text.
 *
 * A window is open whenever the clock on the site's wall shows one of its times. So an hour that summer time
 * skips does not open, and an hour that comes twice is open twice.
 */

/** In minutes. `start` counts from Monday 00:00. */
export type WindowHours = readonly { readonly start: number; readonly length: number }[];

/** How far local time is ahead of UTC at a moment. */
export type UtcOffset = (atMs: number) => number;

const minuteMs = 60_000;
export const dayMinutes = 24 * 60;
export const weekMinutes = 7 * dayMinutes;
/** The Unix epoch was a Thursday. */
const epochMinute = 3 * dayMinutes;
/** Summer time may skip the only hour of a week. */
const searchedMs = 15 * dayMinutes * minuteMs;
export const dayNames = ['Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday', 'Sunday'];

export const alwaysOpen: WindowHours = [{ start: 0, length: weekMinutes }];

// g[impl window.clock]
/**
 * Whether the window is open, and until when that lasts. A window that never closes or never opens stays so
 * for the next 15 days.
 */
export function windowAt(
  hours: WindowHours,
  nowMs: number,
  offsetAt: UtcOffset,
): { readonly isOpen: boolean; readonly untilMs: number } {
  const minuteAt = (atMs: number) => Math.floor((atMs + offsetAt(atMs)) / minuteMs) + epochMinute;
  const contains = (minute: number) =>
    hours.some(({ start, length }) => modulo(minute - start, weekMinutes) < length);
  const edges = hours.flatMap(({ start, length }) => [start, start + length]);
  const isOpen = contains(minuteAt(nowMs));
  let untilMs = nowMs - modulo(nowMs, minuteMs);
  while (contains(minuteAt(untilMs)) === isOpen && untilMs < nowMs + searchedMs) {
    const minute = minuteAt(untilMs);
    let minutes = Math.min(weekMinutes, ...edges.map((edge) => modulo(edge - minute - 1, weekMinutes) + 1));
    // A change of the offset may open or close the window before the next edge.
    while (minutes > 1 && offsetAt(untilMs + minutes * minuteMs) !== offsetAt(untilMs))
      minutes = Math.ceil(minutes / 2);
    untilMs += minutes * minuteMs;
  }
  return { isOpen, untilMs };
}

/** RFC 3339 in local time: `2026-05-07T19:00:00+12:00`. */
export function localTimestamp(atMs: number, offsetAt: UtcOffset): string {
  const offsetMs = offsetAt(atMs);
  const offset = new Date(Math.abs(offsetMs)).toISOString().slice(11, 16);
  return `${new Date(atMs + offsetMs).toISOString().slice(0, 19)}${offsetMs < 0 ? '-' : '+'}${offset}`;
}

/** For people: `Mon, Tue from 22:00 to 05:00 the next day; Sun all day`. */
export function hoursText(hours: WindowHours): string {
  if (hours === alwaysOpen) return 'always';
  const dayAt = (minute: number) => dayNames[Math.floor(minute / dayMinutes) % 7]?.slice(0, 3);
  const timeAt = (minute: number) => new Date(minute * minuteMs).toISOString().slice(11, 16);
  const daysByTimes = new Map<string, Set<string | undefined>>();
  for (const { start, length } of hours) {
    const end = start + length;
    const lastDay =
      ['', ' the next day'][Math.floor(((start % dayMinutes) + length) / dayMinutes)] ?? ` on ${dayAt(end)}`;
    const isWholeDay = start % dayMinutes === 0 && length === dayMinutes;
    const times = isWholeDay ? 'all day' : `from ${timeAt(start)} to ${timeAt(end)}${lastDay}`;
    daysByTimes.set(times, new Set(daysByTimes.get(times)).add(dayAt(start)));
  }
  const texts = [...daysByTimes].map(
    ([times, days]) => `${days.size === 7 ? 'daily' : [...days].join(', ')} ${times}`,
  );
  return texts.join('; ') || 'never';
}

export function modulo(value: number, size: number): number {
  return ((value % size) + size) % size;
}
