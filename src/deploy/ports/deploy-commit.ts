/** What deploying writes in the transaction of a version. */
import type { PayloadCommit } from '../../node/ports/store.ts';
import type { ReleaseLogStep } from '../releases/ports/release-store.ts';
import type { StoredScope } from './deploy-store.ts';

export interface DeployCommit extends PayloadCommit {
  /** The apps that this payload asks to try again. */
  readonly retriedApps?: readonly string[];
  /** The same for `isRestartDue`. */
  readonly restartedApps?: readonly string[];
  /** The apps whose hold this payload ends. */
  readonly resumedApps?: readonly string[];
  readonly releases?: ReleaseLogStep | undefined;
  /** For leaders: what the version touched. */
  readonly scope?: StoredScope | undefined;
}
