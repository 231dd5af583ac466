/** The hours of maintenance windows, in real time zones. */
import { rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { localTimestamp, readWindow, windowAt } from '../../src/apps/rules/index.ts';
import { systemTimeZone } from '../../src/daemon/time-zone.ts';
import { utcOffsetMs } from '../../src/text/index.ts';
import { temporaryDirectory } from './fixture.ts';

function stateAt(value: string, time: string, zone = 'UTC'): string {
  const hours = readWindow({ kind: 'text', value });
  if (!hours.ok) return hours.reason;
  const offsetAt = (atMs: number) => utcOffsetMs(atMs, zone);
  const { isOpen, untilMs } = windowAt(hours.value, Date.parse(time), offsetAt);
  return `${isOpen ? 'closes' : 'opens'} ${localTimestamp(untilMs, offsetAt).slice(5)}`;
}

// g[verify window.hours]
// 8 May 2026 is a Friday.
it.each([
  ['Mon-Fri 19:00-06:00', '08T18:59:59', 'opens 05-08T19:00'],
  ['Mon-Fri 19:00-06:00', '08T19:00', 'closes 05-09T06:00'],
  ['Mon-Fri 19:00-06:00', '09T06:00', 'opens 05-11T19:00'],
  ['Mon-Fri 19:00-06:00, Sat-Sun', '08T20:00', 'closes 05-11T00:00'],
  ['sat, Sunday 2:00 - 4:00', '09T05:00', 'opens 05-10T02:00'],
  ['Sat; Sun 02:00-04:00', '09T05:00', 'closes 05-10T00:00'],
  ['Sun-Tue 23:00-01:00', '11T00:30', 'closes 05-11T01:00'],
  ['Fri 12:00-13:00, 22:00-24:00', '08T13:00', 'opens 05-08T22:00'],
  ['Always', '08T13:00', 'closes'],
])('the window "%s" at %s %s', (value, time, expected) => {
  expect(stateAt(value, `2026-05-${time}Z`)).toContain(expected);
});

it.each([
  '',
  'never',
  'Mo 1:00-2:00',
  '19:00',
  '19-6',
  '25:00-06:00',
  '1:60-2:00',
  '3:00-3:00',
  'Mon;',
  'Mon-Tue-Wed',
  '1:00-2:00 UTC',
])('refuses the window "%s"', (value) => {
  expect(readWindow({ kind: 'text', value })).toEqual({ ok: false, reason: 'cannot be read' });
});

// g[verify window.clock]
it.each([
  ['19:00-06:00', '03-28T20:00', 'closes 03-29T06:00:00+02:00'],
  ['02:30-04:00', '03-28T20:00', 'opens 03-29T03:00:00+02:00'],
  ['Sun 02:00-03:00', '03-22T20:00', 'opens 04-05T02:00:00+02:00'],
  ['02:00-02:30', '10-25T00:45', 'opens 10-25T02:00:00+01:00'],
  ['02:00-03:00', '10-25T00:15', 'closes 10-25T03:00:00+01:00'],
])('around summer time, the window %s at %s UTC %s', (value, time, expected) => {
  expect(stateAt(value, `2026-${time}Z`, 'Europe/Berlin')).toBe(expected);
});

it('a running node follows a change of the time zone', () => {
  const link = join(temporaryDirectory(), 'localtime');
  const times = ['Asia/Kathmandu', 'America/St_Johns'].map((zone) => {
    rmSync(link, { force: true });
    symlinkSync(`../usr/share/zoneinfo/${zone}`, link);
    return localTimestamp(Date.UTC(2026, 0, 1), systemTimeZone(link, {}));
  });
  expect(times).toEqual(['2026-01-01T05:45:00+05:45', '2025-12-31T20:30:00-03:30']);
});
