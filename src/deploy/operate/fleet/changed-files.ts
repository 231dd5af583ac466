/** Names the carried files that a change of an app's release changes. The definitions have only the hashes of their lists. */

import { comparedValue, type HistoryChange } from '../../../protocol/index.ts';
import type { DeployCaller } from '../../method.ts';
import { fileChangeLines, fileChanges, type ObjectRef, pinsIn, readManifest } from '../../rules.ts';
import type { ListedChange } from '../contract/release-results.ts';

/** Adds nothing where the leader lacks a list, and for the role `read`, which learns the names of carried files nowhere else. */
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
