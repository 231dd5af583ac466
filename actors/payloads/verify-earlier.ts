/** Verifies a payload that is older than the one in force, and that a former leader may have signed. */
import type { GroveStore } from '../../src/ports/index.ts';
import {
  fingerprintOfKey,
  type PayloadDigest,
  payloadView,
  pinsOf,
  validatePayload,
  verifyDigest,
  verifyTerms,
} from '../../src/protocol/index.ts';
import type { Payload, SignedPayload } from '../../src/protocol/types.ts';
import type { NodePorts } from '../grove-ports.ts';
import { storedVersions } from './last-listing.ts';
import type { PayloadWork } from './payload-work.ts';

type VerifyNeeds = { readonly ports: Pick<NodePorts, 'store' | 'signer'>; readonly work: PayloadWork };

/** Null unless a leader of this grove has signed the payload. */
export function verifiedEarlier(
  { ports: { signer, store }, work }: VerifyNeeds,
  current: Payload,
  { payload: json, signature, leader_key }: SignedPayload,
  digest: PayloadDigest,
): Payload | null {
  if (!verifyDigest(digest, signature, leader_key, signer)) return null;
  const valid = validatePayload(json, {
    leaderFingerprint: fingerprintOfKey(leader_key),
    groveId: current.grove_id,
    canonicalBytes: digest.canonical.length,
    limits: work.limits,
  });
  if (!valid.ok) return null;
  const { leader_fp, terms } = valid.value;
  const { founder } = pinsOf(leader_fp, valid.value);
  if (founder !== null && founder !== founderOf(store, current)) return null;
  if (terms === undefined) return valid.value;
  const pins = { founder, recoveryKey: current.recovery_key ?? null };
  const isGranted =
    (founder ?? pins.recoveryKey) !== null &&
    terms.at(-1)?.leader_key === leader_key &&
    verifyTerms(current.grove_id, terms, pins, signer.verify);
  return isGranted ? valid.value : null;
}

/** After a recovery only the history names the founder. */
function founderOf(store: GroveStore, current: Payload): string | null {
  const pinned = pinsOf(current.leader_fp, current).founder;
  if (pinned !== null) return pinned;
  for (const { signed } of storedVersions(store)) {
    const payload = payloadView(signed.payload);
    const { founder } = pinsOf(payload.leader_fp, payload);
    if (founder !== null) return founder;
  }
  return null;
}
