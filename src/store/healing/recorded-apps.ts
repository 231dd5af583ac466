/** The apps' part of a node's record. `revive-app.ts` reads it back. */
import { createHash } from 'node:crypto';
import {
  type AppDefinition,
  lastGoodDefinition,
  needsPrepare,
  resumed,
  undoneIn,
} from '../../apps/rules/index.ts';
import type { AppRow, CompleteAppStore } from '../../ports/app-store.ts';
import type { RecordedApp, RecordedValue, UnconfirmedChange } from '../../ports/store-care.ts';

/** Of the values of all apps together. */
const valueCharactersMax = 65_536;
/** Of the definitions of all unconfirmed changes together: room for the largest signed one. */
const definitionCharactersMax = 1_048_576;
/** Of all local definitions together: a thousand of 16 KiB. */
const localCharactersMax = 16 * 1_048_576;

export function localDefinitions(apps: CompleteAppStore): readonly AppDefinition[] {
  let room = localCharactersMax;
  return (apps.appsCount() === 0 ? [] : apps.apps()).flatMap(({ definition }) => {
    if (definition.signed !== undefined) return [];
    room -= JSON.stringify(definition).length;
    return room < 0 ? [] : [definition];
  });
}

/** Adds what the record had no room for from the rows of a damaged database, where the record's hashes vouch for them. */
export function completedFrom(saved: CompleteAppStore, app: RecordedApp): RecordedApp {
  const { definition } = saved.app(app.name) ?? {};
  const isRight = definition !== undefined && !app.isSigned && digestOf(definition) === app.digest;
  const values = app.values.map(({ kept, ...value }) => ({
    ...value,
    kept: typeof kept === 'string' ? (savedValue(saved, app.name, value.name, kept) ?? kept) : kept,
  }));
  return { ...app, ...(isRight && { definition }), values };
}

/** Null unless the rows have the value with this hash. */
export function savedValue(saved: CompleteAppStore, app: string, param: string, hash: string) {
  const row = saved.app(app);
  const kept = row && recordedApp(saved, row).values.find(({ name }) => name === param)?.kept;
  return typeof kept === 'object' && hashOf(kept) === hash ? kept : null;
}

export function recordedApps(apps: CompleteAppStore): readonly RecordedApp[] {
  const whole = apps.appsCount() === 0 ? [] : apps.apps().map((row) => recordedApp(apps, row));
  // Nothing else has the values that were set on site, so they get their room first.
  const byWorth = whole
    .flatMap(({ values }) => values.map((value) => ({ value, size: JSON.stringify(value.kept).length })))
    .sort((left, right) => Number(right.value.isOwn) - Number(left.value.isOwn) || left.size - right.size);
  const unfitting = new Set<RecordedValue>();
  let room = valueCharactersMax;
  for (const { value, size } of byWorth) {
    if (size <= room) room -= size;
    else unfitting.add(value);
  }
  const fitted = (value: RecordedValue) =>
    unfitting.has(value) ? { ...value, kept: hashOf(value.kept) } : value;
  room = definitionCharactersMax;
  return whole.map((app) => {
    room -= JSON.stringify(app.unconfirmed).length;
    return { ...app, unconfirmed: room < 0 ? null : app.unconfirmed, values: app.values.map(fitted) };
  });
}

function recordedApp(apps: CompleteAppStore, row: AppRow): RecordedApp {
  const { definition, lastGood, hasGoodValues, installed, hold } = row;
  const { name } = definition;
  const follows = new Map(apps.mappingsOf(name).map(({ appParam, groveParam }) => [appParam, groveParam]));
  const isDefinitionGood = hasGoodValues && (lastGood === null || lastGood.revision === row.revision);
  const phase = resumed(row.phase);
  // An undo that has not ended can be finished only with the last good definition.
  const isUndoing = phase.is === 'undoing' && phase.isBad && isDefinitionGood;
  const undone = isUndoing ? phase.cause : (undoneIn(phase)?.cause ?? null);
  const isRunPending = phase.is !== 'undone' && (row.owed !== null || phase.is !== 'settled');
  const values = apps.values(name).flatMap(({ name: param, value: wanted, toldValue }): RecordedValue[] => {
    const isSecret = definition.params.some((one) => one.name === param && one.secret);
    const isOwn = !follows.has(param);
    const isCopied = lastGood !== null && lastGood.sealed.includes(param) === isSecret;
    const good = isCopied ? (lastGood.values[param] ?? null) : toldValue;
    return good === null && wanted === null ? [] : [{ name: param, isSecret, isOwn, kept: { good, wanted } }];
  });
  return {
    name,
    isSigned: definition.signed !== undefined,
    digest: digestOf(definition),
    isDefinitionGood,
    hasWorked: hasGoodValues,
    isPrepared: !needsPrepare(row),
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
  const isUnconfirmed =
    phase.is === 'changing' || phase.is === 'undoing' || (phase.is === 'probation' && !phase.isRepair);
  if (!isUnconfirmed || hold !== null || wanted.confirm === undefined) return null;
  const { link } = phase.change;
  if (link === null && wanted.signed === undefined) return null;
  const definition = lastGoodDefinition(row);
  return { link, withinMs: wanted.confirm.within_ms, definition, isEarlierDefinition: definition !== wanted };
}

export function digestOf(definition: AppDefinition): string {
  return hashOf(definition.signed?.digest ?? definition);
}

/** 64 bits of the SHA-256 of a value's JSON: enough to tell two states of one machine apart. */
export function hashOf(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 16);
}
