/**
 * Reads the node's grove from the store. This happens at the start, after a damaged database was rebuilt, and
 * when the node returns to its grove because it failed to join or found another one.
 */
import type { EventObject } from 'xstate';
import type { GroveResume, StoreReopened } from '../../machines/events.ts';
import type { PeerRow } from '../../src/node/ports/index.ts';
import { declareNote, rejoinRouteNote } from '../../src/node/ports/index.ts';
import { storedReports } from '../gossip/signed-reports.ts';
import { callbackActor } from '../inbox.ts';
import type { Needs } from '../node-resources.ts';
import { membershipOf } from './commit.ts';
import { lastListing } from './last-listing.ts';
import { restoreOwnRows } from './own-values.ts';

/** Fingerprints of the members that said, without proof, that this node was removed. */
export const revocationReportersNote = declareNote<readonly string[]>('revocationVoices', []);

type StoredNeeds = Needs<'cache' | 'work' | 'reporter', 'store' | 'signer'>;

export function storedGrove(needs: StoredNeeds): Omit<StoreReopened, 'type'> {
  const { ports, work, reporter, cache } = needs;
  const { store, signer } = ports;
  const stored = store.membership();
  const cached = stored === null ? null : cache.put(stored.signed, work.digestPayload(stored.signed.payload));
  const membership = cached === null ? null : membershipOf(cached, signer.fingerprint);
  const isRevoked = stored !== null && stored.revokedAtSeq !== null;
  const listing =
    isRevoked && membership?.succession !== undefined ? lastListing(store, signer.fingerprint) : null;
  const { unwritable, healed } = store.care.condition();
  return {
    rejoinRoute: store.note(rejoinRouteNote),
    unwritable,
    healed,
    membership,
    revoked: isRevoked,
    formerMembers: listing?.payload.members.map(({ fp }) => fp) ?? [],
    revocationReporters: store.note(revocationReportersNote),
    book: store.peers().flatMap(knownRow),
    reports: storedReports(ports, reporter),
  };
}

export function readKeptGroveActor(needs: StoredNeeds) {
  return callbackActor<EventObject, Pick<GroveResume, 'actor'>>(({ input: { actor }, sendBack }) =>
    sendBack({ type: 'grove.resume', actor, ...storedGrove(needs) } satisfies GroveResume),
  );
}

export function reopenStoreActor(needs: StoredNeeds) {
  const { ports, reporter } = needs;
  return callbackActor<EventObject, Record<never, never>>(({ sendBack }) => {
    ports.store.care.reopen();
    const grove = storedGrove(needs);
    const current = grove.membership && needs.cache.get(grove.membership.version);
    if (current !== null) restoreOwnRows(ports, current.payload);
    reporter.beginWith(grove.membership);
    sendBack({ type: 'store.reopened', ...grove } satisfies StoreReopened);
  });
}

/**
 * Converts a stored row of the address book for the dial loop. A peer that has no address and was never seen
 * is left out, because the dial loop has no use for it.
 */
function knownRow({ label: _label, ...row }: PeerRow): Omit<PeerRow, 'label'>[] {
  return row.addresses.length > 0 || row.lastSeenAt !== null || row.lastConnectedAt !== null ? [row] : [];
}
