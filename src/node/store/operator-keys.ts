/**
 * `operator_keys` holds the keys that may use the operator interface. `key_makings` records, for each token
 * and each key, which operator key created or authorised it.
 */
import type { Making } from '../ports/key-makings.ts';
import type { SqlConnection } from './database.ts';
import { operatorKeyRowsMax } from './limits.ts';
import { type Declared, reads, write } from './write-needs.ts';

export interface OperatorKey {
  readonly fingerprint: string;
  readonly label: string;
  readonly role: 'read' | 'publish' | 'admin';
  /** When the key was added, in RFC 3339 UTC. Null for keys that were added without a time. */
  readonly addedAt: string | null;
}

export interface OperatorKeyStore {
  /** Lists the keys, sorted by fingerprint. */
  list(): readonly OperatorKey[];
  /**
   * Adds a key, or changes the label of a known one. Without `role` a new key is `admin`, and a known key
   * keeps its role. Durable when it returns. Throws a `RangeError` beyond 1,024 keys.
   */
  authorise(key: {
    readonly fingerprint: string;
    readonly label: string;
    readonly role?: OperatorKey['role'];
    readonly addedAt?: string;
  }): void;
  /** Removes a key, and returns false if it was not authorised. Durable when it returns. */
  revoke(fingerprint: string): boolean;
  /**
   * The fingerprints of the operator keys that came back with a restored backup and are not confirmed yet.
   * This includes keys from the file `authorized_keys`.
   */
  unconfirmed(): readonly string[];
  /** Replaces the list of unconfirmed keys. Durable when it returns. */
  setUnconfirmed(fingerprints: readonly string[]): void;
  makings(): readonly Making[];
  /**
   * Replaces the records that say, for each token and each key, which operator key created or authorised it.
   * The write is on the disk when this returns.
   */
  setMakings(makings: readonly Making[]): void;
}

// g[impl store.operator-keys]
export function operatorKeysTable(connection: SqlConnection): Declared<OperatorKeyStore> {
  const select = connection.prepare<OperatorKey>(
    'SELECT fingerprint, label, role, added_at AS addedAt FROM operator_keys ORDER BY fingerprint',
  );
  const count = connection.prepare<{ readonly keys: number }>('SELECT count(*) AS keys FROM operator_keys');
  const upsert = connection.prepare(
    `INSERT INTO operator_keys (fingerprint, label, added_at) VALUES (?, ?, ?)
     ON CONFLICT (fingerprint) DO UPDATE SET label = excluded.label`,
  );
  const setRole = connection.prepare('UPDATE operator_keys SET role = ? WHERE fingerprint = ?');
  const remove = connection.prepare('DELETE FROM operator_keys WHERE fingerprint = ?');
  const selectUnconfirmed = connection.prepare<Pick<OperatorKey, 'fingerprint'>>(
    'SELECT fingerprint FROM unconfirmed_keys',
  );
  const clearUnconfirmed = connection.prepare('DELETE FROM unconfirmed_keys');
  const addUnconfirmed = connection.prepare('INSERT OR IGNORE INTO unconfirmed_keys VALUES (?)');
  const selectMakings = connection.prepare<Making>('SELECT made, fingerprint, label FROM key_makings');
  const clearMakings = connection.prepare('DELETE FROM key_makings');
  const addMaking = connection.prepare('INSERT OR REPLACE INTO key_makings VALUES (?, ?, ?)');

  return {
    ...reads({
      list: () => select.all(),
      makings: () => selectMakings.all(),
      unconfirmed: () => selectUnconfirmed.all().map(({ fingerprint }) => fingerprint),
    }),
    authorise: write(['recovery-file', 'checkpoint'], ({ fingerprint, label, role, addedAt }) => {
      connection.write(() => {
        upsert.run(fingerprint, label, addedAt ?? null);
        if (role !== undefined) setRole.run(role, fingerprint);
        // Refuse a key beyond the limit. Dropping the oldest, as other tables do, would lock an operator out.
        if ((count.get()?.keys ?? 0) > operatorKeyRowsMax) {
          throw new RangeError(
            `more than ${operatorKeyRowsMax} operator keys: revoke some that are no longer used`,
          );
        }
      });
    }),
    revoke: write(['recovery-file', 'checkpoint'], (fingerprint) => remove.run(fingerprint) > 0),
    setMakings: write('plain', (makings) => {
      connection.write(() => {
        clearMakings.run();
        for (const { made, fingerprint, label } of makings) addMaking.run(made, fingerprint, label);
      });
    }),
    setUnconfirmed: write('recovery-file', (fingerprints) => {
      connection.write(() => {
        clearUnconfirmed.run();
        for (const fingerprint of fingerprints) addUnconfirmed.run(fingerprint);
      });
    }),
  };
}
