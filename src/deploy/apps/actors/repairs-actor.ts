/**
 * Repairs what damage of the store has done to apps. It also runs while the apps wait: see `undoUnconfirmed`
 * and `repairFollowedValues`.
 */
import { callbackActor, orWarning } from '../../../../actors/index.ts';
import { logFailure } from '../../../../actors/log-failure.ts';
import { actorFailure } from '../../../../machines/index.ts';
import { repairFollowedValues } from './followed-values.ts';
import { type UndoNeeds, undoUnconfirmed } from './undo-unconfirmed.ts';

export function repairsActor(needs: UndoNeeds) {
  const { ports, log } = needs;
  const repairValues = () => {
    for (const { app } of ports.store.apps.followingApps()) repairFollowedValues(needs, app);
  };
  return callbackActor(({ receive, self, system, inbox }) => {
    const undo = () => undoUnconfirmed(needs, self);
    const stopUndoing = orWarning(log, 'unconfirmed changes could not be read', () => {}, undo);
    receive((event) => {
      if (!('error' in event && 'actorId' in event)) return;
      // This actor's replacement starts a failed undo again. The undo's error is not passed on, because it
      // may quote a secret.
      logFailure({ system }, actorFailure(String(event.actorId), event.error, true));
      throw new Error(`${event.actorId} failed`);
    });
    const checked = inbox.callback('store.checked', () =>
      orWarning(log, 'followed values could not be checked', undefined, repairValues),
    );
    const stopWatching = ports.store.care.watch((news) => news === 'checked' && checked());
    return () => {
      stopUndoing();
      stopWatching();
    };
  });
}
