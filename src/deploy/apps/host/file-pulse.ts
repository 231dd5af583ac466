/**
 * Shows a worker's parent that the worker's file calls are answered. A call on a silent share never returns,
 * and no question to the share predicts that: caches and automounters answer in the server's place.
 *
 * So the worker writes a byte to its standard output each second, unless a file call has been open since the
 * last byte. A synchronous call that hangs stops the timer itself. A running command is no file call, and a
 * long copy consists of short ones.
 */
import { createHook } from 'node:async_hooks';
import type { Readable } from 'node:stream';
import type { Clock } from '../../../node/ports/index.ts';

export const pulseMs = 1_000;
/** Node's names for the requests of `node:fs`. */
const fileCallType = /^(FSREQ|FILEHANDLECLOSEREQ)/;

const open = new Set<unknown>();
/** The calls that were open at the last beat, and still are. */
let overdue = new Set<unknown>();
/** Null in a process without a pulse. */
let clock: Clock | null = null;
let lastBeatMs = 0;

export function startPulse(ofProcess: Clock): void {
  clock = ofProcess;
  createHook({
    init: (id, type) => void (fileCallType.test(type) && open.add(id)),
    before: noteAnswer,
    destroy: noteAnswer,
  }).enable();
  // The parent has ended. The worker learns that from its calls' stream, and must still put unchecked files
  // back.
  process.stdout.on('error', () => {});
  setInterval(() => overdue.size === 0 && beat(), pulseMs).unref();
  beat();
}

export function hasPulse(): boolean {
  return clock !== null;
}

/** Call it after each synchronous file call of a long series, during which no timer runs. */
export function noteProgress(): void {
  if (clock !== null && clock.monotonicMs() - lastBeatMs >= pulseMs) beat();
}

/** Counts the wait for another process as a file call, until the returned function is called. */
export function awaitFileAnswer(): () => void {
  const call = Symbol();
  open.add(call);
  return () => noteAnswer(call);
}

/** Makes this process's pulse depend on that of a child. */
export function followPulse(output: Readable): void {
  let answered = awaitFileAnswer();
  output.on('close', () => answered());
  output.on('data', () => {
    answered();
    answered = awaitFileAnswer();
  });
}

function noteAnswer(call: unknown): void {
  open.delete(call);
  overdue.delete(call);
}

function beat(): void {
  overdue = new Set(open);
  lastBeatMs = clock?.monotonicMs() ?? 0;
  process.stdout.write('.');
}
