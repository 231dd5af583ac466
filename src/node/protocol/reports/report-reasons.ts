/**
 * Encrypts (seals) the reason for an app's failure, so that only the leader can read it. Other members
 * forward and store the report, and a command's output can reveal more about a site than they should know.
 * The encryption is bound to the author and the app, so no member can pass off another member's reason as its
 * own.
 */
import { openSealed, type Recipient, type Sealing, sealFor } from '../crypto/hpke.ts';
import { utf8Bytes } from '../encoding/bytes.ts';
import { printable } from '../encoding/printable.ts';
import type { ListedApp } from './report-apps.ts';
import { errorExcerpt, withoutMiddle } from './short-output.ts';

export const reasonBytesMax = 300;
/**
 * The most lines of a command's output in the reason for a failure. The limit lets the output fit on a screen
 * of 24 lines, together with Grove's advice and the error message of `seedling-ctl`.
 */
export const reasonLinesMax = 6;

/**
 * The most bytes in the text of a reason, which is Grove's description of the failure plus the command's
 * output. `openReason` cuts a longer text to this size.
 */
const sealedBytesMax = 421;
/** A path or an address is not shortened below this length. */
const wordBytesMin = 40;

/** Why an app fails. */
export interface AppReason {
  /**
   * The description of the failure that Grove itself wrote. It may name a pattern, a path, a system error or
   * a time-out. Empty if the reason comes from an old report that lacks the flag `hasOwnReason`.
   */
  readonly own: string;
  /** What the failed command printed. Null unless the app's definition lets the leader see the output. */
  readonly output: string | null;
  /**
   * What the undo of the change printed, if the undo has failed too. The leader receives it as the last line
   * of `output`.
   */
  readonly ofUndo?: string | undefined;
}

// g[impl report.reason]
/**
 * Builds the text of a reason before it is encrypted. The first line is Grove's description of the failure,
 * and the other lines are an excerpt of the command's output. The caller must hide secrets first, because
 * shortening may cut a secret in two, and the pieces would no longer be recognised.
 */
export function reasonText({ own, output, ofUndo }: AppReason): string {
  const line = shortened(own.replaceAll('\n', ' '));
  if (!output && !ofUndo) return line;
  const room = Math.min(reasonBytesMax, sealedBytesMax - utf8Bytes(line).length - 1);
  const change = output?.trimEnd() ?? '';
  if (ofUndo === undefined) return `${line}\n${errorExcerpt(change, room)}`;
  const error = errorExcerpt(ofUndo.trim(), Math.floor(room / (change ? 3 : 1.5)), 1);
  const undo = `the undo failed too${error && `: ${error}`}`;
  const first = errorExcerpt(change, room - utf8Bytes(undo).length - 1, reasonLinesMax - 1);
  return `${line}\n${first && `${first}\n`}${undo}`;
}

/**
 * Shortens a line to `reasonBytesMax`. Long words, such as paths and addresses, are cut first, because the
 * text around them explains the cause and the remedy.
 */
function shortened(line: string): string {
  let excess = utf8Bytes(line).length - reasonBytesMax;
  const fitted = line.replace(/\S+/g, (word) => {
    const bytes = utf8Bytes(word).length;
    const short = withoutMiddle(word, Math.max(wordBytesMin, bytes - excess));
    excess -= bytes - utf8Bytes(short).length;
    return short;
  });
  return withoutMiddle(fitted, reasonBytesMax);
}

/**
 * Splits the decrypted reason for a failure into Grove's own description and the command's output. The app's
 * definition may let the leader see the output (`tell_leader`). If it does, but the command printed nothing,
 * the description is returned as the output too.
 */
export function readReason(
  text: string,
  { hasOwnReason, tellsLeader }: Pick<ListedApp, 'hasOwnReason' | 'tellsLeader'>,
): AppReason {
  if (hasOwnReason !== true) return { own: '', output: text };
  const [own = '', ...lines] = text.split('\n');
  return { own: printable(own, reasonBytesMax), output: tellsLeader ? lines.join('\n') || own : null };
}

interface ReasonPlace {
  /** The fingerprint of the report's author. */
  readonly author: string;
  readonly app: string;
}

/** Encrypts a reason for the leader. Returns null if the leader's key is unusable. */
export function sealReason(
  text: string,
  place: ReasonPlace,
  leaderKey: string,
  sealing: Sealing | Uint8Array,
): string | null {
  return sealFor(leaderKey, utf8Bytes(text), contextOf(place), sealing);
}

/**
 * Decrypts a reason, or returns null if it was encrypted for another key. The text is untrusted, because a
 * member wrote it, and may contain any character.
 */
export function openReason(text: string, place: ReasonPlace, own: Recipient): string | null {
  const plain = openSealed(text, contextOf(place), own);
  return plain && new TextDecoder().decode(plain.subarray(-sealedBytesMax));
}

function contextOf({ author, app }: ReasonPlace) {
  return { info: utf8Bytes(`grove reason 1 ${author} ${app}`) };
}
