/**
 * Every payload in force verifies under its leader's key, and every leader after the founder was granted its
 * term. The signature is verified again over bytes made anew from what the node holds: nothing the node
 * remembers of its own verification is believed.
 */
import { createVerifier } from '../../node/keys/index.ts';
import {
  canonicalBytes,
  memoized,
  signatureDomains,
  signedBytes,
  verifyTerms,
} from '../../node/protocol/index.ts';
import type { Payload } from '../../node/protocol/types.ts';
import type { Check, World } from '../world/world.ts';

const verify = createVerifier();

export function appliedIsVerified(): Check {
  const looked = new Map<number, string>();
  /** By payload object, signature and key: many nodes hold the same one. */
  const verdictsOn = memoized((_payload: object) => new Map<string, string | null>());

  function judge(world: World, current: { payload: object; signature: string; leader_key: string | null }) {
    const leaderKey = current.leader_key;
    return verdictsOn(current.payload).getOrInsertComputed(`${current.signature} ${leaderKey}`, () => {
      const bytes = signedBytes(signatureDomains.payload, canonicalBytes(current.payload as never));
      if (leaderKey === null || !mayLead(world, current.payload, leaderKey))
        return `holds a payload under the key ${leaderKey}`;
      return verify(current.signature, bytes, leaderKey)
        ? null
        : 'holds a payload whose signature is not the leader’s';
    });
  }

  return {
    name: 'applied-is-verified',
    afterChange: (world, node) => {
      const version = node.version;
      if (version === null || node.process === null || looked.get(node.number) === version.hash) return null;
      looked.set(node.number, version.hash);
      const current = node.process.system.cache.get(version);
      return current === null ? `does not have payload ${version.seq} at hand` : judge(world, current.signed);
    },
    atEnd: (world) =>
      world.findings(({ store }) => {
        const membership = store.membership();
        const verdict = membership && judge(world, membership.signed);
        return verdict && `its disk ${verdict}`;
      }),
  };
}

function mayLead(world: World, payload: object, leaderKey: string): boolean {
  const { terms, grove_id } = payload as Payload;
  const founder = world.founders.get(grove_id)?.signer;
  if (founder === undefined) return false;
  if (terms === undefined) return leaderKey === founder.publicKey;
  const pins = { founder: founder.fingerprint, recoveryKey: world.recovery.publicKey };
  return terms.at(-1)?.leader_key === leaderKey && verifyTerms(grove_id, terms, pins, verify);
}
