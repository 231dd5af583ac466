/** The methods about params and groups as typed functions, for a program that runs a node inside itself. */

import type * as z from 'zod';
import { revertSettings } from '../../deploy/releases/methods/revert.ts';
import { applySettings, setParam, unsetParam } from '../../deploy/rollouts/methods/publish/apply.ts';
import { addToGroup, removeFromGroup } from '../../deploy/rollouts/methods/publish/groups.ts';
import { readTrial, takeStep } from '../../deploy/trials/methods/steps.ts';
import type { Caller } from '../../operator/change.ts';
import {
  contract,
  type MethodName,
  type ParamsOf,
  type RequestOf,
  type ResultOf,
} from '../../operator/contract/methods.ts';
import { ownWords } from '../../operator/schema-words.ts';
import { refuseShape } from '../../operator/schemas.ts';
import type { NodeControl } from '../../operator/served-node.ts';
import { readGroups, readOwnSecret, readParams, readValues } from '../../operator/settings/read.ts';
import { refuseField } from '../../protocol/index.ts';
import type { Refusal, RequestActor, Result } from '../../protocol/types.ts';

export type {
  GroupRequest,
  ParamsRequest,
  ResumeRequest,
  RevertRequest,
  SetRequest,
  SettingsRequest,
  TrialStepRequest,
  UnsetRequest,
  ValuesRequest,
} from '../../operator/params.ts';

type Answer<Name extends MethodName> = Result<ResultOf<Name>, Refusal>;

/**
 * Each function takes the parameters of its operator method and gives that method's answer. Members are named by label or
 * fingerprint. A refusal is `ok: false`, never an exception. `actor` stands in the history and the audit log.
 */
export interface GroveSettings {
  groups(): Answer<'/grove/groups'>;
  /** This node's values, or with `on` those of a member or a group. */
  params(request?: ParamsOf<'/grove/params'>): Answer<'/grove/params'>;
  /** The text of this node's value of a secret, which `params` leaves empty. No operator method gives it. */
  secret(name: string): Result<string, Refusal>;
  /** The values of all levels. */
  values(request?: ParamsOf<'/grove/values'>): Answer<'/grove/values'>;
  set(request: RequestOf<'/grove/params/set'>, actor: RequestActor): Promise<Answer<'/grove/params/set'>>;
  unset(
    request: RequestOf<'/grove/params/unset'>,
    actor: RequestActor,
  ): Promise<Answer<'/grove/params/unset'>>;
  /** Groups, values and secrets in one version. */
  apply(
    request: RequestOf<'/grove/params/apply'>,
    actor: RequestActor,
  ): Promise<Answer<'/grove/params/apply'>>;
  addToGroup(
    request: RequestOf<'/grove/groups/add'>,
    actor: RequestActor,
  ): Promise<Answer<'/grove/groups/add'>>;
  removeFromGroup(
    request: RequestOf<'/grove/groups/remove'>,
    actor: RequestActor,
  ): Promise<Answer<'/grove/groups/remove'>>;
  revert(request: RequestOf<'/grove/revert'>, actor: RequestActor): Promise<Answer<'/grove/revert'>>;
  /** The running trial, or else the last one that ended. */
  trial(): Promise<Answer<'/grove/trial'>>;
  promoteTrial(
    request: RequestOf<'/grove/trial/promote'>,
    actor: RequestActor,
  ): Promise<Answer<'/grove/trial/promote'>>;
  abortTrial(
    request: RequestOf<'/grove/trial/abort'>,
    actor: RequestActor,
  ): Promise<Answer<'/grove/trial/abort'>>;
  widenTrial(
    request: RequestOf<'/grove/trial/widen'>,
    actor: RequestActor,
  ): Promise<Answer<'/grove/trial/widen'>>;
  resumeTrial(
    request: RequestOf<'/grove/trial/resume'>,
    actor: RequestActor,
  ): Promise<Answer<'/grove/trial/resume'>>;
}

// i[impl settings.embedded]
/** `asAuthor` surrounds each change. */
export function settingsOf(
  control: NodeControl,
  asAuthor = <Value>(actor: RequestActor, run: (author: RequestActor) => Promise<Result<Value, Refusal>>) =>
    run(actor),
): GroveSettings {
  function reading<Name extends MethodName>(
    name: Name,
    read: (control: NodeControl, request: ParamsOf<Name>) => Answer<Name>,
  ) {
    const parse = parserOf(name);
    return (request: unknown = {}) => {
      const parsed = parse(request);
      return parsed.ok ? read(control, parsed.value) : parsed;
    };
  }

  function changing<Name extends MethodName>(
    name: Name,
    run: (call: Caller, request: ParamsOf<Name>) => Promise<Answer<Name>>,
  ) {
    const parse = parserOf(name);
    return async (request: unknown, actor: RequestActor) => {
      const parsed = parse(request);
      return parsed.ok ? asAuthor(actor, (author) => run({ control, actor: author }, parsed.value)) : parsed;
    };
  }

  return {
    groups: () => readGroups(control),
    params: reading('/grove/params', readParams),
    secret: (name) =>
      typeof name === 'string' ? readOwnSecret(control, name) : refuseField('name', 'must be text'),
    values: reading('/grove/values', readValues),
    set: changing('/grove/params/set', setParam),
    unset: changing('/grove/params/unset', unsetParam),
    apply: changing('/grove/params/apply', applySettings),
    addToGroup: changing('/grove/groups/add', addToGroup),
    removeFromGroup: changing('/grove/groups/remove', removeFromGroup),
    revert: changing('/grove/revert', revertSettings),
    trial: () => readTrial({ control }),
    promoteTrial: changing('/grove/trial/promote', (call, request) => takeStep(call, 'promote', request)),
    abortTrial: changing('/grove/trial/abort', (call, request) => takeStep(call, 'abort', request)),
    widenTrial: changing('/grove/trial/widen', (call, request) => takeStep(call, 'widen', request)),
    resumeTrial: changing('/grove/trial/resume', (call, request) => takeStep(call, 'resume', request)),
  };
}

/** The schema is built at the first request, because schemas take memory. */
function parserOf<Name extends MethodName>(
  name: Name,
): (request: unknown) => Result<ParamsOf<Name>, Refusal> {
  let built: z.ZodType | null = null;
  return (request) => {
    built ??= contract[name].params();
    const parsed = built.safeParse(request, { error: ownWords });
    return parsed.success
      ? { ok: true, value: parsed.data as ParamsOf<Name> }
      : refuseShape(parsed.error, 'the request');
  };
}
