/**
 * Names the releases of apps. A release is a signed definition, and its name is the version that first published it.
 *
 * No version says so: the names follow from the stored history. The page asks every few seconds, so each stored version is read
 * once, and the names are put together once for each version in force.
 */
import { failedReleases } from '../../../actors/index.ts';
import type { Release, SignedDefinition } from '../../operator/fleet-control.ts';
import { sourceOf } from '../../operator/index.ts';
import type { GroveStore, VersionHead } from '../../ports/index.ts';
import {
  appValues,
  definitionIn,
  historyVersionsMax,
  paramOfApp,
  payloadView,
  sha256Hex,
  shortDigest,
  utf8Bytes,
} from '../../protocol/index.ts';
import type { ControlSources } from './control-sources.ts';
import { currentPayload, knownReports } from './grove-view.ts';
import { keyOf, StoreCache } from './history-cache.ts';
import { turnsOn } from './turns.ts';

interface StoredDefinition {
  readonly param: string;
  readonly definition: SignedDefinition;
  /** The digest of the text with its signature, by which a failed trial is remembered. */
  readonly valueDigest: string;
}

/** By short digest, oldest first. `sinceSeq`: the oldest stored version with the definition. */
export type ReleaseIndex = ReadonlyMap<string, StoredDefinition & { readonly sinceSeq: number }>;

interface VersionSummary {
  readonly name: Pick<SignedDefinition, 'seq' | 'message' | 'published_at'>;
  readonly definitions: readonly StoredDefinition[];
}

const summaries = new StoreCache<VersionSummary>();
const indexes = new WeakMap<GroveStore, { readonly key: string; readonly index: ReleaseIndex }>();

// i[impl release.list]
/** Newest first. */
export async function releasesOf(parts: ControlSources, app: string): Promise<readonly Release[]> {
  const index = await releaseIndex(parts);
  const held = currentPayload(parts);
  if (held === null) return [];
  const { store } = parts;
  const values = appValues(held).filter(({ name }) => name === paramOfApp(app));
  const { known } = knownReports(parts);
  // Another node hears only some of the members.
  const judged = held.leader_fp === parts.ownFingerprint ? values : [];
  const failed = new Set(failedReleases({ store, reportOf: (fp) => known.get(fp) }, held, judged));
  const failedOnTrial = new Set(store.notes().trials?.failed.map(({ digest }) => digest));
  return [...index.values()]
    .filter(({ param }) => param === paramOfApp(app))
    .reverse()
    .map(({ definition, valueDigest, sinceSeq }) => ({
      ...definition,
      since_seq: sinceSeq,
      ...((failed.has(definition.digest) || failedOnTrial.has(valueDigest)) && { failed: true as const }),
      places: values
        .filter(({ value }) => definitionIn(held, value)?.digest === definition.digest)
        .map((value) => sourceOf(held, { ...value, isTried: held.trial?.set.includes(value) === true })),
    }));
}

// i[impl release.name]
export async function releaseIndex(parts: ControlSources): Promise<ReleaseIndex> {
  const { store, system } = parts;
  const [key, last] = [system.standing?.version.hash ?? '', indexes.get(store)];
  if (last?.key === key) return last.index;
  const versions = await readSummaries(parts);
  // The newest event may still wait to be written with others.
  system.events.flush();
  const publishers = store.publishers(0, Number.MAX_SAFE_INTEGER);
  const index = new Map<string, StoredDefinition & { sinceSeq: number }>();
  for (const [seq, { name, definitions }] of versions) {
    const actor = publishers.get(seq);
    // After a gap, a missing version may have published the definition first.
    const isFirst = seq === 1 || versions.has(seq - 1);
    const origin = isFirst && { ...name, ...(actor && { author: actor.user ?? actor.display }) };
    for (const stored of definitions) {
      const id = shortDigest(stored.definition.digest);
      if (index.has(id)) continue;
      index.set(id, { ...stored, definition: { ...stored.definition, ...origin }, sinceSeq: seq });
    }
  }
  indexes.set(store, { key, index });
  return index;
}

/** By version, ascending, without damaged versions. */
async function readSummaries({ store, clock }: ControlSources): Promise<ReadonlyMap<number, VersionSummary>> {
  const turns = turnsOn(clock);
  const versions = new Map<number, VersionSummary>();
  const read = new Map<string, StoredDefinition | null>();
  for (const head of allHeads(store).toReversed()) {
    const summary = summaries.get(store, keyOf([head])) ?? summarize(store, head, read);
    if (summary !== null) versions.set(head.seq, summary);
    if (turns.isOver()) await turns.pause();
  }
  return versions;
}

/** Newest first. With its daily versions, the history is longer than one page. */
function allHeads(store: GroveStore, beforeSeq = Number.MAX_SAFE_INTEGER): readonly VersionHead[] {
  const heads = store.historyHeads({ limit: historyVersionsMax, beforeSeq });
  return heads.length < historyVersionsMax ? heads : [...heads, ...allHeads(store, heads.at(-1)?.seq)];
}

/** `read` has the values that were hashed already, because most versions repeat the definitions of the version before. */
function summarize(
  store: GroveStore,
  head: VersionHead,
  read: Map<string, StoredDefinition | null>,
): VersionSummary | null {
  const stored = store.payloadAt(head.seq);
  if (stored === null) return null;
  const payload = payloadView(stored.signed.payload);
  const message = store.messageOf(stored.version.hash);
  const definitions = appValues(payload).flatMap(({ name: param, value }) => {
    if (!read.has(value)) {
      const definition = definitionIn(payload, value);
      read.set(value, definition && { param, definition, valueDigest: sha256Hex(utf8Bytes(value)) });
    }
    return read.get(value) ?? [];
  });
  const summary = {
    name: { seq: head.seq, published_at: payload.created_at, ...(message && { message }) },
    definitions: [...new Set(definitions)],
  };
  summaries.set(store, keyOf([head]), summary);
  return summary;
}
