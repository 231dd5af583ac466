/** Stores the leader's record of releases. */
import type { AppRecord } from '../../rules.ts';

export interface RecordProgress {
  /** The last version that the record has taken in. */
  readonly seq: number;
  readonly hash: string;
  /** The apps with a release in force that most of its members have yet to run. */
  readonly undecided: readonly string[];
}

/** What one version changes in the record. */
export interface RecordStep {
  readonly progress: RecordProgress;
  /** `texts`: the version's signed texts, by `valueDigest`. A text is stored for as long as an entry names it. */
  readonly apps: readonly {
    readonly app: string;
    readonly record: AppRecord;
    readonly texts: ReadonlyMap<string, string>;
  }[];
}

export interface ReleaseStore {
  progress(): RecordProgress | null;
  apps(): readonly string[];
  record(app: string): AppRecord | null;
  text(app: string, valueDigest: string): string | null;
  /** One transaction, which a power cut may lose. */
  keep(step: RecordStep): void;
}
