/**
 * The two forms in which the C library knows a time zone: a TZif file (RFC 8536), and a POSIX rule such as
 * `CET-1CEST,M3.5.0,M10.5.0/3`.
 */
import { modulo, type UtcOffset } from './window-hours.ts';

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
const headerBytes = 44;
const typeBytes = 6;

/** Null for a file that is no zone, or is cut short. Leap seconds are ignored. */
export function readZoneFile(bytes: Uint8Array): UtcOffset | null {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const first = readBlock(view, 0, 4);
  // From version 2 on, a block with 64-bit times follows, and then a rule for the time after its last
  // transition.
  const block = first !== null && bytes[4] !== 0 ? readBlock(view, first.end, 8) : first;
  if (block === null) return null;
  const { transitions, offsetsMs, end } = block;
  const rule = readZoneRule(new TextDecoder().decode(bytes.subarray(end)).trim());
  return (atMs) => {
    const last = transitions.findLast((transition) => transition.atMs <= atMs);
    return rule !== null && last === transitions.at(-1) ? rule(atMs) : (offsetsMs[last?.type ?? 0] ?? 0);
  };
}

function readBlock(view: DataView, start: number, timeBytes: 4 | 8) {
  const magic = 0x545a6966;
  const timesAt = start + headerBytes;
  if (timesAt > view.byteLength || view.getUint32(start) !== magic) return null;
  const [utcFlags = 0, standardFlags = 0, leaps = 0, times = 0, types = 0, characters = 0] = Array.from(
    { length: 6 },
    (_, index) => view.getUint32(start + 20 + 4 * index),
  );
  const indicesAt = timesAt + times * timeBytes;
  const typesAt = indicesAt + times;
  const end = typesAt + types * typeBytes + characters + leaps * (timeBytes + 4) + standardFlags + utcFlags;
  if (end > view.byteLength) return null;
  const secondsAt = (at: number) => (timeBytes === 4 ? view.getInt32(at) : Number(view.getBigInt64(at)));
  return {
    end,
    offsetsMs: Array.from(
      { length: types },
      (_, index) => view.getInt32(typesAt + index * typeBytes) * 1_000,
    ),
    transitions: Array.from({ length: times }, (_, index) => ({
      atMs: secondsAt(timesAt + index * timeBytes) * 1_000,
      type: view.getUint8(indicesAt + index),
    })),
  };
}

const name = String.raw`(?:[A-Za-z]{3,}|<[\w+-]{3,}>)`;
const time = String.raw`[+-]?\d{1,3}(?::\d\d?){0,2}`;
const change = String.raw`(?:M\d\d?\.[1-5]\.[0-6]|J?\d{1,3})(?:/${time})?`;
const rulePattern = new RegExp(`^${name}(${time})(?:(${name})(${time})?(?:,(${change}),(${change}))?)?$`);

/**
 * Null for a text that is no rule. Its offsets count westwards. Summer time without dates has those of the
 * USA.
 */
export function readZoneRule(rule: string): UtcOffset | null {
  const [, standard, summerName, summer, begins = 'M3.2.0', ends = 'M11.1.0'] = rulePattern.exec(rule) ?? [];
  if (standard === undefined) return null;
  const standardMs = -timeMs(standard);
  if (summerName === undefined) return () => standardMs;
  const summerMs = summer === undefined ? standardMs + hourMs : -timeMs(summer);
  return (atMs) => {
    const year = new Date(atMs + standardMs).getUTCFullYear();
    const [beginsMs, endsMs] = [changeMs(begins, year) - standardMs, changeMs(ends, year) - summerMs];
    const isSummer =
      beginsMs < endsMs ? beginsMs <= atMs && atMs < endsMs : beginsMs <= atMs || atMs < endsMs;
    return isSummer ? summerMs : standardMs;
  };
}

/**
 * The local time of a change. `M3.5.0` is the last Sunday of March, `J60` is always 1 March, and a bare
 * number counts days from 0.
 */
function changeMs(text: string, year: number): number {
  const [date = '', at = '2'] = text.split('/');
  const [number = 0, week = 1, weekday = 0] = date.replace(/^[JM]/, '').split('.').map(Number);
  if (date.startsWith('J'))
    return (number < 60 ? Date.UTC(year, 0, number) : Date.UTC(year, 2, number - 59)) + timeMs(at);
  if (!date.startsWith('M')) return Date.UTC(year, 0, number + 1) + timeMs(at);
  const weekMs = week === 5 ? Date.UTC(year, number, -6) : Date.UTC(year, number - 1, 7 * week - 6);
  return weekMs + modulo(weekday - new Date(weekMs).getUTCDay(), 7) * dayMs + timeMs(at);
}

function timeMs(text: string): number {
  const [hours = 0, minutes = 0, seconds = 0] = text.split(':').map(Number);
  return (text.startsWith('-') ? -1 : 1) * (Math.abs(hours) * hourMs + minutes * 60_000 + seconds * 1_000);
}
