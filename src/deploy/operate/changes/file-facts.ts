/**
 * What the leader learns from a params file that it applies. A dry run must teach it nothing, because that
 * would lift a guard.
 */

import { fileRecordAt, fileRecordNotes } from '../../../../actors/index.ts';
import {
  byPlace,
  editedGroups,
  isEmptyState,
  placeKey,
  plainValue,
  seatedMember,
  stateAt,
  stateOfText,
  takenBackKey,
  withFileFacts,
  withLevels,
} from '../../../node/protocol/index.ts';
import type { FileFacts, Payload, Place, SettingsEdit, TakenBack } from '../../../node/protocol/types.ts';
import type { DeployNode } from '../../method.ts';
import type { SettingsRequest } from '../contract/params.ts';

export interface AppliedFile {
  readonly request: SettingsRequest;
  /** The version with which the file was compared. */
  readonly current: Payload;
  readonly edit: SettingsEdit;
  /** The places that the file unsets by name, also those that are empty already. */
  readonly unset: readonly Place[];
  /** A person has typed the values on the page, so they say nothing about what the team's file has. */
  readonly isTyped: boolean;
}

/**
 * `isPublished`: the grove has the whole file by now. Only then is it certain that the file's secrets differ
 * from the secrets that were taken back.
 */
export function factsOf({ store }: DeployNode, file: AppliedFile, isPublished = false): FileFacts {
  const { request, current, edit } = file;
  const { takenBack, deployed } = fileRecordAt(store, current);
  const named = deployed.length === 0 ? [] : [...(edit.set ?? []), ...file.unset];
  const gone = takenBack.length === 0 || file.isTyped ? [] : takenBack.filter(isGoneFrom(file, isPublished));
  return {
    settled: gone.map(takenBackKey),
    apps: deployed.filter((name) => named.some((one) => one.name === name)),
    members: request.named?.members ?? [],
    groups: request.named?.groups ?? [],
  };
}

/** Updates the file record after an apply, even after an apply that published nothing. */
export function learnFrom(node: DeployNode, file: AppliedFile, now: Payload, isPublished: boolean): void {
  const record = fileRecordAt(node.store, now);
  // Keep the entries that a person took back after this file was compared with the grove: the file cannot
  // have settled them.
  const later = new Set(record.takenBack.filter(({ seq }) => seq > file.current.seq).map(takenBackKey));
  const facts = factsOf(node, file, isPublished);
  const learned = withFileFacts(record, {
    ...facts,
    settled: facts.settled.filter((key) => !later.has(key)),
  });
  if (learned !== record) node.store.keepNotes(fileRecordNotes({ ...learned, seq: now.seq }));
}

// g[impl taken-back.values]
/**
 * Whether the file no longer has a state that was taken back. If a later file brings that state back, it does
 * so on purpose.
 */
function isGoneFrom({ request, current, edit, unset }: AppliedFile, isPublished: boolean) {
  const [plain, sealed] = [byPlace(edit.set ?? []), byPlace(edit.secrets ?? [])];
  const removed = byPlace([...(edit.unset ?? []), ...unset]);
  const listed = new Set(request.groups?.map(({ name }) => name.toLowerCase()));
  const regrouped = withLevels(current, {
    ...current,
    groups: editedGroups(current.groups, edit.groups ?? []),
  });
  // A missing entry counts as gone only if the file prunes. Otherwise another params file may still have the
  // entry.
  const isWhole = request.prune === true;
  return (one: TakenBack): boolean => {
    const { on = '', was } = one;
    if (seatedMember(one) !== undefined) {
      if (edit.dropGroups?.includes(on)) return !isEmptyState(was);
      return listed.has(on.toLowerCase()) ? stateAt(regrouped, one) !== was : isWhole;
    }
    const value = plain.get(placeKey(one));
    if (value !== undefined) return stateOfText(plainValue(value.kind, value.value)) !== was;
    if (sealed.has(placeKey(one))) return isPublished;
    return removed.has(placeKey(one)) ? !isEmptyState(was) : isWhole;
  };
}
