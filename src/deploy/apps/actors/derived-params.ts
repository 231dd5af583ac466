/**
 * On the leader: completes a member's report with the params that its signed apps follow.
 *
 * That list is long, and the leader can compute it from the definitions that it has published. So the member
 * sends only a digest of the list, and a mask of the assigned apps that the list leaves out
 * (`report-derived.ts`). The leader computes the list, and the report takes it only if the digests agree.
 * Other nodes forward the report as it is, because they parse no unverified definition.
 */

import {
  appOfParam,
  assignedApps,
  type Chunks,
  deriveChunks,
  derivedField,
  type RelayState,
  withChunks,
} from '../../../node/protocol/index.ts';
import type { Report } from '../../../node/protocol/types.ts';
import type { Needs } from '../../actors/resources.ts';
import { declaredParams } from '../rules/index.ts';

/** Sites with the same apps send the same digest, so a fleet needs few entries. */
const cachedMax = 64;

// g[impl report.derived]
export function paramsDeriver(needs: Needs<'cache', 'verifier' | 'signer'>) {
  const { verifier, signer } = needs.ports;
  const byDigest = new Map<string, Chunks>();
  return (report: Report, author: string, membership: RelayState['membership']): Report => {
    const field = derivedField(report);
    if (field === null || membership?.leaderFingerprint !== signer.fingerprint) return report;
    const [digest, mask] = field;
    const known = byDigest.get(digest);
    if (known !== undefined) return withChunks(report, known);
    const current = needs.cache.get(membership.version);
    const definitions = current === null ? [] : [...assignedApps(current.payload, author)];
    const assigned = definitions.flatMap(([param, text]) => {
      const [app, definition] = [appOfParam(param), verifier.unverified(text)];
      return app === null ? [] : [{ app, declared: definition && declaredParams(definition) }];
    });
    const chunks = deriveChunks(mask, assigned);
    if (byDigest.size >= cachedMax) byDigest.clear();
    // The digests differ if the member reports on another version. Such a list must not be cached for other
    // members.
    if (Object.hasOwn(chunks, digest)) byDigest.set(digest, chunks);
    return withChunks(report, chunks);
  };
}
