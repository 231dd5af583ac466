/** The named delays of the apps' machines and actors, in milliseconds. */
import { backOffMs } from '../../../node/protocol/index.ts';

export const appDelays = {
  /** Delay before the result of an operation is written again after a failed write. */
  storeRetry: 10_000,
  /**
   * A stop waits this long for running commands: one that has asked for a reboot exits a moment after the
   * node's SIGTERM.
   */
  stopGrace: 500,
  /** Delay before an app's failed machine is restarted. */
  appRestart: 5_000,
  /** Delay before an app's failed health actor is replaced. A probation goes on meanwhile. */
  healthRestart: 1_000,
  /**
   * A health check releases its slot after this time, so that hanging checks cannot delay the checks of other
   * apps.
   */
  checkSlot: 1_000,
  /** Back-off after the first failure of an operation. It doubles with each further failure. */
  operationRetry: 1_000,
  operationRetryMax: 5 * 60_000,
  /** Interval at which the files of apps are compared with their expected content. */
  filesLook: 5 * 60_000,
  /**
   * A written file is compared this long after the first event of the file system, so that the write is over.
   */
  filesSettle: 200,
  /** After a repair, events of the file system cause no other repair of the same app for this long. */
  filesPause: 60_000,
};

/** The back-off after `attempts` (1 or more) failures of an operation. */
export function retryDelay(attempts: number): number {
  const { operationRetry, operationRetryMax } = appDelays;
  return backOffMs(operationRetry, Math.max(attempts, 1) - 1, operationRetryMax);
}
