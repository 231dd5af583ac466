/**
 * Most requests need no IO, so their promises settle in microtasks. A program that awaits them in a loop would keep the event loop
 * from the node's timers and sockets, and the node would lose its links.
 */
// The fake timers of a program's tests replace the global `setImmediate`, and not this binding.
import { setImmediate as nextTurn } from 'node:timers/promises';
import { isPromise } from 'node:util/types';

// i[impl library.yields]
/**
 * A copy of `part` in which every asynchronous function, at any depth, settles only after a turn of the event loop.
 * The node itself uses `part`, so an operator's request has no further pause between its steps.
 */
export function yielding<Part extends object>(part: Part): Part {
  const entries = Object.entries(part).map(([name, member]) => {
    if (typeof member !== 'function') return [name, yielding(member)];
    const call = (...given: unknown[]) => {
      const answer: unknown = member(...given);
      return isPromise(answer) ? answer.finally(() => nextTurn()) : answer;
    };
    return [name, call];
  });
  return Object.fromEntries(entries);
}
