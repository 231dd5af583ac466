/**
 * The abort of a trial brings back the grove's state from before it, which this machine may have undone. So
 * for the time of a trial, the last good copy has the digest of that state and the cause of its undo.
 */

import { sha256Hex, utf8Bytes } from '../../../node/protocol/index.ts';
import type { Needs } from '../../actors/resources.ts';
import type { AppRow } from '../../ports.ts';
import {
  type AppFailure,
  definitionParam,
  definitionText,
  effectiveValues,
  type HeldApp,
  isAbout,
  isTemporary,
  type LastGoodCopy,
  resumed,
  type Trigger,
  undoneIn,
  withValues,
} from '../rules/index.ts';
import { readApp } from './app-values.ts';

type UndoneNeeds = Needs<never, 'store' | 'secrets'>;

// g[impl change.remembered]
/** For an app that takes a trial's state. A change that would be tried again by itself is not remembered. */
export function undoneBeforeTrial(needs: UndoneNeeds, row: AppRow): LastGoodCopy['undone'] {
  if (row.triedParams.length > 0) return row.lastGood?.undone;
  const phase = resumed(row.phase);
  const bad = phase.is === 'undoing' && phase.isBad ? phase : undoneIn(phase);
  if (bad === null || !isAbout(bad.change, row)) return undefined;
  const { cause } = bad;
  if (!cause.isFinal && (isTemporary(cause) || cause.isTransient)) return undefined;
  const digest = digestOf(readApp(needs, row));
  if (!hasSecrets(row)) return { digest, cause };
  // A plain digest would let a reader of the database test guesses of a secret. The app's own values report a
  // key that fails.
  const sealed = needs.ports.secrets.seal(digest, placeOf(row));
  return sealed.ok ? { digest: sealed.value, cause } : undefined;
}

/** Why the state that `held` has after the trigger was undone before a trial; null for any other state. */
export function causeBeforeTrial(
  { ports }: UndoneNeeds,
  row: AppRow,
  held: HeldApp,
  { plan, triedParams }: Trigger,
): AppFailure | null {
  const undone = row.lastGood?.undone;
  if (undone === undefined || triedParams.length > 0) return null;
  const opened = hasSecrets(held) ? ports.secrets.open(undone.digest, placeOf(row)) : null;
  const digest = opened?.ok ? opened.value : undone.digest;
  return digest === digestOf(withValues(held, plan.values, plan.generation)) ? undone.cause : null;
}

function digestOf({ definition: { signed: _signed, ...definition }, values }: HeldApp): string {
  return sha256Hex(
    utf8Bytes(definitionText(definition) + JSON.stringify(effectiveValues(definition, values))),
  );
}

function hasSecrets({ definition }: AppRow | HeldApp): boolean {
  return definition.params.some(({ secret }) => secret);
}

function placeOf({ definition }: AppRow) {
  return { app: definition.name, param: definitionParam };
}
