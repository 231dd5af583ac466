/** The methods about params and groups as typed functions, for a program that runs a node inside itself. */

import type * as z from 'zod';
import type { DeployCaller, DeployNode } from '../../deploy/method.ts';
import { parseParams, readOwnSecret } from '../../operator/index.ts';
import type { Entry } from '../../operator/method.ts';
import { refuseField } from '../../protocol/index.ts';
import type { Refusal, RequestActor, Result } from '../../protocol/types.ts';
import { type MethodName, methods, type ParamsOf, type RequestOf, type ResultOf } from '../methods/index.ts';
import { asAuthor } from './checked-control.ts';

type Answer<Name extends MethodName> = Result<ResultOf<Name>, Refusal>;
type Changing<Name extends MethodName> = (
  request: RequestOf<Name>,
  actor: RequestActor,
) => Promise<Answer<Name>>;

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
  set: Changing<'/grove/params/set'>;
  unset: Changing<'/grove/params/unset'>;
  /** Groups, values and secrets in one version. */
  apply: Changing<'/grove/params/apply'>;
  addToGroup: Changing<'/grove/groups/add'>;
  removeFromGroup: Changing<'/grove/groups/remove'>;
  revert: Changing<'/grove/revert'>;
  /** The running trial, or else the last one that ended. */
  trial(): Promise<Answer<'/grove/trial'>>;
  promoteTrial: Changing<'/grove/trial/promote'>;
  abortTrial: Changing<'/grove/trial/abort'>;
  widenTrial: Changing<'/grove/trial/widen'>;
  resumeTrial: Changing<'/grove/trial/resume'>;
}

/** An entry whose handler needs no more than `Call`. */
type Callable<Call, Schema extends z.ZodType, Value> = Entry<Schema, Value> & {
  readonly run: (
    call: Call,
    request: z.output<Schema>,
  ) => Result<Value, Refusal> | Promise<Result<Value, Refusal>>;
};

// i[impl settings.embedded]
export function settingsOf(node: DeployNode): GroveSettings {
  const reading =
    <Schema extends z.ZodType, Value>(entry: Callable<Pick<DeployCaller, 'node'>, Schema, Value>) =>
    (request: unknown = {}) => {
      const parsed = parseParams(entry, request, 'the request');
      // The handlers of these lists await nothing, which the type of an entry does not say.
      return parsed.ok ? (entry.run({ node }, parsed.value) as Result<Value, Refusal>) : parsed;
    };
  const changing =
    <Schema extends z.ZodType, Value>(entry: Callable<DeployCaller, Schema, Value>) =>
    async (request: unknown, actor: RequestActor) => {
      const parsed = parseParams(entry, request, 'the request');
      if (!parsed.ok) return parsed;
      return asAuthor(actor, async (author) => entry.run({ node, actor: author }, parsed.value));
    };

  return {
    groups: () => reading(methods['/grove/groups'])(),
    params: reading(methods['/grove/params']),
    secret: (name) =>
      typeof name === 'string' ? readOwnSecret(node, name) : refuseField('name', 'must be text'),
    values: reading(methods['/grove/values']),
    set: changing(methods['/grove/params/set']),
    unset: changing(methods['/grove/params/unset']),
    apply: changing(methods['/grove/params/apply']),
    addToGroup: changing(methods['/grove/groups/add']),
    removeFromGroup: changing(methods['/grove/groups/remove']),
    revert: changing(methods['/grove/revert']),
    trial: async () => methods['/grove/trial'].run({ node }, {}),
    promoteTrial: changing(methods['/grove/trial/promote']),
    abortTrial: changing(methods['/grove/trial/abort']),
    widenTrial: changing(methods['/grove/trial/widen']),
    resumeTrial: changing(methods['/grove/trial/resume']),
  };
}
