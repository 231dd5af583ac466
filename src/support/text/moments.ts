/** Formats times and durations for people. */

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const dayMs = 24 * hourMs;

/**
 * `19:35` today, `Tuesday 19:35` in the last week, `3 March 19:35` before that. Default time zone: the
 * machine's.
 */
export function momentText(atMs: number, nowMs: number, timeZone?: string): string {
  const { time, day, weekday } = partsOf(atMs, timeZone);
  if (Math.abs(nowMs - atMs) < 2 * dayMs && day === partsOf(nowMs, timeZone).day) return time;
  return atMs <= nowMs && nowMs - atMs < 6 * dayMs ? `${weekday} ${time}` : `${day} ${time}`;
}

/** How far the local time of a zone is ahead of UTC at a moment. */
export function utcOffsetMs(atMs: number, timeZone: string): number {
  const [, sign = '+', hours = 0, minutes = 0] =
    /([+-])(\d\d):(\d\d)/.exec(partsOf(atMs, timeZone).offset) ?? [];
  return (sign === '+' ? 1 : -1) * (Number(hours) * hourMs + Number(minutes) * minuteMs);
}

interface MomentParts {
  /** `GMT+05:45`. */
  readonly offset: string;
  readonly time: string;
  readonly day: string;
  readonly weekday: string;
}

interface Zone {
  readonly format: Intl.DateTimeFormat;
  /** By minute since the epoch. The members of a grove were mostly heard within the same few minutes. */
  readonly minutes: Map<number, MomentParts>;
}

/** A formatter takes 0.1 ms to build, and tens of KiB that the garbage collector does not count. */
const zones = new Map<string | undefined, Zone>();
const zonesMax = 16;
const minutesMax = 256;

/** Throws a `RangeError` for an unknown time zone. */
function zoneOf(timeZone: string | undefined): Zone {
  const known = zones.get(timeZone);
  if (known !== undefined) return known;
  const format = new Intl.DateTimeFormat('en-GB', {
    weekday: 'long',
    day: 'numeric',
    month: 'long',
    hour: '2-digit',
    minute: '2-digit',
    hourCycle: 'h23',
    timeZoneName: 'longOffset',
    timeZone,
  });
  const zone = { format, minutes: new Map() };
  if (zones.size >= zonesMax) zones.clear();
  zones.set(timeZone, zone);
  return zone;
}

function partsOf(ms: number, timeZone: string | undefined): MomentParts {
  const { format, minutes } = zoneOf(timeZone);
  const minute = Math.floor(ms / minuteMs);
  const known = minutes.get(minute);
  if (known !== undefined) return known;
  const all = format.formatToParts(ms);
  const part = (wanted: Intl.DateTimeFormatPartTypes) => all.find(({ type }) => type === wanted)?.value ?? '';
  const parts = {
    time: `${part('hour')}:${part('minute')}`,
    day: `${part('day')} ${part('month')}`,
    weekday: part('weekday'),
    offset: part('timeZoneName'),
  };
  if (minutes.size >= minutesMax) minutes.clear();
  minutes.set(minute, parts);
  return parts;
}

/** From the largest down. A span takes the first unit whose `fromMs` it reaches. */
const spanUnits = [
  { name: 'days', ms: dayMs, fromMs: 2 * dayMs },
  { name: 'h', ms: hourMs, fromMs: hourMs },
  { name: 'min', ms: minuteMs, fromMs: minuteMs },
  { name: 's', ms: 1_000, fromMs: 0 },
] as const;

/**
 * A duration for people. A `rough` one suits an age, whose text should seldom change: `less than a minute`,
 * `2 min`, `3 h`, `5 days`. A `fine` one suits a wait or a measurement: `250 ms`, `1.5 s`, `2 min 30 s`,
 * `3 h`.
 */
export function spanText(ms: number, detail: 'rough' | 'fine' = 'rough'): string {
  if (detail === 'rough' && ms < minuteMs) return 'less than a minute';
  if (ms > 0 && ms < 1_000) return `${Math.round(ms)} ms`;
  if (ms < 10_000) return `${Math.max(0, Math.round(ms / 100) / 10)} s`;
  const [unit = spanUnits[3], next] = spanUnits.filter(({ fromMs }) => ms >= fromMs);
  const text = `${Math.floor(ms / unit.ms)} ${unit.name}`;
  if (detail === 'rough' || next === undefined || ms % unit.ms < next.ms) return text;
  return `${text} ${Math.floor((ms % unit.ms) / next.ms)} ${next.name}`;
}

/**
 * The zone of this process, by a name that every Node knows. For an empty `TZ`, or one such as `GMT+2`, Node
 * has no such name, or one with the wrong sign. Then it is the zone of the present offset, and undefined if
 * there is none.
 */
export function ownTimeZone(nowMs: number): string | undefined {
  // `Intl` needs 20 ms for the name. `Temporal`, where Node has it, is quick, but calls a zone without a name
  // UTC.
  const { Temporal } = globalThis as { readonly Temporal?: { readonly Now: { timeZoneId(): string } } };
  const name: string | undefined =
    Temporal?.Now.timeZoneId() ?? Intl.DateTimeFormat().resolvedOptions().timeZone;
  const hoursWest = new Date(nowMs).getTimezoneOffset() / 60;
  const isGuess = name === 'UTC' && hoursWest !== 0;
  if (name !== undefined && !isGuess && !/^Etc\/Unknown$|:/.test(name)) return name;
  const ofOffset = `Etc/GMT${hoursWest < 0 ? '' : '+'}${hoursWest}`;
  return isTimeZone(ofOffset) ? ofOffset : undefined;
}

/** Whether the platform knows this time zone. */
export function isTimeZone(name: string): boolean {
  try {
    zoneOf(name);
    return true;
  } catch {
    return false;
  }
}
