/** Checks a peer's hello, and decides whether the link stays open. */

import { nilUuid } from '../encoding/ids.ts';
import { isLater, versionFrom } from '../payload/payload-order.ts';
import type { AbortReason, HelloMessage } from '../types.ts';
import { otherReason } from './abort-reasons.ts';

/** The version of the protocol this implementation speaks. */
export const protocolVersion = 2;

/** This node's identity, leader and grove at the time when the hello arrives. */
export interface OurMembership {
  readonly fingerprint: string;
  readonly leaderFingerprint: string;
  /** Null while joining a grove whose id is not known yet. */
  readonly groveId: string | null;
}

export type HelloVerdict =
  | { readonly kind: 'accept' }
  /**
   * The peer runs a release that is too old. Send an `abort` message, close the link, and report the peer.
   */
  | { readonly kind: 'too-old'; readonly reason: AbortReason }
  /** Send an `abort` message, and close the link with the code `aborted`. */
  | { readonly kind: 'abort'; readonly reason: AbortReason }
  /** Close the link with the code `protocol_error`. */
  | { readonly kind: 'protocol-error'; readonly detail: string }
  /**
   * The peer has authenticated with this node's own key. It is either a copy of this node, or this node has
   * dialled itself.
   */
  | { readonly kind: 'ourselves' };

/**
 * Decides whether a link stays open after a hello from the peer. This pure function is called for every
 * hello, not only the first. `claimed` is the newest payload that the peer has announced on this link so far.
 */
export function judgeHello(
  ours: OurMembership,
  theirFingerprint: string,
  hello: HelloMessage,
  claimed: Pick<HelloMessage, 'our_seq' | 'line'>,
): HelloVerdict {
  if (theirFingerprint === ours.fingerprint) return { kind: 'ourselves' };
  // g[impl message.hello-identity]
  if (hello.our_fingerprint !== theirFingerprint) {
    return {
      kind: 'protocol-error',
      detail: 'the hello names another fingerprint than the connection proved',
    };
  }
  // g[impl message.protocol-version]
  // A peer whose hello lacks the flag `large` cannot read long patches. Refuse the peer as too old. If it
  // were accepted, it would miss the versions that are sent as long patches, and the operator would not see
  // why.
  if (hello.protocol_version < protocolVersion || hello.large !== true)
    return { kind: 'too-old', reason: otherReason('unsupported_protocol_version') };
  // g[impl message.grove-mismatch]
  if (hello.grove_id !== nilUuid && ours.groveId !== null && hello.grove_id !== ours.groveId) {
    return { kind: 'abort', reason: 'grove_mismatch' };
  }
  // g[impl message.seq-regression]
  // A hello announces the payload that the peer has stored, and a running node never goes back to an earlier
  // payload. So the peer is faulty if this hello announces an earlier version than it announced before on
  // this link.
  if (isLater(versionFrom(claimed.line, claimed.our_seq), versionFrom(hello.line, hello.our_seq)))
    return { kind: 'abort', reason: 'seq_regression' };
  return { kind: 'accept' };
}
