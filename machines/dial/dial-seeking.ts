/** The dial loop during a takeover: it says when no further member can be reached. */
import type { DialContext } from './dial-context.ts';

// g[impl terms.listen-first]
/**
 * Whether every member with an address is linked, or has failed to answer. The leader is presumed lost, and is waited for
 * only while no other member is linked. A node without any link has heard nothing, and so keeps trying other members.
 */
export function hasSought({ replacing, book, linked }: DialContext): boolean {
  if (replacing === null) return false;
  const hasLink = Object.keys(linked).length > 0;
  return Object.entries(book).every(([fingerprint, { addresses, lastError }]) => {
    if (linked[fingerprint] !== undefined || addresses.length === 0) return true;
    return fingerprint === replacing ? hasLink || lastError !== null : hasLink && lastError !== null;
  });
}
