/** Prepares the database of a backup for its second life: a backup knows nothing of what was withdrawn or revoked after it. */
import { afterRestore } from '../apps/rules/index.ts';

import { keysFileName, parseKeysFile } from '../operator/index.ts';
import type { CompleteStore } from '../ports/index.ts';
import { formatTimestamp, payloadView } from '../protocol/index.ts';
import { openStore } from '../store/index.ts';
import type { ArchivedFile } from './archive.ts';
import { databaseFileName } from './node-files.ts';

export interface Revival {
  /** Enrolment tokens of the backup that were withdrawn. */
  readonly tokensEnded: number;
  /** Operator keys that work again, until an operator has reviewed them. */
  readonly keys: readonly { readonly fingerprint: string; readonly label: string }[];
  /** Apps that run once after the start. */
  readonly apps: readonly string[];
}

// i[impl restore.tokens] i[impl restore.keys] i[impl restore.apps]
/** Returns the files with the changed database. Throws `StoreError`. */
export function revive(
  files: readonly ArchivedFile[],
  now: Date,
): Revival & { readonly files: readonly ArchivedFile[] } {
  const bytesOf = (wanted: string) => files.find(({ name }) => name === wanted)?.bytes ?? new Uint8Array();
  const store = openStore({ directory: ':memory:', image: bytesOf(databaseFileName) });
  try {
    const at = formatTimestamp(now.getTime());
    const actor = { kind: 'ctl', id: 'restore', display: 'restore' };
    store.appendAudit({ at, actor, method: 'restore', summary: 'restored from a backup' });
    const tokensEnded = store.enrolments.withdrawRestored(at);
    beginRollCall(store);
    store.keepNotes({ restoredAt: at });
    const listed = [...parseKeysFile(bytesOf(keysFileName)).keys, ...store.operatorKeys.list()];
    const labels = new Map(listed.map(({ fingerprint, label }) => [fingerprint, label]));
    store.operatorKeys.setUnconfirmed([...labels.keys()]);
    // The machine may be another one, on which no command of an app has run yet.
    const apps = store.apps
      .apps()
      .flatMap(({ installed, definition }) => (installed ? [definition.name] : []));
    for (const row of store.apps.apps()) store.apps.changeSafety(row.definition.name, afterRestore(row));
    for (const app of apps) {
      store.apps.owe(app, 'run');
      // i[impl app.earlier-secrets]
      // A file may have been written after the backup, with secrets that this database never had.
      for (const file of store.apps.files(app))
        if (file.madeFrom !== '')
          store.apps.saveFile(app, { ...file, madeFrom: `restored ${file.madeFrom}` });
    }
    return {
      files: files.map((file) => (file.name === databaseFileName ? { ...file, bytes: store.image() } : file)),
      tokensEnded,
      keys: [...labels].map(([fingerprint, label]) => ({ fingerprint, label })),
      apps,
    };
  } finally {
    store.close();
  }
}

// g[impl secret.roll-call]
/** The reports in the backup say nothing about the time since, so a leader waits for newer ones before it seals a secret. */
function beginRollCall(store: CompleteStore): void {
  const membership = store.membership();
  if (membership?.role !== 'leader') return;
  const { seq, members, leader_fp } = payloadView(membership.signed.payload);
  const stored = new Map(store.reports().map(({ fingerprint, report }) => [fingerprint, report.count]));
  const counts = members.filter(({ fp }) => fp !== leader_fp).map(({ fp }) => [fp, stored.get(fp) ?? -1]);
  store.keepNotes({ rollCall: { after: 'restore', seq, counts: Object.fromEntries(counts) } });
}
