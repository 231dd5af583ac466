/**
 * Checks that no restore and no healing leaves a service on older values than it ran, to wait there for its window or after an undo.
 *
 * There is one exception. A node that is restored without its record has only the backup's values and the newest. If the newest
 * fail, it runs the backup's. A healing in that state keeps them, and hurries nothing.
 */
import type { Check } from '../world/world.ts';
import { catchUpMs, windowBookOf } from './changes-in-window.ts';
import { textByTheRules } from './values-by-the-rules.ts';

/** The history of one app's file on one node. */
interface FileBook {
  /** The texts that have worked, oldest first. */
  texts: string[];
  /** Since when the app rests with an earlier text. */
  olderSince: number | null;
  /** The app has failed to catch up, and this was the date of the node's last healing then. */
  failedAfter?: { readonly healedAt: string | undefined } | undefined;
}

export function noOlderValues(): Check {
  const books = new Map<string, FileBook>();
  return {
    name: 'no-older-values',
    afterStep: ({ time }, node) => {
      if (node.process === null || node.judges.size === 0) return null;
      for (const { definition, phase, owed: pendingRun, lastError } of node.store.apps.apps()) {
        const [file] = definition.render;
        if (definition.window === undefined || file === undefined) continue;
        const subject = `${definition.name} on node ${node.number}`;
        const book = books.get(subject) ?? { texts: [], olderSince: null };
        books.set(subject, book);
        const healedAt = () => node.store.notes().healing?.at;
        if (book.failedAfter !== undefined && book.failedAfter.healedAt !== healedAt()) book.texts = [];
        const hasFailed = phase.is === 'undone' || (phase.is === 'settled' && lastError !== null);
        const works = phase.is === 'settled' && pendingRun === null && lastError === null;
        const text = (works || hasFailed) && node.files.text(file.target);
        if (text && !book.texts.includes(text)) book.texts.push(text);
        const isOlder = text && text !== book.texts.at(-1) && text !== textByTheRules(node, 'greeting');
        const isExcused = isOlder && hasFailed && windowBookOf(node).hasLostRecord === true;
        if (text) book.failedAfter = isExcused ? { healedAt: healedAt() } : undefined;
        book.olderSince = isOlder && !isExcused ? (book.olderSince ?? time.now) : null;
        if (time.now - (book.olderSince ?? time.now) > catchUpMs)
          return `${subject} ran ${book.texts.at(-1)}, and is left on ${text}`;
      }
      return null;
    },
  };
}
