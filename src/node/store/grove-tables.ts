/** Groups the tables that are updated when the node stores a new version. */

import type { PayloadCommit } from '../ports/store.ts';
import type { Member } from '../protocol/types.ts';
import { auditTable } from './audit.ts';
import type { Connections } from './database.ts';
import { floorsTable } from './floors.ts';
import { forkEvidenceTable } from './fork-evidence.ts';
import { formerMembersTable } from './former-members.ts';
import { notesTable } from './grove-notes.ts';
import { type HistoryReading, historyTable } from './history.ts';
import { leadingKeysTable } from './leading-keys.ts';
import { membershipTable } from './membership.ts';
import { paramsTable } from './params.ts';
import { parkedPayloadsTable } from './parked-payloads.ts';
import { peersTable } from './peers.ts';
import { replacedTable } from './replaced-payloads.ts';
import { reportsTable } from './reports.ts';
import { messagesTable } from './version-messages.ts';

/**
 * The hooks through which a store extension, such as apps, updates its own tables when the version changes.
 * Each hook is called inside a transaction.
 */
export interface VersionFollower {
  /** Called with the names of the params whose value for this node changed in version `seq`. */
  markChanged(names: readonly string[], seq: number): void;
  /** Called for each committed version. `isFirst` means that the node had no version of this grove before. */
  keep(commit: PayloadCommit, isFirst: boolean): void;
  /** Called when the membership ends. */
  clear(): void;
}

export type GroveTables = ReturnType<typeof createTables> & {
  readonly follower?: VersionFollower | undefined;
};

export function createTables({ durable, relaxed }: Connections, reading: HistoryReading) {
  const { cells, damage } = reading;
  const membership = membershipTable(durable, reading);
  return {
    cells,
    membership,
    history: historyTable(durable, reading, membership.leaderKey),
    params: paramsTable(durable, 'grove_params'),
    facts: paramsTable(durable, 'grove_facts'),
    messages: messagesTable(durable),
    formerMembers: formerMembersTable(durable),
    leadingKeys: leadingKeysTable(durable),
    notes: notesTable(durable, damage),
    peers: peersTable({ durable, relaxed }),
    reports: reportsTable({ durable, relaxed }, damage),
    parked: parkedPayloadsTable(durable, damage),
    evidence: forkEvidenceTable(durable, damage),
    replaced: replacedTable(durable, damage),
    floors: floorsTable(durable),
    audit: auditTable(durable, damage),
    /**
     * The list of members for which the tables were last updated. It is null until this process commits a
     * version.
     */
    listed: { members: null as readonly Member[] | null },
  };
}
