/**
 * The leader signs a version only when the sources that it introduces are on its disk: no member could fetch
 * them otherwise. Sources that the version in force names already are not looked at. So a leader that has
 * lost its files still aborts, promotes, and publishes everything else.
 */

import { wantedVersion } from '../../../node/operator/grove-view.ts';
import { passTime } from '../../../node/operator/turns.ts';
import { type Change, definitionIn, plainValue, type Refused, refuse } from '../../../node/protocol/index.ts';
import { releaseTitle } from '../../../support/text/index.ts';
import { assignedDefinition } from '../../apps/index.ts';
import type { DeployNode } from '../../method.ts';
import type { FetchOutcome } from '../../ports.ts';
import { namedSources, type ObjectRef, sourcesInText } from '../../rules.ts';
import { releasesOf } from '../fleet/releases.ts';

interface NewSource {
  readonly app: string;
  readonly digest: string | undefined;
  readonly path: string;
  readonly source: ObjectRef;
}

export interface SourceOptions {
  readonly dry_run?: boolean | undefined;
  /** The hashes of the sources that a dry run takes as uploaded. */
  readonly will_upload?: readonly string[] | undefined;
}

const shownMax = 5;
/** Well within the deadline of an answer. */
const fetchWaitMs = 20_000;
const fetchLookMs = 100;

/** Empty on a node that does not lead, whose refusal names the leader. */
export function newSources(node: DeployNode, change: Change): readonly NewSource[] {
  const values = ((change.kind === 'settings' && change.set) || []).flatMap(({ kind, value }) =>
    kind === 'app' && sourcesInText(value).length > 0 ? [plainValue(kind, value)] : [],
  );
  if (values.length === 0) return [];
  const current = wantedVersion(node);
  if (!current.ok || current.value.leader_fp !== node.ownFingerprint) return [];
  const named = new Set(namedSources(current.value).map(({ sha256 }) => sha256));
  return [...new Set(values)].flatMap((value) => {
    const file = assignedDefinition(value);
    if (!file.ok) return [];
    const digest = definitionIn(current.value, value)?.digest;
    return Object.entries(file.definition.sources ?? {})
      .filter(([, { sha256 }]) => !named.has(sha256))
      .map(([path, source]) => ({ app: file.definition.name, digest, path, source }));
  });
}

/** Null when the leader has flushed all of them; in a dry run, when it could. */
export async function secureSources(
  node: DeployNode,
  introduced: readonly NewSource[],
  { dry_run = false, will_upload = [] }: SourceOptions,
  isGoingBack: boolean,
): Promise<Refused | null> {
  const lacking = introduced.filter(
    ({ source }) => !(dry_run && will_upload.includes(source.sha256)) && !node.system.uploads.holds(source),
  );
  // A backup has no sources, but members keep those of their previous release.
  const outcomes = await Promise.all(
    lacking.map(({ source }) => (isGoingBack ? awaitFetch(node, source) : 'failed')),
  );
  const absent = lacking.filter((_, index) => outcomes[index] === 'failed');
  if (absent.length > 0) return refuseLacking(node, absent);
  if (outcomes.includes('fetching')) {
    const message =
      'the leader is still fetching the files of the earlier release from its members: try again';
    return refuse('operation_in_progress', message, { is_fetching: true });
  }
  if (dry_run) return null;
  const kept = await Promise.all(introduced.map(({ source }) => node.system.uploads.keep(source)));
  return kept.find((outcome) => !outcome.ok) ?? null;
}

async function awaitFetch({ system: { uploads } }: DeployNode, source: ObjectRef): Promise<FetchOutcome> {
  for (let waitedMs = 0; waitedMs < fetchWaitMs; waitedMs += fetchLookMs) {
    const outcome = uploads.fetch(source);
    if (outcome !== 'fetching') return outcome;
    await passTime(fetchLookMs, { ref: false });
  }
  return 'fetching';
}

async function refuseLacking(node: DeployNode, lacking: readonly NewSource[]): Promise<Refused> {
  const names: string[] = [];
  for (const { app, digest, path } of lacking.slice(0, shownMax)) {
    const release = (await releasesOf(node, app)).find((one) => one.digest === digest);
    names.push(`the source ${path} of ${app}${release ? ` in ${releaseTitle(release)}` : ''}`);
  }
  const more = lacking.length > shownMax ? ` and ${lacking.length - shownMax} more` : '';
  return refuse(
    'requirements_invalid',
    `the leader lacks ${names.join(', ')}${more}: on a machine that has this definition and its files as they were signed, run \`seedling-ctl apps upload FILE\`, and then try again`,
    { lacking_sources: lacking.map(({ app, path, source }) => ({ app, path, sha256: source.sha256 })) },
  );
}
