/**
 * The grove that a params file describes, for a check without a node. Its members are those that the file
 * names. A stand-in takes the place of those that it cannot name: one for each group that tokens fill, and
 * one for the members of no group.
 */
import { assignedDefinition } from '../../deploy/apps/index.ts';
import type { AppDefinition } from '../../deploy/apps/rules/index.ts';
import {
  appValues,
  isFingerprint,
  isSecretKind,
  kindOfValue,
  nilUuid,
  plainValue,
  sha256Hex,
  utf8Bytes,
  withLevels,
} from '../../node/protocol/index.ts';
import type { Member, Payload, SealedValue, Value } from '../../node/protocol/types.ts';
import {
  type ExternalValue,
  type ParsedSettings,
  type PlannedRequest,
  planSettings,
  type SettingsPlan,
} from '../../settings/index.ts';
import { readSource } from '../apply/read-source.ts';
import type { CtlIo } from '../context.ts';

export interface FileGrove {
  readonly payload: Payload;
  readonly plan: SettingsPlan;
  /** The stand-in for the members of no group. */
  readonly others: Member;
  /** The stand-in of each group without a list of members. */
  readonly tokenGroups: ReadonlyMap<string, Member>;
  readonly standIns: ReadonlySet<string>;
  /** Null for a secret whose file or variable this machine lacks, as the job of a pull request does. */
  readonly openSecret: (secret: SealedValue) => string | null;
}

const absentSecret = sha256Hex(utf8Bytes('a secret that this machine lacks'));

export function memberCalled(label: string): Member {
  return { fp: isFingerprint(label) ? label : sha256Hex(utf8Bytes(label.toLowerCase())), label };
}

/** `definitions`: the values of the file that are definitions, which need no signature here. */
export function groveOfFile(
  io: CtlIo,
  path: string,
  parsed: ParsedSettings,
  definitions: ReadonlySet<string>,
  plain?: readonly string[],
): FileGrove {
  const { file } = parsed;
  const { groups = [], members = [] } = file;
  const listed = [
    ...groups.flatMap((group) => group.members ?? []),
    ...members,
    ...file.set.flatMap((param) => param.for ?? []),
  ];
  const others = memberCalled(listed.length + groups.length === 0 ? 'every member' : 'members of no group');
  const tokenGroups = new Map(
    groups.flatMap(({ name, members }) =>
      members === null ? [[name, memberCalled(`members of ${name}`)]] : [],
    ),
  );
  const standIns = [others, ...tokenGroups.values()];
  const all = [...listed.map(({ name }) => memberCalled(name)), ...standIns];
  const empty: Payload = {
    grove_id: nilUuid,
    seq: 1,
    created_at: '',
    leader_fp: others.fp,
    members: [...new Map(all.map((member) => [member.fp, member])).values()].sort((left, right) =>
      left.fp < right.fp ? -1 : 1,
    ),
    params: [],
    secrets: [],
  };
  const ofSecrets = new Set<ExternalValue>(
    [file, ...groups, ...members]
      .flatMap(({ set }) => set)
      .flatMap((param) =>
        'source' in param && param.kind !== null && isSecretKind(param.kind) ? [param.source] : [],
      ),
  );
  const plan = planSettings(parsed, empty, {
    prune: false,
    plain,
    unsigned: definitions,
    readSource: (source) => {
      const read = readSource(io, path, source);
      const isAbsent = ofSecrets.has(source) && (!read.ok || ('env' in source && read.value === ''));
      return isAbsent ? { ok: true, value: absentSecret } : read;
    },
  });
  const values = valuesOf(plan.request);
  const ofGrove = values.filter(({ on }) => on === undefined);
  const content = {
    ...empty,
    params: ofGrove.filter((value) => !('seq' in value)),
    secrets: ofGrove.filter((value) => 'seq' in value),
  };
  return {
    payload: withLevels(content, {
      groups: (plan.request.groups ?? []).map(({ name, members }) => ({
        name,
        members: [...members, ...(tokenGroups.has(name) ? [tokenGroups.get(name)?.fp ?? ''] : [])].sort(),
      })),
      values: values.filter(({ on }) => on !== undefined),
    }),
    plan,
    others,
    tokenGroups,
    standIns: new Set(standIns.map(({ fp }) => fp)),
    openSecret: ({ value }) => (value === absentSecret ? null : value),
  };
}

/** The payload is never stored or sent, so its secrets hold their plain text. */
function valuesOf({ set }: PlannedRequest): readonly Value[] {
  const fitting = set
    .map(({ name, value }) => [name, kindOfValue(value)] as const)
    .filter(([, kind]) => kind !== 'text');
  const kinds = new Map([
    ...fitting,
    ...set.flatMap(({ name, kind }) => (kind === undefined ? [] : [[name, kind] as const])),
  ]);
  return set.map(({ name, on, for: readers, ...given }) => {
    const kind = given.kind ?? kinds.get(name) ?? 'text';
    const value = { name, kind, value: plainValue(kind, given.value), ...(on !== undefined && { on }) };
    if (!isSecretKind(kind)) return value;
    return { ...value, seq: 1, ...(readers && { for: readers.map((fp) => ({ fp, key: '' })) }) };
  });
}

/** Each valid definition once, on whatever levels it is assigned. */
export function definitionsIn(payload: Payload): readonly AppDefinition[] {
  const files = [...new Set(appValues(payload).map(({ value }) => value))].map(assignedDefinition);
  return files.flatMap((file) => (file.ok ? [file.definition] : []));
}

/** The same grove with these members in one more group. */
export function withGroupJoined(payload: Payload, group: string, joining: readonly Member[]): Payload {
  const groups = payload.groups?.map(({ name, members }) => ({
    name,
    members: name === group ? [...new Set([...members, ...joining.map(({ fp }) => fp)])].sort() : members,
  }));
  return withLevels(payload, { ...payload, groups });
}
