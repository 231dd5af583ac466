/**
 * Finds the keys that could still take over the grove, and checks whether a proposed standby or successor has
 * ever been heard from.
 */
import { delay } from '../../../actors/index.ts';
import type { GroveStore } from '../ports/index.ts';
import { type GrantedTermChain, grantedTermChains, leadingRights, payloadView } from '../protocol/index.ts';
import type { Payload } from '../protocol/types.ts';
import { currentPayload, knownAddresses, knownReports } from './grove-view.ts';
import type { NodeView } from './node-view.ts';
import type { LeadingKey } from './results.ts';

// g[impl removal.keys-that-lead]
export function leadingKeys(parts: NodeView): readonly LeadingKey[] {
  const payload = currentPayload(parts);
  if (payload?.terms === undefined) return [];
  const rows = parts.store.leadingKeys();
  const remembered = rows.flatMap(({ fingerprint, termChain }) =>
    termChain === null ? [] : [{ fingerprint, termChain }],
  );
  const rights = leadingRights(payload, [...remembered, ...grantsInHistory(parts.store, payload)]);
  return [...rights].map(([fingerprint, why]) => {
    const member = payload.members.find(({ fp }) => fp === fingerprint);
    const row = rows.find((known) => known.fingerprint === fingerprint);
    const is_member = member !== undefined;
    const is_destroyed = !is_member && row?.isDestroyed === true;
    return { fingerprint, label: member?.label ?? row?.label ?? null, why, is_member, is_destroyed };
  });
}

/**
 * Caches the result of `grantsInHistory` for the payload in force. Reading old payloads takes time, and the
 * result stays the same until the next payload.
 */
const grantsBefore = new WeakMap<Payload, readonly GrantedTermChain[]>();

/**
 * Lists the grants that standbys held under earlier leaders. Older releases of Grove did not store these
 * grants separately, so they are read from the history. For each change of leader, this reads the payload
 * from which the new leader continued.
 */
function grantsInHistory(store: GroveStore, payload: Payload): readonly GrantedTermChain[] {
  return grantsBefore.getOrInsertComputed(payload, () =>
    (payload.terms ?? []).slice(1).flatMap(({ after }) => {
      const base = after === undefined ? null : store.payloadAt(after.seq);
      return base === null ? [] : grantedTermChains(payloadView(base.signed.payload));
    }),
  );
}

// g[impl terms.heard]
/**
 * Whether this node has evidence that a member has ever connected to the grove. The evidence can be a report
 * from the member, or a link to it. An address of the member also counts, unless an operator entered it. All
 * other addresses are learned from links to the member.
 */
export function wasHeard(parts: NodeView, fingerprint: string): boolean {
  if (knownReports(parts).known.get(fingerprint) !== undefined) return true;
  const row = knownAddresses(parts)[fingerprint];
  if (row === undefined) return false;
  return (
    row.lastConnectedAt !== null ||
    row.addresses.some(({ source }: { readonly source: string }) => source !== 'configured')
  );
}

const firstLinkWithinMs = 3_000;
const lookEveryMs = 50;

export async function isTrueSoon(
  { clock }: NodeView,
  isTrue: (waitedMs: number) => boolean,
  withinMs = firstLinkWithinMs,
): Promise<boolean> {
  for (let waitedMs = 0; !isTrue(waitedMs); waitedMs += lookEveryMs) {
    if (waitedMs >= withinMs) return false;
    await delay(clock, lookEveryMs);
  }
  return true;
}
