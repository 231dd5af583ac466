/** The stored versions that a revert can have without a read from the disk. */

import { allHeads } from '../../../../actors/payloads/stored-history.ts';
import { passTurn } from '../../../node/operator/turns.ts';
import type { JsonObject } from '../../../node/protocol/types.ts';
import type { DeployNode } from '../../method.ts';

/** Payloads by number. Each of them is in the history too, so a restart does not change a revert's result. */
export type RecentVersions = ReadonlyMap<number, JsonObject>;

/** Rebuilds the versions before the one in force, back to `oldestSeq` at most. */
export async function recentVersions(
  { system, store }: DeployNode,
  oldestSeq: number,
): Promise<RecentVersions> {
  const versions = new Map<number, JsonObject>();
  const inForce = system.membership && system.cache.get(system.membership.version);
  if (inForce === null || inForce.payload.seq <= oldestSeq) return versions;
  const stored = new Map(allHeads(store).map(({ seq, signature }) => [signature, seq]));
  for (const [signature, payload] of system.cache.reversePatches.versionsBefore(inForce)) {
    const seq = stored.get(signature);
    if (seq !== undefined) versions.set(seq, payload);
    if (seq === undefined || seq <= oldestSeq) break;
    await passTurn();
  }
  return versions;
}
