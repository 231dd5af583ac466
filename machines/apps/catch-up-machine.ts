/**
 * The catch-up of the apps on a node that was restored without its record.
 *
 * Such a node knows only the backup's version and the newest. Say that the backup has release 1, the service ran release 2, and the
 * newest version has release 3, which fails. The undo then leads to release 1, and would leave the service there. So the node reads the
 * versions in between from its peers, and sends the app on a detour to the newest state that has not failed. A detour is an ordinary
 * change, with its checks and its undo. When release 2 has passed it is the last good state, and the app takes the newest version again.
 *
 * What must always hold: no peer is asked and nothing runs for the catch-up while every app works with the newest version.
 */
import { assertEvent, setup } from 'xstate';
import { appDelays, catchUpDelays } from '../delays.ts';
import { unprovidedActor } from '../unprovided.ts';
import type { ParamsChanged } from './app-events.ts';
import type { DefinitionAnswered, HistoryAnswered, HolderGone, ReviewDone } from './catch-up-events.ts';

/** A review reads every app that lags, so the pause grows with their number. */
const pausePerAppMs = 20;

export const catchUpMachine = setup({
  types: {
    context: {} as Record<never, never>,
    events: {} as ParamsChanged | ReviewDone | HistoryAnswered | HolderGone | DefinitionAnswered,
  },
  actors: {
    reviewApps: unprovidedActor<Record<never, never>>('reviewApps'),
    askForLists: unprovidedActor<Record<never, never>>('askForLists'),
    askForVersion: unprovidedActor<{ seq: number }>('askForVersion'),
    verifyDefinition: unprovidedActor<{ app: string }>('verifyDefinition'),
  },
  delays: {
    ...catchUpDelays,
    storeRetry: appDelays.storeRetry,
    reviewPause: ({ event }) =>
      Math.max(catchUpDelays.reviewPause, event.type === 'apps.lagging' ? event.count * pausePerAppMs : 0),
  },
}).createMachine({
  id: 'catchUp',
  context: {},
  initial: 'reviewing',
  states: {
    reviewing: {
      invoke: { src: 'reviewApps', id: 'reviewApps', input: {} },
      on: {
        'apps.caught-up': 'caughtUp',
        'apps.lagging': 'watching',
        'lists.needed': 'listing',
        'version.needed': 'fetching',
        'definition.needed': 'verifying',
        'review.failed': 'unreviewed',
      },
    },
    // The first peer may have had an old version too, so a later peer may still deliver versions from before the restore.
    caughtUp: { on: { 'params.changed': 'reviewing' } },
    watching: { after: { reviewPause: 'reviewing' } },
    listing: {
      invoke: { src: 'askForLists', id: 'askForLists', input: {} },
      on: { 'history.answered': 'reviewing' },
      after: { listsTimeout: 'reviewing' },
    },
    fetching: {
      invoke: {
        src: 'askForVersion',
        id: 'askForVersion',
        input: ({ event }) => {
          assertEvent(event, 'version.needed');
          return { seq: event.seq };
        },
      },
      on: { 'history.answered': 'reviewing', 'holder.gone': 'reviewing' },
      after: { versionTimeout: 'reviewing' },
    },
    verifying: {
      invoke: {
        src: 'verifyDefinition',
        id: 'verifyDefinition',
        input: ({ event }) => {
          assertEvent(event, 'definition.needed');
          return { app: event.app };
        },
      },
      // The pause keeps the node from asking a root helper that is down in a busy loop.
      on: { 'definition.answered': 'watching' },
    },
    unreviewed: { after: { storeRetry: 'reviewing' } },
  },
});
