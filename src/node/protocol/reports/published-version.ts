/** A version as a node remembers it, to tell how long its members take. */
export interface PublishedVersion {
  readonly seq: number;
  readonly hash: string;
  /** When this node published or received it. */
  readonly publishedMs: number;
  /** The params that it changed; empty for a version from before the node's start. */
  readonly changed: readonly string[];
}
