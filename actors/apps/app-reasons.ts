/** Why an app of this node is in trouble, for the leader: always in Grove's own words, and with `tell_leader` also in a command's. */
import type { AppRow, Assignment, CompleteAppStore } from '../../src/ports/index.ts';
import type { AppReason, AppTrouble } from '../../src/protocol/index.ts';
import type { LiveApps } from './live-apps.ts';

// g[impl report.reason]
/** Null when the trouble itself says all that Grove knows. */
export function reasonOf(
  apps: CompleteAppStore,
  { app, code, step, exit }: AppTrouble,
  assignment: Assignment | undefined,
  { refusedFiles, checks }: LiveApps,
): AppReason | null {
  if (assignment?.is === 'refused') return { own: assignment.refusal.message, output: '' };
  if (code === 'definition-refused') {
    const file = refusedFiles.find((one) => one.app === app);
    return file?.reason ? { own: file.reason, output: file.tellsLeader === false ? null : '' } : null;
  }
  const row = apps.app(app);
  if (row === null) return null;
  const tells = row.definition.tell_leader === true;
  if (code === 'mapping-incompatible' || code === 'file-differs') {
    const misfits = apps.mappingsOf(app).flatMap(({ misfit }) => misfit ?? []);
    const own = code === 'file-differs' ? row.difference : misfits.join('; ');
    return own ? { own, output: null } : null;
  }
  if (code === 'app-unhealthy') {
    const failure = checks.recordOf(app)?.failure ?? null;
    return failure && { own: failure.message, output: tells ? failure.output.trim() : null };
  }
  if (row.lastError === null || (!tells && row.lastError === `${step} exited with ${exit}`)) return null;
  return { own: row.lastError, output: tells ? failedOutput(apps, row).trim() : null };
}

/** The failed run is followed by its undo, and perhaps by some repairs of files. */
const operationsLooked = 8;

/** These steps run no command of the app, and the output of their operation is that of a command that succeeded. */
const stepsWithoutOutput: readonly AppRow['failedStep'][] = [null, 'link', 'render', 'signal', 'restart'];

/** Empty when the failure was that of no command. */
function failedOutput(apps: CompleteAppStore, { definition, failedStep }: AppRow): string {
  if (stepsWithoutOutput.includes(failedStep)) return '';
  const kindOf = (word: string | null) => (word === 'undo' || word === 'prepare' ? word : 'change');
  const last = apps
    .operations(definition.name, operationsLooked)
    .find(({ state, reason }) => state !== 'running' && kindOf(reason) === kindOf(failedStep));
  if (failedStep === 'confirm') return last?.checks?.findLast(({ passed }) => !passed)?.output ?? '';
  return last?.state === 'failed' ? (last.output ?? '') : '';
}
