/**
 * Which apps come before an app, and how far they are with their own changes. This file only reads the store.
 */
import { paramOfApp } from '../../../node/protocol/index.ts';
import type { AppRow, AppStore } from '../../ports.ts';
import { type AppDefinition, isAtRest, isUnderWay, leadsBack, putBackIn } from '../rules/index.ts';

export interface EarlierApps {
  readonly earlier: readonly string[];
  /** Whether the earlier app `app` itself waits for `other`. Apps in a cycle do not wait for each other. */
  waitsItself(app: string, other: string): boolean;
}

/**
 * The apps that this app reaches through `after`, the last in the order first. Apps that form a cycle with it
 * are left out.
 */
export function earlierApps(apps: AppStore, { name, after = [] }: AppDefinition): EarlierApps {
  const afters = new Map([[name, after]]);
  const names: string[] = [];
  const visit = (app: string) => {
    if (afters.has(app)) return;
    for (const next of afters.getOrInsertComputed(app, () => wantedDefinition(apps, app)?.after ?? []))
      visit(next);
    names.unshift(app);
  };
  after.forEach(visit);
  const comesAfter = (app: string, other: string) => leadsBack(app, other, (one) => afters.get(one));
  const isInCircle = names.some((app) => afters.get(app)?.includes(name));
  return {
    earlier: isInCircle ? names.filter((app) => !comesAfter(app, name)) : names,
    waitsItself: (app, other) => comesAfter(app, other) && !comesAfter(other, app),
  };
}

/** The grove params with which the app has not run well yet, each with the version that brought it. */
export function unfinished(apps: AppStore, app: string): ReadonlyMap<string, number> {
  const [row, assignment] = [apps.app(app), apps.assignments.of(app)];
  if (assignment?.is === 'withdrawn') return new Map();
  const undelivered = apps
    .values(app)
    .filter((one) => one.generation > (row?.appliedGeneration ?? 0) && one.value !== one.appliedValue);
  const open = new Map(
    apps.mappingsOf(app).flatMap(({ appParam, groveParam, pendingSeq, appliedSeq, misfit }) => {
      const isOpen = misfit !== null || undelivered.some(({ name }) => name === appParam);
      const seq = pendingSeq ?? (isOpen ? appliedSeq : null);
      return seq === null ? [] : [[groveParam, seq] as const];
    }),
  );
  const hasRun = assignment?.is === 'taken' && row !== null && runsDefinition(row);
  return assignment === null || assignment.is === 'equal' || hasRun
    ? open
    : open.set(paramOfApp(app), assignment.seq);
}

function runsDefinition({ pendingRun, phase, hasGoodValues, lastGood, revision }: AppRow): boolean {
  const isConfirmed = hasGoodValues && (lastGood?.revision ?? revision) === revision;
  return pendingRun !== 'definition' && (isConfirmed || phase.is === 'baking' || phase.is === 'promoted');
}

/** The app is held or has failed, and is not running a change. */
export function hasStopped(row: AppRow | null): boolean {
  if (row === null || isUnderWay(row.phase)) return false;
  return row.hold !== null || row.lastError !== null || putBackIn(row.phase) !== null;
}

/** The app has undone its change, and runs with the newest value of this param all the same. */
export function hasFailedAndKept(apps: AppStore, app: string, param: string): boolean {
  return hasStopped(apps.app(app)) && runsWithNewest(apps, app, param);
}

export function runsWithNewest(apps: AppStore, app: string, param: string): boolean {
  const follows = apps.mappingsOf(app).some(({ groveParam }) => groveParam === param);
  return follows && apps.app(app)?.hasGoodValues === true && !unfinished(apps, app).has(param);
}

/** False for an app that this node does not have: the database may be on another machine. */
export function hasNeverWorked(apps: AppStore, app: string): boolean {
  const row = apps.app(app);
  return row === null ? unfinished(apps, app).size > 0 : !row.hasGoodValues && !isAtRest(row);
}

export function wantedDefinition(apps: AppStore, app: string): AppDefinition | undefined {
  const assignment = apps.assignments.of(app);
  return assignment?.is === 'accepted' ? assignment.definition : apps.app(app)?.definition;
}
