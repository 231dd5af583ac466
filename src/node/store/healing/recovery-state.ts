/**
 * The state in the recovery file of a node: what it cannot fetch from its grove when its database is lost. It
 * is made from the database alone, and holds no time of day and no counter, so two states differ only if
 * something has changed that is worth a write.
 */

import type { GroveFloor } from '../../ports/store.ts';
import type { Healing, RejoinRoute } from '../../ports/store-care.ts';
import type { OperatorKey } from '../operator-keys.ts';

export type RecoveryState =
  /**
   * `new` is a node without a grove or token, which has no state to restore. A recovery file on the disk may
   * also say `leader` and nothing else.
   */
  { readonly is: 'leader' | 'new' } | LeaderState | HealableState;

/**
 * The state of a leader. A leader does not heal, but uses its recovery file when a sound database has lost
 * its last writes.
 */
export type LeaderState = { readonly is: 'leader'; readonly way: RejoinRoute } & LocalState;

export type HealableState = (
  | { readonly is: 'member'; readonly way: RejoinRoute }
  | { readonly is: 'left'; readonly floor: GroveFloor }
  /** The node has never been in a grove, and has a token. */
  | { readonly is: 'enrolling' }
) &
  LocalState;

/** The node's own state, which does not come from the grove. The store's extension adds fields of its own. */
export type LocalState = {
  /** Long values to which the extension's fields refer, each once and by its hash. */
  readonly longValues?: { readonly [hash: string]: unknown };
  readonly operatorKeys: readonly OperatorKey[];
  /** The keys that a restore has suspended. */
  readonly unconfirmedKeys?: readonly string[];
  /**
   * The id that the machine showed when it enrolled with a token. With any other id, the leader would refuse
   * it as a copy.
   */
  readonly machineId: string | null;
  readonly healing: Healing | null;
};

export function isHealable(recoveryState: RecoveryState | undefined): recoveryState is HealableState {
  return recoveryState !== undefined && recoveryState.is !== 'leader' && recoveryState.is !== 'new';
}

export function hasLocalState(
  recoveryState: RecoveryState | undefined,
): recoveryState is LeaderState | HealableState {
  return recoveryState !== undefined && 'operatorKeys' in recoveryState;
}

/** Whether an extension has put anything into the recovery file but empty lists. */
export function hasExtensionState(recoveryState: RecoveryState): boolean {
  const own = ['is', 'way', 'floor', 'operatorKeys', 'unconfirmedKeys', 'machineId', 'healing'];
  return Object.entries(recoveryState).some(
    ([name, value]) => !own.includes(name) && JSON.stringify(value) !== '[]',
  );
}
