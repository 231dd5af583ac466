/**
 * On the leader: the releases that have failed and run nowhere, for the guard `failed-value`.
 *
 * Reports blame a definition only while the grove assigns it. So the leader judges a definition in the
 * transaction of the version that replaces it, and keeps the result in its notes. The list decides nothing on
 * a member.
 */

import { declareNote, type NoteChanges } from '../../../node/ports/index.ts';
import {
  appOfParam,
  appValues,
  byPlace,
  definitionIn,
  groupedBy,
  shortDigest,
} from '../../../node/protocol/index.ts';
import type { Payload, Value } from '../../../node/protocol/types.ts';
import { type ReportSources, witnessesOf } from './release-witnesses.ts';

/**
 * On the leader: the digests of the definitions that had failed when a version replaced them, oldest first.
 */
export const failedReleasesNote = declareNote<readonly string[]>('failedReleases', []);

/** More than the history has versions. */
const failedMax = 256;

/**
 * The notes that change in the transaction of `after`. A new value can hide those on other levels, so all
 * definitions of its app are judged.
 */
export function releaseNotesAfter(
  sources: ReportSources,
  before: Payload | null,
  after: Payload,
): NoteChanges {
  if (before === null) return {};
  // A tried value has the place of the value that it would replace, and comes later in the list.
  const [was, is] = [byPlace(appValues(before)), byPlace(appValues(after))];
  const changed = new Set(
    [...was, ...is].flatMap(([key, { name }]) => (was.get(key)?.value === is.get(key)?.value ? [] : name)),
  );
  const judged = appValues(before).filter(({ name }) => changed.has(name));
  return judged.length === 0 ? {} : failedReleasesNote.of(failedReleases(sources, before, judged));
}

/**
 * The noted digests, oldest first, corrected by what the reports say now about these definitions of
 * `current`.
 */
export function failedReleases(
  sources: ReportSources,
  current: Payload,
  judged: readonly Value[],
): readonly string[] {
  const failed = new Set(sources.store.note(failedReleasesNote));
  for (const [name, values] of groupedBy(judged, (one) => one.name)) {
    const witnesses = [...witnessesOf(sources, current, appOfParam(name) ?? name).values()];
    const running = new Set(witnesses.map((one) => one.runs));
    const blamed = new Set(witnesses.map((one) => one.failedWith));
    for (const digest of values.flatMap(({ value }) => definitionIn(current, value)?.digest ?? [])) {
      if (running.has(shortDigest(digest))) failed.delete(digest);
      else if (blamed.has(shortDigest(digest))) failed.add(digest);
    }
  }
  return [...failed].slice(-failedMax);
}
