/** The words for a release of an app, for the command line and the page. */
import { spanText } from './moments.ts';

interface NamedRelease {
  readonly digest: string;
  readonly seq?: number;
  readonly message?: string;
  readonly author?: string;
  readonly published_at?: string;
}

/** The length of a short digest, as in a member's report. */
export const releaseDigits = 12;

/**
 * What `apps rollback --to` takes: the version that first published the release, or else the start of its
 * digest.
 */
export function releaseId({ seq, digest }: NamedRelease): string {
  return seq === undefined ? digest.slice(0, releaseDigits) : String(seq);
}

/** `release 14`. */
export function releaseName(release: NamedRelease): string {
  return `release ${releaseId(release)}`;
}

/** `release 14 "3f9c2e1 Add receipts"`. */
export function releaseTitle(release: NamedRelease): string {
  return release.message ? `${releaseName(release)} "${release.message}"` : releaseName(release);
}

/** A part of an app's `reason`, as scripts get it. */
export function earlierDefinitionText(digest: string): string {
  return `it runs the earlier definition ${digest.slice(0, releaseDigits)}`;
}

/** An app's `reason` for a person: the running release has its name in place of its digest. */
export function reasonWithRelease(reason: string, running: NamedRelease | null | undefined): string {
  if (!running) return reason;
  return reason.replace(earlierDefinitionText(running.digest), () => `it runs ${releaseTitle(running)}`);
}

/** `ana, 2 h ago`, as far as it is known. */
export function releaseOrigin({ author, published_at }: NamedRelease, nowMs: number): string {
  const age = published_at && `${spanText(nowMs - Date.parse(published_at))} ago`;
  return [author, age].filter(Boolean).join(', ');
}

/** `site-2 and 28 more`, or `site-1 (set for this member)`. */
export function releaseMembers(running: {
  readonly members: readonly string[];
  readonly members_count: number;
  readonly is_own?: true;
}): string {
  const { members, members_count, is_own } = running;
  const who =
    members_count > members.length ? `${members[0]} and ${members_count - 1} more` : members.join(', ');
  return is_own ? `${who} (set for ${members_count === 1 ? 'this member' : 'these members'})` : who;
}
