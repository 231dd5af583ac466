/** What a comparison of an app's files tells an operator. */

/** How the files of an app differ from their expected content, and which commands a repair would run. */
export interface AppDifferenceView {
  readonly app: string;
  readonly files: readonly {
    readonly target: string;
    /** `unknown`: the file could not be compared. */
    readonly state: 'same' | 'differs' | 'unknown';
    /** How the file differs, to follow its name in a sentence; null when it does not. */
    readonly detail: string | null;
    /** The removed and added lines of the file, with secrets hidden. */
    readonly diff: string | null;
  }[];
  /** The app's unit, if it should run and does not. */
  readonly unit?: string | null;
  /** Commands, signals and restarts that a repair of the app's files would cause. */
  readonly runs: readonly string[];
}

/** What a definition would change. */
export interface AppPreviewView extends AppDifferenceView {
  readonly created: boolean;
  /** Fields of the definition that change. */
  readonly changed: readonly string[];
  /** Params that lose their value. */
  readonly dropped: readonly string[];
  readonly mapped: readonly { readonly app_param: string; readonly grove_param: string }[];
  readonly unmapped: readonly { readonly app_param: string; readonly grove_param: string }[];
}
