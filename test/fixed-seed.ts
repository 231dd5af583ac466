/**
 * Gives property tests the same inputs in every `npm test`, so that its result depends on the code alone. A
 * long run draws new ones.
 */
import * as fc from 'fast-check';
import { isLongRun } from './long-run.ts';

if (!isLongRun) fc.configureGlobal({ seed: 1 });
