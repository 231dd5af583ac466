/**
 * What a report says about the files of signed apps: how far each download (fetch) has got, and which sources
 * the member already has.
 */
import { isCount, isObject } from '../encoding/strict-json.ts';
import type { Json, ReportFacts } from '../types.ts';
import { nameDigest } from './report-params.ts';

export type FetchProgress = {
  /** How much has been fetched, in tenths of the total, from 0 to 9. */
  readonly tenths: number;
  /** The total size of the files. Absent until their manifests have arrived. */
  readonly bytes?: number;
  /**
   * Why the fetch is stuck: `no-holder`, `wrong-bytes`, `no-room`, `not-written` or `bad-manifest`. Absent
   * while the fetch makes progress.
   */
  readonly obstacle?: string;
  /** How many bytes have to be freed, if the obstacle is `no-room`. */
  readonly missing_bytes?: number;
  /** All files have arrived, and the app is putting them in place. */
  readonly is_placing?: true;
};

export function readFetchProgress(value: Json | undefined): FetchProgress | null {
  if (!isObject(value)) return null;
  const { tenths, bytes, obstacle, missing_bytes, is_placing } = value;
  if (!isCount(tenths) || tenths > 9) return null;
  return {
    tenths,
    ...(isCount(bytes) && { bytes }),
    ...(typeof obstacle === 'string' && /^[a-z-]{1,32}$/.test(obstacle) && { obstacle }),
    ...(isCount(missing_bytes) && { missing_bytes }),
    ...(is_placing === true && { is_placing }),
  };
}

// g[impl fetch.copies]
/**
 * Encodes the report's field `holds`, which says which sources (the files of signed apps) this node has.
 * `named` lists all sources of the current version. The field is a digest of that list, followed by one bit
 * for each source. It contains no version number, so it stays valid for later versions with the same sources.
 * Returns undefined if the node has none of the sources.
 */
export function holdsField(
  named: readonly string[],
  isHeld: (sha256: string) => boolean,
): string | undefined {
  const bits = named.reduceRight((sum, sha256) => (sum << 1n) | BigInt(isHeld(sha256)), 0n);
  return bits === 0n ? undefined : `${nameDigest(named.join())}:${bits.toString(16)}`;
}

/** Returns the sources in `named` that no member has, according to these reports. */
export function unheldSources(
  named: readonly string[],
  reports: readonly (Pick<ReportFacts, 'seq'> & { readonly holds?: Json })[],
): readonly string[] {
  const prefix = `${nameDigest(named.join())}:`;
  let bits = 0n;
  for (const { holds } of reports) {
    const digits = typeof holds === 'string' && holds.startsWith(prefix) ? holds.slice(prefix.length) : '';
    if (/^[0-9a-f]{1,256}$/.test(digits)) bits |= BigInt(`0x${digits}`);
  }
  return named.filter((_sha256, index) => ((bits >> BigInt(index)) & 1n) === 0n);
}
