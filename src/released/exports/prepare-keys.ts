/** The released way to wrap the grove key before a change. A node's publisher uses `keysForDraft` instead. */
import type { NodePorts } from '../../../actors/grove-ports.ts';
import { leaderSealer } from '../../../actors/payloads/secret-sealer.ts';
import { nextTurn } from '../../../actors/timers.ts';
import { type PreparedKeys, planKeys } from '../../protocol/index.ts';
import type { Change, Payload } from '../../protocol/types.ts';

/** One step takes some 20 ms. */
const stepMembers = 100;

/** Null when the change needs few keys, and on nodes that do not lead. */
export function prepareKeys(
  ports: NodePorts,
  current: Payload | null,
  change: Change,
): Promise<PreparedKeys> | null {
  if (current === null || current.leader_fp !== ports.signer.fingerprint) return null;
  if (current.members.length <= stepMembers) return null;
  // The caller keeps the key, so it must not be one that another change may take.
  const plan = planKeys(
    current,
    change,
    { ...leaderSealer(ports, current), reserved: undefined },
    stepMembers,
  );
  if (plan === null) return null;
  const { steps, prepared } = plan;
  return (async () => {
    for (const step of steps) {
      step();
      await nextTurn(ports.clock);
    }
    return prepared;
  })();
}
