/**
 * The roster is a short summary of a payload, which the leader signs separately. It has the version number,
 * the chain of leaders, the capacity and the fingerprints of the members.
 *
 * A payload's signature can be checked only once the whole payload is in memory. To protect its memory, a
 * node therefore accepts a long message only from a known member, and only up to the capacity that the node
 * knows.
 *
 * That is a problem for a site that was off while the capacity was raised. It is also a problem if the only
 * peer that the site can reach is missing from the site's list of members. Such a peer could be a new hub. It
 * could also be a standby that recovered the grove after a thief had removed it with the leader's stolen key.
 * So before a peer sends a long payload, it sends the roster, which fits within the default limit.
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
 * Verifies a roster from the peer `fingerprint`, and returns the capacity that the roster states. Returns
 * undefined unless both of these hold:
 * - A legitimate leader has signed the roster.
 * - The peer is a member. Either `current` lists it, or the roster lists it and is newer than `current`.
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
  // Check whether the roster is newer than the `current` payload. Chains of leaders are compared before
  // version numbers. So once the recovery key has been used, a roster from the earlier chain never counts as
  // newer.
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
