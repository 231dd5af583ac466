/**
 * The roster is a short, separately signed summary of a payload: its version number, its chain of leaders,
 * its capacity and the fingerprints of its members.
 *
 * A payload's signature can be checked only once the whole payload is in memory. To protect its memory, a
 * node therefore accepts a long message only from a member, and only up to the capacity that it knows. But a
 * site that was off may have missed a raise of the capacity, and the only peer that it can reach may be one
 * that it does not know as a member: a new hub, or a standby that a thief with the leader's key has removed.
 * So the sender first sends the roster, which fits within the default limit.
 *
 * What must always hold: a roster only allows its sender to send a longer message. The payload in that
 * message is judged like any other.
 */
import { fingerprintOfKey } from '../crypto/keys.ts';
import {
  type PayloadSigner,
  type PayloadVerifier,
  signatureDomains,
  signBytes,
  signedBytes,
} from '../crypto/signing.ts';
import { utf8Bytes } from '../encoding/bytes.ts';
import { canonicalBytes } from '../encoding/canonical.ts';
import { isHex } from '../encoding/hex.ts';
import { reprint } from '../encoding/read-canonical.ts';
import { isCount, isObject } from '../encoding/strict-json.ts';
import { pinsOf, readSuccession, verifyTerms, versionOf } from '../leaders/terms.ts';
import { isCapacity } from '../limits.ts';
import type { Json, JsonObject, Payload } from '../types.ts';
import { capacityOf } from './capacity.ts';
import { isListed, memberFingerprints } from './member-list.ts';
import { isLater } from './payload-order.ts';

export interface RosterMessage {
  readonly type: 'roster';
  readonly roster: JsonObject;
  readonly signature: string;
  readonly leader_key: string;
}

export function signRoster(payload: Payload, signer: Pick<PayloadSigner, 'sign'>): string {
  return signBytes(signatureDomains.roster, utf8Bytes(reprint(rosterOf(payload))), signer);
}

/**
 * Encodes the `roster` line without its newline. Returns null at the default capacity, where no roster is
 * needed.
 */
export function encodeRoster(payload: Payload, leader_key: string): Uint8Array | null {
  const signature = payload.capacity?.roster;
  if (signature === undefined) return null;
  const message: RosterMessage = { type: 'roster', roster: rosterOf(payload), signature, leader_key };
  return utf8Bytes(JSON.stringify(message));
}

export function readRoster({ roster, signature, leader_key }: JsonObject): RosterMessage | null {
  if (!isObject(roster) || !isHex(signature, 64) || !isHex(leader_key, 32)) return null;
  return { type: 'roster', roster, signature, leader_key };
}

// g[impl capacity.roster]
/**
 * Verifies a roster, and returns the capacity that it states, or undefined if the roster cannot be trusted. A
 * rightful leader must have signed it. The sender must also be a member, either in `current` or in the roster
 * itself if that is newer than `current`.
 */
export function provenCapacity(
  { roster, signature, leader_key }: RosterMessage,
  fingerprint: string,
  current: Payload,
  verify: PayloadVerifier['verify'],
): number | undefined {
  const { capacity, grove_id, members, seq } = roster;
  const succession = readSuccession(roster);
  if (grove_id !== current.grove_id || !isCapacity(capacity) || !isCount(seq) || !succession.ok)
    return undefined;
  // If `current` is from after a recovery, a roster whose chain of leaders does not begin with the recovery
  // key never counts as newer.
  const isAhead = isLater(versionOf(succession.value, seq, ''), versionOf(current, current.seq, ''));
  const isNewMember = isAhead && Array.isArray(members) && members.includes(fingerprint);
  if (!isNewMember && !isListed(memberFingerprints(current), fingerprint)) return undefined;
  const { terms } = succession.value;
  const pins = pinsOf(current.leader_fp, current);
  const mayLead =
    terms === undefined
      ? fingerprintOfKey(leader_key) === pins.founder
      : terms.at(-1)?.leader_key === leader_key && verifyTerms(grove_id, terms, pins, verify);
  const signed = signedBytes(signatureDomains.roster, canonicalBytes(roster));
  return mayLead && verify(signature, signed, leader_key) ? capacity : undefined;
}

function rosterOf(payload: Payload): JsonObject {
  const { grove_id, issue = 1, seq, terms } = payload;
  const members = memberFingerprints(payload);
  return {
    capacity: capacityOf(payload),
    grove_id,
    issue,
    members,
    seq,
    ...(terms && { terms: terms as unknown as Json }),
  };
}
