/**
 * What a deploy will really do in the grove. The signing review compares only with `FILE.signed`, so it cannot show that a
 * colleague's release is replaced, that the members will refuse the key, or that some members keep another release.
 */
import { keptValueNotes, membersGetting } from '../../operator/index.ts';
import { paramOfApp, refusesSigner, type SignedApp } from '../../protocol/index.ts';
import { releaseOrigin, releaseTitle } from '../../text/index.ts';
import { type CommandContext, ifKnown } from '../context.ts';
import { labelList } from '../output.ts';
import { readUnverified } from '../signed-files.ts';
import type { Target } from './target.ts';

/** A definition that is about to be signed and deployed. */
export interface Candidate extends Pick<SignedApp, 'digest' | 'signer'> {
  /** The path of the signed file, which still has the release that this clone knows. */
  readonly file: string;
}

/** What a deploy prints before it publishes. On a terminal, a warning needs the user's confirmation. */
export interface Forecast {
  readonly warnings: readonly string[];
  readonly notes: readonly string[];
  /** The notes about members that keep their own release, which JSON repeats in `warnings`. */
  readonly kept: readonly string[];
}

export async function forecast(
  context: CommandContext,
  target: Target,
  candidate: Candidate,
): Promise<Forecast> {
  const { warnings = [], notes = [] } = await replacedRelease(context, target, candidate);
  const kept = keptValueNotes(target.grove, paramOfApp(target.app), target.on);
  return { warnings: [...warnings, ...keyWarnings(target, candidate)], notes: [...notes, ...kept], kept };
}

// i[impl deploy.stale]
async function replacedRelease(
  { request, io }: CommandContext,
  target: Target,
  { digest, file }: Candidate,
): Promise<Partial<Forecast>> {
  const held = target.inForce;
  const earlierDigest = (await readUnverified(io, file))?.digest;
  if (held === null || held.digest === digest || held.digest === earlierDigest) return {};
  const releases = (await ifKnown(request('/grove/releases', { app: target.app })))?.releases ?? [];
  const replaced = releases.find((release) => release.digest === held.digest);
  const earlier = releases.find((release) => release.digest === earlierDigest);
  const origin = replaced && releaseOrigin(replaced, Date.now());
  const replaces = `this replaces ${releaseTitle(replaced ?? held)}${origin ? ` (${origin})` : ''}`;
  const warnings = [
    `${replaces}, which is newer than the release in ${file}, so more may change than is listed: pull first, unless you mean to take that release back`,
  ];
  if (replaced && earlier) return replaced.since_seq > earlier.since_seq ? { warnings } : {};
  // The history lacks a release that is very old, and also one that `apps sign` has just made for this deploy.
  const isPruned =
    earlierDigest !== undefined && earlierDigest !== digest && releases.some(({ seq }) => seq === undefined);
  return isPruned ? { warnings } : { notes: [replaces] };
}

// i[impl deploy.untrusted]
function keyWarnings({ grove, app, on, trust }: Target, { signer }: Candidate): readonly string[] {
  const getting = new Set(membersGetting(grove, paramOfApp(app), on));
  const members = trust.filter(({ fingerprint }) => getting.has(fingerprint));
  if (members.length === 0 || !members.every(({ signers }) => refusesSigner(signers, signer))) return [];
  const labels = labelList(
    members.map(({ label }) => label),
    3,
  );
  return [
    `no member there trusts the key ${signer}: ${labels} will refuse this release, and run it as soon as the key is trusted. Sign with a key that \`seedling-ctl apps signers\` lists, or run \`seedling-ctl apps trust\` on each machine`,
  ];
}
