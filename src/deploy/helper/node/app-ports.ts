/** Creates the ports for apps: commands, files, signals and the key of the secrets. */

import { resolve } from 'node:path';
import { openSecretBox } from '../../../keys/secret-box/index.ts';
import type { NodeLog } from '../../../ports/index.ts';
import { beFirstProcess } from '../../apps/host/first-process.ts';
import { createAppActions, createHookRunner, KeptFiles, openAppChanges } from '../../apps/index.ts';
import type { FileSeals } from '../../ports.ts';
import { systemCopiesAt } from '../owners-copies.ts';
import { systemFilesAt } from '../owners-files.ts';
import { untrustedPath } from '../trusted-paths.ts';
import { helperProgram, SystemApps, type SystemAppsOptions } from './system-apps.ts';

/** Names the data directory for `seedling-ctl` when a command of an app runs it. */
const dataDirectoryVariable = 'SEEDLING_DATA_DIR';

export type AppPorts = ReturnType<typeof createAppPorts>;

interface AppPortsOptions extends Omit<SystemAppsOptions, 'local' | 'shares' | 'warn'> {
  readonly log: NodeLog;
  readonly seals?: FileSeals;
}

export function createAppPorts(options: AppPortsOptions) {
  const { dataDir, fingerprint, log, clock, environment, seals } = options;
  const added = { [dataDirectoryVariable]: resolve(dataDir) };
  const runner = createHookRunner({ clock, environment, node: fingerprint, added });
  const first = beFirstProcess({ clock, log, isOwnChild: runner.owns });
  const kept = new KeptFiles(dataDir, clock.now);
  const local = { runner, kept, path: environment.PATH };
  const changes = openAppChanges({
    ...local,
    ...(seals === undefined ? {} : { seals }),
    directory: dataDir,
    now: clock.now,
    systemCopiesAt: systemCopiesAt(clock, helperProgram()),
    systemFilesAt: systemFilesAt(helperProgram()),
    untrustedPath,
    warn: (message, details) => log.warn(details, message),
  });
  const system = new SystemApps({
    ...options,
    local: changes,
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
    /** What people had written into files that apps write. */
    kept,
    system,
    /** Resolves when no command of an app runs any more. */
    close: async () => {
      await system.close();
      await new Promise<void>((resolve) => changes.close(resolve));
      await new Promise<void>((resolve) => runner.close(resolve));
      await first?.close();
    },
  };
}
