/**
 * Unsent text of dialogs. The draft outlives its dialog, so that Escape, a wrong click or a session that ended lose
 * nothing. Kept in this page's memory only.
 */
import { useState } from 'preact/hooks';

const drafts = new Map<string, unknown>();
const draftsMax = 32;

export interface Draft<Typed> {
  readonly typed: Typed;
  readonly change: (typed: Typed) => void;
  /** Deletes the draft after it was sent or discarded, so that the next dialog starts with the initial values. */
  readonly forget: () => void;
  /** It comes from an earlier dialog. */
  readonly isFromBefore: boolean;
  readonly beginAnew: () => void;
}

/** `key` names the dialog's subject; `initial` holds the values shown without a draft. `kept` leaves out what must end with the dialog. */
export function useDraft<Typed>(key: string, initial: Typed, kept = (typed: Typed) => typed): Draft<Typed> {
  const [isFromBefore, setFromBefore] = useState(drafts.has(key));
  const [typed, setTyped] = useState<Typed>((drafts.get(key) as Typed | undefined) ?? initial);
  return {
    typed,
    change: (next) => {
      drafts.delete(key);
      drafts.set(key, kept(next));
      for (const oldest of drafts.keys()) if (drafts.size > draftsMax) drafts.delete(oldest);
      setTyped(next);
    },
    forget: () => drafts.delete(key),
    isFromBefore,
    beginAnew: () => {
      drafts.delete(key);
      setFromBefore(false);
      setTyped(initial);
    },
  };
}
