/** Lists the apps of this node for its report: the state of each, the version that it runs, and why it fails. */
import { runningDefinition } from '../../src/apps/rules/index.ts';
import type { AppRow, Assignment, CompleteAppStore, ListingRow } from '../../src/ports/index.ts';
import {
  type AppTrouble,
  isName,
  type ListedApp,
  type ListedApps,
  type ListedState,
  listedAppsMax,
  nameDigest,
  troubleParamsMax,
  troublesMax,
} from '../../src/protocol/index.ts';
import type { HealthReader } from './health-records.ts';

/** A definition file that was not applied. */
export interface RefusedFile {
  readonly app: string;
  /** The words of the file that could name a param. Null when the file cannot be read. */
  readonly words: readonly string[] | null;
  /** Null unless the file says `tell_leader: true`. */
  readonly reason: string | null;
}

/** The facts about apps that come from the running node, not from the store. */
export interface LiveApps {
  /** The `seq` of the current payload. */
  readonly seq: number;
  /** The signed apps that this member tries. */
  readonly tried?: readonly string[] | undefined;
  readonly refusedFiles: readonly RefusedFile[];
  readonly checks: HealthReader;
  seal(app: string, reason: string): string | null;
}

interface Findings {
  /** The most important first. */
  readonly troubles: readonly AppTrouble[];
  readonly waiting: ReadonlySet<string>;
  readonly assigned: readonly Assignment[];
}

/** Every other code of a trouble means `failing`. */
const stateByCode: { readonly [code: string]: ListedState } = {
  'on-hold': 'held',
  'app-rolled-back': 'undone',
  'definition-refused': 'refused',
  'app-unhealthy': 'running',
  'not-installed': 'waiting',
  'value-missing': 'waiting',
  'on-probation': 'waiting',
};

// g[impl report.app-list]
export function listApps(
  apps: CompleteAppStore,
  { troubles, waiting, assigned }: Findings,
  live: LiveApps,
): Omit<ListedApps, 'hostname'> {
  const troubleOf = new Map(troubles.toReversed().map((trouble) => [trouble.app, trouble]));
  const first = [...new Set([...troubles.map(({ app }) => app), ...waiting])].slice(0, listedAppsMax);
  const rows = new Map(apps.listing.rows(first, listedAppsMax).map((row) => [row.app, row]));
  const listed = [...new Set([...first, ...rows.keys()])].map((app, index): ListedApp => {
    const [row, trouble] = [rows.get(app), troubleOf.get(app)];
    const assignment = assigned.find((one) => one.app === app);
    const state = stateOf(trouble, assignment, waiting.has(app));
    const reason =
      trouble !== undefined && state !== 'waiting' && index < troublesMax
        ? reasonOf(apps, trouble, assignment, live)
        : null;
    const sealedReason = reason && live.seal(app, reason);
    const digest = state === 'running' ? undefined : otherDigest(apps, assignment);
    const isCurrent =
      state === 'running' && !waiting.has(app) && (assignment !== undefined || row?.follows.length !== 0);
    return {
      app,
      state,
      health: live.checks.healthOf(app),
      seq: isCurrent ? live.seq : earlierSeq(row, trouble),
      follows: (row?.follows ?? []).filter(isName).slice(0, troubleParamsMax).map(nameDigest).join(''),
      ...(digest !== undefined && { digest }),
      ...(sealedReason ? { sealedReason } : {}),
    };
  });
  return { apps: listed, cutCount: apps.appsCount() - rows.size };
}

function stateOf(
  trouble: AppTrouble | undefined,
  assignment: Assignment | undefined,
  waits: boolean,
): ListedState {
  if (trouble === undefined) return waits ? 'waiting' : 'running';
  return stateByCode[trouble.code] ?? (assignment?.is === 'refused' ? 'refused' : 'failing');
}

function earlierSeq(row: ListingRow | undefined, trouble: AppTrouble | undefined): number | null {
  return (trouble?.code === 'on-probation' ? row?.takenSeq : row?.runsSeq) ?? null;
}

/** The digest of the signed definition that runs in place of the assigned one. */
function otherDigest(apps: CompleteAppStore, assignment: Assignment | undefined): string | undefined {
  const row = assignment && apps.app(assignment.app);
  if (!assignment || !row) return undefined;
  const { signed } = runningDefinition(row);
  return assignment.is !== 'withdrawn' && signed?.value === assignment.value ? undefined : signed?.digest;
}

// g[impl report.reason]
function reasonOf(
  apps: CompleteAppStore,
  { app, code }: AppTrouble,
  assignment: Assignment | undefined,
  live: LiveApps,
): string | null {
  if (assignment?.is === 'refused') return assignment.refusal.message;
  if (code === 'definition-refused')
    return live.refusedFiles.find((file) => file.app === app)?.reason ?? null;
  const row = apps.app(app);
  if (row?.definition.tell_leader !== true) return null;
  if (code !== 'app-unhealthy') return row.lastError && (failedOutput(apps, row).trim() || row.lastError);
  const found = live.checks.unhealthy().find((one) => one.app === app);
  return found === undefined ? null : found.output.trim() || found.message;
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
