/** The methods `/apps/…`, `/grove/map`, `/grove/unmap` and `/grove/mappings`. */

import * as z from 'zod';
import {
  appDefinitionSchema,
  definitionToJson,
  parseDefinitionFile,
  unreadVariables,
} from '../../apps/index.ts';
import type { AppAsk, AppDefinition } from '../../apps/rules/app-types.ts';
import { holdMsMax } from '../../apps/rules/index.ts';
import { isFollowable, nameRule } from '../../protocol/index.ts';
import type { Json, Refusal, Verdict } from '../../protocol/types.ts';
import { describeProblems, type FileProblem } from '../../text/yaml/index.ts';
import type { AppView } from '../app-control.ts';
import { operationsShownMax } from '../limits.ts';
import { defineMethod, type Method, type MethodCall, type MethodOutcome } from '../method.ts';
import { noParams, paramNameSchema } from '../schemas.ts';

const followedNameSchema = z.string().refine(isFollowable, `must be ${nameRule}`);
const appParams = z.strictObject({ app: paramNameSchema });
const mappingParams = z.strictObject({ app: paramNameSchema, app_param: paramNameSchema });

// i[impl apps.methods]
export const appsMethods: readonly Method[] = [
  defineMethod('/apps/create', appDefinitionSchema, (call, definition) =>
    create(call, definition, ['generation']),
  ),
  // i[impl app.definition-text]
  defineMethod(
    '/apps/create-from',
    () => z.strictObject({ text: z.string() }),
    async (call, { text }) => {
      const file = parseDefinitionFile(text);
      if (!file.ok) return { ok: false, reason: mistakes(file.problems) };
      return create(call, file.definition, ['app', 'generation'], file.warnings);
    },
  ),
  // g[impl apps.apply]
  defineMethod(
    '/apps/apply',
    () => z.strictObject({ text: z.string(), dry_run: z.boolean().default(false) }),
    async (call, { text, dry_run }) => {
      const file = parseDefinitionFile(text);
      if (!file.ok) return { ok: false, reason: mistakes(file.problems) };
      const { definition, warnings } = file;
      if (isSystemAppFromAfar(call, definition)) return notFromAfar(definition);
      const left = filesLeft(call.control.apps.show(definition.name), definition);
      const outcome = dry_run
        ? shown(await call.control.apps.preview(definition))
        : only(await ask(call, definition.name, { what: 'apply', definition }), applied);
      return withWarnings(call, outcome, definition, warnings, left);
    },
  ),
  defineMethod('/apps/diff', appParams, async (call, { app }) => shown(await call.control.apps.diff(app))),
  defineMethod('/apps/overwritten', appParams, async (call, { app }) =>
    shown(await call.control.apps.overwritten(app)),
  ),
  defineMethod(
    '/apps/overwritten/text',
    () => z.strictObject({ app: paramNameSchema, name: z.string() }),
    async (call, { app, name }) => {
      const text = await call.control.apps.overwrittenText(app, name);
      return text.ok ? { ok: true, value: { text: text.value } } : text;
    },
  ),
  ...(['run', 'retry', 'cancel', 'resume'] as const).map((what) =>
    defineMethod(`/apps/${what}`, appParams, async (call, { app }) =>
      only(await ask(call, app, { what }), scheduled),
    ),
  ),
  defineMethod(
    '/apps/hold',
    () =>
      z.strictObject({
        app: paramNameSchema,
        last_good: z.boolean().default(false),
        for_ms: z.int().positive().max(holdMsMax).nullable().default(null),
      }),
    async (call, { app, last_good: lastGood, for_ms: forMs }) =>
      only(await ask(call, app, { what: 'hold', lastGood, forMs }), scheduled),
  ),
  defineMethod('/apps/list', noParams, (call) => ({ ok: true, value: json(call.control.apps.list()) })),
  defineMethod('/apps/show', appParams, (call, { app }) => {
    const view = call.control.apps.show(app);
    return view.ok ? { ok: true, value: viewOf(view.value) } : view;
  }),
  defineMethod('/apps/remove', appParams, async (call, { app }) =>
    only(await ask(call, app, { what: 'remove' }), []),
  ),
  defineMethod('/apps/install/invoke', appParams, async (call, { app }) =>
    only(await ask(call, app, { what: 'install' }), scheduled),
  ),
  defineMethod(
    '/apps/params/set',
    () => z.strictObject({ app: paramNameSchema, name: paramNameSchema, value: z.string() }),
    async (call, { app, name, value }) => only(await ask(call, app, { what: 'set', name, value }), scheduled),
  ),
  defineMethod(
    '/apps/params/unset',
    () => z.strictObject({ app: paramNameSchema, name: paramNameSchema }),
    async (call, { app, name }) => only(await ask(call, app, { what: 'unset', name }), scheduled),
  ),
  defineMethod(
    '/grove/map',
    () => z.strictObject({ ...mappingParams.shape, grove_param: followedNameSchema }),
    async (call, { app, app_param: appParam, grove_param: groveParam }) =>
      only(await ask(call, app, { what: 'map', appParam, groveParam }), mapped),
  ),
  defineMethod('/grove/unmap', mappingParams, async (call, { app, app_param: appParam }) =>
    only(await ask(call, app, { what: 'unmap', appParam }), []),
  ),
  defineMethod('/grove/mappings', noParams, (call) => {
    const mappings = call.control.apps.mappings();
    return mappings.ok ? { ok: true, value: json(mappings.value) } : mappings;
  }),
];

const applied = ['app', 'created', 'changed', 'schedule', 'generation'];
const scheduled = ['schedule', 'generation'];
const mapped = ['app', 'app_param', 'grove_param', 'applied', 'seq', 'schedule', 'generation'];

async function create(
  call: MethodCall,
  definition: AppDefinition,
  answered: readonly string[],
  doubts: readonly FileProblem[] = [],
): Promise<MethodOutcome> {
  if (isSystemAppFromAfar(call, definition)) return notFromAfar(definition);
  const created = only(await ask(call, definition.name, { what: 'create', definition }), answered);
  return withWarnings(call, created, definition, doubts);
}

// i[impl apps.system-local]
/** Only a request with the local key has a user of the system. */
function isSystemAppFromAfar({ actor }: MethodCall, { user }: AppDefinition): boolean {
  return user !== undefined && actor.user === undefined;
}

function notFromAfar({ name: app, user }: AppDefinition): MethodOutcome {
  const message = `${app} has \`user: ${user}\`, and a system app is not installed over the network or from the page: copy the file to the node's machine, and run \`sudo seedling-ctl apps apply FILE\` there`;
  return { ok: false, reason: { code: 'requirements_invalid', message, details: { app } } };
}

/** Beside the result stands what will probably not do what its author meant. */
function withWarnings(
  call: MethodCall,
  outcome: MethodOutcome,
  definition: AppDefinition,
  doubts: readonly FileProblem[],
  more: readonly string[] = [],
): MethodOutcome {
  const warnings = [
    ...more,
    ...(call.control.apps.doubts?.(definition) ?? []),
    ...doubts.map((doubt) => describeProblems([doubt], null)),
    ...unreadVariables(definition),
  ];
  if (!outcome.ok || warnings.length === 0) return outcome;
  return { ok: true, value: { ...(outcome.value as { readonly [field: string]: Json }), warnings } };
}

// g[impl apps.left-file]
/** A file that the new definition lacks goes on to be read by whatever read it. */
function filesLeft(before: Verdict<AppView, Refusal>, { name, render }: AppDefinition): readonly string[] {
  const targets = before.ok ? before.value.definition.render.map(({ target }) => target) : [];
  return targets
    .filter((path) => !render.some(({ target }) => target === path))
    .map(
      (path) => `${path} belongs to ${name} no longer, and stays as it is: delete it when nothing reads it`,
    );
}

function ask(call: MethodCall, app: string, wanted: AppAsk) {
  return call.control.apps.ask(app, wanted, call.actor);
}

function mistakes(problems: readonly FileProblem[]): Refusal {
  const message = describeProblems(problems, null);
  return { code: 'invalid_request', message, details: { problems: json(problems) } };
}

function shown(verdict: Verdict<unknown, Refusal>): MethodOutcome {
  return verdict.ok ? { ok: true, value: json(verdict.value) } : verdict;
}

/** Keeps the documented fields of an answer and drops all others. */
function only(outcome: Awaited<ReturnType<typeof ask>>, answered: readonly string[]): MethodOutcome {
  if (!outcome.ok) return outcome;
  const fields = Object.entries(outcome.value).filter(([name]) => answered.includes(name));
  return { ok: true, value: Object.fromEntries(fields) };
}

// i[impl apps.round-trip]
/** The app's definition in the form that creates it, together with its state. */
function viewOf({ definition, params, operations, ...state }: AppView): Json {
  return json({
    ...definitionToJson(definition),
    params,
    ...state,
    operations: operations.slice(0, operationsShownMax),
  });
}

/** The views are plain JSON, which their types do not express. */
function json(value: unknown): Json {
  return value as Json;
}
