/** A rate limiter that counts each peer's actions per minute. */

// g[impl enrolment.passed-bounds]
/**
 * Allows each peer `perMinuteMax` actions in a minute. Actions are counted by the peer's fingerprint, so a
 * peer cannot reset its count by reconnecting.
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
