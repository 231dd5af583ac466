/**
 * Answers read-only questions about apps: how files differ from their definition, and what a new definition
 * would change.
 */

import { hideSecrets, type Refusal, type Result } from '../../../node/protocol/index.ts';
import type { DeployPorts } from '../../actors/deploy-ports.ts';
import type { AppRow, Comparison } from '../../ports.ts';
import type { AppDifferenceView, AppPreviewView } from '../rules/app-difference.ts';
import {
  type AppDefinition,
  type AppRestart,
  type AppValues,
  effectiveValues,
  firstRun,
  type HeldApp,
  hiddenDiff,
  isJudgedByPattern,
  isStepDue,
  migrationOf,
  missingValues,
  needsPrepare,
  operationSteps,
  type ParamMapping,
  planChange,
  prepareWords,
  secretValuesOf,
  sharedTargets,
  withValues,
} from '../rules/index.ts';
import { isSecretParam, knownSecrets, readApp } from './app-values.ts';
import { definitionsToRun } from './file-owners.ts';
import { isLastGood, runningValues } from './last-good.ts';
import { mappingsProblem, redefineApp, targetProblem } from './redefine-app.ts';

type FileDifference = AppDifferenceView['files'][number];
type Preview = Promise<Result<AppPreviewView, Refusal>>;

export type AppSurvey = ReturnType<typeof createAppSurvey>;

export function createAppSurvey(ports: DeployPorts) {
  return {
    difference: (row: AppRow) => differenceOf(ports, row),
    preview: (definition: AppDefinition) => previewOf(ports, definition),
    /** A text that somebody wrote into a file of the app, without the secrets that the app has. */
    withoutSecrets: (row: AppRow, text: string) =>
      // The copy was stored without secrets, unless an earlier release made it.
      hideSecrets(text, knownSecrets({ ports }, readApp({ ports }, row))),
    /** The running values of the params whose wanted value differs. Null for none, and for a secret. */
    runsWith: (row: AppRow) => runsWith(ports, row),
    /** The required params that are set to the empty text. */
    emptyRequired: (row: AppRow) => emptyRequired(ports, row),
    /** Files that several of these apps write. */
    shared: (rows: readonly AppRow[]) =>
      sharedTargets(definitionsToRun(ports.store.apps, rows), ports.actions.placeOf),
  };
}

function emptyRequired(ports: DeployPorts, row: AppRow): readonly string[] {
  const names = row.definition.params
    .filter((one) => one.required && !isJudgedByPattern(one))
    .map(({ name }) => name);
  if (names.length === 0) return [];
  const { values } = readApp({ ports }, row);
  return names.filter((name) => values[name]?.value === '');
}

// g[impl apps.secret-hidden]
function runsWith(ports: DeployPorts, row: AppRow): AppValues {
  if (!row.installed) return {};
  const wanted = effectiveValues(row.definition, readApp({ ports }, row).values);
  const running = runningValues({ ports }, row) ?? {};
  const differing = Object.keys(wanted).filter((name) => wanted[name] !== (running[name] ?? null));
  const isHidden = (name: string) =>
    isSecretParam(row.definition, name) || row.lastGood?.sealed.includes(name);
  return Object.fromEntries(differing.map((name) => [name, isHidden(name) ? null : (running[name] ?? null)]));
}

// g[impl apps.diff]
async function differenceOf(ports: DeployPorts, row: AppRow): Promise<AppDifferenceView> {
  const held = readApp({ ports }, row);
  const plan = planChange(held, [], null);
  const { files, unit } = await compare(ports, held);
  const { migrates } = migrationOf(row, isLastGood({ ports }, row, held));
  const runs = plan.ok ? runsOf(held, plan.value.run?.reason ?? null, files, migrates) : [];
  const { restart } = row.definition;
  const start = unit === null || restart === null ? [] : [systemctlWords(restart)];
  return { app: row.definition.name, files, unit, runs: [...new Set([...runs, ...start])] };
}

function systemctlWords({ action, unit }: AppRestart): string {
  return `systemctl ${action} ${unit}`;
}

// g[impl apps.preview]
async function previewOf(ports: DeployPorts, definition: AppDefinition): Preview {
  const app = definition.name;
  const row = ports.store.apps.app(app);
  if (row === null) return previewNew(ports, definition);
  const begun = redefineApp({ ports }, row, definition);
  if (!begun.ok) return begun;
  const { held, waiting, redefinition } = begun.value;
  const plan = planChange(held, waiting, null, redefinition?.stored);
  if (!plan.ok) return plan;
  const after = withValues(held, plan.value.values, plan.value.generation);
  const { files } = await compare(ports, after, secretValuesOf(readApp({ ports }, row)));
  const isRepair = isLastGood({ ports }, row, after);
  const { migrates } = migrationOf({ ...row, definition, pendingRun: held.pendingRun }, isRepair);
  const named = (one: ParamMapping) => ({ app_param: one.appParam, grove_param: one.groveParam });
  return {
    ok: true,
    value: {
      app,
      created: false,
      changed: redefinition?.fields ?? [],
      dropped: (redefinition?.dropped ?? []).filter((name) => after.values[name] === undefined),
      mapped: (redefinition?.mapped ?? []).map(named),
      unmapped: (redefinition?.unmapped ?? []).map(named),
      files,
      runs: [
        ...prepareOf(definition, row.prepared),
        ...runsOf(after, plan.value.run?.reason ?? null, files, migrates),
      ],
    },
  };
}

async function previewNew(ports: DeployPorts, definition: AppDefinition): Preview {
  const follows = Object.entries(definition.follow ?? {});
  const refusal = targetProblem({ ports }, definition) ?? mappingsProblem({ ports }, follows.length);
  if (refusal !== null) return { ok: false, reason: refusal };
  const values = follows.flatMap(([name, groveParam]) => {
    const value = ports.store.apps.groveParam(groveParam)?.value;
    return value === undefined ? [] : [{ name, value }];
  });
  const none = { ...firstRun, pendingRun: null, values: {}, mappings: [] };
  const held = withValues({ definition, installed: definition.install === null, ...none }, values, 1);
  const { files } = await compare(ports, held);
  const reason =
    values.length > 0 ? 'changed' : files.some(({ state }) => state === 'differs') ? 'drift' : null;
  return {
    ok: true,
    value: {
      app: definition.name,
      created: true,
      changed: [],
      dropped: [],
      mapped: follows.map(([app_param, grove_param]) => ({ app_param, grove_param })),
      unmapped: [],
      files,
      runs: [
        ...prepareOf(definition, null),
        ...runsOf(held, reason, files, definition.migrate !== undefined),
      ],
    },
  };
}

function prepareOf(definition: AppDefinition, prepared: string | null): readonly string[] {
  return needsPrepare({ definition, prepared }) ? prepareWords(definition) : [];
}

/** The commands, signals and restarts that a change would cause, in their order. */
function runsOf(
  held: HeldApp,
  why: string | null,
  files: readonly FileDifference[],
  migrates: boolean,
): readonly string[] {
  const { definition, installed } = held;
  const anyChanged = files.some(({ state }) => state === 'differs');
  const reason = why ?? (anyChanged ? 'drift' : null);
  if (reason === null || !installed || missingValues(definition, held.values).length > 0) return [];
  const progress = {
    reason: reason as Parameters<typeof isStepDue>[1]['reason'],
    anyRendered: definition.render.length > 0,
    anyChanged,
    hasCommand: definition.on_change !== null,
    isAfterFailure: held.attempts > 0,
    migrates,
  };
  return operationSteps(definition, 'on_change').flatMap((step) => {
    if (step.kind === 'render' || !isStepDue(step, progress)) return [];
    if ('command' in step) return [step.command.command.join(' ')];
    return step.kind === 'signal'
      ? [`${step.signal.signal} to the process of ${step.signal.pid_file}`]
      : [systemctlWords(step.restart)];
  });
}

/**
 * Without a stamp, the comparison reads the content instead of trusting size and times. `earlierSecrets`: the
 * secrets of the definition in force, which a new definition may drop while the file still contains them.
 */
async function compare(
  ports: DeployPorts,
  held: HeldApp,
  earlierSecrets: readonly string[] = [],
): Promise<Required<Pick<AppDifferenceView, 'files' | 'unit'>>> {
  const { definition } = held;
  const values = effectiveValues(definition, held.values);
  const { files, unit } = await new Promise<Comparison>((resolve) => {
    ports.changes.compare({ id: 'diff', definition, values, stamp: null, remembers: false }, resolve);
  });
  return {
    unit: unit?.standing === 'stopped' ? unit.name : null,
    files: files.map(({ target, outcome }): FileDifference => {
      if (!outcome.ok) return { target, state: 'unknown', detail: outcome.failure.message, diff: null };
      if (outcome.result.state === 'same') return { target, state: 'same', detail: null, diff: null };
      const diff = hiddenDiff(outcome.result.found, outcome.result.wanted, [
        ...knownSecrets({ ports }, held),
        ...earlierSecrets,
      ]);
      return { target, state: 'differs', detail: outcome.result.how, diff };
    }),
  };
}
