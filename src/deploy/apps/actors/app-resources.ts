/** What the actors of a node's apps share. Values and the output of commands stay here, because events are visible on the page. */

import type { GroveLog } from '../../../../actors/grove-ports.ts';
import type { LinkTable } from '../../../../actors/links/link-table.ts';
import type { RequestActor } from '../../../protocol/types.ts';
import type { DeployPorts } from '../../actors/deploy-ports.ts';
import type { NodeSources } from '../../files/actors/node-sources.ts';
import type { ChangeOutcome } from '../../ports.ts';
import type { AppAsk, AppFailure } from '../rules/index.ts';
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

/** Operator requests by id. The code that adds an entry also deletes it when the request is settled. */
type AppAsks = Map<string, KeptAsk>;

export interface OperationOutcome
  extends Pick<
    ChangeOutcome,
    | 'checks'
    | 'hasNewFiles'
    | 'leftFiles'
    | 'notices'
    | 'overwritten'
    | 'isPackageBroken'
    | 'notUndone'
    | 'restartNote'
  > {
  /** Null if the operation succeeded. */
  readonly failure: AppFailure | null;
  /** A file was left changed, or a command was begun. */
  readonly isTouched: boolean;
  readonly exitCode: number | null;
  readonly signal: string | null;
  readonly remarks: readonly string[];
  readonly output: string;
  readonly durationMs: number;
  /** An operator cancelled the operation. */
  readonly isCancelled: boolean;
  /** A newer definition or a retry has ended this `prepare`. */
  readonly isSuperseded?: boolean;
  /** The link probe that caused an undo fails after it too. */
  readonly isLinkDown?: boolean;
}

/** The outcomes of operations by operation id, until they are stored. */
type OperationOutcomes = Map<number, OperationOutcome>;

export interface AppResources {
  readonly asks: AppAsks;
  readonly outcomes: OperationOutcomes;
  /** The definition files that were not applied; null until they are read after the start. */
  readonly refused: { files: readonly RefusedFile[] | null };
  readonly bystanders: Bystanders;
  readonly fetches: AppFetches;
  readonly files: FileWatch;
  readonly health: HealthWatch;
  readonly healthRecords: HealthRecords;
  readonly serviceLogs: ServiceLogs;
  readonly pace: ChangePace;
  readonly probes: LinkProbes;
  readonly windows: AppWindows;
}

export function createAppResources(
  ports: DeployPorts,
  log: GroveLog,
  links: LinkTable,
  sources: NodeSources,
): AppResources {
  const pace = new ChangePace(ports);
  const healthRecords = new HealthRecords();
  const fetches = new AppFetches(ports, sources);
  return {
    healthRecords,
    serviceLogs: new ServiceLogs({ ports, log }),
    fetches,
    asks: new Map(),
    outcomes: new Map(),
    refused: { files: [] },
    bystanders: new Bystanders({ ports, log, healthRecords }),
    files: new FileWatch({ ports, log, fetches }),
    health: new HealthWatch({ ports, log, healthRecords }),
    pace,
    windows: new AppWindows(ports, log),
    probes: new LinkProbes(ports, links),
  };
}
