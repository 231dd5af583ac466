/**
 * Verifies system apps and signed apps, and runs them as root. The node calls this helper, unless it is root
 * itself.
 */

export { addAppSigners } from './add-signers.ts';
export { type HelperAnswer, performOn, portOf } from './calls.ts';
export { Helper } from './helper.ts';
export { createHelperClient, helperAnswers } from './helper-client.ts';
export { type Installation, installApp, installProblem, uninstallApp } from './install-app.ts';
export { type InstalledApps, InstalledAppsReader, systemAppsDirectory } from './installed-apps.ts';
export { isSetAside } from './signed-apps.ts';
export { UserChanges } from './user-changes.ts';
