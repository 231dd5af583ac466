/**
 * Stores one change of an app in one step: a request of an operator, a new grove value, or the rest of an
 * interrupted operation.
 */

import { fromCallback } from 'xstate';
import type { ChangeDone, ChangeInput, RemoveDone, RemoveInput } from '../../machines/apps/app-context.ts';
import type { GroveEvent } from '../../machines/grove-events.ts';
import type { AppAsk, AppDefinition } from '../../src/apps/rules/app-types.ts';
import {
  type AppPlan,
  type AppRequestChange,
  type HeldApp,
  isJudged,
  mappingsMax,
  missingValues,
  planChange,
  untoldChanges,
} from '../../src/apps/rules/index.ts';
import type { AppRow, NewOperation, SafetyChange } from '../../src/ports/index.ts';
import { assert, formatTimestamp } from '../../src/protocol/index.ts';
import type { Json, Refusal, RequestActor, Verdict } from '../../src/protocol/types.ts';
import type { Needs } from '../node-resources.ts';
import { whenStoreFails } from '../store-failure.ts';
import { type HoldStep, stepOfHold } from './app-hold.ts';
import {
  courseOf,
  isSecret,
  keepsGoodFiles,
  lostSecret,
  readApp,
  sealValues,
  storedApp,
} from './app-values.ts';
import { groveValueOf, pendingValues } from './grove-value.ts';
import { cancelledDetail } from './operation-actor.ts';
import { groveActor, operationStarted } from './operator-events.ts';
import { type BegunChange, redefineApp, redefinitionEvents } from './redefine-app.ts';

type NoEvent = { type: string };

type ChangeNeeds = Needs<
  'asks' | 'files' | 'pace' | 'log',
  'store' | 'clock' | 'signer' | 'secrets' | 'actions' | 'changes'
>;

export function changeAppActor(parts: ChangeNeeds) {
  return fromCallback<NoEvent, ChangeInput>(({ input, sendBack }) => {
    const { apps } = parts.ports.store;
    const failed = (detail: string): ChangeDone => {
      parts.log.warn('an app could not be changed', { app: input.app, detail });
      const attempts =
        (whenStoreFails(
          () => apps.app(input.app)?.attempts,
          () => undefined,
        ) ?? 0) + 1;
      return { type: 'change.failed', attempts, refusal: { code: 'internal', message: detail }, events: [] };
    };
    const done = whenStoreFails<ChangeDone>(() => change(parts, input, failed), failed);
    const runs = done.type === 'change.made' && done.operation !== null;
    sendBack(
      whenStoreFails<ChangeDone>(
        () => (runs ? done : { ...done, course: courseOf(parts, input.app) }),
        () => done,
      ),
    );
  });
}

function change(
  parts: ChangeNeeds,
  { app, request, installAgain }: ChangeInput,
  failed: (detail: string) => ChangeDone,
): ChangeDone {
  const { ports, pace } = parts;
  const found = storedApp(ports, app);
  const kept = request === null ? undefined : parts.asks.get(request.requestId);
  const holding = stepOfHold(found, kept, ports.clock.now());
  if (!holding.ok) return { type: 'change.refused', refusal: holding.reason };
  const hold = holding.value;
  const row = { ...found, ...hold?.change };
  const isUndoDue = row.safety.trial?.phase === 'undoing' && row.held === null;
  const isMendDue = hold?.mends ?? (pace.of(app).isMendDue === true && keepsGoodFiles(row));
  if ((isUndoDue || isMendDue) && (kept === undefined || hold !== null))
    return undo(parts, row, hold, kept?.actor);

  const asked = kept === undefined ? null : changeOf(parts, kept.ask, row);
  if (asked !== null && !asked.ok) return { type: 'change.refused', refusal: asked.reason };
  const begun =
    kept?.ask.what === 'apply' ? redefineApp(parts, row, kept.ask.definition) : asItIs(parts, row);
  if (!begun.ok) return { type: 'change.refused', refusal: begun.reason };
  const { held, waiting, redefinition } = begun.value;
  const planned = planChange(held, waiting, asked?.value ?? null, redefinition?.stored);
  if (!planned.ok) return { type: 'change.refused', refusal: planned.reason };
  const subject = {
    generation: planned.value.generation,
    revision: row.revision + (redefinition === null ? 0 : 1),
  };
  const isInsisted =
    kept?.ask.what === 'run' || kept?.ask.what === 'retry' || pace.of(app).isLinkBack === true;
  const isOld = isJudged(row.safety, subject) && !isInsisted;
  // g[impl actuation.held]
  const isHeld =
    row.safety.hold !== null ||
    kept?.ask.what === 'cancel' ||
    (row.held !== null && kept === undefined && planned.value.values.length === 0);
  const plan = isHeld || isOld ? { ...planned.value, run: null } : planned.value;
  const waitMs =
    plan.run === null || kept !== undefined ? 0 : pace.waitMs(held.definition, plan.values.length > 0);
  if (waitMs > 0 && hold === null) return postpone(parts, app, plan, waitMs);

  const installs =
    (installAgain && row.held === null && !isHeld) ||
    kept?.ask.what === 'install' ||
    isFailedInstall(row, kept?.ask);
  const refusal = installs ? installProblem(held, plan) : null;
  if (refusal !== null) return { type: 'change.refused', refusal };
  const lost = installs ? lostSecret(held) : null;
  if (lost !== null) return unusable(parts, app, lost, failed);
  const actor = kept?.actor ?? causeOf(parts, app, plan, installAgain);
  const safety = safetyAfter(row, plan, isOld, hold);
  return store(
    parts,
    { row, held, plan, waiting, redefinition, actor, installs, kept: kept?.ask ?? null, safety, hold },
    failed,
  );
}

/** An undone change is forgotten when something else is to run, and a trial when nothing is left to run. */
function safetyAfter(
  row: AppRow,
  plan: AppPlan,
  isOld: boolean,
  hold: HoldStep | null,
): SafetyChange | undefined {
  const { safety } = row;
  if (isOld || (safety.undone === null && (safety.trial === null || !plan.told))) return hold?.change;
  return {
    ...hold?.change,
    safety: { ...safety, undone: null, trial: plan.told ? null : safety.trial },
    failure: null,
  };
}

function postpone({ pace }: ChangeNeeds, app: string, { values }: AppPlan, waitMs: number): ChangeDone {
  const notes = pace.of(app);
  const reason = `waiting: for ${Math.ceil(waitMs / 1_000)} s, as rest and spread say`;
  const told = notes.isWaiting === true ? [] : values;
  notes.isWaiting ||= values.length > 0;
  const events = told.map(
    ({ name }): GroveEvent => ({ type: 'grove.param-deferred', app, app_param: name, reason }),
  );
  return { type: 'change.postponed', waitMs, events };
}

// g[impl change.undo]
/** Stores the operation that brings the last good values back. The app's own values stay, as the record of what was undone. */
function undo(
  parts: ChangeNeeds,
  row: AppRow,
  hold: HoldStep | null,
  by: RequestActor | undefined,
): ChangeDone {
  const { store, clock, signer } = parts.ports;
  const { definition, generation, attempts } = row;
  const app = definition.name;
  const actor = by ?? { kind: 'node', id: signer.fingerprint, display: 'this node' };
  const changes = untoldChanges(readApp(parts, row)).map(({ name }) => ({ name, seq: null, sha256: null }));
  const operation = {
    kind: 'on_change',
    reason: 'undo',
    attempt: 1,
    generation,
    groveSeq: null,
    changes,
    actor,
  } as const;
  const id = store.apps.changeApp({
    app,
    at: formatTimestamp(clock.now()),
    map: null,
    values: [],
    generation,
    told: false,
    progress: [],
    operation,
    ...(hold === null ? {} : { safety: hold.change }),
    durable: true,
  });
  assert(id !== null, 'a stored operation has a number');
  parts.pace.of(app).isMendDue = false;
  return {
    type: 'change.made',
    operation: { id, kind: 'on_change', isUndo: true, isGuarded: isGuarded(definition) },
    attempts: attempts + 1,
    value: { schedule: 'accepted', generation },
    events: [...(hold?.events ?? []), operationStarted(app, id, operation)],
  };
}

function isJournalled(definition: AppDefinition): boolean {
  return definition.render.length > (isGuarded(definition) ? 0 : 1);
}

function isGuarded({ check, confirm }: AppDefinition): boolean {
  return check !== undefined || confirm !== undefined;
}

function asItIs(parts: ChangeNeeds, row: AppRow): Verdict<BegunChange, Refusal> {
  const { apps } = parts.ports.store;
  const waiting = pendingValues(parts, row.definition.name);
  const held = readApp(parts, row);
  // Outside a grove nothing is followed: whoever sets a value has it until the next grove brings one.
  const mappings = apps.groveId() === null ? [] : held.mappings;
  return { ok: true, value: { held: { ...held, mappings }, waiting, redefinition: null } };
}

/** A failed installation is retried like any failed operation. */
function isFailedInstall({ installed, lastError }: AppRow, ask: AppAsk | undefined): boolean {
  return ask?.what === 'retry' && !installed && lastError !== null;
}

interface Decided extends BegunChange {
  readonly row: AppRow;
  readonly plan: AppPlan;
  readonly actor: RequestActor;
  readonly installs: boolean;
  readonly kept: AppAsk | null;
  readonly safety: SafetyChange | undefined;
  readonly hold: HoldStep | null;
}

function store(parts: ChangeNeeds, decided: Decided, failed: (detail: string) => ChangeDone): ChangeDone {
  const { ports } = parts;
  const { row, held, plan, actor, kept, redefinition, safety, hold } = decided;
  const { definition } = held;
  const app = definition.name;
  const values = sealValues(parts, definition, plan.values);
  if (!values.ok) return unusable(parts, app, values.reason, failed);
  const operation = operationOf(parts, decided);
  const owed = kept?.what === 'run' ? 'run' : redefinition?.owed;
  const replaced = new Set([...plan.values.map(({ name }) => name), ...(redefinition?.dropped ?? [])]);
  const id = ports.store.apps.changeApp({
    app,
    at: formatTimestamp(ports.clock.now()),
    map: plan.map,
    values: values.value,
    replacedSecrets: [...replaced].filter((name) => isSecret(row.definition, name)),
    generation: plan.generation,
    told: plan.told,
    progress: plan.progress,
    operation,
    ...(owed === undefined || owed === null ? {} : { owed }),
    ...(redefinition === null ? {} : { redefined: redefinition.redefined }),
    ...(safety === undefined ? {} : { safety }),
    // After a power cut, only a stored operation shows that files may have to be put back.
    durable: kept !== null || safety !== undefined || (operation !== null && isJournalled(definition)),
  });
  const notes = parts.pace.of(app);
  if (notes.isLinkBack === true) notes.unknowns = (row.safety.undone?.unknowns ?? 0) + 1;
  else if (plan.values.length > 0 || kept !== null) notes.unknowns = 0;
  notes.isLinkBack = false;
  parts.pace.taken(app);
  if (hold !== null) parts.files.look(app);
  if (redefinition !== null) parts.files.changed(app);
  const started = operation === null || id === null ? [] : [operationStarted(app, id, operation)];
  return {
    type: 'change.made',
    operation:
      operation === null || id === null
        ? null
        : { id, kind: operation.kind, ...(isGuarded(definition) ? { isGuarded: true } : {}) },
    attempts: plan.told ? 0 : held.attempts + (operation === null ? 0 : 1),
    value: answerOf(decided, operation),
    events: [
      ...(hold?.events ?? []),
      ...changeEvents(decided, operation !== null || row.safety.hold !== null, actor),
      ...started,
    ],
  };
}

/** What an operator asked, with what the grove holds for it now. */
function changeOf(
  parts: ChangeNeeds,
  ask: AppAsk,
  { definition, installed, lastError, held, safety }: AppRow,
): Verdict<AppRequestChange | null, Refusal> {
  const { ports } = parts;
  const app = definition.name;
  switch (ask.what) {
    // g[impl apps.run]
    case 'run':
      if (installed) return { ok: true, value: { kind: 'run' } };
      return refuse(
        'requirements_invalid',
        `${app} is not installed: run \`apps install ${app}\` first`,
        app,
      );
    // Whoever waits to try again is held instead.
    case 'cancel':
      if (lastError === null || held !== null || safety.undone !== null)
        return refuse(
          'requirements_invalid',
          `nothing runs for ${app}, and nothing waits to be tried again`,
          app,
        );
      ports.store.apps.hold(app, cancelledDetail);
      return { ok: true, value: null };
    case 'set':
      return { ok: true, value: { kind: 'set', name: ask.name, value: ask.value } };
    case 'unset':
      return { ok: true, value: { kind: 'unset', name: ask.name } };
    case 'map': {
      const { apps } = ports.store;
      if (apps.groveId() === null) {
        const message = 'this node is in no grove: run `grove init` or `grove join` first';
        return { ok: false, reason: { code: 'not_found', message } };
      }
      if (apps.mappingsCount() >= mappingsMax) {
        const message = `this node has ${mappingsMax} mappings: run \`grove unmap\` for one first`;
        const details = { mappings_max: mappingsMax };
        return { ok: false, reason: { code: 'requirements_invalid', message, details } };
      }
      const { appParam, groveParam } = ask;
      const row = apps.groveParam(groveParam);
      const groveValue = row === null ? null : groveValueOf(parts, row);
      return { ok: true, value: { kind: 'map', appParam, groveParam, groveValue } };
    }
    default:
      return { ok: true, value: null };
  }
}

function refuse(code: Refusal['code'], message: string, app: string): Verdict<never, Refusal> {
  return { ok: false, reason: { code, message, details: { app } } };
}

// g[impl apps.install]
function installProblem({ definition, installed, values }: HeldApp, plan: AppPlan): Refusal | null {
  const app = definition.name;
  if (installed)
    return { code: 'already_installed', message: `${app} is installed already`, details: { app } };
  const after = { ...values };
  for (const { name, value } of plan.values) after[name] = { value, toldValue: null, generation: 0 };
  const missing = missingValues(definition, after);
  if (missing.length === 0) return null;
  const message = `${app} lacks values for ${missing.join(', ')}: set them with \`apps param set\` first`;
  return { code: 'requirements_invalid', message, details: { app, missing } };
}

function operationOf({ ports }: ChangeNeeds, decided: Decided): NewOperation | null {
  const { held, plan, actor, installs, kept } = decided;
  if (installs) {
    return {
      kind: 'install',
      reason: kept === null ? 'retry' : 'operator',
      attempt: held.attempts + 1,
      generation: plan.generation,
      groveSeq: null,
      changes: [],
      actor,
    };
  }
  if (plan.run === null) return null;
  const { reason, attempt, groveSeq, changes } = plan.run;
  const seqs = new Map(held.mappings.map(({ appParam, appliedSeq }) => [appParam, appliedSeq]));
  for (const { appParam, appliedSeq } of plan.progress) seqs.set(appParam, appliedSeq);
  const encoder = new TextEncoder();
  return {
    kind: 'on_change',
    reason,
    attempt,
    generation: plan.generation,
    groveSeq,
    // g[impl apps.secret-hidden]
    changes: changes.map(({ name, new_value }) => ({
      name,
      seq: seqs.get(name) ?? null,
      sha256:
        new_value === null || isSecret(held.definition, name)
          ? null
          : ports.signer.sha256(encoder.encode(new_value)),
    })),
    actor,
  };
}

function changeEvents(
  { held, plan, waiting, kept, redefinition }: Decided,
  runs: boolean,
  actor: RequestActor,
): GroveEvent[] {
  const app = held.definition.name;
  const { generation } = plan;
  const changed = new Set(plan.values.map(({ name }) => name));
  const mapped: GroveEvent[] =
    kept?.what === 'map'
      ? [
          {
            type: 'grove.mapping-created',
            app,
            app_param: kept.appParam,
            grove_param: kept.groveParam,
            actor,
          },
        ]
      : [];
  const values = plan.values.map(({ name: param, value }): GroveEvent => {
    return value === null
      ? { type: 'ParamUnset', app, param, generation, actor }
      : { type: 'ParamSet', app, param, generation, actor };
  });
  const misfits = plan.progress.flatMap(({ appParam, misfit }): GroveEvent[] =>
    misfit === null
      ? []
      : [
          {
            type: 'grove.param-deferred',
            app,
            app_param: appParam,
            reason: `incompatible: ${misfit}`,
            actor,
          },
        ],
  );
  const groveParams = new Map(waiting.map(({ appParam, groveParam }) => [appParam, groveParam]));
  if (kept?.what === 'map') groveParams.set(kept.appParam, kept.groveParam);
  const applied = plan.progress.flatMap(({ appParam, appliedSeq: seq, misfit }): GroveEvent[] => {
    const grove_param = groveParams.get(appParam);
    if (runs || misfit !== null || grove_param === undefined || !changed.has(appParam)) return [];
    return [
      { type: 'grove.param-applied', app, app_param: appParam, grove_param, source: 'grove', seq, actor },
    ];
  });
  return [...redefinitionEvents(held, redefinition, actor), ...mapped, ...values, ...misfits, ...applied];
}

function answerOf(
  { plan, kept, held, redefinition }: Decided,
  operation: NewOperation | null,
): { readonly [key: string]: Json } {
  const { generation } = plan;
  const schedule = operation === null ? 'not_scheduled' : 'accepted';
  if (kept?.what === 'apply')
    return {
      app: held.definition.name,
      created: false,
      changed: [...(redefinition?.fields ?? [])],
      schedule,
      generation,
    };
  if (kept?.what !== 'map') return { schedule, generation };
  const { appParam, groveParam } = kept;
  return {
    app: held.definition.name,
    app_param: appParam,
    grove_param: groveParam,
    applied: plan.values.some(({ name }) => name === appParam),
    // Null: the value comes with the key of the secret.
    seq:
      plan.progress.find((progress) => progress.appParam === appParam && progress.misfit === null)
        ?.appliedSeq ?? null,
    schedule,
    generation,
  };
}

/** Without a request: the grove, or whoever caused the run that is tried again. */
function causeOf({ ports }: ChangeNeeds, app: string, plan: AppPlan, installAgain: boolean): RequestActor {
  const { apps } = ports.store;
  const groveId = apps.groveId();
  const seq = Math.max(0, ...plan.progress.map(({ appliedSeq }) => appliedSeq));
  if (groveId !== null && seq > 0 && !installAgain) return groveActor(groveId, seq);
  const before = apps.operations(app, 1)[0]?.actor;
  return before ?? { kind: 'node', id: ports.signer.fingerprint, display: 'this node' };
}

/**
 * The key of secrets is unreadable or is another one than before. The change is retried until the right `apps.key` is back.
 */
function unusable(
  { ports }: ChangeNeeds,
  app: string,
  detail: string,
  failed: (detail: string) => ChangeDone,
): ChangeDone {
  ports.store.apps.noteFailure(app, detail);
  return failed(detail);
}

// g[impl apps.remove]
/** Takes an app away, with its values, operations and mappings. */
export function removeAppActor({
  ports,
  asks,
  pace,
  log,
}: Needs<'asks' | 'pace' | 'log', 'store' | 'changes'>) {
  return fromCallback<NoEvent, RemoveInput>(({ input, sendBack }) => {
    const { app, request } = input;
    const by = asks.get(request.requestId)?.actor;
    const actor = by === undefined ? {} : { actor: by };
    const done = whenStoreFails<RemoveDone>(
      () => {
        const mappings = ports.store.apps.mappingsOf(app);
        const { definition } = storedApp(ports, app);
        ports.store.apps.removeApp(app);
        pace.forget(app);
        ports.changes.forget(
          { id: 'forget', definition },
          {
            done: ({ failure }) => {
              if (failure !== null)
                log.warn('the journal of a removed app stays', { app, detail: failure.message });
            },
          },
        );
        const unmapped = mappings.map(({ appParam, groveParam }): GroveEvent => {
          return {
            type: 'grove.mapping-removed',
            app,
            app_param: appParam,
            grove_param: groveParam,
            ...actor,
          };
        });
        return { type: 'app.removed', events: [...unmapped, { type: 'AppDeregistered', app, ...actor }] };
      },
      (detail) => ({ type: 'remove.failed', refusal: { code: 'internal', message: detail } }),
    );
    sendBack(done);
  });
}
