/** Notes what the reports of the leader and of the key's keeper say about the recovery key. See `recovery-key-place.ts`. */
import { detailsOf, placeAfterReport, type RelayState } from '../../src/protocol/index.ts';
import type { Needs } from '../node-resources.ts';
import { whenStoreFails } from '../store-failure.ts';

/** The returned function says whether the note has changed. After a failed write, the author's next report tries again. */
export function noteKeyPlace({ ports: { store }, log }: Needs<'log', 'store'>) {
  return ({ known, standing }: RelayState, author: string): boolean => {
    const report = known.get(author)?.report;
    const said = report && detailsOf(report).recoveryKey;
    if (said === undefined || standing === null) return false;
    return whenStoreFails(
      () => {
        const { recoveryKeyPlace, recoveryKeyOrigin } = store.notes();
        const [noted, makers] = [recoveryKeyPlace ?? 'unknown', recoveryKeyOrigin?.leaders ?? []];
        const place = placeAfterReport(noted, said, { author, leader: standing.leaderFingerprint, makers });
        if (place !== noted) store.keepNotes({ recoveryKeyPlace: place });
        return place !== noted;
      },
      (detail) => {
        log.warn('the place of the recovery key could not be stored', { detail });
        return false;
      },
    );
  };
}
