/**
 * What the actors of a node's apps share. Values and the output of commands stay here, because events are
 * visible on the page.
 */

import type { BareResources } from '../../../../actors/node-resources.ts';
import type { RequestActor } from '../../../node/protocol/types.ts';
import type { DeployPorts } from '../../actors/deploy-ports.ts';
import type { NodeSources } from '../../files/actors/node-sources.ts';
import type { ChangeOutcome } from '../../ports.ts';
import type { AppAsk, RunEnding } from '../rules/index.ts';
import { AppFetches } from './app-fetches.ts';
import { AppWindows } from './app-windows.ts';
import { ChangePace } from './change-pace.ts';
import { FileWatch } from './file-watch.ts';
import { HealthRecords } from './health-records.ts';
import { LinkProbes } from './link-probes.ts';
import type { RefusedFile } from './live-apps.ts';
import { ServiceLogs } from './service-logs.ts';
import { Bystanders } from './trial/bystanders.ts';
import { HealthWatch } from './trial/health-watch.ts';

export interface KeptAsk {
  readonly ask: AppAsk;
  readonly actor: RequestActor;
}

export interface OperationOutcome
  extends Omit<ChangeOutcome, 'failure' | 'invocation'>,
    Omit<RunEnding, 'run' | 'attempt'> {
  readonly durationMs: number;
}

export type AppResources = Readonly<ReturnType<typeof createAppResources>>;

export function createAppResources(ports: DeployPorts, { log, links }: BareResources, sources: NodeSources) {
  const healthRecords = new HealthRecords();
  const fetches = new AppFetches(ports, sources);
  return {
    healthRecords,
    serviceLogs: new ServiceLogs({ ports, log }),
    fetches,
    /** Operator requests by id. The code that adds an entry also deletes it when the request is settled. */
    asks: new Map<string, KeptAsk>(),
    /** The outcomes of operations by operation id, until they are stored. */
    outcomes: new Map<number, OperationOutcome>(),
    /** The definition files that were not applied; null until they are read after the start. */
    refused: { files: [] as readonly RefusedFile[] | null },
    bystanders: new Bystanders({ ports, log, healthRecords }),
    files: new FileWatch({ ports, log, fetches }),
    health: new HealthWatch({ ports, log, healthRecords }),
    pace: new ChangePace(ports),
    windows: new AppWindows(ports, log),
    probes: new LinkProbes(ports, links),
  };
}
