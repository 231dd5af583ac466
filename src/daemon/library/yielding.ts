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
  const prototype = Object.getPrototypeOf(part);
  const methods = prototype === Object.prototype ? [] : Object.getOwnPropertyNames(prototype);
  const copy = Object.create(prototype);
  for (const name of [...Object.keys(part), ...methods.filter((method) => method !== 'constructor')]) {
    const member: unknown = Reflect.get(part, name);
    if (typeof member === 'function')
      copy[name] = (...given: unknown[]) => {
        const answer: unknown = member.apply(part, given);
        return isPromise(answer) ? answer.finally(() => nextTurn()) : answer;
      };
    else copy[name] = typeof member === 'object' && member !== null ? yielding(member) : member;
  }
  // A function that a program replaces, as a test's spy does, is replaced for the node's operators too.
  return new Proxy(copy, {
    defineProperty: (target, name, described) =>
      Reflect.defineProperty(target, name, described) &&
      (!('value' in described) || Reflect.set(part, name, described.value)),
  });
}
