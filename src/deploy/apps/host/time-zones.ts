/**
 * The machine's time zones, found as the C library finds them, so that local time is what `date` shows. Node
 * differs: it reads the zone once, goes by the name of a link and not by the file, knows no POSIX rules, and
 * has zone data of its own age.
 */

import { existsSync, readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { orElse } from '../../../support/files/index.ts';
import type { Environment } from '../../../support/text/index.ts';
import { isTimeZone, utcOffsetMs } from '../../../support/text/index.ts';
import { readZoneFile, readZoneRule, type UtcOffset } from '../rules/index.ts';

const zonesDirectory = '/usr/share/zoneinfo';
const zoneBytesMax = 65_536;

// g[impl window.clock]
export function systemTimeZone({ TZ, TZDIR }: Environment, ownFile = '/etc/localtime'): UtcOffset {
  const directory = TZDIR || zonesDirectory;
  const name = TZ?.replace(/^:/, '') ?? ownFile;
  // An image without any zone files can only mean Node's zone of that name.
  const ofNode = () => (existsSync(directory) ? null : namedZone(name));
  return zoneInFile(resolve(directory, name)) ?? readZoneRule(name) ?? ofNode() ?? (() => 0);
}

/**
 * A zone such as `Europe/Berlin`, from Node's data if the machine lacks its file. Null for an unknown one.
 */
export function namedZone(name: string): UtcOffset | null {
  return (
    zoneInFile(resolve(zonesDirectory, name)) ?? (isTimeZone(name) ? (atMs) => utcOffsetMs(atMs, name) : null)
  );
}

function zoneInFile(path: string): UtcOffset | null {
  // The C library also goes on to its next source, whatever the error.
  return orElse(() => {
    const stats = statSync(path);
    return stats.isFile() && stats.size <= zoneBytesMax ? readZoneFile(readFileSync(path)) : null;
  }, null);
}
