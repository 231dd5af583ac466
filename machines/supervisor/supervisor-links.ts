/**
 * The supervisor's steps that concern the network. They handle events from the links actor, tell the dial
 * loop which members it may dial, and keep the address book.
 */
import type { SavedRow } from '../../src/node/protocol/dialling/book.ts';
import { isListed, revocationReportsMin } from '../../src/node/protocol/index.ts';
import type { BookSave, MembersChanged } from '../dial/dial-events.ts';
import type { Membership, WorldChanged } from '../events.ts';
import { membersToDial } from '../links/links-context.ts';
import type { LinksChanged } from '../links/links-events.ts';
import { sending } from '../step.ts';
import type { SupervisorContext, SupervisorEffect, SupervisorStep } from './supervisor-context.ts';

export function greetedPeerCount({ links }: SupervisorContext): number {
  const greeted = Object.values(links).filter(({ greetedAt }) => greetedAt !== null);
  return new Set(greeted.map(({ fingerprint }) => fingerprint)).size;
}

/**
 * Updates the supervisor's copy of the links actor's state, and passes that actor's events on to operators.
 */
export function noteLinks(context: SupervisorContext, event: LinksChanged): SupervisorStep {
  const { join, ...changes } = event.changes;
  const isRunning = join != null && join.requestId === context.join?.requestId;
  const { revocationReporters: reporters } = changes;
  // g[impl removal.no-take-over]
  const saving: SupervisorEffect[] =
    reporters === undefined || context.membership === null
      ? []
      : [{ do: 'storeWriter', event: { type: 'reporters.save', reporters } }];
  return {
    changes: isRunning ? { ...changes, join } : changes,
    effects: saving.concat(event.events.map((happened) => ({ do: 'emit', event: happened }))),
  };
}

export function isSuspected({ revocationReporters, membership }: SupervisorContext): boolean {
  const leader = membership?.leaderFingerprint ?? '';
  return revocationReporters.length >= revocationReportsMin || revocationReporters.includes(leader);
}

export function suspect(_context: SupervisorContext, on: boolean): SupervisorStep {
  return sending({ do: 'dialLoop', event: { type: 'revocation.suspected', on } });
}

// g[impl dial.own-addresses]
export function passWorldChange(
  { input }: SupervisorContext,
  { what, ownAddresses }: WorldChanged,
): SupervisorStep {
  const clockMoved: SupervisorEffect = { do: 'applier', event: { type: 'clock.moved' } };
  if (what === 'clock') return sending(clockMoved);
  const { listensOnLoopback } = input;
  return {
    // Keep this node's new addresses in `input`, so that the dial loop gets them again if it is restarted.
    changes: { input: { ...input, ownAddresses } },
    effects: [
      clockMoved,
      { do: 'dialLoop', event: { type: 'addresses.changed', ownAddresses, listensOnLoopback } },
      { do: 'dialLoop', event: { type: 'wake' } },
    ],
  };
}

export function askFormerMembers({ formerMembers }: SupervisorContext): SupervisorStep {
  return sending(
    { do: 'dialLoop', event: { type: 'members.changed', members: formerMembers } },
    { do: 'dialLoop', event: { type: 'revocation.suspected', on: true } },
  );
}

/** Stops all dialling by giving the dial loop an empty member list. */
export function restDialling(_context: SupervisorContext): SupervisorStep {
  return sending({ do: 'dialLoop', event: { type: 'members.changed', members: [] } });
}

// g[impl membership.return]
/**
 * Tells the dial loop whom a revoked node may dial. Normally that is only the leader, which is sure to know
 * if the node is invited again. But if the grove's leader can change, the node dials all the members that it
 * knew (`formerMembers`). The pauses between dials grow with each refusal.
 */
export function dialLeader(context: SupervisorContext): SupervisorStep {
  const members = membersToDial(context);
  return sending({ do: 'dialLoop', event: { type: 'members.changed', members } });
}

/**
 * Builds the event that tells the dial loop which members it may dial. The event also says whether this node
 * is the leader, which needs more links than other members.
 */
export function membersChangedOf({ members, role }: Membership): MembersChanged {
  const event = { type: 'members.changed' as const, members };
  return role === 'leader' ? { ...event, leads: true } : event;
}

/**
 * Resets the applier after this node has been revoked, so that it drops its queued payloads. The applier is
 * then told the stored payload again, so that only a newer payload can end the revocation.
 */
export function restApplier({ membership }: SupervisorContext): SupervisorStep {
  const lost: SupervisorEffect = { do: 'applier', event: { type: 'membership.lost' } };
  if (membership === null) return sending(lost);
  return sending(lost, { do: 'applier', event: { type: 'membership.changed', membership } });
}

/**
 * Sends changed rows of the address book to the store writer. The supervisor also keeps a copy of each row,
 * in case it has to restart the dial loop.
 */
export function storeBookRows(
  { book, membership, formerMembers }: SupervisorContext,
  event: BookSave,
): SupervisorStep {
  const saved = new Set(event.rows.map(({ fingerprint }) => fingerprint));
  const others = book.filter(({ fingerprint }) => !saved.has(fingerprint));
  return {
    changes: { book: boundedBook([...others, ...event.rows], membership, formerMembers) },
    effects: [{ do: 'storeWriter', event }],
  };
}

const formerRowsMax = 64;

/**
 * Limits the size of the address book. It keeps the rows of all current members. Of the former members it
 * keeps only those that were connected most recently, because they may be invited again.
 */
export function boundedBook(
  rows: readonly SavedRow[],
  membership: Membership | null,
  formerMembers: readonly string[] = [],
): readonly SavedRow[] {
  const members = formerMembers.length > 0 ? formerMembers : (membership?.members ?? []);
  const isMember = ({ fingerprint }: SavedRow) => isListed(members, fingerprint);
  const former = rows.filter((row) => !isMember(row) && row.lastConnectedAt !== null);
  if (former.length <= formerRowsMax) return rows.filter((row) => isMember(row) || former.includes(row));
  const metAt = ({ lastConnectedAt }: SavedRow) => lastConnectedAt ?? '';
  const latest = former
    .toSorted((left, right) => (metAt(left) < metAt(right) ? 1 : -1))
    .slice(0, formerRowsMax);
  return [...rows.filter(isMember), ...latest];
}
