/** One change of an app, step by step, over ports only: the daemon, the helper of system apps and the simulation run this code. */
export { type AppChangesParts, type ClosableChanges, createAppChanges } from './app-changes.ts';
export { differenceOfCopy, modeInSeal } from './contents.ts';
export { runIdsOf } from './task-run.ts';
