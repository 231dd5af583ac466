/** The times at which peers reached each version, as this node saw them. */
import { signal } from '@preact/signals';
import { convergencePublishesMax, type ReachedMark, type VersionSpread } from '../../contract.ts';
import { subscribeToChannel } from './feed.ts';

/** Oldest first. */
export const publishes = signal<readonly VersionSpread[]>([]);

export function followConvergence(ownFingerprint: string): () => void {
  return subscribeToChannel('convergence', (frame) => {
    if (frame.type === 'convergence') publishes.value = frame.publishes;
    else if (frame.type === 'reached')
      publishes.value = withMarks(publishes.value, frame.marks, ownFingerprint);
  });
}

export function withMarks(
  known: readonly VersionSpread[],
  marks: readonly ReachedMark[],
  own: string,
): readonly VersionSpread[] {
  const bySeq = new Map(known.map((publish) => [publish.seq, publish]));
  for (const { seq, fingerprint, at } of marks) {
    const publish = bySeq.get(seq) ?? { seq, at: null, reached: [] };
    const isKnown = publish.reached.some((mark) => mark.fingerprint === fingerprint);
    if (fingerprint === own) bySeq.set(seq, { ...publish, at: publish.at ?? at });
    else if (!isKnown) bySeq.set(seq, { ...publish, reached: [...publish.reached, { fingerprint, at }] });
  }
  return [...bySeq.values()].sort((a, b) => a.seq - b.seq).slice(-convergencePublishesMax);
}
