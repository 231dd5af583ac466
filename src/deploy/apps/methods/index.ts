/** The methods `/apps/…`, `/grove/map`, `/grove/unmap` and `/grove/mappings`. */

import type { ResultOf } from '../../../operator/contract/methods.ts';
import type { Refused } from '../../../operator/errors.ts';
import { operationsShownMax } from '../../../operator/limits.ts';
import { implement, type Method, type MethodCall } from '../../../operator/method.ts';
import type { AppApplied, Mapped, ShownApp, Warned } from '../../../operator/results.ts';
import { guarded, memberLabelName, unacceptedGuards } from '../../../protocol/index.ts';
import type { Refusal, Result } from '../../../protocol/types.ts';
import { didYouMeanInstead } from '../../../text/index.ts';
import { describeProblems, type FileProblem, shownPath } from '../../../text/yaml/index.ts';
import { definitionDoubts, definitionToJson, parseDefinitionFile, resolveApp } from '../index.ts';
import type { AppAsk, AppDefinition } from '../rules/app-types.ts';
import { withKnownFields } from '../rules/index.ts';
import { showsOutput } from './fleet.ts';
import type { AppView } from './results.ts';

// i[impl apps.methods]
export const appsMethods = [
  implement('/apps/create', (call, definition) =>
    create(call, definition, ['generation'], unplacedDoubts(definition)),
  ),
  // i[impl app.definition-text]
  implement('/apps/create-from', async (call, { text, accept }) => {
    const file = parseDefinitionFile(text);
    if (!file.ok) return { ok: false, reason: mistakes(file.problems) };
    return create(call, file.definition, ['app', 'generation'], placed(file.warnings), accept);
  }),
  // g[impl apps.apply]
  implement('/apps/apply', async (call, { text, dry_run, accept }) => {
    const file = parseDefinitionFile(text);
    if (!file.ok) return { ok: false, reason: mistakes(file.problems) };
    const { definition, warnings } = file;
    if (isSystemAppFromAfar(call, definition)) return notFromAfar(definition);
    const refused = dry_run ? null : refuseMisfits(call, definition, accept);
    if (refused !== null) return refused;
    const left = filesLeft(call.control.apps.show(definition.name), definition);
    const outcome: Result<ResultOf<'/apps/apply'>, Refusal> = dry_run
      ? await call.control.apps.preview(definition)
      : await ask(call, definition.name, { what: 'apply', definition }, applied);
    return withWarnings(call, outcome, definition, placed(warnings), left);
  }),
  implement('/apps/diff', (call, { app }) => call.control.apps.diff(app)),
  implement('/apps/overwritten', (call, { app }) => call.control.apps.overwritten(app)),
  implement('/apps/overwritten/text', async (call, { app, name }) => {
    const text = await call.control.apps.overwrittenText(app, name);
    return text.ok ? { ok: true, value: { text: text.value } } : text;
  }),
  ...(['run', 'retry', 'cancel', 'resume'] as const).map((what) =>
    implement(`/apps/${what}`, (call, { app }) => ask(call, app, { what }, scheduled)),
  ),
  implement('/apps/hold', (call, { app, last_good: lastGood, for_ms: forMs }) =>
    ask(call, app, { what: 'hold', lastGood, forMs }, scheduled),
  ),
  implement('/apps/list', (call) => ({ ok: true, value: call.control.apps.list() })),
  implement('/apps/show', (call, { app, fields = [] }) => {
    const view = call.control.apps.show(app);
    if (!view.ok) return view;
    const isHidden = view.value.definition.tell_leader === true && !showsOutput(call);
    return { ok: true, value: viewOf(isHidden ? withoutOutput(view.value) : view.value, fields) };
  }),
  implement('/apps/remove', (call, { app }) => ask(call, app, { what: 'remove' }, [])),
  implement('/apps/install/invoke', (call, { app }) => ask(call, app, { what: 'install' }, scheduled)),
  implement('/apps/params/set', async (call, { app, name, value, accept }) => {
    // i[impl settings.empty-required]
    const view = value === '' ? call.control.apps.show(app) : null;
    const isEmptied =
      view?.ok && view.value.params.some((one) => one.name === name && one.required && one.value !== '');
    const refused = isEmptied
      ? unacceptedGuards({ accept }, [guarded('required-value', { name, by: app })])
      : null;
    return refused ?? ask(call, app, { what: 'set', name, value }, scheduled);
  }),
  implement('/apps/params/unset', (call, { app, name }) =>
    ask(call, app, { what: 'unset', name }, scheduled),
  ),
  implement('/grove/map', (call, { app, app_param: appParam, grove_param: groveParam }) =>
    ask(call, app, { what: 'map', appParam, groveParam }, mapped),
  ),
  implement('/grove/unmap', (call, { app, app_param: appParam }) =>
    ask(call, app, { what: 'unmap', appParam }, []),
  ),
  implement('/grove/mappings', (call) => call.control.apps.mappings()),
] satisfies Method[];

/** The fields with which an app settles a request. */
type Settled = AppApplied & Mapped;

const applied = ['app', 'created', 'changed', 'schedule', 'generation'] as const;
const scheduled = ['schedule', 'generation'] as const;
const mapped = ['app', 'app_param', 'grove_param', 'applied', 'seq', 'schedule', 'generation'] as const;

async function create<Field extends keyof Settled>(
  call: MethodCall,
  definition: AppDefinition,
  answered: readonly Field[],
  doubts: readonly string[],
  accept?: readonly string[],
): Promise<Result<Pick<Settled, Field> & Warned, Refusal>> {
  if (isSystemAppFromAfar(call, definition)) return notFromAfar(definition);
  const refused = refuseMisfits(call, definition, accept);
  if (refused !== null) return refused;
  const created = await ask(call, definition.name, { what: 'create', definition }, answered);
  return withWarnings(call, created, definition, doubts);
}

// i[impl apps.system-local]
/** Only a request with the local key has a user of the system. */
function isSystemAppFromAfar({ actor }: MethodCall, { user }: AppDefinition): boolean {
  return user !== undefined && actor.user === undefined;
}

function notFromAfar({ name: app, user }: AppDefinition): Refused {
  const message = `${app} has \`user: ${user}\`, and a system app is not installed over the network or from the page: copy the file to the node's machine, and run \`sudo seedling-ctl apps apply FILE\` there`;
  return { ok: false, reason: { code: 'requirements_invalid', message, details: { app } } };
}

function placed(doubts: readonly FileProblem[]): readonly string[] {
  return doubts.map((doubt) => describeProblems([doubt], null));
}

/** A definition that came as JSON has no lines. */
function unplacedDoubts(definition: AppDefinition): readonly string[] {
  return definitionDoubts(definition).map(({ path, message }) => `${shownPath(path)}: ${message}`);
}

/** Adds warnings about the parts of a definition that will probably not work as their author meant. */
function withWarnings<Value extends object>(
  call: MethodCall,
  outcome: Result<Value, Refusal>,
  definition: AppDefinition,
  doubts: readonly string[],
  more: readonly string[] = [],
): Result<Value & Warned, Refusal> {
  const warnings = [
    ...more,
    ...call.control.apps.doubts(definition),
    ...doubts,
    ...followDoubts(call, definition),
    ...misfits(call, definition).map(({ text }) => text),
  ];
  if (!outcome.ok || warnings.length === 0) return outcome;
  return { ok: true, value: { ...outcome.value, warnings } };
}

// i[impl ctl.nearest-name]
/** Names each followed param that seems misspelt. */
function followDoubts({ control }: MethodCall, { follow = {} }: AppDefinition): readonly string[] {
  const listed = control.params();
  if (!listed.ok) return [];
  const names = [memberLabelName, ...listed.value.map(({ name }) => name)];
  return Object.entries(follow).flatMap(([appParam, groveParam]) => {
    const hint = names.includes(groveParam) ? null : didYouMeanInstead(groveParam, names);
    return hint === null
      ? []
      : `${appParam} follows ${groveParam}, for which this node has no value: ${hint}`;
  });
}

// i[impl app.doubts]
/** This node's values that the app cannot take, and the sections that take its `false` for a value. Secrets are not opened for this. */
function misfits({ control }: MethodCall, definition: AppDefinition) {
  const listed = control.params();
  const plain = listed.ok ? listed.value.filter(({ readers }) => readers === undefined) : [];
  const values = new Map(plain.map(({ name, kind, value }) => [name, { name, kind, value }]));
  const { problems } = resolveApp(definition, { values, label: null, openSecret: () => null });
  return problems.flatMap(({ code, name, text }) =>
    name !== undefined && (code === 'false-section' || code === 'refused-value')
      ? [{ code, name, text }]
      : [],
  );
}

// i[impl guards.harm]
/** The misfits that the app's present definition does not have. */
function refuseMisfits(
  call: MethodCall,
  definition: AppDefinition,
  accept?: readonly string[],
): Refused | null {
  const present = call.control.apps.show(definition.name);
  const known = present.ok ? misfits(call, present.value.definition) : [];
  const caused = misfits(call, definition).filter(
    ({ code, name }) => !known.some((one) => one.code === code && one.name === name),
  );
  return unacceptedGuards(
    { accept },
    caused.map(({ code, text }) => guarded(code, { lines: text })),
  );
}

// g[impl apps.left-file]
/** A file that the new definition lacks goes on to be read by whatever read it. */
function filesLeft(before: Result<AppView, Refusal>, { name, render }: AppDefinition): readonly string[] {
  const targets = before.ok ? before.value.definition.render.map(({ target }) => target) : [];
  return targets
    .filter((path) => !render.some(({ target }) => target === path))
    .map(
      (path) => `${path} belongs to ${name} no longer, and stays as it is: delete it when nothing reads it`,
    );
}

/** Asks the app, and keeps the named fields of its answer. They arrive as plain JSON, and get the contract's types here. */
async function ask<Field extends keyof Settled>(
  call: MethodCall,
  app: string,
  wanted: AppAsk,
  answered: readonly Field[],
): Promise<Result<Pick<Settled, Field>, Refusal>> {
  const outcome = await call.control.apps.ask(app, wanted, call.actor);
  if (!outcome.ok) return outcome;
  const fields = Object.entries(outcome.value).filter(([name]) => answered.some((field) => field === name));
  return { ok: true, value: Object.fromEntries(fields) as Pick<Settled, Field> };
}

function mistakes(problems: readonly FileProblem[]): Refusal {
  const message = describeProblems(problems, null);
  return {
    code: 'invalid_request',
    message,
    details: { problems: problems.map((problem) => ({ ...problem })) },
  };
}

// i[impl fleet.output]
/** The leader's own apps would otherwise show a `read` key the reasons that `/grove/apps` keeps from it. */
function withoutOutput(view: AppView): AppView {
  const operations = view.operations.map(({ checks, own_output: _hidden, ...operation }) => ({
    ...operation,
    output: null,
    ...(checks && { checks: checks.map((check) => ({ ...check, output: null })) }),
  }));
  return { ...view, operations };
}

// i[impl apps.round-trip]
/** The app's definition in the form that creates it, together with its state. */
function viewOf({ definition, params, operations, ...state }: AppView, fields: readonly string[]): ShownApp {
  const defined = definitionToJson(definition);
  const declared = new Map(definition.params.map((param) => [param.name, param]));
  const shown = {
    ...defined,
    app: definition.name,
    params: params.map((param) => withKnownFields('param', param, declared.get(param.name) ?? {}, fields)),
    ...state,
    ...(definition.signed && {
      signed: { digest: definition.signed.digest, signer: definition.signed.signer },
    }),
    operations: operations.slice(0, operationsShownMax),
  };
  return withKnownFields('app', shown, defined, fields);
}
