/** `grove apply` against a node of an earlier release, which publishes whatever it is sent: the difference is worked out here. */

import { CtlError, exitCodes, refusedError } from '../cli/exit.ts';
import type { AnswerOf, MethodName, RequestOf } from '../operator/index.ts';
import { kindOfValue, plainValue, refusalOf, secretsOf } from '../protocol/index.ts';
import type { Json, ParamKind, Payload } from '../protocol/types.ts';
import type { SettingsPlan } from '../settings/index.ts';

/** The fields of a request beside its values and groups. */
export type RequestOptions = { readonly [field: string]: Json | undefined };

/** The part of a command's context that reaches the node. */
interface Asking {
  request<Name extends MethodName>(method: Name, params?: RequestOf<Name>): Promise<AnswerOf<Name>>;
}

export async function isOlderNode({ request }: Asking): Promise<boolean> {
  try {
    await request('/grove/groups');
    return false;
  } catch (error) {
    if (error instanceof CtlError && error.code === 'unknown_method') return true;
    throw error;
  }
}

// i[impl settings.older-node]
/** Answers as `/grove/params/apply` does on a node of this release. */
export async function applyOnOlderNode(
  { request }: Asking,
  { plan, payload }: { readonly plan: SettingsPlan; readonly payload: Payload },
  { dry_run, prune, ...options }: RequestOptions,
): Promise<Json> {
  refuseNewer(plan, { prune, ...options });
  if (options.expect_seq !== undefined && options.expect_seq !== payload.seq)
    throw refusedError(
      refusalOf('came-first', { current: payload.seq, expected: Number(options.expect_seq) }),
    );
  const now = new Map(payload.params.map((param) => [param.name, param]));
  const set = plan.request.set.flatMap(({ name, kind: given, value: text }) => {
    const present = now.get(name);
    const kind = given ?? present?.kind ?? kindOfValue(text);
    const value = plainValue(kind, text);
    return present?.value === value && present.kind === kind
      ? []
      : [{ name, kind: kind as ParamKind, value }];
  });
  const gone = [...payload.params, ...secretsOf(payload)].filter(({ name }) =>
    plan.request.unset.includes(name),
  );
  const change = (what: string, { name, kind }: { name: string; kind: string }, new_value: string | null) => {
    return { change: what, name, kind, old_value: now.get(name)?.value ?? null, new_value };
  };
  const changes = [
    ...set.map((param) => change('param-set', param, param.value)),
    ...gone.map((param) => change('param-unset', param, null)),
  ];
  if (dry_run === true || changes.length === 0) return { seq: payload.seq, changes };
  const answer = await request('/grove/params/apply', {
    set,
    unset: gone.map(({ name }) => name),
    ...options,
  });
  return { seq: answer.seq, changes };
}

function refuseNewer({ request, secrets }: SettingsPlan, options: RequestOptions): void {
  const hasLevels = [...request.set, ...request.unset].some(
    (place) => typeof place !== 'string' && 'on' in place,
  );
  const needs = [
    ...((request.groups ?? []).length > 0 || hasLevels ? ['groups or values for single members'] : []),
    ...(secrets.length > 0 ? [`secrets in a file (${secrets.join(', ')})`] : []),
    ...(options.prune === true ? ['--prune'] : []),
    ...(options.try_on === undefined ? [] : ['--try-on']),
    ...(options.message === undefined ? [] : ['--message']),
  ];
  if (needs.length === 0) return;
  const message = `the node runs an older Grove, which does not know ${needs.join(', ')}: upgrade it, or leave that out. Nothing was published`;
  throw new CtlError(exitCodes.refused, 'invalid_request', message);
}
