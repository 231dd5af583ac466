/** The methods about params and groups as typed functions, for a program that runs a node inside itself. */

import type * as z from 'zod';
import type { DeployCaller, DeployNode } from '../../deploy/method.ts';
import { revertSettings } from '../../deploy/releases/methods/revert.ts';
import { applySettings, setParam, unsetParam } from '../../deploy/rollouts/methods/publish/apply.ts';
import { addToGroup, removeFromGroup } from '../../deploy/rollouts/methods/publish/groups.ts';
import { readTrial, takeStep } from '../../deploy/trials/methods/steps.ts';
import { parseParams, readGroups, readOwnSecret, readValues } from '../../operator/index.ts';
import type { Entry } from '../../operator/method.ts';
import { refuseField } from '../../protocol/index.ts';
import type { Refusal, RequestActor, Result } from '../../protocol/types.ts';
import type { MethodName, ParamsOf, RequestOf, ResultOf } from '../methods/index.ts';
import { methods } from '../methods/index.ts';
import { readParams } from '../methods/lists.ts';
import { asAuthor } from './checked-control.ts';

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
export function settingsOf(node: DeployNode): GroveSettings {
  const reading =
    <Schema extends z.ZodType, Value>(
      entry: Entry<Schema>,
      read: (node: DeployNode, request: z.output<Schema>) => Result<Value, Refusal>,
    ) =>
    (request: unknown = {}) => {
      const parsed = parseParams(entry, request, 'the request');
      return parsed.ok ? read(node, parsed.value) : parsed;
    };
  const changing =
    <Schema extends z.ZodType, Value>(
      entry: Entry<Schema>,
      run: (call: DeployCaller, request: z.output<Schema>) => Promise<Result<Value, Refusal>>,
    ) =>
    async (request: unknown, actor: RequestActor) => {
      const parsed = parseParams(entry, request, 'the request');
      return parsed.ok ? asAuthor(actor, (author) => run({ node, actor: author }, parsed.value)) : parsed;
    };

  return {
    groups: () => readGroups(node),
    params: reading(methods['/grove/params'], readParams),
    secret: (name) =>
      typeof name === 'string' ? readOwnSecret(node, name) : refuseField('name', 'must be text'),
    values: reading(methods['/grove/values'], readValues),
    set: changing(methods['/grove/params/set'], setParam),
    unset: changing(methods['/grove/params/unset'], unsetParam),
    apply: changing(methods['/grove/params/apply'], applySettings),
    addToGroup: changing(methods['/grove/groups/add'], addToGroup),
    removeFromGroup: changing(methods['/grove/groups/remove'], removeFromGroup),
    revert: changing(methods['/grove/revert'], revertSettings),
    trial: () => readTrial({ node }),
    promoteTrial: changing(methods['/grove/trial/promote'], (call, request) =>
      takeStep(call, 'promote', request),
    ),
    abortTrial: changing(methods['/grove/trial/abort'], (call, request) => takeStep(call, 'abort', request)),
    widenTrial: changing(methods['/grove/trial/widen'], (call, request) => takeStep(call, 'widen', request)),
    resumeTrial: changing(methods['/grove/trial/resume'], (call, request) =>
      takeStep(call, 'resume', request),
    ),
  };
}
