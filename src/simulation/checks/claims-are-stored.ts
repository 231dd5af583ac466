/**
 * Checks that a hello claims only payloads on the sender's disk, and that a leader stores a payload before it
 * first sends it. At the end of a run each process and its disk hold the same payload.
 */
import type { GroveMessage } from '../../node/protocol/types.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import type { Check } from '../world/world.ts';
import { isNewerByTheRules } from './order-of-the-rules.ts';

export function claimsAreStored(): Check {
  // After a restore, members send the leader the payloads that its backup lacks. The rule
  // `gossip.relay-before-store` applies to those.
  const sentSignatures = new Set<string>();
  return {
    name: 'claims-are-stored',
    sent: (world, node, message) => {
      if (node.lies !== null) return;
      if (message.type === 'version') {
        if (sentSignatures.has(message.signature)) return;
        sentSignatures.add(message.signature);
      }
      const isOfLeader = message.type === 'version' && node.context?.membership?.role === 'leader';
      const detail = isOfLeader ? unstored(node, message) : claim(node, message);
      if (detail !== null) world.violate('claims-are-stored', node, detail);
    },
    atEnd: (world) =>
      world.findings(({ process, version, onDisk }) =>
        process === null || version?.hash === onDisk?.hash
          ? null
          : `works with ${version?.seq ?? 'nothing'} and has ${onDisk?.seq ?? 'nothing'} on its disk`,
      ),
  };
}

function unstored(node: SimulatedNode, message: Extract<GroveMessage, { type: 'version' }>): string | null {
  const { seq, leader_fp } = message.payload;
  const stored = node.onDisk?.seq ?? 0;
  return leader_fp === node.fingerprint && typeof seq === 'number' && seq > stored
    ? `sent payload ${seq} and has stored ${stored}`
    : null;
}

function claim(node: SimulatedNode, message: GroveMessage): string | null {
  if (message.type !== 'hello' || message.our_seq === 0) return null;
  const { onDisk } = node;
  const { our_seq: seq, our_payload_hash: hash } = message;
  const claimed = message.line === undefined ? { seq, hash } : { seq, hash, termChain: message.line };
  if (isNewerByTheRules(claimed, onDisk ?? { seq: 0, hash: '' }))
    return `claims ${seq} and has stored ${onDisk?.seq ?? 'nothing'}`;
  return seq === onDisk?.seq && hash !== onDisk.hash ? `claims another payload ${seq} than it stored` : null;
}
