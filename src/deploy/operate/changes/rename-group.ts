/** Gives a group another name. Its members and values go with it in one version, and its tokens follow. */

import { Names, wantedVersion } from '../../../operator/index.ts';
import type { ParsedBy } from '../../../operator/method.ts';
import { describePlace, guarded, isSealed, placeOf, refuse, type Value } from '../../../protocol/index.ts';
import type { Payload, Refusal, Result, SettingsEdit } from '../../../protocol/types.ts';
import type { DeployCaller } from '../../method.ts';
import type { renameGroupParams } from '../contract/params.ts';
import type { Published } from '../contract/publish-results.ts';
import { publishSettings } from '../publish/publish.ts';
import { refuseTried } from './trial-steps.ts';

export async function renameGroup(
  call: DeployCaller,
  request: ParsedBy<typeof renameGroupParams>,
  isUndo = false,
): Promise<Result<Published, Refusal>> {
  const version = wantedVersion(call.node);
  if (!version.ok) return version;
  const current = version.value;
  const names = new Names(current);
  const group = names.group(request.group);
  if (!group.ok) return group;
  const taken = names.group(request.name);
  if (taken.ok) {
    const message = `there is a group ${taken.value} already: take another name, or use \`group move\``;
    return refuse('requirements_invalid', message, { group: taken.value });
  }
  const [from, to] = [group.value, names.spellGroup(request.name)];
  const tried = refuseTried(current, ({ on }) => on === from);
  if (tried !== null) return tried;
  const values = (current.values ?? []).filter(({ on }) => on === from);
  const secrets = values.filter(isSealed);
  const secretValues: string[] = [];
  for (const secret of secrets) {
    const text = call.node.system.openSecret(current, secret);
    if (text === null)
      return refuse(
        'requirements_invalid',
        `this node cannot open ${describePlace(current, secret)}: set it again on the leader first`,
      );
    secretValues.push(text);
  }
  const edit: SettingsEdit = {
    groups: [{ name: to, add: current.groups?.find(({ name }) => name === from)?.members ?? [], remove: [] }],
    dropGroups: [from],
    renames: { from, to, isUndo },
    unset: values.map(placeOf),
    set: values.flatMap((value) => (isSealed(value) ? [] : [{ ...value, on: to }])),
    secrets: secrets.map(({ name, kind }) => ({ name, kind, on: to })),
  };
  const objections = [refuseExposed(call, current, secrets)];
  // A member that joins the group while this change waits must not be left behind.
  const options = { ...request, expect_seq: request.expect_seq ?? current.seq };
  const published = await publishSettings(call, current, { edit, secretValues, objections }, options);
  if (published.ok && request.dry_run !== true) call.enrolment?.service.renameGroup(from, to);
  return published;
}

/** A secret is sealed for its place, so under the new name it counts as a new value, and `status` would stop warning of its former readers. */
function refuseExposed({ node }: DeployCaller, current: Payload, renamed: readonly Value[]) {
  const places = renamed.map((secret) => describePlace(current, secret));
  const status = node.status();
  const advice = status.is_member
    ? status.advice.find(({ secrets = [] }) => secrets.some((place) => places.includes(place)))
    : undefined;
  return advice === undefined ? null : guarded('exposed-secret', { advice: advice.message });
}
