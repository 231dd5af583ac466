/** Judges a peer's hello: whether the link continues. */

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
  /** The peer's program is too old. Answer as for `abort`, and report the peer. */
  | { readonly kind: 'too-old'; readonly reason: AbortReason }
  /** Answer with an `abort` and close as `aborted`. */
  | { readonly kind: 'abort'; readonly reason: AbortReason }
  /** Close as `protocol_error`. */
  | { readonly kind: 'protocol-error'; readonly detail: string }
  /**
   * The peer has authenticated with this node's own key. It is either a copy of this node, or this node has
   * dialled itself.
   */
  | { readonly kind: 'ourselves' };

/**
 * Judges any hello of a link. The result depends on the arguments only. `claimed` is the newest payload that
 * the peer claimed on this link before.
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
  // A peer whose hello lacks the flag `large` cannot read a long patch. Refuse it as too old, because it
  // would otherwise fall behind without any visible reason.
  if (hello.protocol_version < protocolVersion || hello.large !== true)
    return { kind: 'too-old', reason: otherReason('unsupported_protocol_version') };
  // g[impl message.grove-mismatch]
  if (hello.grove_id !== nilUuid && ours.groveId !== null && hello.grove_id !== ours.groveId) {
    return { kind: 'abort', reason: 'grove_mismatch' };
  }
  // g[impl message.seq-regression]
  // A hello names only a payload that the peer has stored, and a running process never returns to an earlier
  // payload. So a hello with an earlier version than the previous hello is a fault.
  if (isLater(versionFrom(claimed.line, claimed.our_seq), versionFrom(hello.line, hello.our_seq)))
    return { kind: 'abort', reason: 'seq_regression' };
  return { kind: 'accept' };
}
