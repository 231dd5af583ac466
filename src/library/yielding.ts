/**
 * Most requests need no IO, so their promises settle in microtasks. A program that awaits them in a loop
 * would keep the event loop from the node's timers and sockets, and the node would lose its links.
 */
// The fake timers of a program's tests replace the global `setImmediate`, and not this binding.
import { setImmediate as nextTurn } from 'node:timers/promises';

/**
 * `call` as a function that settles only after a turn of the event loop. The node itself uses `call`, so an
 * operator's request has no further pause between its steps.
 */
export function yielding<Call extends (...given: never[]) => Promise<unknown>>(call: Call): Call {
  return ((...given) => call(...given).finally(() => nextTurn())) as Call;
}
