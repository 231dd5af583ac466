/** The reads of `node.control`. */
import type { DeployNode } from '../deploy/method.ts';
import { readOwnParams } from '../deploy/operate/methods/lists.ts';
import { type GroveStatus, namedMembers, type ParamStatus } from '../node/operator/index.ts';
import type { EventDelivery } from '../node/ports/index.ts';
import type { Refusal, Result } from '../node/protocol/types.ts';
import { callback, text } from './plain-shape.ts';

/** Reads are synchronous snapshots, and refuse with `not_found` when the node is in no grove. */
export interface NodeControl {
  status(): GroveStatus;
  members(): Result<readonly { fingerprint: string; label: string }[], Refusal>;
  params(): Result<readonly ParamStatus[], Refusal>;
  /**
   * Delivers events after `since` (null: only new ones; empty: everything that is kept), in order, until
   * `close` is called. `deliver` returns false when the reader is full: it has taken that delivery and is
   * given no other one until `pull` of the returned handle is called. `deliver` may be called before
   * `subscribe` returns.
   */
  subscribe(
    since: string | null,
    deliver: (delivery: EventDelivery) => boolean,
  ): { pull(): void; close(): void };
}

export function controlOf(node: DeployNode): NodeControl {
  return {
    status: () => node.status(),
    members: () => namedMembers(node),
    params: () => readOwnParams(node),
    subscribe: (since, deliver) => {
      const refused = text(since ?? '', 'since') ?? callback(deliver, 'deliver');
      if (refused !== null) throw new TypeError(refused.reason.message);
      return node.system.events.subscribe(since ?? null, deliver);
    },
  };
}
