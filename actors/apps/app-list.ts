/** Lists the apps of this node for its report: the state of each, the version that it runs, and why it fails. */
import { type HealthRecord, recentFailures, runningDefinition } from '../../src/apps/rules/index.ts';
import type { Assignment, CompleteAppStore, ListingRow } from '../../src/ports/index.ts';
import {
  type AppReason,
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
import { reasonOf } from './app-reasons.ts';
import type { HealthReader } from './health-records.ts';

/** A definition file that was not applied. */
export interface RefusedFile {
  readonly app: string;
  /** The words of the file that could name a param. Null when the file cannot be read. */
  readonly words: readonly string[] | null;
  /** Why it was refused. */
  readonly reason: string | null;
  /** False unless the file says `tell_leader: true`. */
  readonly tellsLeader?: boolean;
}

/** The facts about apps that come from the running node, not from the store. */
export interface LiveApps {
  /** The `seq` of the current payload. */
  readonly seq: number;
  /** The signed apps that this member tries. */
  readonly tried?: readonly string[] | undefined;
  readonly refusedFiles: readonly RefusedFile[];
  readonly checks: HealthReader;
  /** By the wall clock. */
  readonly nowMs: number;
  seal(app: string, reason: AppReason): string | null;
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
      ...followsOf(row),
      ...failuresOf(live.checks.recordOf(app), live.nowMs),
      ...(digest !== undefined && { digest }),
      ...(sealedReason ? { sealedReason, hasOwnReason: true } : {}),
      ...(sealedReason && reason?.output !== null ? { tellsLeader: true } : {}),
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

/** Of one app. More would crowd other apps out of the list. */
const followsMax = 24;

function followsOf(row: ListingRow | undefined): Pick<ListedApp, 'follows' | 'alsoFollows'> {
  const digests = (row?.follows ?? []).filter(isName).map(nameDigest);
  const follows = digests.slice(0, troubleParamsMax).join('');
  const hasOthers = digests.length >= troubleParamsMax && digests.length <= followsMax;
  return hasOthers ? { follows, alsoFollows: digests.slice(troubleParamsMax).join('') } : { follows };
}

const rememberedMs = 24 * 60 * 60_000;

// g[impl trial.choice]
/** A probation begins the last ten checks anew, so the time of the last failure counts too. */
function failuresOf(
  record: HealthRecord | null,
  nowMs: number,
): Pick<ListedApp, 'failsChecks' | 'failedChecks'> {
  if (record === null || record.failedMs === null) return {};
  if (recentFailures(record) > 0) return { failsChecks: true };
  return nowMs - record.failedMs < rememberedMs ? { failedChecks: true } : {};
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
