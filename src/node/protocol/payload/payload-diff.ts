/**
 * Computes the differences between two payloads. The node uses them to emit events, to write the history, to
 * update which keys it trusts, and to update apps.
 */
import { diffLevels } from '../levels/diff-levels.ts';
import { usesLevels } from '../levels/places.ts';
import { secretsOf } from '../secrets/secrets.ts';
import type { HistoryChange, Member, Param, Payload, Secret } from '../types.ts';

export interface ParamSet extends Omit<Param, 'value'> {
  /** Null when the param is new. */
  readonly oldValue: string | null;
  readonly newValue: string;
}

export interface ParamUnset extends Omit<Param, 'value'> {
  readonly oldValue: string;
}

export interface PayloadDiff {
  readonly membersAdded: readonly Member[];
  readonly membersRemoved: readonly Member[];
  readonly membersRelabelled: readonly {
    readonly fp: string;
    readonly oldLabel: string;
    readonly newLabel: string;
  }[];
  /** New params and those whose value or kind changed. */
  readonly paramsSet: readonly ParamSet[];
  readonly paramsUnset: readonly ParamUnset[];
  /** The secrets that were given a new value. A secret that was only re-encrypted is not listed. */
  readonly secretsSet: readonly Secret[];
  readonly secretsUnset: readonly Secret[];
  /**
   * The changes to groups, to the values of groups and members, and to the trial. Absent if neither payload
   * has any of these.
   */
  readonly levels?: readonly HistoryChange[];
}

// g[impl payload.diff]
/**
 * Compares members by fingerprint and params by name. `previous` is null for a grove's first payload. Each
 * list of the result is in ascending order.
 */
export function diffPayloads(previous: Payload | null, next: Payload): PayloadDiff {
  // A payload that was drafted on this node, or received as a patch, reuses the previous payload's `members`
  // array if the members did not change. In that case, comparing the references saves comparing every member.
  const hasSameMembers = previous?.members === next.members;
  return {
    ...(hasSameMembers ? sameMembers : diffMembers(previous?.members ?? [], next.members)),
    ...diffParams(previous?.params ?? [], next.params),
    ...diffSecrets(previous, next),
    ...(usesLevels(next) || (previous !== null && usesLevels(previous))
      ? { levels: diffLevels(previous, next) }
      : {}),
  };
}

const sameMembers = { membersAdded: [], membersRemoved: [], membersRelabelled: [] };
const sameSecrets = { secretsSet: [], secretsUnset: [] };

function diffMembers(
  before: readonly Member[],
  after: readonly Member[],
): Pick<PayloadDiff, keyof typeof sameMembers> {
  const oldLabels = new Map(before.map(({ fp, label }) => [fp, label]));
  const staying = new Set(after.map(({ fp }) => fp));
  return {
    membersAdded: after.filter(({ fp }) => !oldLabels.has(fp)),
    membersRemoved: before.filter(({ fp }) => !staying.has(fp)),
    membersRelabelled: after.flatMap(({ fp, label }) => {
      const oldLabel = oldLabels.get(fp) ?? label;
      return oldLabel === label ? [] : [{ fp, oldLabel, newLabel: label }];
    }),
  };
}

export function diffParams(
  before: readonly Param[],
  after: readonly Param[],
): Pick<PayloadDiff, 'paramsSet' | 'paramsUnset'> {
  const unmatched = new Map<string, Param>();
  for (const param of before) unmatched.set(param.name, param);
  const paramsSet: ParamSet[] = [];
  for (const { name, kind, value } of after) {
    const old = unmatched.get(name);
    unmatched.delete(name);
    if (old?.kind !== kind || old.value !== value)
      paramsSet.push({ name, kind, oldValue: old?.value ?? null, newValue: value });
  }
  const paramsUnset: ParamUnset[] = [];
  for (const { name, kind, value } of unmatched.values()) paramsUnset.push({ name, kind, oldValue: value });
  return { paramsSet, paramsUnset };
}

function diffSecrets(previous: Payload | null, next: Payload): Pick<PayloadDiff, keyof typeof sameSecrets> {
  if (next.secrets.length === 0 && previous?.secrets.length === 0) return sameSecrets;
  const before = previous === null ? [] : secretsOf(previous);
  const after = secretsOf(next);
  return {
    secretsSet: after.filter(({ name, seq }) => !before.some((old) => old.name === name && old.seq === seq)),
    secretsUnset: before.filter(({ name }) => !after.some((secret) => secret.name === name)),
  };
}

/**
 * Returns the differences as a flat list. A renamed member appears as a removal and an addition, and a secret
 * appears without its values.
 */
export function listChanges(diff: PayloadDiff): HistoryChange[] {
  return [
    ...diff.membersAdded.map(({ fp, label }) => memberChange('member-added', fp, label)),
    ...diff.membersRelabelled.flatMap(({ fp, oldLabel, newLabel }) => [
      memberChange('member-removed', fp, oldLabel),
      memberChange('member-added', fp, newLabel),
    ]),
    ...diff.membersRemoved.map(({ fp, label }) => memberChange('member-removed', fp, label)),
    ...diff.paramsSet.map(({ name, kind, oldValue, newValue }) => {
      return { change: 'param-set' as const, name, kind, old_value: oldValue, new_value: newValue };
    }),
    ...diff.paramsUnset.map(({ name, kind, oldValue }) => {
      return { change: 'param-unset' as const, name, kind, old_value: oldValue, new_value: null };
    }),
    ...diff.secretsSet.map(({ name, kind }) => secretChange('param-set', name, kind)),
    ...diff.secretsUnset.map(({ name, kind }) => secretChange('param-unset', name, kind)),
    ...(diff.levels ?? []),
  ];
}

function secretChange(change: 'param-set' | 'param-unset', name: string, kind: Param['kind']): HistoryChange {
  return { change, name, kind, old_value: null, new_value: null };
}

function memberChange(
  change: 'member-added' | 'member-removed',
  fingerprint: string,
  label: string,
): HistoryChange {
  return { change, fingerprint, label };
}
