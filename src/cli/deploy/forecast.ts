/**
 * What a deploy will really do in the grove. The signing review compares only with `FILE.signed`, so it cannot show that a
 * colleague's release is replaced, that the members will refuse the key, or that some members keep another release.
 */
import { keptValueNotes, membersGetting, valuesOn } from '../../operator/index.ts';
import { isSealed, paramOfApp, readSignedApp, type SignedApp } from '../../protocol/index.ts';
import type { Payload } from '../../protocol/types.ts';
import { releaseOrigin, releaseTitle } from '../../text/index.ts';
import { type CommandContext, ifAnswered, ifKnown } from '../context.ts';
import { labelList } from '../output.ts';
import { readUnverified } from '../signed-files.ts';

/** `on`: a group's name or a member's fingerprint; absent for the grove. */
export interface Target {
  readonly payload: Payload;
  readonly app: string;
  readonly on?: string;
}

/** A definition that is about to be signed and deployed. */
export interface Candidate extends Pick<SignedApp, 'digest' | 'signer'> {
  /** The path of the signed file, which still has the release that this clone knows. */
  readonly file: string;
}

/** A terminal asks before it goes on after a warning. */
export interface Forecast {
  readonly warnings: readonly string[];
  readonly notes: readonly string[];
}

export async function forecast(
  context: CommandContext,
  target: Target,
  candidate: Candidate,
): Promise<Forecast> {
  const [{ warnings = [], notes = [] }, ofKey] = await Promise.all([
    replacedRelease(context, target, candidate),
    keyWarnings(context, target, candidate),
  ]);
  const kept = keptValueNotes(target.payload, paramOfApp(target.app), target.on);
  return { warnings: [...warnings, ...ofKey], notes: [...notes, ...kept] };
}

// i[impl deploy.stale]
async function replacedRelease(
  { request, io }: CommandContext,
  target: Target,
  { digest, file }: Candidate,
): Promise<Partial<Forecast>> {
  const held = inForce(target);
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
    earlierDigest !== undefined && earlierDigest !== digest && releases.at(-1)?.seq === undefined;
  return isPruned && replaced?.seq !== undefined ? { warnings } : { notes: [replaces] };
}

/** A release on trial is not in force yet. */
export function inForce({ payload: { trial: _trial, ...payload }, app, on }: Target): SignedApp | null {
  const values = on === undefined ? payload.params : valuesOn(payload, on);
  const value = values.find(({ name }) => name === paramOfApp(app));
  const read = readSignedApp(value === undefined || isSealed(value) ? '' : value.value);
  return read.ok ? read.value : null;
}

// i[impl deploy.untrusted]
async function keyWarnings(
  { request }: CommandContext,
  { payload, app, on }: Target,
  { signer }: Candidate,
): Promise<readonly string[]> {
  const getting = new Set(membersGetting(payload, paramOfApp(app), on));
  const reported = await ifAnswered(request('/grove/signers'));
  const members = reported?.members.filter(({ fingerprint }) => getting.has(fingerprint)) ?? [];
  // A report has only the beginnings of the first few keys.
  const mayTrust = members.some(
    ({ signers }) =>
      signers === null ||
      signers.keys_count > signers.keys.length ||
      signers.keys.some((start) => signer.startsWith(start)),
  );
  if (members.length === 0 || mayTrust) return [];
  const labels = labelList(
    members.map(({ label }) => label),
    3,
  );
  return [
    `no member there trusts the key ${signer}: ${labels} will refuse this release, and run it as soon as the key is trusted. Sign with a key that \`seedling-ctl apps signers\` lists, or run \`seedling-ctl apps trust\` on each machine`,
  ];
}
