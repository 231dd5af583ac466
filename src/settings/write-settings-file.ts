/**
 * Writes the params and groups of a version as a file. Reading it gives exactly the same groups, kinds and
 * values.
 */
import { Document, Scalar, visit } from 'yaml';
import {
  allValues,
  groupedBy,
  isFingerprint,
  isSealed,
  type ListRecord,
  readRecord,
} from '../node/protocol/index.ts';
import type { Payload, Value } from '../node/protocol/types.ts';
import { nameFinder } from '../support/text/index.ts';

type PlainParam = Pick<Value, 'name' | 'kind' | 'value'>;

interface Levels {
  readonly groups: readonly {
    readonly name: string;
    readonly members?: readonly string[];
    readonly set: readonly PlainParam[];
  }[];
  readonly members: readonly { readonly name: string; readonly set: readonly PlainParam[] }[];
}

/**
 * Fields of all records that are written as maps. With more, the file could have more entries than `apply`
 * reads.
 */
const recordEntriesMax = 8_000;

/**
 * The file as YAML, and as JSON. Both leave out the secrets, and the change that is on trial.
 * The groups in `filledByTokens` get no list of members, which the next enrolment would outdate.
 */
export function exportSettings(payload: Payload, filledByTokens: readonly string[] = []) {
  const unlisted = new Set(filledByTokens.map((name) => name.toLowerCase()));
  const plain = allValues(payload).filter((value) => !isSealed(value));
  const byLevel = groupedBy(plain, ({ on }) => on);
  const nameOf = memberNames(payload);
  const groups = (payload.groups ?? []).map(({ name, members }) => ({
    name,
    ...(!unlisted.has(name.toLowerCase()) && { members: members.map(nameOf).sort(compareLabels) }),
    set: byLevel.get(name) ?? [],
  }));
  const members = [...byLevel]
    .flatMap(([on, set]) => (on !== undefined && isFingerprint(on) ? [{ name: nameOf(on), set }] : []))
    .sort((left, right) => compareLabels(left.name, right.name));
  const params = byLevel.get(undefined) ?? [];
  return { text: writeSettingsFile(params, { groups, members }), json: asJson(params, { groups, members }) };
}

/** A file that sets these params of the grove with their kinds, and has these groups and members. */
export function writeSettingsFile(
  params: readonly PlainParam[],
  { groups, members }: Levels = { groups: [], members: [] },
): string {
  const lists = recordLists([params, ...[...groups, ...members].map(({ set }) => set)].flat());
  const setOf = (set: readonly PlainParam[]) =>
    new Map(
      set.map((param) => [
        param.name,
        { kind: param.kind, value: lists.get(param) ?? valueScalar(param.value) },
      ]),
    );
  const groupEntries = groups.map(({ name, members: labels, set }) => {
    const fields = { members: labels?.map(labelScalar), set: set.length === 0 ? undefined : setOf(set) };
    return [labelScalar(name), fields] as const;
  });
  const memberEntries = members.map(({ name, set }) => [labelScalar(name), { set: setOf(set) }] as const);
  const document = new Document({
    set: setOf(params),
    groups: groups.length === 0 ? undefined : new Map(groupEntries),
    members: members.length === 0 ? undefined : new Map(memberEntries),
  });
  visit(document, {
    Scalar: (_key, scalar) => {
      // The texts of records have no style yet.
      if (scalar.type === undefined && typeof scalar.value === 'string' && !/^\w[\w./-]*$/.test(scalar.value))
        scalar.type = Scalar.QUOTE_DOUBLE;
    },
  });
  // In quotes over several lines the library loses blanks between two line ends.
  return document.toString({ lineWidth: 0, doubleQuotedMinMultiLineLength: Number.MAX_SAFE_INTEGER });
}

/**
 * The values that `apply` makes of lists of maps. A value in another layout stays text, or applying the file
 * would change it.
 */
function recordLists(params: readonly PlainParam[]): ReadonlyMap<PlainParam, readonly ListRecord[]> {
  const lists = new Map<PlainParam, readonly ListRecord[]>();
  let entries = 0;
  for (const param of params.filter(({ kind, value }) => kind === 'multiline' && value.startsWith('{'))) {
    const records = param.value
      .split('\n')
      .map(readRecord)
      .filter((record) => record !== null);
    if (records.map((record) => JSON.stringify(record)).join('\n') !== param.value) continue;
    entries += param.value.split(/[{[,]/).length;
    if (entries <= recordEntriesMax) lists.set(param, records);
  }
  return lists;
}

function asJson(params: readonly PlainParam[], { groups, members }: Levels) {
  const setOf = (set: readonly PlainParam[]) =>
    Object.fromEntries(set.map(({ name, kind, value }) => [name, { kind, value }]));
  const byName = (levels: Levels['members']) =>
    Object.fromEntries(levels.map(({ name, set, ...rest }) => [name, { ...rest, set: setOf(set) }]));
  return {
    set: setOf(params),
    ...(groups.length === 0 ? {} : { groups: byName(groups) }),
    ...(members.length === 0 ? {} : { members: byName(members) }),
  };
}

/** A member's label, or its fingerprint where the label could also mean another member. */
function memberNames({ members }: Payload): (fingerprint: string) => string {
  const labels = new Map(members.map(({ fp, label }) => [fp, label]));
  const find = nameFinder(members.map(({ fp, label }) => ({ fingerprint: fp, label })));
  return (fingerprint) => {
    const label = labels.get(fingerprint) ?? fingerprint;
    const found = find(label);
    return found.ok && found.value.fingerprint === fingerprint && label.trim() !== '' ? label : fingerprint;
  };
}

/**
 * `clinic-2` comes before `clinic-10`. No collator: its order depends on the version of Node, and a file in
 * git must not.
 */
function compareLabels(left: string, right: string): number {
  const padded = (label: string) =>
    `${label.replace(/\d+/g, (digits) => digits.padStart(20, '0'))}\0${label}`;
  return padded(left) < padded(right) ? -1 : 1;
}

function labelScalar(label: string): Scalar<string> {
  const scalar = new Scalar(label);
  if (!/^[A-Za-z][\w.-]*$/.test(label)) scalar.type = Scalar.QUOTE_DOUBLE;
  return scalar;
}

/**
 * Several plain lines are easiest to edit in a block, which cannot hold blanks at the end of a line and odd
 * characters.
 */
function valueScalar(value: string): Scalar<string> {
  const scalar = new Scalar(value);
  const isPlain = /^\S.*\n/.test(value) && !/[^\S\n]\n|[^\S\n]$|\n\n$|[^\P{C}\n]|[\u2028\u2029]/u.test(value);
  scalar.type = isPlain ? Scalar.BLOCK_LITERAL : Scalar.QUOTE_DOUBLE;
  return scalar;
}
