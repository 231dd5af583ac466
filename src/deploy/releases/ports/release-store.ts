/** Stores the leader's release log. */
import type { ReleaseLog } from '../rules/release-log.ts';

export interface ReleaseLogProgress {
  /** The last version that the log has taken in. */
  readonly seq: number;
  readonly hash: string;
  /** The apps with a release in force that most of its members have yet to run. */
  readonly undecided: readonly string[];
}

/** What one version changes in the log. */
export interface ReleaseLogStep {
  readonly progress: ReleaseLogProgress;
  /**
   * `texts`: the version's signed texts, by `valueDigest`. A text is stored for as long as an entry names it.
   */
  readonly apps: readonly {
    readonly app: string;
    readonly releaseLog: ReleaseLog;
    readonly texts: ReadonlyMap<string, string>;
  }[];
}

export interface ReleaseStore {
  progress(): ReleaseLogProgress | null;
  apps(): readonly string[];
  releaseLog(app: string): ReleaseLog | null;
  text(app: string, valueDigest: string): string | null;
  /** One transaction, which a power cut may lose. */
  keep(step: ReleaseLogStep): void;
}
