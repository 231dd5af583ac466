/** The hours of maintenance windows, in real time zones. */
import { expect, it } from 'vitest';
import { hoursText, localTimestamp, readWindow, windowAt } from '../../../src/deploy/apps/rules/index.ts';
import { utcOffsetMs } from '../../../src/support/text/index.ts';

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

const read = (value: string) => readWindow({ kind: 'text', value });

it.each([
  [
    'Mon-Fri 22:00-05:00',
    ['22:00-05:00 Mon-Fri', 'Mon..Fri 10pm-5am', 'Mon–Fri\u00a022:00\u202f–\u200905:00', 'Mo-Fr: 22.00-5.00'],
  ],
  [
    'Mon-Fri 22:00-05:00',
    ['weekdays 22-5', 'Monday to Friday, from 10 p.m. until 5 a.m.', '2200-0500 on weekdays;'],
  ],
  [
    'Sat,Sun 00:00-12:30',
    ['Saturdays and Sundays 12am-12:30pm', 'midnight-12:30pm Sat/Sun', 'Sat Sun 0h-12h30'],
  ],
  ['Sat 23:00-03:00', ['Sat 23:00-Sun 03:00', 'sat 11pm - sun 3am']],
  ['02:00-04:00', ['daily 02:00-04:00', '02:00-04:00, daily', 'every day 2am-4am']],
  ['Mon 01:00-02:00, Tue 03:00-04:00', ['01:00-02:00 Mon, 03:00-04:00 Tue']],
])('other spellings of "%s" are read, and not by release 0.5.0', (plain, spellings) => {
  expect(read(plain).ok).toBe(true);
  for (const text of spellings) expect(read(text), text).toEqual(read(plain));
});

it.each([
  ['Fri 18:00-Mon 06:00', 'Fri from 18:00 to 06:00 on Mon', {}],
  ['02:00-04:00 America/Port-au-Prince', 'daily from 02:00 to 04:00', { zone: 'America/Port-au-Prince' }],
  ['19:00-06:00; Sat-Sun', 'daily from 19:00 to 06:00 the next day; Sat, Sun all day', {}],
  ['Never', 'never', {}],
  ['02:00-05:00, Mon-Tue', 'Mon, Tue from 02:00 to 05:00', { doubt: expect.any(String) }],
  ['Mon-Tue; 02:00-05:00', 'Mon, Tue all day; daily from 02:00 to 05:00', { doubt: expect.any(String) }],
])('the window "%s" is open %s', (text, value, more) => {
  const hours = read(text);
  expect(hours.ok && { ...hours, value: hoursText(hours.value) }).toEqual({ ok: true, value, ...more });
});

it.each([
  ['', 'empty'],
  ['19:00', 'lacks its end'],
  ['9-5', 'am or pm'],
  ['9:00-5pm', 'am or pm'],
  ['25:00-06:00', 'not on the clock'],
  ['1:60-2:00', 'not on the clock'],
  ['3:00-3:00', 'equal times'],
  ['Mon-Tue-Wed', 'three days'],
  ['1:00-2:00 EST', 'nor a zone'],
  ['Mon 1:00-2:00 Tue', 'belong together'],
  ['Fri, Sat 23:00-Sun 03:00', 'open all day'],
  ['Sat 23:00-Sat 03:00', 'ends earlier'],
  ['!Sun', 'a sign'],
])('refuses the window "%s", and names the cause', (text, cause) => {
  expect(read(text)).toEqual({ ok: false, reason: expect.stringContaining(cause) });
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
