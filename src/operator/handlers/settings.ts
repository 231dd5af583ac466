/** `/grove/params…`, `/grove/groups…`, `/grove/values`, `/grove/revert` and `/grove/trial…`: the params on their three levels, and trials. */

import { withChangedFiles } from '../../deploy/releases/methods/changed-files.ts';
import { revertSettings } from '../../deploy/releases/methods/revert.ts';
import { rollBack } from '../../deploy/releases/methods/rollback.ts';
import { undoVersion } from '../../deploy/releases/methods/undo.ts';
import { applySettings, setParam, unsetParam } from '../../deploy/rollouts/methods/publish/apply.ts';
import {
  addToGroup,
  moveBetweenGroups,
  removeFromGroup,
} from '../../deploy/rollouts/methods/publish/groups.ts';
import { renameGroup } from '../../deploy/rollouts/methods/publish/rename-group.ts';
import { restartApp, resumeApp, retryApps } from '../../deploy/rollouts/methods/retry.ts';
import { readTrial, takeStep } from '../../deploy/trials/methods/steps.ts';
import { implement, type Method } from '../method.ts';
import { readGroups, readParams, readProgress, readValues } from '../settings/read.ts';

export const settingsMethods = [
  implement('/grove/params', ({ control }, request) => readParams(control, request)),
  implement('/grove/values', ({ control }, request) => readValues(control, request)),
  implement('/grove/groups', ({ control }) => readGroups(control)),
  implement('/grove/params/set', setParam),
  implement('/grove/params/unset', unsetParam),
  implement('/grove/params/apply', applySettings),
  implement('/grove/groups/add', addToGroup),
  implement('/grove/groups/remove', removeFromGroup),
  implement('/grove/groups/move', moveBetweenGroups),
  implement('/grove/groups/rename', renameGroup),
  implement('/grove/retry', retryApps),
  implement('/grove/restart', restartApp),
  implement('/grove/resume', resumeApp),
  implement('/grove/undo', undoVersion),
  implement('/grove/rollout/change', ({ control }, request) => readProgress(control, request)),
  implement('/grove/revert', revertSettings),
  implement('/grove/rollback', async (call, request) => {
    const done = await rollBack(call, request);
    if (!done.ok) return done;
    return {
      ok: true,
      value: { ...done.value, changes: done.value.changes.map((one) => withChangedFiles(call, one)) },
    };
  }),
  implement('/grove/trial', readTrial),
  ...(['promote', 'abort'] as const).map((step) =>
    implement(`/grove/trial/${step}`, (call, request) => takeStep(call, step, request)),
  ),
  implement('/grove/trial/widen', (call, request) => takeStep(call, 'widen', request)),
  implement('/grove/trial/resume', (call, request) => takeStep(call, 'resume', request)),
] satisfies Method[];
