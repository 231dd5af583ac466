/** On the leader, adds to reports the params of their authors' signed apps. No other node reads a definition that it has not verified. */
import { declaredParams } from '../../src/apps/rules/index.ts';
import {
  appOfParam,
  assignedApps,
  type Chunks,
  deriveChunks,
  derivedField,
  type RelayState,
  withChunks,
} from '../../src/protocol/index.ts';
import type { Report } from '../../src/protocol/types.ts';
import type { Needs } from '../node-resources.ts';
import { cacheOf } from '../payloads/payload-cache.ts';

/** The sites of a fleet have a few different sets of apps. */
const cachedMax = 64;

// g[impl report.derived]
export function paramsDeriver(needs: Needs<'cache', 'verifier' | 'signer'>) {
  const { verifier, signer } = needs.ports;
  const cache = new Map<string, Chunks>();
  return (report: Report, author: string, standing: RelayState['standing']): Report => {
    const field = derivedField(report);
    if (field === null || standing?.leaderFingerprint !== signer.fingerprint) return report;
    const [digest, mask] = field;
    const known = cache.get(digest);
    if (known !== undefined) return withChunks(report, known);
    const held = cacheOf(needs).get(standing.version);
    const assigned = [...(held === null ? [] : assignedApps(held.payload, author))].flatMap(
      ([param, value]) => {
        const [app, definition] = [appOfParam(param), verifier.unverified(value)];
        return app === null ? [] : [{ app, declared: definition && declaredParams(definition) }];
      },
    );
    const chunks = deriveChunks(mask, assigned);
    if (cache.size >= cachedMax) cache.clear();
    if (Object.hasOwn(chunks, digest)) cache.set(digest, chunks);
    return withChunks(report, chunks);
  };
}
