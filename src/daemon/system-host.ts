/** The machine's time zone and network interfaces. */

import { namedZone, systemTimeZone } from '../deploy/apps/index.ts';
import { ownInterfaces } from '../files/index.ts';
import type { Host } from '../ports/index.ts';

export const systemHost: Pick<Host, 'timeZone' | 'namedZone' | 'networkState'> = {
  timeZone: () => systemTimeZone(process.env),
  namedZone,
  networkState: () => {
    const addresses = Object.entries(ownInterfaces()).flatMap(([name, entries]) =>
      (entries ?? []).map(({ address }) => `${name} ${address}`),
    );
    return addresses.sort().join('\n');
  },
};
