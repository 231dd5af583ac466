/**
 * What one definition makes of one member's values, by the rules that the member itself applies, and what is
 * wrong with the result.
 */
import {
  exceedsBytes,
  isSealed,
  memberLabelName,
  memoized,
  secretMark,
} from '../../../node/protocol/index.ts';
import type { SealedValue, Value } from '../../../node/protocol/types.ts';
import type { AppDefinition, AppParam, AppValues } from '../rules/app-types.ts';
import { type AppProblem, boundValueProblem, commandsOf, hookValuesBytesMax } from '../rules/index.ts';
import { fillHttpAddress } from './http-address.ts';
import { fillTemplate } from './template.ts';
import { switchDoubt } from './template-doubts.ts';
import { readTemplate } from './template-syntax.ts';
import { windowProblems } from './window-problems.ts';

interface ResolvedParam {
  readonly name: string;
  /** The grove param that it follows. */
  readonly follows: string | undefined;
  /**
   * `unknown`: a secret that is not opened, a label that is not known, or a required value that is set on the
   * machine.
   */
  readonly source: 'followed' | 'default' | 'unknown' | 'refused' | 'none';
  /** A mark in place of an unknown value. */
  readonly value: string | null;
  readonly isSecret: boolean;
}

export interface ResolvedApp {
  readonly definition: AppDefinition;
  readonly params: readonly ResolvedParam[];
  readonly problems: readonly AppProblem[];
}

type WithParams = Omit<ResolvedApp, 'problems'>;

interface MemberValues {
  readonly values: ReadonlyMap<string, Value>;
  /** Null for a member that does not exist yet. */
  readonly label: string | null;
  /** Null leaves the secret's text unchecked. */
  openSecret(secret: SealedValue): string | null;
}

export function resolveApp(definition: AppDefinition, member: MemberValues): ResolvedApp {
  const resolved = definition.params.map((param) =>
    resolveParam(param, definition.follow?.[param.name], member),
  );
  const app = { definition, params: resolved.map(({ param }) => param) };
  const problems = resolved.flatMap(({ problem }) => problem ?? []);
  const ofTemplates = templateProblems(app);
  // A template may fail only for the value that is lacking. Without an optional one, the member still writes
  // its files.
  return {
    definition,
    params: app.params,
    problems: [
      ...(problems.length > 0
        ? [...problems, ...ofTemplates.filter(({ code }) => code === 'false-section')]
        : [...ofTemplates, ...addressProblems(app)]),
      ...sizeProblems(app),
      ...windowProblems(definition.window, member.values),
    ],
  };
}

function resolveParam(
  param: AppParam,
  follows: string | undefined,
  { values, label, openSecret }: MemberValues,
): { readonly param: ResolvedParam; readonly problem?: AppProblem } {
  const { name, secret: isSecret, required, default_value } = param;
  const as = (source: ResolvedParam['source'], value: string | null) => ({
    param: { name, follows, source, value, isSecret },
  });
  const unset = as(default_value === null ? 'none' : 'default', default_value);
  if (follows === undefined)
    return required && default_value === null ? as('unknown', '[set on the machine]') : unset;
  if (follows === memberLabelName && label === null) return as('unknown', '[label]');
  const given: Value | undefined =
    follows === memberLabelName ? { name: follows, kind: 'text', value: label ?? '' } : values.get(follows);
  if (given === undefined) {
    const text = `${name} follows ${follows}, which has no value there, so ${withoutValue(param)}`;
    return default_value === null ? { ...unset, problem: { code: 'no-value', name: follows, text } } : unset;
  }
  const value = isSealed(given) ? openSecret(given) : given.value;
  if (value === null && isSecret) return as('unknown', secretMark);
  const problem = isSealed(given)
    ? boundValueProblem(param, { name: follows, kind: given.kind, value: value ?? '' })
    : plainValueProblem(param)(given);
  if (problem === null) return as('followed', value);
  const text = `${name} will refuse the value of ${follows}, which ${problem}`;
  return { ...as('refused', null), problem: { code: 'refused-value', name: follows, text } };
}

/** Most members share most of their values, and a version keeps most values of the one before it. */
const plainValueProblem = memoized((param: AppParam) =>
  memoized(({ name, kind, value }: Value) => boundValueProblem(param, { name, kind, value })),
);

/** What happens to an app whose param has no default, and follows a name without a value. */
export function withoutValue({ name, required, secret }: AppParam): string {
  const set = secret ? 'Set a value with --kind password' : 'Set a value';
  return required
    ? `the app cannot run. ${set}`
    : `the member is never up to date. ${set}, or give ${name} \`default_value: ""\``;
}

// g[impl capacity.bounds]
/** A raised capacity holds more than the kernel gives to one command. */
function sizeProblems({ definition, params }: WithParams): readonly AppProblem[] {
  const values = params.map(({ value }) => value).join('');
  if (!exceedsBytes(values, hookValuesBytesMax) || commandsOf(definition).length === 0) return [];
  const text = `its values have more than ${hookValuesBytesMax} bytes together, so its commands may not start: shorten them, or divide them among several apps`;
  return [{ code: 'refused-value', text }];
}

function addressProblems({ definition: { confirm }, params }: WithParams): readonly AppProblem[] {
  if (confirm?.http === undefined) return [];
  // An unknown value may be right, so a text that fits both a port and a path stands for it.
  const values = params.map(({ name, source, value }) => [name, source === 'unknown' ? '1' : value]);
  const filled = fillHttpAddress(confirm.http, Object.fromEntries(values));
  if (filled.ok) return [];
  return [{ code: 'template', text: `the health check will fail: ${confirm.http} ${filled.reason}` }];
}

/** By definition, which never changes. Each is filled in for many members. */
const templatesOf = memoized(({ render, params }: AppDefinition) => {
  const names = params.map(({ name }) => name);
  return render.flatMap(({ target, template }) => {
    const read = readTemplate(template ?? '', names);
    return read.ok ? [{ target, template: read.value }] : [];
  });
});

function templateProblems({ definition, params }: WithParams): readonly AppProblem[] {
  const values: AppValues = Object.fromEntries(params.map(({ name, value }) => [name, value]));
  const masked = params.flatMap(({ name, source }) => (source === 'unknown' ? [name] : []));
  return templatesOf(definition).flatMap(({ target, template }): AppProblem[] => {
    const filled = fillTemplate(template, values, masked);
    if (!filled.ok) {
      const text = `${target} will be refused at line ${filled.reason.line} of its template: ${filled.reason.message}`;
      return [{ code: 'template', text }];
    }
    return [...filled.value.falseSections].flatMap(([section, read]) => {
      const param = params.find(({ name }) => name === read);
      // The remark would give a secret away.
      if (param?.follows === undefined || param.source !== 'followed' || param.isSecret) return [];
      if (!template.conditions.has(section)) return [];
      const { line, message } = switchDoubt(template, section);
      const text = `${param.follows} says false, but in line ${line} of the template of ${target}, ${message}`;
      return [{ code: 'false-section', name: param.follows, text }];
    });
  });
}
