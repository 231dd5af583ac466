/**
 * Unsent text of dialogs. The draft outlives its dialog, so that Escape, a wrong click or a session that
 * ended lose nothing. Kept in this page's memory only.
 */
import { type Signal, signal } from '@preact/signals';
import { useRef, useState } from 'preact/hooks';
import { closeDialog, decidedOn, shownVersion } from '../grove/dialog-state.ts';

const drafts = new Map<string, { readonly typed: unknown; readonly decidedOn: Signal<number> }>();
const draftsMax = 32;

export type Draft<Typed> = ReturnType<typeof useDraft<Typed>>;

/**
 * `key` names the dialog's subject; `initial` holds the values shown without a draft. `kept` leaves out what
 * must end with the dialog.
 */
export function useDraft<Typed>(key: string, initial: Typed, kept = (typed: Typed) => typed) {
  const [isFromBefore, setFromBefore] = useState(drafts.has(key));
  const [typed, setTyped] = useState<Typed>((drafts.get(key)?.typed as Typed | undefined) ?? initial);
  const [version] = useState(() => drafts.get(key)?.decidedOn ?? signal(decidedOn.peek()));
  const own = useRef(drafts.get(key));
  // A slow answer may come when a later dialog has written a newer draft.
  const forget = () => drafts.get(key) === own.current && drafts.delete(key);
  return {
    typed,
    /**
     * The version on the screen when the draft began. With a later one, old text would overwrite a
     * colleague's change.
     */
    decidedOn: version,
    change: (next: Typed) => {
      drafts.delete(key);
      own.current = { typed: kept(next), decidedOn: version };
      drafts.set(key, own.current);
      for (const oldest of drafts.keys()) if (drafts.size > draftsMax) drafts.delete(oldest);
      setTyped(next);
    },
    /**
     * Deletes the draft after it was sent or discarded, so that the next dialog starts with the initial
     * values.
     */
    forget,
    /**
     * Closes the dialog and forgets the draft. While a request `isWaiting`, the draft stays for another
     * attempt.
     */
    close: (isWaiting?: boolean) => {
      if (!isWaiting) forget();
      closeDialog();
    },
    /** It comes from an earlier dialog. */
    isFromBefore,
    beginAnew: () => {
      drafts.delete(key);
      version.value = shownVersion();
      setFromBefore(false);
      setTyped(initial);
    },
  };
}
