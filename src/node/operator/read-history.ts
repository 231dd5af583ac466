/**
 * Reads the published versions with their changes, newest first. It yields to the event loop regularly, so
 * that the node stays responsive.
 */

import type { Clock, GroveStore, StoredVersion } from '../ports/index.ts';
import {
  capacityOf,
  describeRetry,
  diffPayloads,
  historyVersionsMax,
  listChanges,
  payloadView,
  refusalOf,
  requestKind,
  retryOf,
} from '../protocol/index.ts';
import type { Payload, Refusal, Result } from '../protocol/types.ts';
import { currentPayload } from './grove-view.ts';
import { entryReader, setAsideEntry } from './history-cache.ts';
import type { NodeView } from './node-view.ts';
import type { HistoryEntry } from './results.ts';
import { turnsOn } from './turns.ts';

const limitDefault = 20;
/** How many versions `entriesDown` reads at a time. */
const versionsAtOnce = 10;

interface HistoryWanted {
  readonly limit?: number | undefined;
  /** Only versions below this number are read. By default the history begins with the newest. */
  readonly beforeSeq?: number | undefined;
  /** Says whether a version counts towards the limit. Versions that do not count are still listed. */
  readonly counts?: (entry: Pick<HistoryEntry, 'changes'>) => boolean;
  /**
   * Returns true for a version that the caller is not interested in, so that it need not be read or listed.
   */
  readonly skips?: (seq: number) => boolean;
}

export async function historyOf(
  node: NodeView,
  wanted: HistoryWanted,
): Promise<Result<readonly HistoryEntry[], Refusal>> {
  if (currentPayload(node) === null) return refusalOf('no-grove');
  // Write the buffered events to the store first. The author of each version is read from the event log, and
  // the newest version's event may not be stored yet.
  node.system.events.flush();
  return { ok: true, value: await readHistory(node, wanted) };
}

/** Lists the history newest first, without the versions that the grove has discarded (set aside). */
export async function entriesInForce(
  node: NodeView,
  limit: number,
  beforeSeq?: number,
): Promise<readonly HistoryEntry[]> {
  const history = await historyOf(node, { limit, beforeSeq });
  return history.ok ? history.value.filter(({ set_aside_by }) => set_aside_by === undefined) : [];
}

// i[impl grove.history] i[impl grove.history-pieces]
export async function readHistory(
  { store, clock }: { readonly store: GroveStore; readonly clock: Clock },
  { limit = limitDefault, beforeSeq = 2 ** 53, counts = () => true, skips }: HistoryWanted,
): Promise<readonly HistoryEntry[]> {
  const most = Math.min(limit, historyVersionsMax);
  const entries: Omit<HistoryEntry, 'actor'>[] = [];
  const withMessage: typeof entryOf = (stored, before) => {
    const message = store.messageOf(stored.version.hash);
    return { ...entryOf(stored, before), ...(message === null ? {} : { message }) };
  };
  const entryBefore = entryReader(store, withMessage);
  const turns = turnsOn(clock);
  const heads = store.setAsideHeads();
  for (let counted = 0; counted < most;) {
    const from = entries.at(-1)?.seq ?? beforeSeq;
    let below = from;
    // The caller's `skips` names versions that are of no interest and need not be read. But skip nothing if
    // the grove has discarded (set aside) any version. A discarded version is listed below the version that
    // replaced it, so that version has to be in the list.
    while (heads.length === 0 && skips?.(below - 1)) below -= 1;
    let entry = entryBefore(below);
    // For example, versions 9 and 8 were skipped, and version 7 turns out to be damaged. To keep the changes
    // of version 7 in the list, read version 8 after all. Its entry is built by comparing it with the intact
    // version 6, so the entry includes those changes.
    if (below < from && entry?.seq !== below - 1) entry = entryBefore(below + 1);
    if (entry === null) break;
    entries.push(entry);
    if (counts(entry)) counted += 1;
    if (turns.isOver()) await turns.pause();
  }
  const aside: Omit<HistoryEntry, 'actor'>[] = [];
  for (const [index, head] of heads.entries()) {
    const { hash, untilSeq } = head;
    const isOnPage = untilSeq >= (entries.at(-1)?.seq ?? 0) && untilSeq < beforeSeq;
    const entry = isOnPage ? setAsideEntry(store, head, heads[index + 1], withMessage) : null;
    if (entry !== null) aside.push({ ...entry, set_aside_by: untilSeq, hash });
    if (turns.isOver()) await turns.pause();
  }
  // Look up the authors of all versions in one query, because each query reads the whole event log.
  const seqs = [...entries, ...aside].map(({ seq }) => seq);
  const publisherOf = store.publishers(Math.min(...seqs), Math.max(...seqs));
  const withActor = (entry: Omit<HistoryEntry, 'actor'>) => {
    const { seq, received_at: receivedAt, set_aside_by } = entry;
    return { ...entry, actor: publisherOf({ seq, receivedAt }, set_aside_by !== undefined) ?? null };
  };
  return withSetAside(entries.map(withActor), aside.map(withActor));
}

// g[impl terms.set-aside]
/**
 * Merges the set-aside versions into the list. These are versions that the grove discarded because a new
 * leader did not build on them. Each is placed below the version that replaced it.
 */
function withSetAside(
  entries: readonly HistoryEntry[],
  entriesAside: readonly HistoryEntry[],
): readonly HistoryEntry[] {
  const [newest] = entries;
  if (newest === undefined) return entriesAside;
  // This node may have pruned the replacing version, or may never have received it. In that case, place the
  // discarded version below the next newer version that is stored.
  const placeOf = ({ set_aside_by = 0 }: HistoryEntry) =>
    entries.findLast(({ seq }) => seq >= set_aside_by)?.seq ?? newest.seq;
  return entries.flatMap((entry) => [
    entry,
    ...entriesAside.filter((version) => placeOf(version) === entry.seq),
  ]);
}

function entryOf(stored: StoredVersion, before: StoredVersion | null): Omit<HistoryEntry, 'actor'> {
  const payload = payloadView(stored.signed.payload);
  const previous = before === null ? null : payloadView(before.signed.payload);
  // A version's changes are found by comparing it with the previous payload, so they are unknown if that
  // payload is missing. The exception is version 1, which is compared with an empty grove.
  const known = previous !== null || stored.version.seq === 1;
  const retry = retryOf(payload);
  return {
    seq: stored.version.seq,
    created_at: payload.created_at,
    received_at: stored.receivedAt,
    changes: known ? listChanges(diffPayloads(previous, payload)) : [],
    ...(retry && { [requestKind(retry)]: describeRetry(retry, payload) }),
    ...(previous !== null &&
      capacityOf(previous) !== capacityOf(payload) && { capacity_bytes: capacityOf(payload) }),
    ...(known ? {} : { is_first_stored: true as const }),
    ...(previous === null ? {} : successionChanges(previous, payload)),
  };
}

type SuccessionChanges = Pick<HistoryEntry, 'leader' | 'standbys' | 'next_leader' | 'names_recovery_key'>;

function successionChanges(previous: Payload, payload: Payload): SuccessionChanges {
  const { leader_fp, members, recovery_key } = payload;
  const memberOf = (fingerprint: string) => {
    return { fingerprint, label: members.find(({ fp }) => fp === fingerprint)?.label ?? '' };
  };
  // When the leader changes, the standbys are not listed as changed, because a new leader always issues their
  // grants again.
  if (previous.leader_fp !== leader_fp) return { leader: memberOf(leader_fp) };
  const standbys = standbysOf(payload);
  // The standbys count as changed if their list differs. They also count as changed if this is the first
  // payload that has a list at all (`isAnswered`). That list may be empty, which records the operator's
  // decision to have no standby.
  const isSame = standbys.join() === standbysOf(previous).join();
  const isAnswered = payload.standby !== undefined && previous.standby === undefined;
  const next = payload.now === true && previous.now !== true ? payload.standby?.[0] : undefined;
  return {
    ...((isSame && !isAnswered) || next !== undefined ? {} : { standbys: standbys.map(memberOf) }),
    ...(next === undefined ? {} : { next_leader: memberOf(next.leader_fp) }),
    ...(recovery_key === undefined || previous.recovery_key !== undefined
      ? {}
      : { names_recovery_key: true as const }),
  };
}

/**
 * Returns the fingerprints of the standbys, ordered by rank. Rank 0 is left out, because it marks the
 * successor in a hand-over and not a real standby.
 */
function standbysOf({ standby = [] }: Payload): readonly string[] {
  return standby.filter(({ rank }) => rank > 0).map(({ leader_fp }) => leader_fp);
}

/**
 * Yields the history entries from version `fromSeq` downwards, without the discarded (set-aside) versions.
 */
export async function* entriesDown(parts: NodeView, fromSeq: number): AsyncGenerator<HistoryEntry> {
  let beforeSeq = fromSeq + 1;
  for (let read = 0; read < historyVersionsMax; read += versionsAtOnce) {
    const entries = await readHistory(parts, { limit: versionsAtOnce, beforeSeq });
    if (entries.length === 0) return;
    yield* entries.filter(({ set_aside_by }) => set_aside_by === undefined);
    beforeSeq = Math.min(...entries.map(({ seq }) => seq));
  }
}
