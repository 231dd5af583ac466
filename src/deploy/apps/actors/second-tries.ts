/**
 * Gives an undone app one more try when another app of the node has put the same value in force: a client
 * fails with a new password until its database has taken that password too. The try is noted durably, because
 * the app may be busy with its undo.
 */
import type { AnyActorRef } from 'xstate';
import { sendFrom } from '../../../../machines/index.ts';
import { declareNote } from '../../../node/ports/index.ts';
import type { Needs } from '../../actors/resources.ts';
import type { DeployEvent } from '../../machine/deploy-events.ts';
import type { AppRow } from '../../ports.ts';
import type { AppWork } from '../machine/app-events.ts';
import { actorOfApp } from '../machine/apps-machine.ts';
import { afterOtherAppPassed, isAbout } from '../rules/index.ts';
import { storedApp, undeliveredMappings } from './app-values.ts';

type SecondTry = { readonly app: string; readonly generation: number; readonly revision: number };

/** The undone changes with a value that another app has put in force since. */
const secondTriesNote = declareNote<readonly SecondTry[]>('secondTries', []);

type TryNeeds = Needs<never, 'store'>;

// g[impl change.second-try]
/** `events`: those of a step that an app has just stored. */
export function grantSecondTries(
  { ports }: TryNeeds,
  self: AnyActorRef,
  events: readonly DeployEvent[],
): void {
  const { store } = ports;
  const applied = events.filter((event) => event.type === 'grove.param-applied');
  if (applied.length === 0 || store.apps.appsCount() === 1) return;
  const undone = store.apps
    .safety()
    .flatMap((one) => (one.undone !== null || one.isUndoing ? [one.app] : []));
  for (const app of undone) {
    const row = storedApp(ports, app);
    const { generation, revision, triedParams } = row;
    const isShared = undeliveredMappings(store.apps, row).some(({ groveParam, appliedSeq }) =>
      applied.some(({ grove_param, seq }) => grove_param === groveParam && seq >= (appliedSeq ?? 0)),
    );
    // The undo of a tried value ends its trial.
    if (!isShared || triedParams.length > 0) continue;
    // An app that comes after the undone one cannot have been what it lacked.
    if (applied.every((event) => store.apps.app(event.app)?.definition.after?.includes(app))) continue;
    const others = store.note(secondTriesNote).filter((one) => one.app !== app && undone.includes(one.app));
    store.keepNotes(secondTriesNote.of([...others, { app, generation, revision }]));
    sendFrom(self, actorOfApp(self.system, app), { type: 'app.work', params: [] } satisfies AppWork);
  }
}

/** The app's row for its next decision, with a granted second try applied. */
export function withSecondTry({ ports }: TryNeeds, row: AppRow): AppRow {
  const isGranted =
    row.phase.is === 'undone' &&
    ports.store.note(secondTriesNote).some((one) => one.app === row.definition.name && isAbout(one, row));
  return isGranted ? { ...row, phase: afterOtherAppPassed(row) } : row;
}
