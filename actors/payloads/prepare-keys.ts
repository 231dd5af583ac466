/**
 * Wraps keys of secrets before a change of a large grove, in short steps: a thousand members take a fifth of a second, in which
 * the node would answer nobody.
 */
import { type PreparedKeys, planKeys } from '../../src/protocol/index.ts';
import type { Change, Payload } from '../../src/protocol/types.ts';
import type { NodePorts } from '../grove-ports.ts';
import { nextTurn } from '../timers.ts';
import { leaderSealer } from './secret-sealer.ts';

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
  const plan = planKeys(current, change, leaderSealer(ports, current), stepMembers);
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
