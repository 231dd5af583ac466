/** Decides whether a checkout lacks a release of the grove, for `apps deploy` and for `apply`. */

import type { CommandContext } from '../context.ts';
import { hasRelease, isAheadOfHead, isShownByGit } from './commit-message.ts';

/**
 * `absent`: git says so. `newer` and `unshown`: git cannot tell, as in a shallow clone, and the facts of
 * `Checkout` decide.
 */
export type Lack = 'absent' | 'newer' | 'unshown';

export interface Checkout {
  /** The app's signed files. A pinned release gives an app a second one. */
  readonly files: readonly string[];
  /** The release is newer than the one that the checkout knows. */
  readonly isBehind: boolean;
  /** Somebody else published the release, so it counts as lacked until git shows it. */
  readonly needsProof?: boolean;
  /**
   * The same job published the release, whose commit may be gone for good after a force push or with its
   * branch.
   */
  readonly isOwnJobs?: boolean;
}

/** Null if the checkout has the release, or may replace it. A reverted commit is not lacked. */
export function lackOf(
  context: CommandContext,
  release: { readonly digest: string; readonly message?: string },
  { files, isBehind, needsProof = false, isOwnJobs = false }: Checkout,
): Lack | null {
  const [file] = files;
  const answers = files.map((path) => hasRelease(context, path, release));
  if (file === undefined || answers.includes(true)) return null;
  const isAbsent = answers.includes(false);
  if (!isAbsent && !isBehind && !(needsProof && isShownByGit(context, file, release.message))) return null;
  // A job may replace its own release, unless that release is ahead of HEAD: a slow, older run must not undo
  // a newer run.
  if (isOwnJobs && !isAheadOfHead(context, file, release.message)) return null;
  if (isAbsent) return 'absent';
  return isBehind ? 'newer' : 'unshown';
}
