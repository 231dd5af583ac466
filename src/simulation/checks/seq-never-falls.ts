/**
 * Checks that a node never returns to an older payload, in memory or on disk, except once after each restored
 * backup. The order comes from the written rules, not from the node's code: the term first, then the number.
 */
import type { VersionId } from '../../node/protocol/types.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import type { Check } from '../world/world.ts';
import { isNewerByTheRules } from './order-of-the-rules.ts';

interface Seen extends VersionId {
  /** How many times the node's disk had been restored by then. */
  readonly restores: number;
}

export function seqNeverFalls(): Check {
  const inForce = new Map<number, Seen>();
  const stored = new Map<number, Seen>();
  return {
    name: 'seq-never-falls',
    begin: (world) => {
      for (const node of world.nodes) {
        if (node.onDisk !== null) stored.set(node.number, { restores: 0, ...node.onDisk });
      }
    },
    afterChange: (_world, node) => {
      const { version } = node;
      if (version === null || inForce.get(node.number)?.hash === version.hash) return null;
      const fall = fallFrom(inForce, node, version);
      return fall === null ? null : `went ${fall}`;
    },
    stored: (world, node, version) => {
      const fall = fallFrom(stored, node, version);
      if (fall !== null && node.lies === null) world.violate('seq-never-falls', node, `stored ${fall}`);
    },
  };
}

/**
 * A payload with the same term and number may replace the stored one only if its hash is smaller: the rule
 * that settles forks.
 */
function fallFrom(known: Map<number, Seen>, node: SimulatedNode, version: VersionId): string | null {
  const { number, restores } = node;
  const before = known.get(number);
  known.set(number, { restores, ...version });
  if (before === undefined || before.restores !== restores || isNewerByTheRules(version, before)) return null;
  if (isNewerByTheRules(before, version)) return `from ${nameOf(before)} to ${nameOf(version)}`;
  return version.hash <= before.hash ? null : `from one payload ${version.seq} to one with a larger hash`;
}

function nameOf({ seq, termChain }: VersionId): string {
  return termChain === undefined
    ? `${seq}`
    : `${seq} of ${termChain.replace(/([0-9a-f]{8})[0-9a-f]+/g, '$1')}`;
}
