/**
 * Checks that the newest version builds on every version that an honest leader has published. A leader
 * answers `ok` for each of them.
 *
 * A version can only be lost where the history branches. The loss is excused only by a cause on one of the
 * two branches: somebody took over, withdrew a grant or recovered the grove, a stolen key signed, or a
 * signer's disk was later restored or lost. A hand-over, a power cut and the revocation of a plain member
 * excuse nothing.
 */
import type { Payload } from '../../node/protocol/types.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import type { Check, World } from '../world/world.ts';
import { isNewerByTheRules } from './order-of-the-rules.ts';
import { addPublished, branch, buildsOn, isRecovery, type PublishedPayload } from './published-versions.ts';

const name = 'no-ok-is-undone';

export function noOkIsUndone(): Check {
  const published = new Map<string, PublishedPayload>();
  /** The honest node that signed each version, and how many disks that node had lost by then. */
  const signers = new Map<PublishedPayload, { readonly node: SimulatedNode; readonly disksLost: number }>();
  /** The answered versions that `newest` builds on. */
  let inForce: PublishedPayload[] = [];
  let newest: PublishedPayload | null = null;

  function isCause(step: PublishedPayload): boolean {
    const signer = signers.get(step);
    if (signer === undefined || signer.node.disksLost > signer.disksLost) return true;
    return step.parent !== null && overrulesLeaders(step.payload, step.parent.payload);
  }

  function judge(world: World, answered: readonly PublishedPayload[], winner: PublishedPayload): void {
    inForce = answered.filter((one) => buildsOn(winner, one));
    const lost = answered.findLast(
      (one) => !buildsOn(winner, one) && ![...branch(one, winner), ...branch(winner, one)].some(isCause),
    );
    if (lost === undefined) return;
    const leader = world.byFingerprint(winner.payload.leader_fp)?.name;
    const detail = `its version ${lost.version.seq} is undone by version ${winner.version.seq} of ${leader}`;
    world.violate(name, signers.get(lost)?.node ?? null, detail);
  }

  return {
    name,
    begin: (world) => {
      const { leader } = world;
      newest = leader.onDisk && addPublished(published, leader, leader.onDisk);
    },
    stored: (world, node, version) => {
      const known = published.get(version.hash);
      const next = known ?? addPublished(published, node, version);
      if (next === null || node.lies !== null || next.payload.grove_id !== world.groveId) return;
      // Founding the grove again is a recovery.
      if (newest?.payload.grove_id !== world.groveId) [newest, inForce] = [next, []];
      const isSigner = known === undefined && next.payload.leader_fp === node.fingerprint;
      if (isSigner) signers.set(next, { node, disksLost: node.disksLost });
      const isAnswered = isSigner && !repeatsHandOver(next);
      if (isAnswered) inForce.push(next);
      const isNewest = isNewerByTheRules(next.version, newest.version);
      const branches = isNewest ? next.parent !== newest : isAnswered;
      if (isNewest) newest = next;
      if (branches) judge(world, inForce, newest);
    },
  };
}

/**
 * A recovery, a takeover without a hand-over, or the withdrawal of a grant. Naming the recovery key also
 * begins an issue of grants.
 */
function overrulesLeaders(next: Payload, before: Payload): boolean {
  if (isRecovery(next, before)) return true;
  if (next.leader_fp !== before.leader_fp)
    return before.now !== true || before.standby?.[0]?.leader_fp !== next.leader_fp;
  return (next.issue ?? 1) > (before.issue ?? 1) && next.recovery_key === before.recovery_key;
}

/**
 * A repeated hand-over loses nothing when the next leader builds on the first hand-over's version: that
 * member leads in both cases.
 */
function repeatsHandOver({ payload, parent }: PublishedPayload): boolean {
  const grantees = ({ standby = [] }: Payload) => standby.map(({ leader_fp }) => leader_fp).join();
  return (
    payload.now === true && parent?.payload.now === true && grantees(payload) === grantees(parent.payload)
  );
}
