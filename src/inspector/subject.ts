/** The subject of a page: a node in this process or in another one, or the trace of a simulation. */
import type { LineStream } from '../node/operator/index.ts';
import type { Refusal, Result } from '../node/protocol/types.ts';
import type { About } from './contract.ts';
import type { FeedBroadcaster } from './feed/feed-broadcaster.ts';
import type { InspectedNode } from './inspected-node.ts';
import type { Metrics } from './metrics.ts';

export interface Subject {
  readonly identity: Pick<About, 'mode' | 'version' | 'hostname' | 'fingerprint'>;
  /** Absent for a trace, because no node runs; so are `bundle`, `broadcaster` and `metrics`. */
  readonly answer?: InspectedNode['answer'];
  /** Only for a node in this process. */
  readonly methods?: InspectedNode['methods'];
  /** The archive for a bug report. */
  readonly bundle?: () => Promise<Uint8Array>;
  readonly broadcaster?: FeedBroadcaster;
  readonly metrics?: Metrics;
  /** Absent for a running node. */
  readonly traceFile?: string;
  /**
   * Only for a node in another process. `broadcaster` and `metrics` are then absent, and the functions can
   * throw `NodeUnreachable`.
   */
  readonly remote?: RemoteNode;
}

export interface RemoteNode {
  /** The node as it is now, and the rights of the operator's key. */
  describe(): Promise<Omit<About, 'contract' | 'now'>>;
  openFeed(): Promise<Result<LineStream, Refusal>>;
}

export class NodeUnreachable extends Error {}

/** The node has answered with a refusal that waiting does not end, such as that of a revoked key. */
export class PageEnded extends NodeUnreachable {}
