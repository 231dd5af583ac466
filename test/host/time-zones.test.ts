/** The machine's time zone, compared with what `date` shows. */
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { systemTimeZone } from '../../src/deploy/apps/index.ts';
import { localTimestamp, readZoneFile } from '../../src/deploy/apps/rules/index.ts';
import { temporaryDirectory } from '../deploy/apps/fixture.ts';

/** Each hour of a leap year, and of a year after the last transition in most files. */
const moments = [2028, 2041].flatMap((year) =>
  Array.from({ length: 366 * 24 }, (_, hour) => Date.UTC(year, 0, 1, hour)),
);

// g[verify window.clock]
it.each([
  'Europe/Dublin',
  ':Africa/Casablanca',
  '/usr/share/zoneinfo/America/Nuuk',
  'NZST-12NZDT,M9.5.0,M4.1.0/3',
  '<+0330>-3:30<+0430>,J79/24,263/24',
  'UTC+3',
  'Middle/Earth',
  '',
])('local time with TZ=%s is what date shows', (TZ) => {
  const input = moments.map((ms) => `@${ms / 1_000}\n`).join('');
  const shown = execFileSync('date', ['-f', '-', '+%FT%T%:z'], {
    input,
    env: { ...process.env, TZ },
    encoding: 'utf8',
  });
  const offsetAt = systemTimeZone({ TZ });
  const lines = shown.trim().split('\n');
  expect(moments.find((ms, index) => localTimestamp(ms, offsetAt) !== lines[index])).toBeUndefined();
});

it("a running node follows the content of the zone's file, whatever its link is called", () => {
  const directory = join(temporaryDirectory(), 'zoneinfo');
  const [link, file] = [join(directory, 'localtime'), join(directory, 'UTC')];
  mkdirSync(directory);
  symlinkSync(file, link);
  const times = ['Asia/Kathmandu', 'America/St_Johns'].map((zone) => {
    copyFileSync(`/usr/share/zoneinfo/${zone}`, file);
    return localTimestamp(Date.UTC(2026, 0, 1), systemTimeZone({}, link));
  });
  expect(times).toEqual(['2026-01-01T05:45:00+05:45', '2025-12-31T20:30:00-03:30']);
  expect(readZoneFile(readFileSync(file).subarray(0, 200))).toBeNull();
});
