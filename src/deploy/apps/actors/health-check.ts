/** One health check of an app: the state that it is about, and where its result is listed. */

import type { GroveLog } from '../../../../actors/grove-ports.ts';
import { whenStoreFails } from '../../../../actors/store-failure.ts';
import type { DeployPorts } from '../../actors/deploy-ports.ts';
import type { AppRow, ChangeOutcome, ConfirmRequest } from '../../ports.ts';
import {
  type AppConfirm,
  type AppDefinition,
  type AppFacts,
  type AppFailure,
  durationText,
  effectiveValues,
  hasHealthCheck,
  isAtRest,
  isRepairing,
  isRestartJudged,
  isRollingBack,
  missingValues,
  resumed,
  runningDefinition,
  targetDefinition,
} from '../rules/index.ts';
import { knownSecrets, readApp } from './app-values.ts';
import { knownLastGood, undoTargetOf } from './last-good.ts';

export interface CheckNeeds {
  readonly ports: Pick<DeployPorts, 'store' | 'secrets'>;
  readonly log: GroveLog;
}

export type CheckedState = Omit<ConfirmRequest, 'id' | 'step'>;

/** The `confirm` times of the definition that is being put in force, or else of the running definition. */
export function checkedConfirm(row: AppFacts): AppConfirm | null {
  const isJudged = row.phase.is === 'probation' || isRollingBack(row.phase);
  return (isJudged ? targetDefinition(row) : runningDefinition(row)).confirm ?? null;
}

/** PHP, for one, goes on serving its compiled code for two seconds after a file has changed. */
const staleCodeMs = 4_000;

// g[impl change.stale-code]
/**
 * How long an `http` check without `for` has to pass, because the earlier code may give the first answers.
 * Otherwise 0.
 */
export function impliedForMs(row: AppFacts): number {
  const { confirm, sources } = targetDefinition(row);
  if (confirm?.http === undefined || confirm.for_ms > 0 || sources === undefined) return 0;
  return mayHaveNewCopies(row) ? Math.min(staleCodeMs, confirm.within_ms / 3) : 0;
}

/** Reads only stored facts, so that the answer is the same after a restart of the node. */
function mayHaveNewCopies(row: AppFacts): boolean {
  const { definition, lastGood, phase, revision } = row;
  if (!row.hasGoodValues || phase.is === 'mending' || (isRepairing(phase) && !isRestartJudged(row)))
    return true;
  if (lastGood === null) return false;
  const carried = ({ sources, render }: AppDefinition) =>
    JSON.stringify([sources, render.filter(({ source }) => source !== undefined)]);
  // After a gap in the revisions, the service may still run the files of an unconfirmed definition.
  return revision > lastGood.revision + 1 || carried(lastGood.definition) !== carried(definition);
}

/**
 * The applied definition, values and secrets. Null before the app's first run, and after the undo of its
 * first change.
 */
export function checkedState(needs: Pick<CheckNeeds, 'ports'>, row: AppRow): CheckedState | null {
  const { definition, hasGoodValues } = row;
  const phase = resumed(row.phase);
  const held = readApp(needs, row);
  const isReady =
    missingValues(definition, held.values).length === 0 &&
    (hasGoodValues || needs.ports.store.apps.pendingOf(definition.name).length === 0);
  const state =
    phase.is === 'probation' || (isAtRest(row) && isReady)
      ? { definition, isEarlierDefinition: false, values: effectiveValues(definition, held.values) }
      : (undoTargetOf(needs, row) ?? knownLastGood(needs, row));
  if (
    state === null ||
    (phase.is !== 'probation' && !isRollingBack(phase) && !hasHealthCheck(state.definition.confirm))
  )
    return null;
  const { isEarlierDefinition, values } = state;
  return {
    definition: state.definition,
    isEarlierDefinition,
    values,
    knownSecrets: knownSecrets(needs, held),
  };
}

/** The failure of a probation that timed out without a failed probe. */
export function lateFailure(row: AppFacts): AppFailure {
  const within = durationText(checkedConfirm(row)?.within_ms ?? 0);
  return {
    step: 'confirm',
    message: `the health check failed: it had not passed within ${within}`,
    exitCode: null,
  };
}

export function sharesUnit(row: AppRow, all: readonly AppRow[]): boolean {
  const unitOf = ({ definition }: AppRow) => definition.restart?.unit.replace(/\.service$/, '');
  return all.some((other) => other.definition.name !== row.definition.name && unitOf(other) === unitOf(row));
}

/** The list is only for people to read, so a full disk does not keep a change from being judged. */
export function noteChecks({ ports, log }: CheckNeeds, app: string, { checks }: ChangeOutcome): void {
  const { apps } = ports.store;
  whenStoreFails(
    () => {
      const [operation] = apps.operations(app, 1);
      if (operation !== undefined && checks !== undefined) apps.noteChecks(operation.id, checks);
    },
    (detail) => log.warn('the result of a health check could not be stored', { app, detail }),
  );
}
