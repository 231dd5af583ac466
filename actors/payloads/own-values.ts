/**
 * Derives from a payload the database rows that this node's apps read. The rows hold the node's label and the
 * value of each param for this node. A value that is set on the node or on one of its groups overrides the
 * grove's value.
 */
import type { FollowedRows } from '../../src/node/ports/index.ts';
import {
  changedSecrets,
  diffParams,
  memberLabelName,
  paramRows,
  payloadFor,
} from '../../src/node/protocol/index.ts';
import type { Param, Payload } from '../../src/node/protocol/types.ts';
import type { GrovePorts } from '../grove-ports.ts';

// g[impl levels.removal]
/**
 * Returns this node's rows of params for the payload `next`, and the names of the params that change.
 *
 * If the payload removes this node, the node keeps its old rows. Such a payload no longer has the values that
 * were set on the node or its groups. The node would fall back to the grove-wide values, which were never
 * meant for it.
 */
export function nextRows(
  { store, signer: { fingerprint } }: Pick<GrovePorts, 'store' | 'signer'>,
  previous: Payload | null,
  next: Payload,
): { readonly rows: FollowedRows; readonly changed: readonly string[] } {
  const [labelBefore, label] = [labelIn(previous, fingerprint), labelIn(next, fingerprint)];
  if (label === undefined) return { rows: { params: store.params() }, changed: [] };
  const rows = ownRows(next, fingerprint, label);
  const isBack = previous !== null && labelBefore === undefined;
  const params = isBack
    ? changedParams(store.params(), rows.params)
    : changedValues(previous, next, fingerprint);
  return { rows, changed: labelBefore === label ? params : [...params, memberLabelName] };
}

// g[impl levels.own-label]
function ownRows(payload: Payload, fingerprint: string, label: string): FollowedRows {
  const params = paramRows(payloadFor(payload, fingerprint));
  return { params, facts: [{ name: memberLabelName, kind: 'text', value: label }] };
}

function changedValues(previous: Payload | null, next: Payload, fingerprint: string): readonly string[] {
  const [before, after] = [previous && payloadFor(previous, fingerprint), payloadFor(next, fingerprint)];
  // Remove duplicates: a plain param that has become a secret counts both as a changed param and as a changed
  // secret.
  return [
    ...new Set([...changedParams(before?.params ?? [], after.params), ...changedSecrets(before, after)]),
  ];
}

function changedParams(before: readonly Param[], after: readonly Param[]): readonly string[] {
  const { paramsSet, paramsUnset } = diffParams(before, after);
  return [...paramsSet, ...paramsUnset].map(({ name }) => name);
}

function labelIn(payload: Payload | null, fingerprint: string): string | undefined {
  return payload?.members.find(({ fp }) => fp === fingerprint)?.label;
}

// g[impl levels.after-upgrade]
/**
 * Rewrites this node's rows of params from the payload, after the store has been opened. The store may have
 * repaired those rows while it opened, but it does not know which member this node is. So it may have written
 * the grove-wide values in place of the values that are set on this member.
 */
export function restoreOwnRows(
  { store, signer }: Pick<GrovePorts, 'store' | 'signer'>,
  payload: Payload,
): void {
  const label = labelIn(payload, signer.fingerprint);
  if (label !== undefined) store.projectParams(ownRows(payload, signer.fingerprint, label), payload.seq);
}
