/**
 * Applies a new definition to an existing app: it keeps the matching values and mappings, and marks mappings
 * that have to take a value.
 */

import type { Refusal, RequestActor, Result } from '../../../node/protocol/types.ts';
import type { Needs } from '../../actors/resources.ts';
import type { DeployEvent } from '../../machine/deploy-events.ts';
import type { AppRedefinition, AppRow, PendingMapping } from '../../ports.ts';
import {
  type AppDefinition,
  type AppPlan,
  appValueProblem,
  changeDefinition,
  type DefinitionChange,
  type HeldApp,
  mappingsMax,
  nestedTargets,
  type ParamMapping,
  sharedTargets,
} from '../rules/index.ts';
import { readApp } from './app-values.ts';
import { rivalsOf, type VerifiedDefinitions } from './file-owners.ts';
import { groveValueOf, pendingValues } from './grove-value.ts';
import { openCopy } from './last-good.ts';
import { mappingEvent } from './operator-events.ts';

type RedefineNeeds = Needs<never, 'store' | 'signer' | 'secrets' | 'actions'>;

/** The state of an app at the start of a change. */
export interface BegunChange {
  readonly held: HeldApp;
  readonly waiting: readonly PendingMapping[];
  /** Null: the definition stays as it is. */
  readonly redefinition:
    | (DefinitionChange & {
        readonly redefined: AppRedefinition;
        /** Params that lose their value. The app's commands receive the loss as a change. */
        readonly unset?: AppPlan['values'];
      })
    | null;
}

export function redefineApp(
  parts: RedefineNeeds,
  row: AppRow,
  definition: AppDefinition,
  verified?: VerifiedDefinitions,
): Result<BegunChange, Refusal> {
  const app = definition.name;
  const before = readApp(parts, row);
  const judged = definition.signed === undefined ? before : withOwnValues(before, definition);
  const changed = changeDefinition(judged, definition);
  if (!changed.ok) return changed;
  const { fields, dropped, mapped, pendingRun } = changed.value;
  const unmapped = changed.value.unmapped.map(({ appParam }) => appParam);
  const pending = pendingValues(parts, app).filter(({ appParam }) => !unmapped.includes(appParam));
  if (fields.length + mapped.length + unmapped.length === 0)
    return { ok: true, value: { held: before, waiting: pending, redefinition: null } };
  const refusal =
    targetProblem(parts, definition, verified) ?? mappingsProblem(parts, mapped.length - unmapped.length);
  if (refusal !== null) return { ok: false, reason: refusal };
  // Check a signed app's mappings again: a value may fit the new definition, and no operator is on site to
  // map the param again.
  const judgedAgain = (definition.signed === undefined ? [] : before.mappings).filter(
    ({ appParam }) => !unmapped.includes(appParam) && !pending.some((one) => one.appParam === appParam),
  );
  const back = droppedValues(parts, row, definition, unmapped);
  const installed = row.installed || definition.install === null;
  const values = Object.entries(before.values).filter(([name]) => !dropped.includes(name));
  return {
    ok: true,
    value: {
      held: {
        ...before,
        definition,
        installed,
        pendingRun: installed ? (pendingRun ?? before.pendingRun) : null,
        values: Object.fromEntries(values),
        mappings: [
          ...before.mappings.filter(({ appParam }) => !unmapped.includes(appParam)),
          ...mapped.map((mapping) => ({ ...mapping, appliedSeq: null })),
        ],
      },
      waiting: [
        ...pending,
        ...[...mapped, ...judgedAgain].flatMap((mapping) => firstValue(parts, app, mapping)),
      ],
      redefinition: {
        ...changed.value,
        stored: [
          ...changed.value.stored,
          ...back.flatMap(({ name, value }) => (value === null ? [] : [{ name, value }])),
        ],
        unset: back.filter(({ value }) => value === null),
        pendingRun: installed ? pendingRun : null,
        redefined: { definition, installed, dropped, unmapped, mapped },
      },
    },
  };
}

/**
 * Leaves out the values of followed params. The grove supplies them again, so they cannot make a signed
 * definition unfit.
 */
function withOwnValues(app: HeldApp, { follow }: AppDefinition): HeldApp {
  const followed = { ...app.definition.follow, ...follow };
  const values = Object.entries(app.values).map(([name, held]) => [
    name,
    Object.hasOwn(followed, name) ? { ...held, value: null } : held,
  ]);
  return { ...app, values: Object.fromEntries(values) };
}

// g[impl change.last-good]
/**
 * The values that an unconfirmed definition has dropped, for a definition that has their params again. A
 * param of a signed app that stops following a grove param also loses that param's value, so that old and new
 * machines run the same.
 */
function droppedValues(
  parts: RedefineNeeds,
  row: AppRow,
  { params, follow, signed }: AppDefinition,
  unmapped: readonly string[],
): AppPlan['values'] {
  const { lastGood } = row;
  const values = lastGood === null ? {} : openCopy(parts, row, lastGood);
  return params.flatMap((param): AppPlan['values'] => {
    const { name, secret } = param;
    const losesMapping = signed !== undefined && unmapped.includes(name);
    const followed = follow?.[name];
    if (followed !== undefined)
      return losesMapping && parts.ports.store.apps.groveParam(followed) === null
        ? [{ name, value: null }]
        : [];
    const value = values[name] ?? null;
    const wouldShow = lastGood?.sealed.includes(name) && !secret;
    const fits = !wouldShow && value !== null && appValueProblem(param, value) === null;
    if (losesMapping)
      return [{ name, value: fits && lastGood?.definition.follow?.[name] === undefined ? value : null }];
    return fits && !row.definition.params.some((known) => known.name === name) ? [{ name, value }] : [];
  });
}

/** A new mapping takes the value of its grove param at once, or waits for a payload that sets the param. */
function firstValue(
  parts: RedefineNeeds,
  app: string,
  { appParam, groveParam }: ParamMapping,
): PendingMapping[] {
  const row = parts.ports.store.apps.groveParam(groveParam);
  if (row === null) return [];
  const groveValue = groveValueOf(parts, row);
  const { seq: pendingSeq } = groveValue;
  return [{ app, appParam, groveParam, appliedSeq: null, pendingSeq, misfit: null, groveValue }];
}

// g[impl apps.one-owner]
/** Refuses a file that another app writes. Two apps of an older database that share a file keep it. */
export function targetProblem(
  { ports }: RedefineNeeds,
  definition: AppDefinition,
  verified: VerifiedDefinitions = new Map(),
): Refusal | null {
  const { store, actions } = ports;
  if (definition.render.length === 0) return null;
  const { name: app } = definition;
  const others = rivalsOf(store.apps, definition, verified);
  const before = store.apps.app(app)?.definition.render ?? [];
  const twice = definition.render.filter(
    ({ target }, index, all) =>
      all.findIndex((other) => actions.placeOf(other.target) === actions.placeOf(target)) !== index,
  );
  if (twice[0] !== undefined) {
    const message = `${twice[0].target} is a file that ${app} writes already, under another path: keep one of the two`;
    return { code: 'requirements_invalid', message, details: { app, target: twice[0].target, owner: app } };
  }
  for (const { outer, inner } of nestedTargets([definition, ...others], actions.placeOf)) {
    if (outer.app !== app && inner.app !== app) continue;
    const message = `${inner.target} of the app ${inner.app} lies in ${outer.target}, which the app ${outer.app} writes: put both into one app, or take another place`;
    const owner = outer.app === app ? inner.app : outer.app;
    return { code: 'requirements_invalid', message, details: { app, target: inner.target, owner } };
  }
  const places = new Set(before.map(({ target }) => actions.placeOf(target)));
  const found = sharedTargets([definition, ...others], actions.placeOf).find(
    ({ target, apps }) => apps.includes(app) && !places.has(actions.placeOf(target)),
  );
  if (found === undefined) return null;
  const { target, apps } = found;
  const owner = apps.find((name) => name !== app) ?? '';
  const message = `${target} is written by the app ${owner} already: take another file, or take it out of ${owner} first`;
  return { code: 'requirements_invalid', message, details: { app, target, owner } };
}

export function mappingsProblem({ ports }: RedefineNeeds, added: number): Refusal | null {
  if (added <= 0 || ports.store.apps.mappingsCount() + added <= mappingsMax) return null;
  const message = `this node would have more than ${mappingsMax} mappings: run \`unmap\` for some first`;
  return { code: 'requirements_invalid', message, details: { mappings_max: mappingsMax } };
}

export function redefinitionEvents(
  { definition: { name: app } }: HeldApp,
  redefinition: BegunChange['redefinition'],
  actor: RequestActor,
): DeployEvent[] {
  if (redefinition === null) return [];
  const { fields, mapped, unmapped } = redefinition;
  return [
    { type: 'AppChanged', app, fields, actor },
    ...unmapped.map((one) => mappingEvent('grove.mapping-removed', app, one, actor)),
    ...mapped.map((one) => mappingEvent('grove.mapping-created', app, one, actor)),
  ];
}
