/** Bounds how often something happens in a minute. */

// g[impl enrolment.passed-bounds]
/**
 * Allows each peer `perMinuteMax` actions in a minute. They are counted by fingerprint, so a new link gives a
 * peer no new allowance.
 */
export function allowanceOf(elapsedMs: () => number, perMinuteMax: number) {
  const counts = new Map<string, number>();
  let sinceMs = elapsedMs();
  return {
    take(fingerprint: string): boolean {
      if (elapsedMs() - sinceMs >= 60_000) {
        sinceMs = elapsedMs();
        counts.clear();
      }
      const taken = (counts.get(fingerprint) ?? 0) + 1;
      counts.set(fingerprint, taken);
      return taken <= perMinuteMax;
    },
  };
}
