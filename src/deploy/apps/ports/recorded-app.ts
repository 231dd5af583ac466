/** What the node's recovery file has of an app. */

import { declareNote } from '../../../node/ports/index.ts';
import type {
  AppDefinition,
  AppFacts,
  AppFailure,
  AppHold,
  LinkTarget,
  RestoredApp,
} from '../rules/index.ts';

/** A value of an app's param. Secrets are encrypted as in the database. */
export interface RecordedValue {
  readonly name: string;
  readonly isSecret: boolean;
  /** The value was set on this machine, and follows no param of the grove. */
  readonly isOwn: boolean;
  /** The last good value and the wanted one. A recovery file of 0.4.0 may have only their hash. */
  readonly kept: { readonly good: string | null; readonly wanted: string | null } | string;
}

/**
 * A change that may have cut the node off or may be withdrawn, and what its undo needs when no payload has
 * the definition.
 */
export interface UnconfirmedChange {
  /** The change has begun, and no undo has put the last good files back yet. */
  readonly mayBeInForce?: true;
  readonly link: LinkTarget | null;
  readonly withinMs: number;
  /** The last good definition, or the wanted one of an app that has never worked. */
  readonly definition: AppDefinition;
  readonly isEarlierDefinition: boolean;
}

/** What an app needs, besides its definition, to go on where it was. */
export interface RecordedApp extends Pick<AppFacts, 'confirmed' | 'migratesAfter'> {
  readonly name: string;
  readonly isSigned: boolean;
  /** Tells the wanted definition from another one. */
  readonly digest: string;
  /**
   * Of a signed app with a window: the definition that runs. The payload may have another one, which has to
   * go on waiting.
   */
  readonly running?: AppDefinition;
  /** The wanted definition is also the last good one. */
  readonly isDefinitionGood: boolean;
  readonly hasWorked: boolean;
  readonly restored?: RestoredApp;
  readonly isPrepared: boolean;
  /** With `on_drift: report`: the app has to run although its values are as before. */
  readonly isRunPending?: true;
  readonly installed: boolean;
  readonly hold: AppHold | null;
  /** Why the wanted state was found bad. */
  readonly undone: AppFailure | null;
  readonly unconfirmed: UnconfirmedChange | null;
  /** Names of grove params, by the app's param. */
  readonly follows: { readonly [appParam: string]: string };
  readonly values: readonly RecordedValue[];
}

/** Apps that wait for their definition: signed ones, and local ones of a recovery file of 0.4.0. */
export const lostAppsNote = declareNote<readonly RecordedApp[] | null>('lostApps', null);
/** The apps that had an unconfirmed change, until it is undone or the app is back. */
export const unconfirmedAppsNote = declareNote<readonly RecordedApp[] | null>('unconfirmedApps', null);
