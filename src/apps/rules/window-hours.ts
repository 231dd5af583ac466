/**
 * The hours of a maintenance window: `Mon-Fri 19:00-06:00, Sat-Sun`, or `always`.
 *
 * A window is open whenever the clock on the site's wall shows one of its times. So an hour that summer time skips does not open, and
 * an hour that comes twice is open twice.
 */
import { isParamKind, isSecretKind } from '../../protocol/index.ts';
import type { Result } from '../../protocol/types.ts';

/** In minutes. `start` counts from Monday 00:00. */
export type WindowHours = readonly { readonly start: number; readonly length: number }[];

/** How far local time is ahead of UTC at a moment. */
export type UtcOffset = (atMs: number) => number;

const minuteMs = 60_000;
const dayMinutes = 24 * 60;
const weekMinutes = 7 * dayMinutes;
/** The Unix epoch was a Thursday. */
const epochMinute = 3 * dayMinutes;
/** Summer time may skip the only hour of a week. */
const searchedMs = 15 * dayMinutes * minuteMs;
const charactersMax = 256;
const dayNames = ['monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday', 'sunday'];

export const alwaysOpen: WindowHours = [{ start: 0, length: weekMinutes }];

// g[impl window.hours]
/** `param`: null without a value. A reason ends a sentence that begins with the param's name, and never shows the value. */
export function readWindow(
  param: { readonly kind: string; readonly value?: string } | null,
): Result<WindowHours, string> {
  if (param === null) return { ok: false, reason: 'has no value' };
  const { kind, value = '' } = param;
  if (isParamKind(kind) && isSecretKind(kind)) return { ok: false, reason: 'is a secret' };
  const hours = value.length > charactersMax ? null : parseHours(value.trim().toLowerCase());
  return hours === null ? { ok: false, reason: 'cannot be read' } : { ok: true, value: hours };
}

/** A comma between two days joins them, so `Sat, Sun 02:00-04:00` does not open the whole Saturday. */
function parseHours(text: string): WindowHours | null {
  if (text === 'always') return alwaysOpen;
  const parts = text.replace(/ *([-,;]) */g, '$1').split(/;|\n|(?<=\d),(?=[a-z])/);
  return joined(parts.map((part) => parsePart(part.trim())));
}

function parsePart(part: string): WindowHours | null {
  const [whole, dayList = 'mon-sun', timeList = '00:00-24:00'] = /^([a-z,-]+)? *(\d.*)?$/.exec(part) ?? [];
  const [days, times] = [
    joined(dayList.split(',').map(parseDays)),
    joined(timeList.split(',').map(parseTimes)),
  ];
  if (!whole || days === null || times === null) return null;
  return days.flatMap((day) =>
    times.map(({ start, length }) => ({ start: day * dayMinutes + start, length })),
  );
}

function parseDays(range: string): readonly number[] | null {
  const [first = -1, last = first, ...more] = range
    .split('-')
    .map((word) => dayNames.findIndex((name) => word.length >= 3 && name.startsWith(word)));
  if (first < 0 || last < 0 || more.length > 0) return null;
  return Array.from({ length: modulo(last - first, 7) + 1 }, (_, index) => (first + index) % 7);
}

/** Equal times could mean a whole day or no time, and are refused. */
function parseTimes(range: string): WindowHours | null {
  const [start = Number.NaN, end = Number.NaN, ...more] = range.split('-').map((time) => {
    const [, hour, minute] = /^(\d\d?):([0-5]\d)$/.exec(time) ?? [];
    return Number(hour) * 60 + Number(minute);
  });
  const isValid = start < dayMinutes && end <= dayMinutes && start !== end && more.length === 0;
  return isValid ? [{ start, length: end - start + (end < start ? dayMinutes : 0) }] : null;
}

function joined<Item>(lists: readonly (readonly Item[] | null)[]): readonly Item[] | null {
  return lists.every((list) => list !== null) ? lists.flat() : null;
}

// g[impl window.clock]
/** Whether the window is open, and until when that lasts. A window that never closes is open for the next 15 days. */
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
    let minutes = Math.min(...edges.map((edge) => modulo(edge - minute - 1, weekMinutes) + 1));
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

function modulo(value: number, size: number): number {
  return ((value % size) + size) % size;
}
