/**
 * The history as operators get it: with who asked for each version, with the releases of apps, and narrowed
 * to one param.
 */

import * as z from 'zod';
import { type HistoryEntry, historyEntriesMax, historyOf } from '../../../node/operator/index.ts';
import type { ParsedBy } from '../../../node/operator/method.ts';
import { countSchema, paramNameSchema, seqSchema } from '../../../node/operator/schemas.ts';
import { whoAsked } from '../../../node/operator/who-asked.ts';
import { appOfParam, comparedValue, readSignedApp } from '../../../node/protocol/index.ts';
import type { HistoryChange, Refusal, Result } from '../../../node/protocol/types.ts';
import type { DeployCaller, DeployNode } from '../../method.ts';
import { appChangesAt } from '../../releases/actors/app-changes-at.ts';
import { fileChangeLines, fileChanges, type ObjectRef, pinsIn, readManifest } from '../../rules.ts';
import type { Release } from '../contract/fleet-results.ts';
import type { ListedChange, ListedVersion } from '../contract/release-results.ts';
import { answeredAt } from './noted-answers.ts';
import { releasesOf } from './releases.ts';

export const historyParams = () =>
  z.strictObject({
    limit: countSchema(1, historyEntriesMax).optional(),
    before_seq: seqSchema.optional(),
    name: paramNameSchema.optional(),
  });

export async function listHistory(
  node: DeployNode,
  { limit, before_seq, name }: ParsedBy<typeof historyParams>,
): Promise<Result<readonly ListedVersion[], Refusal>> {
  const history = await historyOf(node, {
    limit,
    beforeSeq: before_seq,
    ...(name !== undefined && {
      counts: ({ changes }) => changes.some((one) => 'name' in one && one.name === name),
      skips: (seq) => appChangesAt(node.store, seq)?.places.every((one) => one.name !== name) ?? false,
    }),
  });
  if (!history.ok) return history;
  const entries = name === undefined ? history.value : historyOfParam(history.value, name);
  const releases = new Map<string, Release>();
  for (const app of new Set(entries.flatMap(({ changes }) => changes.flatMap((one) => appOf(one) ?? []))))
    for (const release of await releasesOf(node, app)) releases.set(release.digest, release);
  const listed = entries.map((entry) => ({
    ...entry,
    ...whoAsked(entry.actor),
    ...(limit === 1 && before_seq === entry.seq + 1 && answeredAt(node, entry.seq)),
    changes: entry.changes.map((change) => withReleases(change, releases)),
  }));
  return { ok: true, value: listed };
}

/** The versions that change the param on any level, each with only these changes and the steps of trials. */
function historyOfParam(entries: readonly HistoryEntry[], name: string): readonly HistoryEntry[] {
  return entries.flatMap((entry) => {
    const changes = entry.changes.filter((change) =>
      'name' in change ? change.name === name : 'trial' in change,
    );
    return changes.some((change) => 'name' in change) ? [{ ...entry, changes }] : [];
  });
}

function withReleases(change: HistoryChange, releases: ReadonlyMap<string, Release>): ListedChange {
  if (!('kind' in change) || change.kind !== 'app') return change;
  const [old_release, new_release] = [change.old_value, change.new_value].map((value) => {
    const read = readSignedApp(value ?? '');
    if (!read.ok) return undefined;
    const { digest, signer } = read.value;
    const { places: _places, since_seq: _since, ...name } = releases.get(digest) ?? {};
    return { ...name, digest, signer };
  });
  return { ...change, ...(old_release && { old_release }), ...(new_release && { new_release }) };
}

function appOf(change: HistoryChange): string | null {
  return 'kind' in change && change.kind === 'app' ? appOfParam(change.name) : null;
}

/**
 * Names the carried files that a change of an app's release changes. The definitions have only the hashes of
 * their lists. Adds nothing where the leader lacks a list, and for the role `read`, which learns the names of
 * carried files nowhere else.
 */
export function withChangedFiles({ node, role }: DeployCaller, change: HistoryChange): ListedChange {
  if (change.change !== 'param-set' || role === 'read') return change;
  const [before, after] = [change.old_value, change.new_value].map(
    (value) => new Map(pinsIn(comparedValue(value ?? '')).map((pin) => [pin.path.trim(), pin])),
  );
  const manifestOf = (pin: ObjectRef | undefined) => {
    if (pin === undefined) return { kind: 'directory', files: [] } as const;
    const read = readManifest(node.system.uploads.read?.(pin) ?? new Uint8Array());
    return read.ok ? read.value : null;
  };
  const file_lines: string[] = [];
  for (const path of new Set([...(before?.keys() ?? []), ...(after?.keys() ?? [])])) {
    const [from, to] = [before?.get(path), after?.get(path)];
    if (from?.sha256 === to?.sha256) continue;
    const [earlier, later] = [manifestOf(from), manifestOf(to)];
    if (earlier === null || later === null) return change;
    file_lines.push(...fileChangeLines(fileChanges(earlier, later)).map((line) => `${path} ${line.trim()}`));
  }
  return { ...change, file_lines };
}
