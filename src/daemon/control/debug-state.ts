/**
 * The internal state of a node for a bug report: versions, configuration, actors and counters, without any
 * secret.
 */
import { release } from 'node:os';
import type { GroveSystem } from '../../../actors/index.ts';
import type { FeedBroadcaster } from '../../inspector/index.ts';
import { type DebugReport, packageVersion } from '../../node/operator/index.ts';
import type { Json } from '../../node/protocol/types.ts';
import type { Endpoint } from '../../node/transport/index.ts';
import { systemClock } from '../system-ports.ts';

interface DebugParts {
  readonly system: GroveSystem;
  readonly endpoint: Endpoint;
  readonly configuration: { readonly [setting: string]: Json };
  /** The feed of the inspector if it runs, because it contains earlier events. */
  readonly broadcaster: () => FeedBroadcaster | null;
}

export async function debugState(
  { system, endpoint, configuration, broadcaster }: DebugParts,
  seconds: number,
): Promise<DebugReport> {
  const { reportMachines } = await import('../../inspector/index.ts');
  const parts = { supervisor: system.supervisor, broadcaster: broadcaster(), clock: systemClock };
  const machines = await reportMachines(parts, seconds);
  const { rss, heapUsed, external } = process.memoryUsage();
  const { connectionsByAlpn, connectionsByCarrier, refused, ...stats } = endpoint.stats();
  return {
    now: systemClock.now(),
    versions: {
      seedling: packageVersion(),
      node: process.version,
      v8: process.versions.v8,
      platform: `${process.platform} ${process.arch}`,
      kernel: release(),
    },
    configuration,
    counters: { ...system.counters, links: system.linkCount() },
    transport: {
      ...stats,
      connectionsByAlpn: { ...connectionsByAlpn },
      connectionsByCarrier: { ...connectionsByCarrier },
      refused: { ...refused },
      missing: endpoint.missing.map((carrier) => ({ ...carrier })),
    },
    process: { rss, heapUsed, external, uptime: process.uptime(), ...process.resourceUsage() },
    ...machines,
  };
}
