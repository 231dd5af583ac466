/**
 * Names the releases of apps. A release is a signed definition, and its name is the version that first
 * published it.
 *
 * The leader's release log has most names. A stored version is read only if it may have brought a release
 * that the log does not name for it. The page asks every few seconds, so such a version is read once, and the
 * names are put together once for each version in force.
 */
import { allHeads } from '../../../../actors/index.ts';
import { cacheKeyOf, StoreCache } from '../../../node/operator/history-cache.ts';
import { turnsOn } from '../../../node/operator/turns.ts';
import type { VersionHead } from '../../../node/ports/index.ts';
import {
  appValues,
  definitionIn,
  groupedBy,
  isNextSeq,
  paramOfApp,
  payloadView,
  sha256Hex,
  shortDigest,
  utf8Bytes,
} from '../../../node/protocol/index.ts';
import type { DeployView } from '../../method.ts';
import type { DeployStore } from '../../ports.ts';
import { appChangesAt } from '../../releases/actors/app-changes-at.ts';
import { originOfRelease } from '../../releases/actors/keep-release-log.ts';
import type { ReleaseName } from '../../rules.ts';
import type { SignedDefinition } from '../contract/fleet-results.ts';

interface StoredDefinition {
  readonly param: string;
  readonly definition: SignedDefinition;
  /** The digest of the text with its signature, by which a failed trial is remembered. */
  readonly valueDigest: string;
}

interface IndexedRelease extends Omit<StoredDefinition, 'valueDigest'> {
  readonly sinceSeq: number;
  /**
   * The oldest stored version with the definition. Absent when only the log knows the release. A tried
   * release has `valueDigest`.
   */
  stored?: { readonly seq: number; readonly valueDigest?: string } | undefined;
}

/** By short digest. */
type ReleaseIndex = ReadonlyMap<string, IndexedRelease>;

interface VersionSummary {
  readonly created_at: string;
  readonly message: string | null;
  readonly definitions: readonly StoredDefinition[];
}

const summaries = new StoreCache<VersionSummary>();
const indexes = new WeakMap<DeployStore, { readonly key: string; readonly index: ReleaseIndex }>();

export async function releaseIndex({ store, system, clock }: DeployView): Promise<ReleaseIndex> {
  const [key, last] = [system.membership?.version.hash ?? '', indexes.get(store)];
  if (last?.key === key) return last.index;
  // The newest event may still wait to be written with others.
  system.events.flush();
  const publisherOf = store.publishers(0, Number.MAX_SAFE_INTEGER);
  const index = new Map<string, IndexedRelease>();
  const add = (param: string, { since_seq, ...name }: ReleaseName, stored?: IndexedRelease['stored']) => {
    const known = index.get(shortDigest(name.digest));
    if (known?.stored) known.stored = { ...stored, ...known.stored };
    if (known !== undefined && known.sinceSeq < since_seq) return;
    const definition = { ...(known?.sinceSeq === since_seq && known.definition), ...name };
    index.set(shortDigest(name.digest), {
      param,
      definition,
      sinceSeq: since_seq,
      stored: known?.stored ?? stored,
    });
  };
  const recorded = store.releases
    .apps()
    .flatMap((app) => store.releases.releaseLog(app)?.names.map((name) => ({ app, name })) ?? []);
  const recordedAt = groupedBy(recorded, ({ name }) => name.seq);
  const [turns, read] = [turnsOn(clock), new Map<string, StoredDefinition | null>()];
  let previousSeq = 0;
  for (const head of allHeads(store).toReversed()) {
    if (turns.isOver()) await turns.pause();
    const { seq } = head;
    const named = recordedAt.get(seq) ?? [];
    const hasGap = !isNextSeq(previousSeq, seq);
    if (!hasGap && appChangesAt(store, seq)?.apps.length === named.length) {
      for (const { app, name } of named) add(paramOfApp(app), name, { seq });
    } else {
      const summary = summaries.get(store, cacheKeyOf([head])) ?? summarize(store, head, read);
      if (summary === null) continue;
      const { created_at, message, definitions } = summary;
      // After a gap, a missing version may have published the definition first.
      const origin = hasGap
        ? { since_seq: seq }
        : originOfRelease({ seq, created_at }, message, publisherOf(head));
      for (const { param, definition, valueDigest } of definitions)
        add(param, { ...definition, ...origin }, { seq, valueDigest });
    }
    previousSeq = seq;
  }
  for (const { app, name } of recorded) add(paramOfApp(app), name);
  indexes.set(store, { key, index });
  return index;
}

/**
 * `read` has the values that were hashed already, because most versions repeat the definitions of the version
 * before.
 */
function summarize(
  store: DeployStore,
  head: VersionHead,
  read: Map<string, StoredDefinition | null>,
): VersionSummary | null {
  const stored = store.payloadAt(head.seq);
  if (stored === null) return null;
  const payload = payloadView(stored.signed.payload);
  const definitions = appValues(payload).flatMap(({ name: param, value }) => {
    if (!read.has(value)) {
      const definition = definitionIn(payload, value);
      read.set(value, definition && { param, definition, valueDigest: sha256Hex(utf8Bytes(value)) });
    }
    return read.get(value) ?? [];
  });
  const summary = {
    created_at: payload.created_at,
    message: store.messageOf(stored.version.hash),
    definitions: [...new Set(definitions)],
  };
  summaries.set(store, cacheKeyOf([head]), summary);
  return summary;
}
