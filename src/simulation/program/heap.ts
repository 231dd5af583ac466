/** The options of V8 for a simulated grove. */
import { setFlagsFromString } from 'node:v8';

/** Young objects live shortly, and there are many: more room for them means far fewer collections. */
export const youngMb = 192;

/**
 * Makes V8 allocate every new object in the young generation. Otherwise V8 notices that many objects of a
 * settling grove survive a collection, allocates later ones directly in the old generation, and short-lived
 * objects stay there until a full collection.
 */
export const youngFlag = '--no-allocation-site-pretenuring';

/** A run spreads its time over thousands of functions, so V8 compiles them sooner and inlines less. */
const compilerFlags = ['--always-sparkplug', '--max-inlined-bytecode-size-cumulative=200'];

/** Applies to threads that start after this call. */
export function setFlagsOfRuns(): void {
  for (const flag of [youngFlag, ...compilerFlags]) setFlagsFromString(flag);
}
