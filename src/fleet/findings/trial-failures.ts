/** Says where and in what an aborted trial has failed, from the leader's notes. The trial's `reason` may quote a command, so it is not used. */
import { problemEntry, shortFingerprint } from '../../protocol/index.ts';
import type { Member } from '../../protocol/types.ts';
import type { Setback } from '../trials/bake.ts';
import type { TrialNotes } from '../trials/trial-notes.ts';
import type { AbortedTrial } from './due-news.ts';
import { appWords } from './find-troubles.ts';

const setbackWords: { readonly [Cause in Setback['cause']]: string } = {
  'failed-check': 'step confirm',
  'failed-prepare': 'step prepare',
  deferral: 'a command that asked to try later',
  restart: 'a restart',
};

// i[impl notify.aborted]
/** The notes have these facts only for the last failed trial. Of a setback they know the app only if it still failed at the abort. */
export function trialFailures(
  id: number,
  notes: TrialNotes | undefined,
  members: readonly Member[],
): AbortedTrial['failures'] {
  const reasons = notes?.reasons?.filter(({ trial }) => trial === id) ?? [];
  const failed = reasons.flatMap(({ fingerprint, trouble }) =>
    trouble ? [{ fingerprint, cause: appWords(trouble, problemEntry(trouble.code)?.title) }] : [],
  );
  const setbacks = notes?.plan?.id === id ? (notes.plan.watched?.setbacks ?? []) : [];
  const setBack = setbacks.map(({ fingerprint, cause }) => {
    const app = cause === 'restart' ? undefined : reasons.find((one) => one.fingerprint === fingerprint)?.app;
    return {
      fingerprint,
      cause: app === undefined ? setbackWords[cause] : `${app} (${setbackWords[cause]})`,
    };
  });
  return (failed.length > 0 ? failed : setBack).map(({ fingerprint, cause }) => ({
    label: members.find(({ fp }) => fp === fingerprint)?.label ?? shortFingerprint(fingerprint),
    cause,
  }));
}
