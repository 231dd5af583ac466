/**
 * Builds a node's `hello` message, which names its stored payload and says how it wants to receive payloads
 * over the link.
 */

import { nilUuid } from '../encoding/ids.ts';
import type { HelloMessage, PushMode, Role, VersionId, Writable } from '../types.ts';
import { protocolVersion } from './judge-hello.ts';

/** Describes the payload that this node has stored, which it announces to its peers in each hello. */
export interface Claim {
  readonly groveId: string;
  readonly leaderFingerprint: string;
  /**
   * The leader's public key, or null until this node has received it. A payload that arrives as a patch does
   * not include the key.
   */
  readonly leaderKey: string | null;
  readonly role: Role;
  readonly version: VersionId;
  /**
   * The fingerprints of the members that the payload lists, in ascending order. Payloads are forwarded only
   * to these nodes.
   */
  readonly members?: readonly string[];
}

// g[impl gossip.hello]
/** Builds a hello that announces the stored payload. A node without a grove announces version 0. */
export function helloFrom(
  self: {
    readonly fingerprint: string;
    readonly boot: string;
    readonly claim: Claim | null;
    readonly isRecovering?: boolean;
  },
  push: PushMode,
  patches: boolean,
): HelloMessage {
  const { claim } = self;
  const hello: Writable<HelloMessage> = {
    type: 'hello',
    grove_id: claim?.groveId ?? nilUuid,
    our_seq: claim?.version.seq ?? 0,
    our_payload_hash: claim?.version.hash ?? '',
    our_role: claim?.role ?? 'follower',
    our_fingerprint: self.fingerprint,
    protocol_version: protocolVersion,
    nonce: self.boot,
    push,
    reports: true,
    large: true,
  };
  if (claim?.version.termChain !== undefined) hello.line = claim.version.termChain;
  if (patches && claim?.leaderKey != null) hello.patches = true;
  // g[impl gossip.recovering]
  if (self.isRecovering === true && claim?.role === 'follower') hello.recovering = true;
  return hello;
}
