/** `/grove/params…`, `/grove/groups…`, `/grove/values`, `/grove/revert` and `/grove/trial…`: the settings on their three levels, and trials. */
import { asJson, defineMethod, type Method } from '../method.ts';
import { noParams } from '../schemas.ts';
import {
  applyParams,
  applySettings,
  setParam,
  setParams,
  unsetParam,
  unsetParams,
} from '../settings/apply.ts';
import { addToGroup, groupParams, removeFromGroup } from '../settings/groups.ts';
import { paramsParams, readGroups, readParams, readValues, valuesParams } from '../settings/read.ts';
import { revertParams, revertSettings } from '../settings/revert.ts';
import { readTrial, resumeParams, stepParams, takeStep } from '../settings/trial.ts';

export const settingsMethods: readonly Method[] = [
  defineMethod('/grove/params', paramsParams, ({ control }, request) => asJson(readParams(control, request))),
  defineMethod('/grove/values', valuesParams, ({ control }, request) => asJson(readValues(control, request))),
  defineMethod('/grove/groups', noParams, ({ control }) => asJson(readGroups(control))),
  defineMethod('/grove/params/set', setParams, (call, request) => setParam(call, request).then(asJson)),
  defineMethod('/grove/params/unset', unsetParams, (call, request) => unsetParam(call, request).then(asJson)),
  defineMethod('/grove/params/apply', applyParams, (call, request) =>
    applySettings(call, request).then(asJson),
  ),
  defineMethod('/grove/groups/add', groupParams, (call, request) => addToGroup(call, request).then(asJson)),
  defineMethod('/grove/groups/remove', groupParams, (call, request) =>
    removeFromGroup(call, request).then(asJson),
  ),
  defineMethod('/grove/revert', revertParams, (call, request) => revertSettings(call, request).then(asJson)),
  defineMethod('/grove/trial', noParams, (call) => readTrial(call).then(asJson)),
  ...(['promote', 'abort'] as const).map((step) =>
    defineMethod(`/grove/trial/${step}`, stepParams, (call, request) =>
      takeStep(call, step, request).then(asJson),
    ),
  ),
  defineMethod('/grove/trial/resume', resumeParams, (call, request) =>
    takeStep(call, 'resume', request).then(asJson),
  ),
];
