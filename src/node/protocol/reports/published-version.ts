/** What a node remembers of a version, to measure how long the members take to apply it. */
export interface PublishedVersion {
  readonly seq: number;
  readonly hash: string;
  /** When this node published or received the version. */
  readonly publishedMs: number;
  /** The params that the version changed. The list is empty for a version from before the node's start. */
  readonly changed: readonly string[];
}
