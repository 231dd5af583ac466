/**
 * Reads the hours of a maintenance window as people write them: `Mon-Fri 19:00-06:00, Sat-Sun`,
 * `9pm-5am daily Europe/Berlin`.
 *
 * A text is cut into lists of days and lists of times, and each list is paired with its neighbour. Days
 * without times are open all day, so a wrong pairing restarts a service at noon. What must always hold:
 * ambiguous hours are marked as ambiguous.
 */
import { isParamKind, isSecretKind, type Result } from '../../../../node/protocol/index.ts';
import { alwaysOpen, dayMinutes, dayNames, modulo, type WindowHours, weekMinutes } from './window-hours.ts';

interface ReadHours {
  readonly ok: true;
  /** Empty for `never`. */
  readonly value: WindowHours;
  /** Absent: the member's own. */
  readonly zone?: string;
  /** The text has a second meaning. Worded like a reason. */
  readonly doubt?: string;
}

type Reading = ReadHours | { readonly ok: false; readonly reason: string };

/** `spans`: times with their own days, as in `Sat 23:00-Sun 03:00`. */
interface List {
  readonly of: 'days' | 'times' | 'spans';
  readonly hours: WindowHours;
  readonly isAfterComma: boolean;
}

const charactersMax = 256;
const zonePattern = /[\s,]+\(?(utc|gmt|(?!mon|tue|wed|thu|fri|sat|sun)[a-z]{2,}(?:\/[a-z][\w+-]*){1,2})\)?$/i;
const timePattern = String.raw`\d[\d:.h]*(?: ?[ap]m\b)?`;
const itemPattern = new RegExp(
  `(?<comma>,)? ?(?:(?<spans>[a-z]+ ?${timePattern}-[a-z]+ ?${timePattern})|(?<times>${timePattern}(?:-${timePattern})?)|(?<days>[a-z-]+)[.:]?|.)`,
  'g',
);

/** Applied in this order. */
const synonyms: readonly (readonly [RegExp, string])[] = [
  [/([ap])\.m\b\.?/g, '$1m'],
  [/\p{Pd}|\u2212|\.{2,3}|\b(to|until|through)\b/gu, '-'],
  [/\b(daily|every ?day)\b/g, 'mon-sun'],
  [/\bweekdays?\b/g, 'mon-fri'],
  [/\bweekends?\b/g, 'sat-sun'],
  [/\ball day\b/g, '00:00-24:00'],
  [/\bmidnight\b/g, '12am'],
  [/\bnoon\b/g, '12pm'],
  [/\band\b|&|(?<=[a-z])\//g, ','],
  [/\b(on|every|from)\b/g, ' '],
  [/[^\S\n]+/g, ' '],
  [/ ?([-,])(?: ?\1)* ?/g, '$1'],
];

const twoMeanings =
  'has two meanings: its days may limit its times, as in "Mon-Fri 22:00-05:00", or be open all day, as in "Mon-Sun 22:00-05:00; Sat-Sun"';

// g[impl window.hours]
/**
 * `param`: null without a value. A reason ends a sentence that begins with the param's name, and never shows
 * the value.
 */
export function readWindow(param: { readonly kind: string; readonly value?: string } | null): Reading {
  if (param === null) return { ok: false, reason: 'has no value' };
  const { kind, value = '' } = param;
  if (isParamKind(kind) && isSecretKind(kind)) return { ok: false, reason: 'is a secret' };
  if (value.length > charactersMax) return unreadable(`it has more than ${charactersMax} characters`);
  const written = value
    .normalize('NFKC')
    .replace(/\p{Cf}/gu, '')
    .trim();
  const zone = zonePattern.exec(written)?.[1];
  const text = synonyms.reduce(
    (earlier, [pattern, plain]) => earlier.replace(pattern, plain),
    written.replace(zonePattern, '').toLowerCase(),
  );
  if (text === 'always' || text === '24/7') return { ok: true, value: alwaysOpen };
  if (text === 'never') return { ok: true, value: [] };
  const read = readParts(text.split(/[;\n]/).flatMap((part) => part.trim() || []));
  return read.ok && zone !== undefined ? { ...read, zone } : read;
}

/** Only a machine can tell which zones exist. */
export const unknownZone = unreadable('its time zone is unknown');

function unreadable(cause: string) {
  return { ok: false, reason: `cannot be read (${cause})` } as const;
}

function readParts(parts: readonly string[]): Reading {
  if (parts.length === 0) return unreadable('it is empty');
  const lists: List[] = [];
  let isDoubtful = false;
  for (const part of parts) {
    const read = readLists(part);
    if (!read.ok) return read;
    const close = paired(read.value, false);
    if (close.some(({ of, isAfterComma }, index) => index > 0 && of !== 'spans' && !isAfterComma))
      return unreadable('it is unclear which days and times belong together');
    // `22:00-05:00, Mon-Fri` gets the narrower of its meanings, which the wider one includes.
    const [first, second] = close.filter(({ of }) => of !== 'spans');
    isDoubtful ||= first?.of === 'times' && second?.of === 'days' && second.hours.length < 7;
    lists.push(...paired(close, true));
  }
  // "Every night; the weekend" is common. Other whole days beside bare times look like the days of those
  // times.
  const wholeDays = lists.flatMap(({ of, hours }) => (of === 'days' ? hours : []));
  const isWeekend = wholeDays.length === 2 && wholeDays.every(({ start }) => start >= 5 * dayMinutes);
  isDoubtful ||= wholeDays.length > 0 && !isWeekend && lists.some(({ of }) => of === 'times');
  const value = lists.flatMap(({ of, hours }) => (of === 'times' ? onDays(daysFrom(0, 6), hours) : hours));
  return { ok: true, value, ...(isDoubtful && { doubt: twoMeanings }) };
}

/** A comma between two days joins them, so `Sat, Sun 02:00-04:00` does not open the whole Saturday. */
function readLists(part: string): Result<readonly List[], string> {
  const lists: List[] = [];
  for (const { groups = {} } of part.matchAll(itemPattern)) {
    const of = (['spans', 'times', 'days'] as const).find((name) => groups[name] !== undefined);
    if (of === undefined) return unreadable('it has a sign that belongs to no day and no time');
    const read = { spans: readSpan, times: readTimes, days: readDays }[of](groups[of] ?? '');
    if (!read.ok) return read;
    if (of === 'spans' && lists.at(-1)?.of === 'days')
      return unreadable('it is unclear whether the days before its range are open all day');
    const list = (lists.at(-1)?.of === of && lists.pop()) || { of, hours: [], isAfterComma: !!groups.comma };
    lists.push({ ...list, hours: [...list.hours, ...read.value] });
  }
  return { ok: true, value: lists };
}

/** Joins neighbouring days and times, from left to right. */
function paired(lists: readonly List[], crossesComma: boolean): readonly List[] {
  const [first, second, ...rest] = lists;
  if (first === undefined || second === undefined) return lists;
  const [days, times] = first.of === 'days' ? [first, second] : [second, first];
  return days.of === 'days' && times.of === 'times' && (crossesComma || !second.isAfterComma)
    ? [{ ...first, of: 'spans', hours: onDays(days.hours, times.hours) }, ...paired(rest, crossesComma)]
    : [first, ...paired([second, ...rest], crossesComma)];
}

function onDays(days: WindowHours, times: WindowHours): WindowHours {
  return days.flatMap((day) => times.map(({ start, length }) => ({ start: day.start + start, length })));
}

const unknownWord = unreadable('a word is neither a day in English nor a zone such as Europe/Berlin');

function readDays(range: string): Reading {
  const [first = -1, last = first, ...more] = range.split('-').map(dayOf);
  if (first < 0 || last < 0) return unknownWord;
  return more.length > 0 ? unreadable('a range has three days') : { ok: true, value: daysFrom(first, last) };
}

function dayOf(word: string): number {
  return dayNames.findIndex((name) => word.length >= 2 && `${name.toLowerCase()}s`.startsWith(word));
}

function daysFrom(first: number, last: number): WindowHours {
  return Array.from({ length: modulo(last - first, 7) + 1 }, (_, index) => ({
    start: ((first + index) % 7) * dayMinutes,
    length: dayMinutes,
  }));
}

function readSpan(range: string): Reading {
  const dayPattern = /(?<=^|-)[a-z]+ ?/g;
  const [first = -1, last = -1] = range.match(dayPattern)?.map((word) => dayOf(word.trim())) ?? [];
  if (first < 0 || last < 0) return unknownWord;
  const ends = readEnds(range.replace(dayPattern, ''));
  if (!ends.ok) return ends;
  const [start, end] = ends.value;
  if (first === last && end < start) return unreadable('a range ends earlier on the day of its start');
  return between(first * dayMinutes + start, last * dayMinutes + end, weekMinutes);
}

function readTimes(range: string): Reading {
  const ends = readEnds(range);
  return ends.ok ? between(...ends.value, dayMinutes) : ends;
}

function between(start: number, end: number, period: number): Reading {
  if (start === end) return unreadable('equal times may mean a whole day or no time');
  return { ok: true, value: [{ start, length: end - start + (end < start ? period : 0) }] };
}

function readEnds(range: string): Result<readonly [number, number], string> {
  const [start, end] = range.split('-').map(timeOf);
  if (end === undefined) return unreadable('a time lacks its end');
  if (!start || !end || start.minutes >= dayMinutes || end.minutes > dayMinutes)
    return unreadable('a time is not on the clock');
  // `9:00-5:00` is on the 24-hour clock. `9-5` and `9:00-5pm` may not be.
  const isUnclear = range.includes('m')
    ? start.fitsBothHalves || end.fitsBothHalves
    : start.fitsBothHalves && end.fitsBothHalves && /(^|-)\d\d?(-|$)/.test(range);
  return isUnclear ? unreadable('a time may be am or pm') : { ok: true, value: [start.minutes, end.minutes] };
}

function timeOf(text: string): { readonly minutes: number; readonly fitsBothHalves: boolean } | null {
  const [, digits, minute = 0, half] = /^(\d\d?)(?:[:.h]?([0-5]\d)(?::00)?)?h? ?([ap]m)?$/.exec(text) ?? [];
  const hour = Number(digits);
  if (digits === undefined || (half !== undefined && (hour < 1 || hour > 12))) return null;
  return {
    minutes: (half === undefined ? hour : (hour % 12) + (half === 'pm' ? 12 : 0)) * 60 + Number(minute),
    fitsBothHalves: half === undefined && hour <= 12 && !digits.startsWith('0'),
  };
}
