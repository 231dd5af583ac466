/**
 * The state in a node's recovery file: everything that the node cannot fetch from its grove when its database
 * is lost. The state is made from the database alone, and holds neither the current time nor a counter. So it
 * changes only when there is a real reason to write the file again.
 */

import type { GroveFloor } from '../../ports/store.ts';
import type { Healing, RejoinRoute } from '../../ports/store-care.ts';
import type { OperatorKey } from '../operator-keys.ts';

export type RecoveryState =
  /**
   * `new` is a node without a grove or token, which has no state to restore. A recovery file on the disk may
   * also have `is: 'leader'` without any of the fields of `LeaderState`.
   */
  { readonly is: 'leader' | 'new' } | LeaderState | HealableState;

/**
 * The recovery state of a leader. A leader does not rebuild a damaged database, but it uses its recovery file
 * when a sound database has lost its last writes.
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
  /** Long values that the extension's fields refer to by hash, so that each value is stored only once. */
  readonly longValues?: { readonly [hash: string]: unknown };
  readonly operatorKeys: readonly OperatorKey[];
  /**
   * The operator keys that came back with a restored backup, and that are suspended until they are confirmed.
   */
  readonly unconfirmedKeys?: readonly string[];
  /**
   * The machine id that this node sent when it enrolled with a token. If the node sent another id later, the
   * leader would take it for a clone of the machine and refuse it.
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

/** Whether the recovery file has any state of an extension. Empty lists do not count. */
export function hasExtensionState(recoveryState: RecoveryState): boolean {
  const own = ['is', 'way', 'floor', 'operatorKeys', 'unconfirmedKeys', 'machineId', 'healing'];
  return Object.entries(recoveryState).some(
    ([name, value]) => !own.includes(name) && JSON.stringify(value) !== '[]',
  );
}
