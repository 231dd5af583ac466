/**
 * The registry of this node's apps. It reads the stored apps at the start, with their interrupted operations, and
 * handles requests that need no app machine: creating an app, removing a mapping, and finding waiting mappings.
 */

import { fromCallback } from 'xstate';
import type {
  ActuatorToRegistry,
  AppRequest,
  AppSeed,
  RegistryToActuator,
  WaitingParam,
} from '../../machines/apps/app-events.ts';
import type { GroveEvent } from '../../machines/grove-events.ts';
import { appDelays, reportsName, sendFrom } from '../../machines/index.ts';
import type { AppAsk } from '../../src/apps/rules/app-types.ts';
import { afterStart, appsMax } from '../../src/apps/rules/index.ts';
import type { AppRow, AppStore, NewAppRow, OperationRow, PendingNotice } from '../../src/ports/index.ts';
import { formatTimestamp, printable } from '../../src/protocol/index.ts';
import type { Json, Refusal, RequestActor, Verdict } from '../../src/protocol/types.ts';
import type { Needs } from '../node-resources.ts';
import { whenStoreFails } from '../store-failure.ts';
import { taskId } from './operation-actor.ts';
import { operationFinished, rolledBack } from './operator-events.ts';
import { mappingsProblem, targetProblem } from './redefine-app.ts';

type Answer = Verdict<{ readonly [key: string]: Json }, Refusal>;
type Told = {
  readonly verdict: Answer;
  readonly events: readonly GroveEvent[];
  readonly seed?: AppSeed;
  /** The app whose files should be written now, without waiting for a value. */
  readonly look?: string;
};

type RegistryNeeds = Needs<
  'asks' | 'files' | 'health' | 'reporter' | 'pace' | 'log',
  'store' | 'clock' | 'signer' | 'secrets' | 'actions'
>;

/** Apps that are woken in one turn of the event loop, so that a payload for a thousand apps keeps no link waiting. */
const wokenAtOnceMax = 8;

export function registryActor(parts: RegistryNeeds) {
  return fromCallback<ActuatorToRegistry, Record<never, never>>(({ receive, sendBack, self }) => {
    const tell = (event: RegistryToActuator) => sendBack(event);
    const { clock } = parts.ports;
    let timer: unknown = null;

    const unwoken = new Map<string, readonly WaitingParam[]>();
    let wakeTimer: unknown = null;

    // g[impl actuation.same-turn]
    function wake(): void {
      const apps = [...unwoken].slice(0, wokenAtOnceMax).map(([app, params]) => ({ app, params }));
      for (const { app } of apps) unwoken.delete(app);
      clock.clearTimeout(wakeTimer);
      if (unwoken.size > 0) wakeTimer = clock.setTimeout(wake, 0);
      tell({ type: 'pending.found', apps });
    }

    function begin(): void {
      const failure = whenStoreFails<string | null>(
        () => {
          const { apps, events } = readRegistry(parts);
          if (events.length > 0) tell({ type: 'app.happened', events });
          tell({ type: 'registry.read', apps });
          const report = () => sendFrom(self, self.system.get(reportsName), { type: 'facts.changed' });
          parts.files.begin((app) => tell({ type: 'pending.found', apps: [{ app, params: [] }] }), report);
          parts.health.begin({ ownTrial: () => parts.reporter.ownTrial(), report });
          return null;
        },
        (detail) => detail,
      );
      if (failure === null) return;
      parts.log.warn('the apps of this node could not be read', { detail: failure });
      timer = clock.setTimeout(begin, appDelays.storeRetry);
    }

    receive((event) => {
      switch (event.type) {
        case 'pending.find':
          for (const { app, params } of byApp(parts.ports.store.apps.pending())) unwoken.set(app, params);
          wake();
          break;
        case 'app.look': {
          const row = parts.ports.store.apps.app(event.app);
          // The app's machine starts again and checks for changes that it missed.
          if (row !== null)
            tell({
              type: 'app.found',
              seed: { ...seedOf(row, []), work: row.held === null || hasCourse(row) },
            });
          break;
        }
        case 'app.request': {
          const { verdict, events, seed, look } = answer(parts, event);
          if (events.length > 0) tell({ type: 'app.happened', events });
          if (seed !== undefined) tell({ type: 'app.found', seed });
          tell({ type: 'app.settled', requestId: event.requestId, verdict });
          if (look !== undefined) parts.files.changed(look);
          else if (seed !== undefined) parts.files.added();
          break;
        }
      }
    });
    begin();
    return () => {
      clock.clearTimeout(timer);
      clock.clearTimeout(wakeTimer);
      parts.files.end();
      parts.health.end();
    };
  });
}

// g[impl actuation.interrupted] g[impl actuation.catch-up] g[impl actuation.restart]
function readRegistry({ ports }: RegistryNeeds): { apps: AppSeed[]; events: GroveEvent[] } {
  const { apps } = ports.store;
  // Most nodes have no apps: counting rows avoids the larger query.
  if (apps.appsCount() === 0) return { apps: [], events: [] };
  const ended = apps.interruptOperations(formatTimestamp(ports.clock.now()));
  for (const row of ended) if (row.state === 'interrupted') holdWhenDeadly(apps, row);
  apps.markMissed();
  apps.forgetFilesSeen();
  const fresh = new Set(apps.pending().map(({ app }) => app));
  const untold = new Set(apps.untoldApps());
  const undone = apps.apps().flatMap((row) => continueTrial(apps, row, ended));
  const seeds = apps.apps().map((row): AppSeed => {
    const name = row.definition.name;
    const seed = seedOf(
      row,
      ended.filter(({ app }) => app === name),
    );
    // An interrupted or failed operation waits for its back-off. A newer param value starts an operation immediately.
    const isTriedAgain = row.held === null && row.attempts > 0 && (untold.has(name) || seed.installAgain);
    return {
      ...seed,
      failed: isTriedAgain,
      work: fresh.has(name) || (untold.has(name) && row.attempts === 0) || hasCourse(row),
    };
  });
  const events = ended.map((row) =>
    operationFinished(row, {
      outcome: row.state === 'succeeded' ? 'succeeded' : 'interrupted',
      detail: null,
    }),
  );
  return { apps: seeds, events: [...events, ...undone] };
}

/** The app's machine learns from its first change whether it is on probation, to be undone, rolled back or held. */
function hasCourse({ safety }: AppRow): boolean {
  return Object.values(safety).some((part) => part !== null);
}

// g[impl change.start] g[impl change.crash]
function continueTrial(apps: AppStore, row: AppRow, ended: readonly OperationRow[]): GroveEvent[] {
  const { trial } = row.safety;
  if (trial === null) return [];
  const app = row.definition.name;
  const done = ended.find((operation) => operation.app === app && operation.state === 'succeeded');
  const safety = afterStart(row.safety, done !== undefined);
  const isUndone = trial.phase === 'undoing' && safety.trial === null;
  apps.changeSafety(app, { safety, ...(isUndone ? { failure: trial.cause } : {}) });
  return done === undefined ? [] : rolledBack(row, safety, done);
}

/** After the node has ended this many times during the same operation, the operation is considered the cause. */
const endingsMax = 3;

// g[impl actuation.held]
/** A newer value or definition is other work: it has its own tries. */
function holdWhenDeadly(apps: AppStore, { app, kind, generation, reason }: OperationRow): void {
  const newest = apps.operations(app, endingsMax);
  const isSameWork = newest.every(
    (row) =>
      row.state === 'interrupted' &&
      row.generation === generation &&
      (row.reason === 'undo') === (reason === 'undo'),
  );
  if (newest.length < endingsMax || !isSameWork) return;
  const definition = apps.app(app)?.definition;
  const command = (kind === 'install' ? definition?.install : definition?.on_change)?.command.join(' ');
  const what = command === undefined ? kind : `${kind} (${printable(command, commandCharactersMax)})`;
  apps.hold(app, `the node ended ${endingsMax} times while ${what} ran`);
}

const commandCharactersMax = 200;

function seedOf(row: NewAppRow & Pick<AppRow, 'held'>, interrupted: readonly OperationRow[]): AppSeed {
  return {
    app: row.definition.name,
    installed: row.installed,
    attempts: row.attempts,
    work: false,
    failed: false,
    installAgain: !row.installed && row.held === null && interrupted.some(({ kind }) => kind === 'install'),
    leftovers: interrupted.map(({ id }) => taskId(id)),
  };
}

function answer(parts: RegistryNeeds, { requestId, app }: AppRequest): Told {
  const kept = parts.asks.get(requestId);
  return whenStoreFails<Told>(
    () => {
      if (kept?.ask.what === 'create' || kept?.ask.what === 'apply')
        return create(parts, kept.ask, kept.actor);
      if (kept?.ask.what === 'unmap') return unmap(parts, app, kept.ask.appParam, kept.actor);
      return refused({ code: 'internal', message: 'the request was lost inside the node: try again' });
    },
    (detail) => refused({ code: 'internal', message: detail }),
  );
}

// g[impl apps.create]
function create(
  parts: RegistryNeeds,
  { what, definition }: Extract<AppAsk, { readonly what: 'create' | 'apply' }>,
  actor: RequestActor,
): Told {
  const { store, clock } = parts.ports;
  const app = definition.name;
  if (store.apps.app(app) !== null) {
    return refused({
      code: 'already_installed',
      message: `there is an app ${app} already: change it with \`apps apply\`, or take another name`,
      details: { app },
    });
  }
  if (store.apps.appsCount() >= appsMax) {
    const message = `this node has ${appsMax} apps: remove one first`;
    return refused({ code: 'requirements_invalid', message, details: { apps_max: appsMax } });
  }
  const follows = Object.entries(definition.follow ?? {});
  const refusal = targetProblem(parts, definition) ?? mappingsProblem(parts, follows.length);
  if (refusal !== null) return refused(refusal);
  const row: NewAppRow = {
    definition,
    // An app without an `install` command counts as installed.
    installed: definition.install === null,
    generation: 1,
    toldGeneration: 1,
    attempts: 0,
    lastError: null,
    createdAt: formatTimestamp(clock.now()),
  };
  store.apps.createApp(row);
  if (follows.length > 0) store.apps.markMissed();
  const work = store.apps.pendingOf(app).length > 0;
  // Applying a definition is an operator's own command, which does not wait for the spread.
  parts.pace.of(app).isAsked = work;
  const begun = { created: true, changed: [], schedule: work ? 'accepted' : 'not_scheduled' };
  const mapped = follows.map(([app_param, grove_param]): GroveEvent => {
    return { type: 'grove.mapping-created', app, app_param, grove_param, actor };
  });
  return {
    verdict: { ok: true, value: { app, generation: 1, ...(what === 'apply' ? begun : {}) } },
    events: [{ type: 'AppRegistered', app, generation: 1, actor }, ...mapped],
    seed: { ...seedOf({ ...row, held: null }, []), work },
    ...(what === 'apply' && !work ? { look: app } : {}),
  };
}

// g[impl mapping.unmap]
function unmap({ ports }: RegistryNeeds, app: string, appParam: string, actor: RequestActor): Told {
  const { apps } = ports.store;
  const mapping = apps.mappingsOf(app).find((known) => known.appParam === appParam);
  if (mapping === undefined || !apps.unmap(app, appParam)) {
    const message = `${appParam} of ${app} follows no grove param: see \`grove mappings\``;
    return refused({ code: 'not_found', message, details: { app, app_param: appParam } });
  }
  const { groveParam } = mapping;
  return {
    verdict: { ok: true, value: {} },
    events: [{ type: 'grove.mapping-removed', app, app_param: appParam, grove_param: groveParam, actor }],
  };
}

function refused(reason: Refusal): Told {
  return { verdict: { ok: false, reason }, events: [] };
}

function byApp(
  notices: readonly PendingNotice[],
): { readonly app: string; readonly params: readonly WaitingParam[] }[] {
  const apps = new Map<string, WaitingParam[]>();
  for (const { app, appParam, seq } of notices) {
    const params = apps.get(app) ?? [];
    params.push({ appParam, seq });
    apps.set(app, params);
  }
  return [...apps].map(([app, params]) => ({ app, params }));
}
