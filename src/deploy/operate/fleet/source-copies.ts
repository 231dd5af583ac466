/**
 * The sources that this node should hold for others and lacks, and those of which only the leader has a copy.
 */

import { type Advice, currentPayload, knownReports, type Problem } from '../../../node/operator/index.ts';
import { appOfParam, appValues, problemOf, unheldSources } from '../../../node/protocol/index.ts';
import { assignedDefinition } from '../../apps/index.ts';
import { fetchTroubleOf } from '../../files/actors/fetch-progress.ts';
import type { DeployView } from '../../method.ts';

const problemsMax = 10;

// g[impl fetch.copies]
/**
 * A hub or a standby fetches after each publish, so it has a problem only when its fetch is stuck. Its own
 * apps report theirs.
 */
export function lackingSources(parts: DeployView): readonly Problem[] {
  const { sources, membership } = parts.system;
  const wanted = sources.wanted();
  return [...sources.named]
    .flatMap((sha256) => {
      const holding = sources.holdings.get(sha256);
      const trouble = holding?.isNeeded ? fetchTroubleOf([sources.stateOf(holding.source)]) : null;
      if (trouble === null) return [];
      const isShown = membership?.role === 'leader' || (trouble.code !== 'fetching' && !wanted.has(sha256));
      return isShown ? [{ sha256, fetch: trouble.fetch }] : [];
    })
    .slice(0, problemsMax)
    .map(({ sha256, fetch }) => problemOf('source-lacking', nameOf(parts, sha256), fetch));
}

// g[impl fetch.copies]
export function singleCopyAdvice(parts: DeployView): readonly Advice[] {
  const { named, holdings } = parts.system.sources;
  if (named.size === 0) return [];
  const reports = [...knownReports(parts).known].flatMap(([fingerprint, { report }]) =>
    fingerprint === parts.ownFingerprint ? [] : [report],
  );
  const single = unheldSources([...named], reports).filter((sha256) => holdings.get(sha256)?.isWhole);
  const names = single.map((sha256) => nameOf(parts, sha256));
  return names.length === 0 ? [] : [problemOf('source-only-here', names)];
}

/** `site/ of kiosk`. */
function nameOf(parts: DeployView, sha256: string): string {
  const payload = currentPayload(parts);
  const app = payload && appValues(payload).find(({ value }) => value.includes(sha256));
  if (!app) return sha256;
  const file = assignedDefinition(app.value);
  const pins = Object.entries((file.ok && file.definition.sources) || {});
  return `${pins.find(([, pin]) => pin.sha256 === sha256)?.[0] ?? 'a source'} of ${appOfParam(app.name)}`;
}
