/** Keeps the errors of the host program's callbacks and log away from the node. */
import { throwUncaught } from '../../actors/index.ts';
import type { Clock, NodeLog } from '../node/ports/index.ts';

/**
 * Wraps a callback of the host program: its error becomes the program's uncaught exception, and does not
 * reach the node's step.
 */
export function apart<Given extends unknown[]>(clock: Clock, callback: (...given: Given) => void) {
  return (...given: Given): void => {
    try {
      callback(...given);
    } catch (error) {
      throwUncaught(clock, error);
    }
  };
}

/** A program's log may lack the levels that a node seldom uses. */
export function logApart(clock: Clock, log: NodeLog): NodeLog {
  const at = (level: keyof NodeLog) =>
    apart(clock, (fields: object, message: string) => log[level]?.(fields, message));
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') };
}
