/** Preloaded into a program: it gets the signal `STOP_WITH` while it loads its modules, as it comes to the one named `STOP_AT`. */
import module from 'node:module';
import { isMainThread } from 'node:worker_threads';

// Node 20 has only `register`. Newer versions deprecate it, and say so on the standard error.
if ('registerHooks' in module && typeof module.registerHooks === 'function')
  module.registerHooks({ resolve });
else if (isMainThread) module.register(import.meta.url);

/** @type {import('node:module').ResolveHook} */
export function resolve(specifier, context, next) {
  const { STOP_AT, STOP_WITH } = process.env;
  if (specifier === STOP_AT) process.kill(process.pid, STOP_WITH);
  return next(specifier, context);
}
