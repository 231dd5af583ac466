/** The part of the store port from which a node lists its apps for the leader. */

export interface ListingRow {
  readonly app: string;
  /** The version whose values the app was last given; null when the app got no value from the grove. */
  readonly runsSeq: number | null;
  /** The newest version from which the app has taken a value, which it may not run yet. */
  readonly takenSeq: number | null;
  /** The names of the grove params that it follows, ascending. */
  readonly follows: readonly string[];
}

export interface AppListing {
  /** At most `limit` apps: those named in `first`, then the others by name. */
  rows(first: readonly string[], limit: number): readonly ListingRow[];
  /** Those of these apps that have a required param which follows no grove param. */
  needingOwnValues(among: readonly string[]): ReadonlySet<string>;
  /**
   * The longest time that one of these apps allows for the steps of a change. Only time-outs above the default count: they
   * say that a step is slow, and `--wait` has a minute of its own for the other steps.
   */
  slowStepsMs(among: readonly string[]): number;
}
