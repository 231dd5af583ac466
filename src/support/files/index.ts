/**
 * Writes files so that they are whole or absent after a crash, and reads files that people have written. Also
 * asks the system for users, host names and the time.
 */

export * from './content.ts';
export * from './directory.ts';
export { diskOf, isReadOnly, type Space, spaceOf } from './disk.ts';
export * from './durable-file.ts';
export * from './file-reason.ts';
export * from './group-volume.ts';
export * from './hash.ts';
export { ignoreLogSignals } from './log-signals.ts';
export * from './name-look-up.ts';
export * from './open-file.ts';
export * from './page-cache.ts';
export * from './pid-file.ts';
export * from './process-clock.ts';
export * from './read-text.ts';
export * from './root-access.ts';
export * from './scratch.ts';
export * from './system-facts.ts';
export * from './users.ts';
