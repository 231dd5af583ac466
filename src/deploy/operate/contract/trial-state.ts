/** The states of a trial, as operators see them. */

/** These words are stable. */
export type TrialState =
  /** The members take the tried values. */
  | 'confirming'
  | 'baking'
  /** The bake time is over, and the members are asked again. */
  | 'asking'
  | 'passed'
  /** Nothing goes on without an operator, except that a failure still aborts the trial. */
  | 'paused'
  | 'promoted'
  | 'aborted';
