/** The room that an app needs beyond the block store, when it puts the sources of a definition in force. */
import { blocksOfSource, type Manifest, type ObjectRef, sumOfSizes } from '../rules/manifest.ts';

/** One entry of a definition that names a source. */
export interface SourceTarget {
  readonly source: ObjectRef;
  /** Null for a package. */
  readonly target: string | null;
  /** A check, or apt, gets a private copy of the whole source. */
  readonly isStaged: boolean;
}

export interface Placing {
  readonly coming: readonly SourceTarget[];
  /** Those of the last good definition, unless the machine may never have had them. */
  readonly inPlace: readonly SourceTarget[];
}

// g[impl blocks.room]
/**
 * The app's own store takes each new block once, and each file that differs is written to its target. Private
 * copies are deleted before that. A source whose manifest is not here counts as empty.
 */
export function placingBytes(
  { coming, inPlace }: Placing,
  manifestOf: (source: ObjectRef) => Manifest | null,
): number {
  const blocksOf = (entries: readonly SourceTarget[]) =>
    new Map(
      entries
        .flatMap(({ source }) => manifestOf(source) ?? [])
        .flatMap((manifest) => blocksOfSource(manifest))
        .map((block) => [block.sha256, block]),
    );
  const filesOf = (entries: readonly SourceTarget[]) =>
    entries.flatMap(({ source, target }) =>
      (manifestOf(source)?.files ?? []).map((file) => ({
        key: JSON.stringify([target, file]),
        size: file.size,
      })),
    );
  const [kept, placed] = [blocksOf(inPlace), new Set(filesOf(inPlace).map(({ key }) => key))];
  const stored = [...blocksOf(coming).values()].filter(({ sha256 }) => !kept.has(sha256));
  const written = filesOf(coming).filter(({ key }) => !placed.has(key));
  const staged = filesOf(coming.filter(({ isStaged }) => isStaged));
  return sumOfSizes(stored) + Math.max(sumOfSizes(written), sumOfSizes(staged));
}
