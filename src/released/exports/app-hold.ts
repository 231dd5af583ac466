/** `applyBrake` in the form of version 0.2.0, for programs that import it. The node does not use it. */

import { holdEvents } from '../../../actors/apps/operator-events.ts';
import type { GroveEvent } from '../../../machines/grove-events.ts';
import { type AppAsk, applyBrake } from '../../apps/rules/index.ts';
import type { AppRow, SafetyChange } from '../../ports/index.ts';
import type { Refusal, RequestActor, Result } from '../../protocol/types.ts';
import { safetyOfPhase } from '../app-trial.ts';

export interface HoldStep {
  readonly change: SafetyChange;
  readonly events: readonly GroveEvent[];
  /** The files of the last good values are to be written where they differ. */
  readonly mends: boolean;
}

/** Begins or ends a hold, by a request or because its time is over. Null: the hold stays as it is. */
export function stepOfHold(
  row: AppRow,
  asked: { readonly ask: AppAsk; readonly actor: RequestActor } | undefined,
  nowMs: number,
): Result<HoldStep | null, Refusal> {
  const braked = applyBrake(row, asked?.ask.what === 'cancel' ? null : (asked?.ask ?? null), nowMs);
  if (!braked.ok) return braked;
  const { phase } = braked.value;
  const events = holdEvents(row, braked.value, asked);
  const change = { safety: safetyOfPhase(braked.value), held: phase.is === 'stopped' ? phase.why : null };
  return { ok: true, value: events.length === 0 ? null : { change, events, mends: phase.is === 'mending' } };
}
