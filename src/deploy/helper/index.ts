/** Verifies system apps and signed apps, and runs them as root. The node calls this helper, unless it is root itself. */

export { addAppSigners } from './add-signers.ts';
export {
  type Answer,
  type Perform,
  performOn,
  portOf,
  problemOf,
} from './calls.ts';
export { Helper, helperDirectoryDefault } from './helper.ts';
export { createHelperClient, type HelperClient, helperAnswers } from './helper-client.ts';
export {
  type Installation,
  installApp,
  installProblem,
  uninstallApp,
} from './install-app.ts';
export { type InstalledApps, InstalledAppsReader, systemAppsDirectory } from './installed-apps.ts';
export { offerRequestOf, requestOf } from './node-requests.ts';
export { NotedOwners } from './noted-owners.ts';
export { systemCopiesAt } from './owners-copies.ts';
export { systemFilesAt } from './owners-files.ts';
export { openShareWorkers } from './share-worker.ts';
export { isSetAside, SignedApps } from './signed-apps.ts';
export { untrustedPath } from './trusted-paths.ts';
export { judgeSystemApp, UserChanges } from './user-changes.ts';
