/** What the checks of a change or a file find. */
import type { Action } from '../../../node/protocol/index.ts';

/** A mistake found before a member meets it. The leader's answers and `check` have the same. */
export interface Finding {
  /** docs/reference/settings-file.md explains the codes. */
  readonly code:
    | 'unknown-name'
    | 'no-value'
    | 'no-follow'
    | 'refused-value'
    | 'template'
    | 'window'
    | 'split-secret'
    | 'plain-secret'
    | 'failed-release'
    | 'false-section'
    | 'shared-file'
    | 'definition'
    | 'doubt'
    | 'empty-group'
    | 'unchecked';
  readonly app?: string;
  /** Of the param or the group concerned. */
  readonly name?: string;
  /** The labels of the first 20 members concerned. */
  readonly members?: readonly string[];
  readonly members_count?: number;
  /** A risk of going back. */
  readonly risk?: 'kept-data' | 'other';
  /** The code of the guard against this mistake, even if the request accepted it. */
  readonly guard?: string;
  /** A sentence to show unchanged. It never holds a value. */
  readonly message: string;
  readonly actions?: readonly Action[];
}

/** A finding about one app, before its members are known. */
export interface AppProblem {
  readonly code: Finding['code'];
  /** The grove param concerned. */
  readonly name?: string;
  /** Never holds a value. */
  readonly text: string;
  /** It may be meant, as when an app runs with a default, so it fails no `check`. */
  readonly isHarmless?: boolean;
  /** Of a window: the member has no hours at all. */
  readonly isUnset?: boolean;
}
