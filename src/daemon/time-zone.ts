/** The machine's time zone. Node reads it only once, so `timedatectl set-timezone` would need a restart of the node. */
import { readlinkSync } from 'node:fs';
import type { UtcOffset } from '../apps/rules/index.ts';
import { isTimeZone, utcOffsetMs } from '../text/index.ts';

// g[impl window.clock]
export function systemTimeZone(link = '/etc/localtime', environment = process.env): UtcOffset {
  const name = environment.TZ === undefined ? linkedZone(link) : undefined;
  return name !== undefined && isTimeZone(name)
    ? (atMs) => utcOffsetMs(atMs, name)
    : (atMs) => new Date(atMs).getTimezoneOffset() * -60_000;
}

function linkedZone(link: string): string | undefined {
  try {
    return readlinkSync(link).split('zoneinfo/')[1];
  } catch {
    // A container has a copy of the zone's file, or none.
    return undefined;
  }
}
