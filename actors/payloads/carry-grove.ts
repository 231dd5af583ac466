/**
 * When a grove has lost its leader, a member can found a new grove from it. This file prepares what the new
 * grove inherits: the members, groups and values, and the secrets that this node can decrypt. The new grove
 * also inherits the `FileRecord`, which lists the changes that were made outside params files.
 */
import type { Found } from '../../machines/events.ts';
import {
  capacityOf,
  carrySecrets,
  carryValuesInSteps,
  draftPayload,
  type SecretToSet,
  wrapCarried,
} from '../../src/node/protocol/index.ts';
import type { Member, Payload, Refusal, Result } from '../../src/node/protocol/types.ts';
import type { Needs } from '../node-resources.ts';
import { fileRecordAt } from './file-notes.ts';
import { inTurns } from './prepare-keys.ts';
import { createSealer } from './secret-sealer.ts';

export interface CarriedGrove {
  readonly like: NonNullable<Found['like']>;
  /** The secrets that could not be carried over completely, and that the operator has to set again. */
  readonly toSet: readonly SecretToSet[];
}

// g[impl secret.prepared]
/**
 * Prepares the content that a new grove inherits, without side effects. Call it before leaving the old grove:
 * it needs the members' public keys to encrypt the secrets for them, and leaving deletes those keys. A
 * refusal means that the new grove cannot be founded. The generator yields now and then to let the event loop
 * run.
 */
export function* carryWork(
  { ports, links, work }: Needs<'links' | 'work', 'store' | 'signer' | 'random' | 'clock'>,
  from: Payload,
  leader: Member,
  lost: readonly string[],
): Generator<void, Result<CarriedGrove, Refusal>> {
  const groveId = ports.random.uuid();
  const proved = [...links.values()].flatMap(({ publicKey }) => publicKey ?? []);
  const sealer = { ...createSealer(ports, from, proved), reserved: new Map() };
  const next = { groveId, leader_fp: leader.fp, lost };
  yield* inTurns(wrapCarried(from, groveId, sealer));
  const ofGrove = carrySecrets(from, next, sealer);
  const { value: ofLevels } = yield* inTurns(carryValuesInSteps(from, next, sealer));
  const toSet = [...ofGrove.toSet, ...ofLevels.toSet];
  const { members, params, groups = [] } = from;
  const like = {
    groveId,
    members,
    params,
    secrets: ofGrove.secrets,
    groups,
    values: ofLevels.values,
    capacityBytes: capacityOf(from),
    record: fileRecordAt(ports.store, from),
  };
  const { limits } = work;
  const draft = draftPayload(
    null,
    { kind: 'init', leader, ...like },
    { now: ports.clock.now(), limits, signer: ports.signer },
  );
  return draft.ok ? { ok: true, value: { like, toSet } } : draft;
}
