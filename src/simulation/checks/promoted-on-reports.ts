/**
 * Checks that a leader promotes a trial without a person only if that was asked for, it has led since the
 * trial's start or resumption, and it has a report of each member that was made after the bake time, which a
 * restart of the leader begins anew, while the member's apps ran with the tried values. Times are those of
 * the world, not of a node.
 */
import type { Trial } from '../../node/protocol/types.ts';
import { reportsKnownTo } from '../world/known-reports.ts';
import type { Process, SimulatedNode } from '../world/simulated-node.ts';
import type { Check, World } from '../world/world.ts';
import { isPromotedByHand, trialBookOf, watchSigned } from './trial-book.ts';
import { payloadOnDisk, unfollowedValuesOf } from './values-by-the-rules.ts';

const name = 'promoted-on-reports';

/** A trial from its start or resumption on. */
interface Run {
  /** Null once another node has led. */
  readonly leader: SimulatedNode | null;
  /**
   * By fingerprint: when the member first stored this run. The bake time cannot begin before the last has.
   */
  readonly storedAt: Map<string, number>;
  /** By fingerprint: when the member last reported while its apps ran with the tried values. */
  readonly confirmedAt: Map<string, number>;
}

export function promotedOnReports(): Check {
  const signed = watchSigned();
  /** By the hash of each payload with a trial. */
  const runs = new Map<string, Run>();
  /** By the signature of a report. */
  const madeAt = new Map<string, number>();

  const startedAt = new WeakMap<Process, number>();

  function noteConfirmation(world: World, node: SimulatedNode): void {
    const run = runs.get(node.onDisk?.hash ?? '');
    const trial = run === undefined ? undefined : payloadOnDisk(node)?.trial;
    if (trial === undefined || !trial.members.includes(node.fingerprint)) return;
    const stray = unfollowedValuesOf(node);
    const isConfirmed = [...trial.set, ...trial.unset].every((place) => !stray.has(place.name));
    if (isConfirmed) run?.confirmedAt.set(node.fingerprint, world.time.now);
  }

  function objection(world: World, leader: SimulatedNode, trial: Trial, run: Run | undefined): string | null {
    const inWaves = trialBookOf(world)?.inWaves;
    if (!trial.promotes && !trial.set.some(({ value }) => inWaves?.get(value)?.promotes))
      return 'although a person was to decide';
    if (run?.leader !== leader) return 'although another leader began or resumed it';
    if (trial.removed !== undefined || trial.members.length === 0)
      return 'although a member of it was removed';
    const bakedAt =
      Math.max((leader.process && startedAt.get(leader.process)) ?? 0, ...run.storedAt.values()) +
      1_000 * trial.bake_secs;
    for (const fingerprint of trial.members) {
      const member = world.byFingerprint(fingerprint);
      if (member === undefined || member.lies !== null) continue;
      const signature = reportsKnownTo(leader).get(fingerprint)?.report.signature ?? '';
      if (member !== leader && (madeAt.get(signature) ?? 0) < bakedAt)
        return `without a report of ${member.name} after the bake time`;
      if ((run.confirmedAt.get(fingerprint) ?? 0) < bakedAt)
        return `although ${member.name} did not run with its values after the bake time`;
    }
    return null;
  }

  return {
    name,
    stored: (world, node, version) => {
      const made = signed(world, node, version);
      if (made !== null) {
        const { payload, parentHash, promoted } = made;
        const before = runs.get(parentHash ?? '');
        const begun = { leader: node, storedAt: new Map(), confirmedAt: new Map() };
        const continued = before && before.leader !== node ? { ...before, leader: null } : before;
        const run = payload.trial?.since === version.seq ? begun : continued;
        if (payload.trial !== undefined && run !== undefined) runs.set(version.hash, run);
        const isByHand = isPromotedByHand(world, node);
        const detail = promoted === null || isByHand ? null : objection(world, node, promoted, before);
        if (detail !== null)
          world.violate(name, node, `promotes the trial ${promoted?.id} by itself ${detail}`);
      }
      const run = runs.get(version.hash);
      const isTried =
        run !== undefined && payloadOnDisk(node)?.trial?.members.includes(node.fingerprint) === true;
      if (isTried && !run.storedAt.has(node.fingerprint)) run.storedAt.set(node.fingerprint, world.time.now);
    },
    afterStep: (world, node) => {
      if (node.process !== null && !startedAt.has(node.process)) startedAt.set(node.process, world.time.now);
      if (runs.size === 0) return null;
      const signature = reportsKnownTo(node).get(node.fingerprint)?.report.signature;
      const isNew = signature !== undefined && !madeAt.has(signature);
      if (isNew) madeAt.set(signature, world.time.now);
      // A leader needs no report of its own apps.
      if (isNew || node.context?.membership?.role === 'leader') noteConfirmation(world, node);
      return null;
    },
  };
}
