/** What a node remembers of a version, to measure how long the members take to apply it. */
export interface PublishedVersion {
  readonly seq: number;
  readonly hash: string;
  /** When this node published or received the version. */
  readonly publishedMs: number;
  /**
   * The names of the params that this version changed. Empty if the version was published before this node
   * started.
   */
  readonly changed: readonly string[];
}
