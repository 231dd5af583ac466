/** The brake for somebody on site: while an app is held, nothing is changed or repaired. */
import type { GroveEvent } from '../../machines/grove-events.ts';
import { type AppAsk, type AppSafety, beginUndo } from '../../src/apps/rules/index.ts';
import type { AppRow, SafetyChange } from '../../src/ports/index.ts';
import { formatTimestamp } from '../../src/protocol/index.ts';
import type { Refusal, RequestActor, Verdict } from '../../src/protocol/types.ts';
import { holdLeftMs } from './app-pace.ts';

export interface HoldStep {
  readonly change: SafetyChange;
  readonly events: readonly GroveEvent[];
  /** The files of the last good values are to be written where they differ. */
  readonly mends: boolean;
}

// g[impl apps.hold]
/** Begins or ends a hold, by a request or because its time is over. Null: the hold stays as it is. */
export function stepOfHold(
  row: AppRow,
  asked: { readonly ask: AppAsk; readonly actor: RequestActor } | undefined,
  nowMs: number,
): Verdict<HoldStep | null, Refusal> {
  const { safety, held } = row;
  const app = row.definition.name;
  const ask = asked?.ask;
  const by = asked === undefined ? {} : { actor: asked.actor };
  if (ask?.what === 'hold') {
    // Timestamps have whole seconds, and a hold must not end early.
    const until = ask.forMs === null ? null : formatTimestamp(Math.ceil((nowMs + ask.forMs) / 1_000) * 1_000);
    const holding = { ...safety, hold: { until } };
    const events = [{ type: 'AppHeld', app, until, last_good: ask.lastGood, ...by }] as const;
    const back = ask.lastGood ? backToLastGood(row, holding) : null;
    const change = back === null ? { safety: holding } : { safety: back, held: null };
    return { ok: true, value: { change, events, mends: ask.lastGood && back === null && row.hasGoodValues } };
  }
  const isOver = safety.hold !== null && holdLeftMs(safety.hold, nowMs) === 0;
  if (isOver || (ask?.what === 'resume' && (safety.hold !== null || held !== null))) {
    const change = { safety: { ...safety, hold: null }, ...(ask?.what === 'resume' ? { held: null } : {}) };
    return {
      ok: true,
      value: { change, events: [{ type: 'AppResumed', app, ...(isOver ? {} : by) }], mends: false },
    };
  }
  if (safety.hold === null || !['run', 'retry', 'install'].includes(ask?.what ?? ''))
    return { ok: true, value: null };
  const message = `${app} is held: run \`apps resume ${app}\` first`;
  return { ok: false, reason: { code: 'requirements_invalid', message, details: { app } } };
}

/** Null when the app's commands have the last good values already, or there is nothing to go back to. */
function backToLastGood(row: AppRow, safety: AppSafety): AppSafety | null {
  const { trial, undone } = safety;
  if (trial?.phase === 'undoing') return safety;
  const hasFailed = row.hasGoodValues && row.lastError !== null && undone === null;
  if (trial === null && !hasFailed) return null;
  const message = 'an operator went back to the last good values';
  const { generation, revision } = row;
  const subject = trial ?? { generation, revision, starts: 0, link: null, unknowns: 0 };
  return beginUndo(safety, subject, { step: 'undo', message, exitCode: null });
}
