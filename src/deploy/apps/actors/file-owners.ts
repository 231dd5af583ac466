/**
 * Which app a file belongs to.
 *
 * The signed apps of a member apply a version independently. If ownership followed their current definitions,
 * a file could never move from one app to another in one version. So a signed app owns the files of its
 * assigned definition.
 */

import type { AppRow, AppStore, AppTask, Assignment } from '../../ports.ts';
import { type AppDefinition, isRollingBack, resumed, undoneIn } from '../rules/index.ts';

/** By app: the verified definitions of one version whose answers are not stored yet. */
export type VerifiedDefinitions = ReadonlyMap<string, AppDefinition>;

// g[impl apps.one-owner] g[impl signed.moved-files]
/** The definitions whose files this one must not have. */
export function rivalsOf(
  apps: AppStore,
  { name, signed }: AppDefinition,
  verified: VerifiedDefinitions,
): readonly AppDefinition[] {
  const rows = apps.apps().filter(({ definition }) => definition.name !== name);
  if (signed === undefined) return rows.flatMap(presentDefinitions);
  const assignments = assignmentsOf(apps);
  const added = [...verified.values()].filter((one) => one.name !== name && apps.app(one.name) === null);
  return [
    ...rows.flatMap((row) => {
      const app = row.definition.name;
      const next = verified.get(app);
      if (!followsVersion(row)) return [...presentDefinitions(row), ...(next === undefined ? [] : [next])];
      return next ?? definitionToRun(row, assignments.get(app)) ?? [];
    }),
    ...added,
  ];
}

/** The definition of each app once the member runs its version. */
export function definitionsToRun(apps: AppStore, rows: readonly AppRow[]): readonly AppDefinition[] {
  const assignments = assignmentsOf(apps);
  return rows.flatMap((row) => definitionToRun(row, assignments.get(row.definition.name)) ?? []);
}

// g[impl signed.moved-files]
/**
 * For the task of a signed app. An app that has undone its definition gives up the files that only this
 * definition has.
 */
export function filesOfOthers(
  apps: AppStore,
  { name, signed }: AppDefinition,
): Pick<AppTask, 'filesOfOthers'> {
  if (signed === undefined) return {};
  const assignments = assignmentsOf(apps);
  const targets = apps.apps().flatMap((row) => {
    const { definition, phase, lastGood, hasGoodValues } = row;
    if (definition.name === name) return [];
    const next = definitionToRun(row, assignments.get(definition.name));
    const isBack = next === definition && (isRollingBack(resumed(phase)) || undoneIn(phase) !== null);
    const inForce = isBack ? (hasGoodValues ? (lastGood?.definition ?? definition) : null) : next;
    return inForce?.render.map(({ target }) => target) ?? [];
  });
  return targets.length === 0 ? {} : { filesOfOthers: targets };
}

/** Null for an app that ends. */
function definitionToRun(row: AppRow, assignment: Assignment | undefined): AppDefinition | null {
  if (!followsVersion(row)) return row.definition;
  if (assignment?.is === 'withdrawn') return null;
  return assignment?.is === 'accepted' ? assignment.definition : row.definition;
}

/** An app that somebody holds on site takes no definition, and keeps its files. */
function followsVersion({ definition, hold }: AppRow): boolean {
  return definition.signed !== undefined && hold === null;
}

/** An undo would write the files of a last good definition again. */
function presentDefinitions({ definition, lastGood }: AppRow): readonly AppDefinition[] {
  return lastGood === null || definition.confirm === undefined
    ? [definition]
    : [definition, lastGood.definition];
}

function assignmentsOf({ assignments }: AppStore): ReadonlyMap<string, Assignment> {
  return new Map(assignments.all().map((one) => [one.app, one]));
}
