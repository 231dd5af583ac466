/** The methods that publish params and groups. */

import * as z from 'zod';
import { fileRecordAt } from '../../../../actors/index.ts';
import { revokedNames } from '../../../node/operator/find-member.ts';
import { Names, nameSchema, result, wantedVersion } from '../../../node/operator/index.ts';
import { paramsMax, type Refused, type Result, refuse, withAllTried } from '../../../node/protocol/index.ts';
import {
  choicesProblem,
  emptyFileProblem,
  namesStrangers,
  parseSettingsFile,
  planSettings,
  refuseNotJoined,
  siteNotes,
  withoutSecretLooks,
} from '../../../settings/index.ts';
import { describeProblems, type FileProblem } from '../../../support/text/yaml/index.ts';
import { isWholeDefinition } from '../../apps/index.ts';
import { method } from '../../method.ts';
import { applySettings, setParam, unsetParam } from '../changes/apply.ts';
import { addToGroup, moveBetweenGroups, removeFromGroup, renameGroup } from '../changes/groups.ts';
import {
  applyParams,
  groupParams,
  moveParams,
  renameGroupParams,
  setParams,
  settingsOptions,
  unsetParams,
} from '../contract/params.ts';
import type { FileApplied, ParamPublished, Published } from '../contract/publish-results.ts';
import { notingAnswer } from '../fleet/noted-answers.ts';

export const publishMethods = {
  /** Sets a value or a secret. */
  '/grove/params/set': method({
    role: 'publish',
    params: setParams,
    result: result<ParamPublished>(),
    run: notingAnswer('/grove/params/set', setParam),
  }),
  /** Removes a value. */
  '/grove/params/unset': method({
    role: 'publish',
    params: unsetParams,
    result: result<Published>(),
    run: unsetParam,
  }),
  /** Changes groups, values and secrets in one version. Changing groups may need `admin`. */
  '/grove/params/apply': method({
    role: 'publish',
    dryRunRole: 'read',
    params: applyParams,
    result: result<Published>(),
    run: notingAnswer('/grove/params/apply', applySettings),
  }),
  /** Applies the text of a params file. Changing groups may need `admin`. */
  '/grove/apply-file': method({
    role: 'publish',
    params: () =>
      z.strictObject({
        text: z.string(),
        flatten: z.boolean().optional(),
        prune: z.boolean().default(false),
        on: nameSchema.optional(),
        secret: z.array(nameSchema).max(paramsMax).optional(),
        plain: z.array(nameSchema).max(paramsMax).optional(),
        ...settingsOptions,
      }),
    result: result<FileApplied>(),
    run: async (call, params) => {
      const { text, flatten, prune, secret, plain, on, expect_seq, ...options } = params;
      const problem = 'is the definition of an app: run `seedling-ctl apps deploy FILE --on GROUP`';
      if (isWholeDefinition(text))
        return refuseFile('invalid_request', [{ line: 1, field: 'file', problem }]);
      const version = wantedVersion(call.node);
      const parsed = parseSettingsFile(text, { flatten, payload: version.ok ? version.value : undefined });
      if (parsed.problems.length > 0)
        return refuseFile('invalid_request', [...parsed.problems, ...parsed.warnings]);
      const misnamed = choicesProblem(parsed.file, { secret, plain, on });
      if (misnamed !== null) return refuse('invalid_request', misnamed);
      if (!version.ok) return version;
      const level = new Names(version.value).level(on);
      if (!level.ok) return level;
      const revoked = namesStrangers(parsed, version.value) ? await revokedNames(call.node) : [];
      const heading = withAllTried(version.value);
      const plan = planSettings(parsed, heading, {
        ...level.value,
        revoked,
        fileGroups: fileRecordAt(call.node.store, version.value),
        listsNotJoined: true,
        prune,
        flatten,
        secret,
        plain,
        readSource: refuseSource,
      });
      if (plan.unreadable.length > 0) return refuseFile('invalid_request', plan.unreadable);
      if (plan.problems.length > 0) return refuseFile('requirements_invalid', plan.problems);
      const absent = refuseNotJoined(plan, options, null)?.reason;
      if (absent !== undefined)
        return refuse(absent.code, absent.message, { ...absent.details, field: 'text' });
      if (plan.prunesAll) return refuse('invalid_request', `the file ${emptyFileProblem}`, { field: 'text' });
      const outcome = await notingAnswer('/grove/apply-file', applySettings)(call, {
        ...plan.request,
        ...options,
        expect_seq: expect_seq ?? plan.request.expect_seq,
      });
      if (!outcome.ok) return outcome;
      const { changes } = outcome.value;
      const doubts = plan.warnings.map((doubt) => describeProblems([doubt], null));
      const notes = [...(outcome.value.notes ?? []), ...siteNotes(plan)];
      const value = {
        ...outcome.value,
        changes: withoutSecretLooks(changes, plan.secrets),
        renamed: plan.renamed,
        ...(plan.notJoined.length > 0 && { not_joined: plan.notJoined }),
        ...(notes.length > 0 && { notes }),
        ...(plan.sealed.length === 0 ? {} : { sealed: plan.sealed }),
        warnings: [...doubts, ...(outcome.value.empty_required ?? [])],
      };
      return { ok: true, value: value };
    },
  }),
  /** Adds members to a group, and makes the group if it is missing. */
  '/grove/groups/add': method({
    role: 'admin',
    params: groupParams,
    result: result<Published>(),
    run: addToGroup,
  }),
  /** Moves members from one group to another. */
  '/grove/groups/move': method({
    role: 'admin',
    params: moveParams,
    result: result<Published>(),
    run: moveBetweenGroups,
  }),
  /** Gives a group another name, also in its tokens. */
  '/grove/groups/rename': method({
    role: 'admin',
    params: renameGroupParams,
    result: result<Published>(),
    run: renameGroup,
  }),
  /** Removes members from a group, or without `members` the group itself. */
  '/grove/groups/remove': method({
    role: 'admin',
    params: groupParams,
    result: result<Published>(),
    run: removeFromGroup,
  }),
};

/** A key that may only publish must not get at the files and variables of the node's machine. */
function refuseSource(): Result<string, string> {
  return {
    ok: false,
    reason: 'names a file or a variable, which only the command line reads: run `seedling-ctl apply`',
  };
}

function refuseFile(
  code: 'invalid_request' | 'requirements_invalid',
  problems: readonly FileProblem[],
): Refused {
  const listed = problems.map((problem) => ({ ...problem }));
  return refuse(code, describeProblems(problems, null), { field: 'text', problems: listed });
}
