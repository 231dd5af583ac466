/** What the apps of this node follow of a payload: its own values and its label. */
import type { FollowedRows } from '../../src/ports/index.ts';
import {
  changedSecrets,
  diffParams,
  memberLabelName,
  paramRows,
  payloadFor,
} from '../../src/protocol/index.ts';
import type { Payload } from '../../src/protocol/types.ts';
import type { GrovePorts } from '../grove-ports.ts';

// g[impl levels.own-label]
/** A node that the payload removes keeps its label. */
export function ownRows(payload: Payload, fingerprint: string): FollowedRows {
  const params = paramRows(payloadFor(payload, fingerprint));
  const value = labelIn(payload, fingerprint);
  return value === undefined
    ? { params }
    : { params, facts: [{ name: memberLabelName, kind: 'text', value }] };
}

/** Names of the rows that differ. */
export function changedRows(previous: Payload | null, next: Payload, fingerprint: string): readonly string[] {
  const [before, after] = [previous && payloadFor(previous, fingerprint), payloadFor(next, fingerprint)];
  const { paramsSet, paramsUnset } = diffParams(before?.params ?? [], after.params);
  const params = [...paramsSet, ...paramsUnset].map(({ name }) => name);
  const isRenamed = labelIn(previous, fingerprint) !== labelIn(next, fingerprint);
  // A name is in both lists when a param became a secret.
  return [...new Set([...params, ...changedSecrets(before, after), ...(isRenamed ? [memberLabelName] : [])])];
}

function labelIn(payload: Payload | null, fingerprint: string): string | undefined {
  return payload?.members.find(({ fp }) => fp === fingerprint)?.label;
}

// g[impl levels.after-upgrade]
/**
 * Called at the start. A released program stored the grove's values whatever level the member has, and the store's own repair
 * does not know which member this node is.
 */
export function restoreOwnRows(
  { store, signer }: Pick<GrovePorts, 'store' | 'signer'>,
  payload: Payload,
): void {
  store.projectParams(ownRows(payload, signer.fingerprint), payload.seq);
}
