/** The methods about settings as typed functions, for a program that runs a node inside itself. */
import type * as z from 'zod';
import type { Refusal, RequestActor, Verdict } from '../../protocol/types.ts';
import type { Caller } from '../change.ts';
import type { NodeControl } from '../control.ts';
import { ownWords } from '../schema-words.ts';
import { refuseShape } from '../schemas.ts';
import type { TrialStatus } from '../trial-control.ts';
import {
  applyParams,
  applySettings,
  type SetRequest,
  type SettingsRequest,
  setParam,
  setParams,
  type UnsetRequest,
  unsetParam,
  unsetParams,
} from './apply.ts';
import { addToGroup, type GroupRequest, groupParams, removeFromGroup } from './groups.ts';
import {
  type ParamsRequest,
  paramsParams,
  readGroups,
  readParams,
  readValues,
  type ValuesRequest,
  valuesParams,
} from './read.ts';
import { type RevertRequest, revertParams, revertSettings } from './revert.ts';
import {
  type ResumeRequest,
  readTrial,
  resumeParams,
  stepParams,
  type TrialStepRequest,
  takeStep,
} from './trial.ts';
import type { GroupStatus, LevelParam, ParamPublished, Published, Reverted, ValueStatus } from './types.ts';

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
};

type Answer<Value> = Verdict<Value, Refusal>;

/**
 * Each function takes the parameters of its operator method and gives that method's answer. Members are named by label or
 * fingerprint. A refusal is `ok: false`, never an exception. `actor` stands in the history and the audit log.
 */
export interface GroveSettings {
  /** `/grove/groups` */
  groups(): Answer<readonly GroupStatus[]>;
  /** `/grove/params`: this node's values, or with `on` those of a member or a group. */
  params(request?: ParamsRequest): Answer<readonly LevelParam[]>;
  /** `/grove/values`: the values of all levels. */
  values(request?: ValuesRequest): Answer<readonly ValueStatus[]>;
  /** `/grove/params/set` */
  set(request: SetRequest, actor: RequestActor): Promise<Answer<ParamPublished>>;
  /** `/grove/params/unset` */
  unset(request: UnsetRequest, actor: RequestActor): Promise<Answer<Published>>;
  /** `/grove/params/apply`: groups, values and secrets in one version. */
  apply(request: SettingsRequest, actor: RequestActor): Promise<Answer<Published>>;
  /** `/grove/groups/add` */
  addToGroup(request: GroupRequest, actor: RequestActor): Promise<Answer<Published>>;
  /** `/grove/groups/remove` */
  removeFromGroup(request: GroupRequest, actor: RequestActor): Promise<Answer<Published>>;
  /** `/grove/revert` */
  revert(request: RevertRequest, actor: RequestActor): Promise<Answer<Reverted>>;
  /** `/grove/trial`: the running trial, or else the last one that ended. */
  trial(): Promise<Answer<{ readonly trial: TrialStatus | null }>>;
  /** `/grove/trial/promote` */
  promoteTrial(request: TrialStepRequest, actor: RequestActor): Promise<Answer<Published>>;
  /** `/grove/trial/abort` */
  abortTrial(request: TrialStepRequest, actor: RequestActor): Promise<Answer<Published>>;
  /** `/grove/trial/resume` */
  resumeTrial(request: ResumeRequest, actor: RequestActor): Promise<Answer<Published>>;
}

// i[impl settings.embedded]
export function settingsOf(control: NodeControl): GroveSettings {
  function reading<Request, Value>(
    schema: () => z.ZodType<Request>,
    read: (control: NodeControl, request: Request) => Answer<Value>,
  ) {
    const parse = parserOf(schema);
    return (request: unknown = {}) => {
      const parsed = parse(request);
      return parsed.ok ? read(control, parsed.value) : parsed;
    };
  }

  function changing<Request, Value>(
    schema: () => z.ZodType<Request>,
    run: (call: Caller, request: Request) => Promise<Answer<Value>>,
  ) {
    const parse = parserOf(schema);
    return async (request: unknown, actor: RequestActor) => {
      const parsed = parse(request);
      return parsed.ok ? run({ control, actor }, parsed.value) : parsed;
    };
  }

  return {
    groups: () => readGroups(control),
    params: reading(paramsParams, readParams),
    values: reading(valuesParams, readValues),
    set: changing(setParams, setParam),
    unset: changing(unsetParams, unsetParam),
    apply: changing(applyParams, applySettings),
    addToGroup: changing(groupParams, addToGroup),
    removeFromGroup: changing(groupParams, removeFromGroup),
    revert: changing(revertParams, revertSettings),
    trial: () => readTrial({ control }),
    promoteTrial: changing(stepParams, (call, request) => takeStep(call, 'promote', request)),
    abortTrial: changing(stepParams, (call, request) => takeStep(call, 'abort', request)),
    resumeTrial: changing(resumeParams, (call, request) => takeStep(call, 'resume', request)),
  };
}

/** The schema is built at the first request, because schemas take memory. */
function parserOf<Request>(schema: () => z.ZodType<Request>): (request: unknown) => Answer<Request> {
  let built: z.ZodType<Request> | null = null;
  return (request) => {
    built ??= schema();
    const parsed = built.safeParse(request, { error: ownWords });
    return parsed.success ? { ok: true, value: parsed.data } : refuseShape(parsed.error, 'the request');
  };
}
