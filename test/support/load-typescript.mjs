/** `node --import` of this file lets a worker of the tests import TypeScript. */
import module from 'node:module';
import { load } from './typescript-hooks.mjs';

// Node 20 has only `register`, which runs the hooks in a thread of their own. Newer versions deprecate it.
if ('registerHooks' in module && typeof module.registerHooks === 'function') module.registerHooks({ load });
else module.register('./typescript-hooks.mjs', import.meta.url);
