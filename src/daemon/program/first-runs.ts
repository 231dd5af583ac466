/** Compiles functions at their first call, because most nodes publish too seldom for V8 to do it. */
import { setFlagsFromString } from 'node:v8';

export const firstRunFlag = '--always-sparkplug';

/**
 * V8's optimiser inlines less: a node runs many functions a few times each, and large compilations cost more
 * than they save.
 */
export const optimiserFlag = '--max-inlined-bytecode-size-cumulative=200';

/**
 * From now on V8 compiles each new function to machine code at its first call, instead of after many calls.
 * Functions that ran during the start stay bytecode: their machine code would take ten megabytes.
 */
export function compileAtFirstRun(): void {
  for (const flag of [firstRunFlag, optimiserFlag]) setFlagsFromString(flag);
}
