/**
 * Gives the notifier's chart its IO. The URL is a secret, so it stays in these closures, and out of every
 * context and event.
 */

import type { ActorRefFrom } from 'xstate';
import { callbackActor, noteOf, whenStoreFails } from '../../../actors/index.ts';
import { sendFrom } from '../../../machines/index.ts';
import type { Problem } from '../../node/operator/index.ts';
import { problemOf } from '../../node/protocol/index.ts';
import { hashOf } from '../../support/files/index.ts';
import { type AlertParts, AlertState, notifierNote } from './alert-state.ts';
import {
  graceSecondsDefault,
  type NewsLooked,
  notifierDelays,
  notifierMachine,
  type PostEnded,
} from './notifier-machine.ts';
import { postMessage } from './post-message.ts';

export interface NotifyOptions {
  readonly notify?: string | null | undefined;
  /** In seconds. */
  readonly notifyAfter?: number | undefined;
}

/** A delivery that has failed so often in a row is a problem. */
const failuresMin = 3;

/** The notifier's entry in the table of the daemon's actors. False without the option `notify`. */
export function provideNotifier(
  parts: AlertParts,
  { notify: url, notifyAfter = graceSecondsDefault }: NotifyOptions,
  post = postMessage,
) {
  if (url == null) {
    forgetReceiver(parts);
    return false as const;
  }
  const graceMs = notifyAfter * 1_000;
  const alerts = new AlertState(parts, hashOf(url), graceMs);
  return notifierMachine.provide({
    actors: {
      saveAtStop: callbackActor(() => () => alerts.keepGoodbyes()),
      post: callbackActor(({ inbox, sendBack }) => {
        const { text, markTold } = alerts.draft();
        const ending = new AbortController();
        const ended = inbox.callback('post.ended', (cause: string | null) => {
          if (cause === null) markTold();
          const event: PostEnded =
            cause === null ? { type: 'post.accepted' } : { type: 'post.failed', cause };
          sendBack(event);
        });
        void post(url, text, ending.signal).then(ended);
        return () => ending.abort();
      }),
    },
    actions: {
      look: ({ self }) => sendFrom<NewsLooked>(self, self, { type: 'news.looked', isDue: alerts.look() }),
      logFailure: (_, { failures, cause }) =>
        parts.log[failures === 1 ? 'warn' : 'debug'](
          { host: new URL(url).hostname, detail: cause },
          'a message of the notifier was not delivered, and is tried again',
        ),
    },
    delays: notifierDelays(graceMs),
  });
}

export function notifierProblems(
  notifier: ActorRefFrom<typeof notifierMachine> | undefined,
): readonly Problem[] {
  const { failures = 0, cause = null } = notifier?.getSnapshot().context ?? {};
  return cause === null || failures < failuresMin ? [] : [problemOf('notify-failing', { failures, cause })];
}

/**
 * So that the same URL counts as new when the option returns, and its receiver hears nothing of the time
 * between.
 */
function forgetReceiver({ store, log }: AlertParts): void {
  if (noteOf(store, notifierNote) === null) return;
  whenStoreFails(
    () => store.keepNotes(notifierNote.of(null)),
    (detail) => log.warn({ detail }, 'the notes of the notifier could not be removed'),
  );
}
