/** The apps' part of a node's recovery file. `revive-app.ts` reads it back. */

import { blockBytes } from '../../../node/store/healing/recovery-file.ts';
import type { LocalState } from '../../../node/store/healing/recovery-state.ts';
import { hashOf } from '../../../support/files/index.ts';
import type { AppRow, AppStore, RecordedApp, RecordedValue, UnconfirmedChange } from '../../ports.ts';
import {
  type AppDefinition,
  firstRun,
  hasGoodStateInPlace,
  isUnjudged,
  lastGoodDefinition,
  needsPrepare,
  resumed,
  undoneIn,
} from '../rules/index.ts';

export interface RecordedApps {
  /** The definitions of unsigned apps. Absent in a recovery file of 0.4.0. */
  readonly definitions?: readonly AppDefinition[];
  readonly apps: readonly RecordedApp[];
}

type Kept = RecordedValue['kept'];

/** The node's own part of a recovery file, with the apps. A long value is replaced by its hash. */
export function withApps(
  own: LocalState,
  store: AppStore,
  lost: readonly RecordedApp[],
): LocalState & RecordedApps {
  const { definitions, apps: stored } = recordedApps(store);
  const longValues: { [hash: string]: Kept } = {};
  const apps = mapValues([...stored, ...lost], (kept) => {
    if (JSON.stringify(kept).length <= blockBytes) return kept;
    const hash = shortHashOf(kept);
    longValues[hash] = kept;
    return hash;
  });
  return { ...(Object.keys(longValues).length > 0 && { longValues }), definitions, ...own, apps };
}

/**
 * The apps with their long values. Null for the recovery file of a node that did not deploy, which says
 * nothing about them.
 */
export function recordedAppsIn(recoveryState: object): RecordedApps | null {
  if (!hasApps(recoveryState)) return null;
  const { definitions = [], apps, longValues } = recoveryState;
  const expand = (kept: Kept) => (typeof kept === 'string' ? (longValues?.[kept] ?? kept) : kept);
  return { definitions, apps: mapValues(apps, expand) };
}

function hasApps(
  recoveryState: object,
): recoveryState is RecordedApps & { readonly longValues?: { readonly [hash: string]: Kept } } {
  return 'apps' in recoveryState;
}

function mapValues(apps: readonly RecordedApp[], map: (kept: Kept) => Kept): readonly RecordedApp[] {
  return apps.map((app) => ({ ...app, values: app.values.map((one) => ({ ...one, kept: map(one.kept) })) }));
}

export function decisionsIn(recoveryState: LocalState) {
  return recordedAppsIn(recoveryState)?.apps.map((app) => [
    app.name,
    app.digest,
    app.hold,
    app.hasWorked,
    app.undone !== null,
    app.unconfirmed?.link != null,
  ]);
}

export function recordedApps(store: AppStore): Required<RecordedApps> {
  const rows = store.appsCount() === 0 ? [] : store.apps();
  return {
    definitions: rows.flatMap(({ definition }) => (definition.signed === undefined ? [definition] : [])),
    apps: rows.map((row) => recordedApp(store, row)),
  };
}

/**
 * Creates each of these apps whose definition is recorded. The store revives those that the note `lostApps`
 * lists.
 */
export function createLocalApps(store: AppStore, recorded: RecordedApps, createdAt: string): void {
  const definitions = new Map(recorded.definitions?.map((definition) => [definition.name, definition]));
  for (const { name, installed } of recorded.apps) {
    const definition = definitions.get(name);
    if (definition !== undefined) store.createApp({ definition, installed, createdAt, ...firstRun });
  }
}

export function recordedApp(apps: AppStore, row: AppRow): RecordedApp {
  const { definition, lastGood, hasGoodValues, installed, hold } = row;
  const { name } = definition;
  const follows = new Map(apps.mappingsOf(name).map(({ appParam, groveParam }) => [appParam, groveParam]));
  const isDefinitionGood = hasGoodValues && (lastGood === null || lastGood.revision === row.revision);
  const phase = resumed(row.phase);
  // An undo that has not ended can be finished only with the last good definition.
  const isUndoing = phase.is === 'undoing' && phase.isBad && isDefinitionGood;
  const undone = isUndoing ? phase.cause : (undoneIn(phase)?.cause ?? null);
  const isRunPending = phase.is !== 'undone' && (row.pendingRun !== null || phase.is !== 'settled');
  const assignment = definition.signed && apps.assignments.of(name);
  const next = assignment?.is === 'accepted' ? assignment.definition : definition;
  const hasWindow = (definition.window ?? next.window) !== undefined;
  // A revived app runs its wanted values at once. Refused ones come from the grove again, and then wait for
  // the window.
  const isRefused =
    hasWindow &&
    hasGoodValues &&
    row.lastError !== null &&
    phase.is === 'settled' &&
    hasGoodStateInPlace(row, phase);
  const values = apps
    .values(name)
    .flatMap(({ name: param, value: wanted, appliedValue }): RecordedValue[] => {
      const isSecret = definition.params.some((one) => one.name === param && one.secret);
      const isOwn = !follows.has(param);
      const isCopied = lastGood !== null && lastGood.sealed.includes(param) === isSecret;
      const good = isCopied ? (lastGood.values[param] ?? null) : appliedValue;
      return good === null && wanted === null
        ? []
        : [{ name: param, isSecret, isOwn, kept: { good, wanted: isRefused && !isOwn ? good : wanted } }];
    });
  return {
    name,
    isSigned: definition.signed !== undefined,
    digest: recordedDigestOf(definition),
    ...(definition.signed && hasWindow && isDefinitionGood && { running: definition }),
    isDefinitionGood,
    hasWorked: hasGoodValues,
    ...(row.restored && { restored: row.restored }),
    isPrepared: !needsPrepare(row),
    ...(row.confirmed && { confirmed: row.confirmed }),
    ...(row.migratesAfter && { migratesAfter: row.migratesAfter }),
    ...(definition.on_drift === 'report' && isRunPending && { isRunPending }),
    installed,
    hold,
    undone,
    unconfirmed: unconfirmedChange(row),
    follows: Object.fromEntries(follows),
    values,
  };
}

function unconfirmedChange(row: AppRow): UnconfirmedChange | null {
  const { phase, hold, definition: wanted } = row;
  const isUnconfirmed = isUnjudged(phase) || phase.is === 'undoing';
  if (!isUnconfirmed || hold !== null || wanted.confirm === undefined) return null;
  const { link } = phase.change;
  if (link === null && wanted.signed === undefined) return null;
  const definition = lastGoodDefinition(row);
  const mayBeInForce =
    phase.is !== 'undoing' || (phase.isBad && phase.failures === 0 && phase.steps === undefined);
  return {
    link,
    withinMs: wanted.confirm.within_ms,
    definition,
    isEarlierDefinition: definition !== wanted,
    ...(mayBeInForce && { mayBeInForce }),
  };
}

export function recordedDigestOf(definition: AppDefinition): string {
  return shortHashOf(definition.signed?.digest ?? definition);
}

/** 64 bits of the SHA-256 of a value's JSON: enough to tell two states of one machine apart. */
export function shortHashOf(value: unknown): string {
  return hashOf(JSON.stringify(value)).slice(0, 16);
}
