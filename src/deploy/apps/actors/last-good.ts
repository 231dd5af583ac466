/**
 * Reads an app's last good definition and values, and copies them before something unconfirmed takes their
 * place.
 */

import type { DeployPorts } from '../../actors/deploy-ports.ts';
import type { AppRow } from '../../ports.ts';
import {
  type AppDefinition,
  type AppValues,
  effectiveValues,
  type HeldApp,
  hasSameContent,
  hasSameSteps,
  hasSameValues,
  isOnProbation,
  isRollingBack,
  isRunFor,
  type LastGoodCopy,
  lastGoodDefinition,
  missingValues,
  type NextRun,
  type PhaseChange,
  resumed,
  skipsSteps,
  undoneIn,
} from '../rules/index.ts';
import { goodStampOf, isSecretParam, readApp, stampOf } from './app-values.ts';
import { keptValues } from './later-values.ts';

type GoodNeeds = { readonly ports: Pick<DeployPorts, 'store' | 'secrets'> };

/** An app's last good state, in the form of a request to the port for changes. */
export interface LastGood {
  readonly definition: AppDefinition;
  readonly isEarlierDefinition: boolean;
  /** With defaults, secrets opened. */
  readonly values: AppValues;
  readonly stamp: string;
  /** The last good values, when `values` has newer ones among them. */
  readonly goodValues?: AppValues;
}

/** Null for an app that has never worked, and when a required value of its last good state is lost. */
export function lastGoodOf(needs: GoodNeeds, row: AppRow): LastGood | null {
  const good = knownLastGood(needs, row);
  if (good === null) return null;
  const values = mapValues(good.values, (value) => ({ value }));
  return missingValues(good.definition, values).length === 0 ? good : null;
}

// g[impl change.last-good]
/**
 * As much of the last good state as is known: enough to check the service, though perhaps not to render its
 * files.
 */
export function knownLastGood(needs: GoodNeeds, row: AppRow): LastGood | null {
  const copy = row.lastGood;
  if (copy === null && !row.hasGoodValues) return null;
  const definition = lastGoodDefinition(row);
  const values =
    copy === null
      ? mapValues(readApp(needs, row).values, ({ appliedValue }) => ({ value: appliedValue }))
      : mapValues(openCopy(needs, row, copy), (value) => ({ value }));
  return {
    definition,
    isEarlierDefinition: definition !== row.definition,
    values: effectiveValues(definition, values),
    stamp: copy === null ? goodStampOf(row) : stampOf(copy),
  };
}

// g[impl change.undo-retried]
/**
 * The state that the next attempt of an undo runs. A new definition that only names another check, process or
 * unit runs nothing when it is applied, and may stay unconfirmed for months. By then the check, process or
 * unit of the last good definition may be gone. So after two failures the attempts alternate between the new
 * definition and the last good one.
 */
export function undoTargetOf(needs: GoodNeeds, row: AppRow): LastGood | null {
  const { phase, definition } = row;
  const good = lastGoodOf(needs, row);
  const kept = good === null ? {} : keptValues(needs, row, good);
  if (good !== null && Object.keys(kept).length > 0) {
    const stamp = `${good.stamp}+${stampOf(row)}`;
    return { ...good, values: { ...good.values, ...kept }, goodValues: good.values, stamp };
  }
  const isTurnOfWanted = isRollingBack(phase) && phase.failures > 0 && phase.failures % 2 === 0;
  return good !== null && isTurnOfWanted && hasSameContent(good.definition, definition)
    ? { ...good, definition, isEarlierDefinition: false }
    : good;
}

/** The new last good state once this try of an undo has passed, and its copy. Null for a plain undo. */
export function keptState(needs: GoodNeeds, row: AppRow) {
  const target = undoTargetOf(needs, row);
  if (target?.goodValues === undefined) return null;
  const { goodValues, ...state } = target;
  // Secrets are copied as they are stored, so that they count as delivered.
  const stored = needs.ports.store.apps
    .values(row.definition.name)
    .filter(({ name }) => state.values[name] !== goodValues[name]);
  const kept = Object.fromEntries(stored.map(({ name, value }) => [name, value]));
  const copy = copyLastGood(needs, row, row.definition);
  return { state, copy: copy && { ...copy, values: { ...copy.values, ...kept }, later: [] } };
}

// g[impl change.repair]
/** Whether a run of `wanted` only puts the last good state in force again. */
export function isLastGood(
  needs: GoodNeeds,
  row: AppRow,
  { definition, values, pendingRun }: HeldApp,
): boolean {
  // A database of 0.2.0 has no last good copy, so the previous definition is unknown.
  if (pendingRun === 'template' || (pendingRun === 'definition' && row.lastGood === null)) return false;
  const good = lastGoodOf(needs, row);
  return (
    good !== null &&
    hasSameValues(good.values, effectiveValues(definition, values)) &&
    hasSameSteps((row.lastGood ?? row).definition, definition)
  );
}

/** The values that the app's commands and files have now; null for an app that runs with none. */
export function runningValues(needs: GoodNeeds, row: AppRow): AppValues | null {
  const { definition, values } = readApp(needs, row);
  const phase = resumed(row.phase);
  const hasRun =
    phase.is === 'probation' ||
    (phase.is === 'undoing' && phase.isBad && phase.steps === undefined) ||
    (phase.is === 'repairing' && (row.failedStep === 'confirm' || row.failedStep === 'link'));
  if (!isRunFor(definition) || (hasRun && phase.change.generation === row.generation))
    return effectiveValues(definition, values);
  if (undoneIn(phase) !== null || (isRollingBack(phase) && phase.steps !== undefined) || !row.installed)
    return (isOnProbation({ phase }) ? undoTargetOf(needs, row) : lastGoodOf(needs, row))?.values ?? null;
  const applied = mapValues(values, ({ appliedValue }) => ({ value: appliedValue }));
  return effectiveValues(definition, applied);
}

/**
 * The copy to store while the app takes the definition `next`, or a tried value. Null when the app has no
 * last good state.
 */
export function copyLastGood(
  needs: GoodNeeds,
  row: AppRow,
  next: AppDefinition,
  replaced: AppValues = {},
): LastGoodCopy | null {
  if (!row.hasGoodValues || !isRunFor(next)) return null;
  const { definition, revision, appliedGeneration: generation } = row;
  const delivered = needs.ports.store.apps
    .values(definition.name)
    .map(({ name, appliedValue }) => [name, appliedValue]);
  const secrets = definition.params.flatMap(({ name, secret }) => (secret ? [name] : []));
  const copy: LastGoodCopy = row.lastGood ?? {
    definition,
    revision,
    generation,
    values: Object.fromEntries(delivered),
    sealed: secrets,
  };
  const sealed = new Set(copy.sealed.filter((name) => !Object.hasOwn(replaced, name)));
  const values = mapValues({ ...copy.values, ...replaced }, (value, param) => {
    if (value === null || sealed.has(param) || !isSecretParam(next, param)) return value;
    sealed.add(param);
    // The same key seals the app's own value in this step, and that failure is reported.
    const result = needs.ports.secrets.seal(value, { app: definition.name, param });
    return result.ok ? result.value : null;
  });
  return { ...copy, values, sealed: [...sealed] };
}

// g[impl signed.only-confirm]
/**
 * Adds to a decision's `step` whether the last good state stays in force, so that its run needs no steps.
 * `wanted` has the run's values.
 */
export function withInForce(
  needs: GoodNeeds,
  row: AppRow,
  wanted: HeldApp,
  next: Omit<NextRun, 'hasSameValues'>,
  step: PhaseChange | null,
): PhaseChange | null {
  const copy = step?.lastGood === undefined ? row.lastGood : step.lastGood;
  if (copy === null || (next.run === null && next.brought === null)) return step;
  const good = lastGoodOf(needs, row);
  const values = effectiveValues(wanted.definition, wanted.values);
  const isInForce =
    good !== null && skipsSteps(row, { ...next, hasSameValues: hasSameValues(good.values, values) });
  if (isInForce === (copy.isInForce ?? false)) return step;
  return { phase: next.phase, ...step, lastGood: { ...copy, isInForce } };
}

/**
 * Decrypts the last good values. A secret that was sealed with a lost key is replaced by the param's current
 * value.
 */
export function openCopy(needs: GoodNeeds, row: AppRow, { values, sealed }: LastGoodCopy): AppValues {
  return mapValues(values, (value, param) => {
    if (value === null || !sealed.includes(param)) return value;
    const opened = needs.ports.secrets.open(value, { app: row.definition.name, param });
    return opened.ok ? opened.value : (readApp(needs, row).values[param]?.value ?? null);
  });
}

function mapValues<From, To>(
  values: { readonly [name: string]: From },
  map: (value: From, name: string) => To,
): { readonly [name: string]: To } {
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, map(value, name)]));
}
