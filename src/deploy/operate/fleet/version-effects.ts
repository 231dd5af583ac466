/**
 * What each stored version did to single members.
 *
 * One answer asks this for thousands of members, and their payload is slow to read. So the stored scope of a
 * version rules out what it can, and only then is the payload compared with the one before. A comparison is
 * small, and is kept for later answers.
 */

import { previousSeqs, storedPayload } from '../../../../actors/payloads/stored-history.ts';
import {
  allValues,
  changedNames,
  differenceOf,
  diffPayloads,
  groupedBy,
  groupsOf,
  isSealed,
  likenessIn,
  mayConcern,
  memoized,
  placeOf,
  scopeOf,
  secretNames,
  withParamsOnly,
} from '../../../node/protocol/index.ts';
import type { Group, Payload, Place, Value } from '../../../node/protocol/types.ts';
import type { DeployStore, StoredScope } from '../../ports.ts';
import { type FailedInForce, failedValuesNote } from '../../releases/actors/failed-values.ts';
import { type EffectOf, suspectsMax, type VersionEffect } from '../../rules.ts';

type Head = StoredScope['previous'];

interface Comparison {
  readonly added: readonly string[];
  readonly canBeUndone: boolean;
  readonly places: readonly Place[];
  /** The groups among these places, before and after. */
  readonly groups: readonly Group[];
  readonly rotated: readonly string[];
  readonly unsetSecrets: readonly string[];
  /** The params that changed for the largest cohort, whose members are not listed. */
  readonly usual: readonly string[];
  /** The params that changed for each of the other members, by fingerprint. */
  readonly exceptions: ReadonlyMap<string, readonly string[]>;
}

/** By the signatures of both versions, because a fork or a restore gives a number to another payload. */
const keptComparisons = memoized((_store: DeployStore) => new Map<string, Comparison>());
const keptMax = 2 * suspectsMax;

// g[impl store.scopes]
/**
 * A reader for one answer: it asks the store about each number only once, however many members are judged.
 */
export function effectReader(store: DeployStore): EffectOf {
  const effects = new Map<number, VersionEffect | null>();
  const kept = keptComparisons(store);
  let lastRead: Payload | null = null;
  let noted: readonly FailedInForce[] | undefined;

  function failedValues() {
    noted ??= store.note(failedValuesNote);
    return noted;
  }

  function effectAt(seq: number): VersionEffect | null {
    const newestUpTo = (last: number) => store.historyHeads({ limit: 1, beforeSeq: last + 1 })[0];
    const head = newestUpTo(seq);
    if (head?.seq !== seq) return null;
    const scope = store.scopeAt(seq, head.signature);
    const previous = scope?.previous ?? newestUpTo(seq - 1);
    if (previous === undefined) return null;
    const added = (scope ?? comparisonOf(previous, head))?.added;
    if (added === undefined) return null;
    return {
      added: new Set(added),
      canBeUndone: () => comparisonOf(previous, head)?.canBeUndone ?? false,
      replacesFailed: (names) =>
        failedValues().some(({ name, replacedSeq }) => replacedSeq === seq && names.includes(name)),
      levelsOf: (names, fp) => {
        const isMeant = ({ name }: Place) => names.includes(name);
        const comparison = scope?.places.some(isMeant) === false ? null : comparisonOf(previous, head);
        if (comparison === null) return [];
        const levels = comparison.places.filter(isMeant).map(({ on = '' }) => on);
        const own = fp === undefined ? levels : ['', fp, ...groupsOf(comparison, fp)];
        return levels.filter((level) => own.includes(level));
      },
      rotated: () => comparisonOf(previous, head)?.rotated ?? [],
      unsetSecrets: () => comparisonOf(previous, head)?.unsetSecrets ?? [],
      changedFor: (fp, among) => {
        if (scope !== null && !mayConcern(scope, fp, among)) return [];
        const comparison = comparisonOf(previous, head);
        const changed = comparison?.exceptions.get(fp) ?? comparison?.usual ?? [];
        return among === undefined ? changed : changed.filter((name) => among.includes(name));
      },
    };
  }

  /** Null when a payload is missing. */
  function comparisonOf(previous: Head, head: Head): Comparison | null {
    const key = `${head.signature} ${previous.signature}`;
    const known = kept.get(key);
    if (known !== undefined) return known;
    // A search goes down the history, so the earlier payload of one comparison is the later one of the next.
    const after = lastRead?.seq === head.seq ? lastRead : storedPayload(store, head.seq);
    lastRead = storedPayload(store, previous.seq);
    if (lastRead === null || after === null) return null;
    const comparison = compare(lastRead, after);
    const [oldest] = kept.keys();
    if (kept.size >= keptMax && oldest !== undefined) kept.delete(oldest);
    kept.set(key, comparison);
    return comparison;
  }

  return Object.assign((seq: number) => effects.getOrInsertComputed(seq, effectAt), {
    previousSeq: previousSeqs(store),
  });
}

function compare(before: Payload, after: Payload): Comparison {
  const diff = diffPayloads(before, after);
  const { places, moved, added } = scopeOf(before, after, diff);
  // Keep only the touched params, so that members that differ in other params are alike.
  const values =
    moved.length > 0 ? [before, after].flatMap((one) => [...(one.values ?? []), ...one.secrets]) : [];
  const names = new Set([...places, ...values].map(({ name }) => name));
  const [largest, ...others] = cohortsOf(withParamsOnly(before, names), withParamsOnly(after, names));
  const [canary] = before.trial?.members ?? [];
  const isAbort =
    after.trial === undefined && canary !== undefined && changedNames(before, after, canary).length > 0;
  const { set, unset } = differenceOf(allValues(before), allValues(after));
  const levels = new Set([...set, ...unset].map(({ on }) => on));
  const keepsMembers = added.length + diff.membersRemoved.length === 0;
  return {
    added,
    canBeUndone: keepsMembers && !isAbort && before.seq === after.seq - 1,
    places: [...set, ...unset].map(placeOf),
    groups: [before, after].flatMap(({ groups = [] }) => groups.filter(({ name }) => levels.has(name))),
    rotated: rotatedIn(before, set),
    unsetSecrets: unset.map(({ name }) => name).filter((name) => secretNames(before).has(name)),
    usual: largest?.changed ?? [],
    exceptions: new Map(others.flatMap(({ members, changed }) => members.map((fp) => [fp, changed]))),
  };
}

/** A certificate that has changed together with a secret cannot go back without its key. */
function rotatedIn(before: Payload, set: readonly Value[]): readonly string[] {
  const secrets = set.filter((value) => isSealed(value) && secretNames(before).has(value.name));
  const certificates = set.filter(({ value }) => value.includes('-----BEGIN CERTIFICATE-----'));
  return secrets.length === 0 ? [] : [...new Set([...secrets, ...certificates].map(({ name }) => name))];
}

/** A cohort has the members for which the same params changed. The largest comes first. */
function cohortsOf(before: Payload, after: Payload) {
  const [likenessBefore, likenessAfter] = [likenessIn(before), likenessIn(after)];
  const fingerprints = after.members.map(({ fp }) => fp);
  // Members that are alike have equal values, so the first one stands for all.
  const alike = groupedBy(fingerprints, (fp) => `${likenessBefore(fp)} ${likenessAfter(fp)}`);
  const compared = [...alike.values()].map((members) => ({
    members,
    changed: changedNames(before, after, members[0] ?? ''),
  }));
  return [...groupedBy(compared, ({ changed }) => JSON.stringify(changed)).values()]
    .map((same) => ({ members: same.flatMap(({ members }) => members), changed: same[0]?.changed ?? [] }))
    .sort((left, right) => right.members.length - left.members.length);
}
