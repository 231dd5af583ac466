/** Creates the ports for apps: commands, files, signals and the key of the secrets. */

import { resolve } from 'node:path';
import type { DeployPorts } from '../deploy/actors/deploy-ports.ts';
import { createAppActions, createHookRunner, KeptFiles, openAppChanges } from '../deploy/apps/index.ts';
import { systemCopiesAt, systemFilesAt, untrustedPath } from '../deploy/helper/index.ts';
import type { FileSeals } from '../deploy/ports.ts';
import { openSecretBox } from '../keys/secret-box/index.ts';
import type { NodeLog } from './log.ts';
import { beFirstProcess } from './program/first-process.ts';
import { helperProgram, SystemApps } from './system-apps.ts';
import { systemClock } from './system-ports.ts';

/** Names the data directory for `seedling-ctl` when a command of an app runs it. */
const dataDirectoryVariable = 'SEEDLING_DATA_DIR';

export interface AppPorts {
  readonly ports: Pick<DeployPorts, 'runner' | 'actions' | 'secrets' | 'verifier'> &
    Pick<DeployPorts, 'changes'>;
  /** What people had written into files that apps write. */
  readonly kept: KeptFiles;
  readonly system: SystemApps;
  /** Resolves when no command of an app runs any more. */
  close(): Promise<void>;
}

export function createAppPorts(
  dataDir: string,
  fingerprint: string,
  log: NodeLog,
  seals?: FileSeals,
  helper?: string,
): AppPorts {
  // i[impl app.own-node]
  const added = { [dataDirectoryVariable]: resolve(dataDir) };
  const runner = createHookRunner({ clock: systemClock, environment: process.env, node: fingerprint, added });
  const first = beFirstProcess({ clock: systemClock, log, isOwnChild: runner.owns });
  const kept = new KeptFiles(dataDir, systemClock.now);
  const local = { runner, kept, path: process.env.PATH };
  const changes = openAppChanges({
    ...local,
    ...(seals === undefined ? {} : { seals }),
    directory: dataDir,
    now: systemClock.now,
    systemCopiesAt: systemCopiesAt(systemClock, helperProgram()),
    systemFilesAt: systemFilesAt(helperProgram()),
    untrustedPath,
    warn: (message, details) => log.warn(details, message),
  });
  const system = new SystemApps({
    local: changes,
    helper,
    fingerprint,
    dataDir,
    shares: seals && { seals, added },
    warn: (message) => log.warn({}, message),
  });
  return {
    ports: {
      runner,
      actions: createAppActions(local),
      changes: system.changes,
      verifier: system.verifier,
      secrets: openSecretBox(dataDir),
    },
    kept,
    system,
    close: async () => {
      await system.close();
      await new Promise<void>((resolve) => changes.close(resolve));
      await new Promise<void>((resolve) => runner.close(resolve));
      await first?.close();
    },
  };
}
