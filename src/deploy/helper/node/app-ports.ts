/** Creates the ports for apps: commands, files, signals and the key of the secrets. */

import { resolve } from 'node:path';
import { openSecretBox } from '../../../node/keys/secret-box/index.ts';
import type { NodeLog } from '../../../node/ports/index.ts';
import { beFirstProcess } from '../../apps/host/first-process.ts';
import { createAppActions } from '../../apps/index.ts';
import type { FileSeals } from '../../ports.ts';
import { openOwnChanges } from '../user-changes.ts';
import { helperProgram, SystemApps, type SystemAppsOptions } from './system-apps.ts';

/** Names the data directory for `seedling-ctl` when a command of an app runs it. */
const dataDirectoryVariable = 'SEEDLING_DATA_DIR';

export type AppPorts = ReturnType<typeof createAppPorts>;

interface AppPortsOptions extends Omit<SystemAppsOptions, 'local' | 'shares' | 'warn'> {
  readonly log: NodeLog;
  readonly seals?: FileSeals;
  /** False for an embedded node, whose program may have children of its own. */
  readonly ownsProcess?: boolean;
}

export function createAppPorts(options: AppPortsOptions) {
  const { dataDir, fingerprint, log, clock, environment, seals } = options;
  const added = { [dataDirectoryVariable]: resolve(dataDir) };
  const warn = (message: string, details = {}) => log.warn(details, message);
  const setup = { directory: dataDir, node: fingerprint, program: helperProgram(), added };
  const own = openOwnChanges({ ...setup, ...(seals && { seals }), clock, environment, warn }, warn);
  const { runner, kept } = own;
  const first = options.ownsProcess ? beFirstProcess({ clock, log, isOwnChild: runner.owns }) : null;
  const system = new SystemApps({ ...options, local: own.changes, shares: seals && { seals, added }, warn });
  return {
    ports: {
      runner,
      actions: createAppActions({ runner, kept, path: environment.PATH }),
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
      await own.close();
      await first?.close();
    },
  };
}
