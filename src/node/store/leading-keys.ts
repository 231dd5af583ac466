/**
 * `grove_leading_keys`: the keys of earlier leaders and their standbys. Such a key may still be able to take
 * over the grove, so it is kept even after the versions that named it have left the history.
 */
import type { GroveStore, LeadingKeyRow } from '../ports/store.ts';
import { compareTermChains, grantedTermChains, parseTermChain } from '../protocol/index.ts';
import type { Payload } from '../protocol/types.ts';
import type { SqlConnection } from './database.ts';
import { type Writes, write } from './write-needs.ts';

/**
 * How many keys are kept. That is enough for all leaders of the longest allowed term chain, with all their
 * standbys.
 */
const leadingKeysMax = 512;

export interface LeadingKeysTable extends Pick<GroveStore, 'leadingKeys'>, Writes<'markDestroyed'> {
  /**
   * Stores the keys of a payload's leader and standbys. It is called when the term chain changes, as in a
   * takeover, with the last payload before that change.
   */
  remember(last: Payload): void;
  /**
   * An operator can declare that the machine with a removed key was destroyed. This forgets that declaration,
   * and is called for the keys that a payload removes. If a key has to be removed a second time, it was a
   * member again in between, so the declaration cannot be trusted.
   */
  forgetDestroyed(fingerprints: readonly string[]): void;
}

export function leadingKeysTable(connection: SqlConnection): LeadingKeysTable {
  const select = connection.prepare<Omit<LeadingKeyRow, 'isDestroyed'> & { readonly isDestroyed: number }>(
    'SELECT fingerprint, label, line AS termChain, is_destroyed AS isDestroyed FROM grove_leading_keys',
  );
  const replace = connection.prepare(
    'INSERT OR REPLACE INTO grove_leading_keys (fingerprint, label, line, is_destroyed) VALUES (?, ?, ?, 0)',
  );
  const mark = connection.prepare(
    `INSERT INTO grove_leading_keys (fingerprint, is_destroyed) VALUES (?, 1)
     ON CONFLICT (fingerprint) DO UPDATE SET is_destroyed = 1`,
  );
  const unmark = connection.prepare('UPDATE grove_leading_keys SET is_destroyed = 0 WHERE fingerprint = ?');
  const prune = connection.prepare(
    `DELETE FROM grove_leading_keys WHERE rowid IN
       (SELECT rowid FROM grove_leading_keys ORDER BY rowid DESC LIMIT -1 OFFSET ${leadingKeysMax})`,
  );

  return {
    leadingKeys: () => select.all().map((row) => ({ ...row, isDestroyed: row.isDestroyed === 1 })),
    markDestroyed: write('plain', (fingerprint) => {
      connection.write(() => mark.run(fingerprint));
    }),
    // g[impl removal.keys-that-lead]
    remember: (payload) => {
      const known = new Map(select.all().map(({ fingerprint, termChain }) => [fingerprint, termChain]));
      for (const { fingerprint, termChain } of [
        { fingerprint: payload.leader_fp, termChain: null },
        ...grantedTermChains(payload),
      ]) {
        const label = payload.members.find(({ fp }) => fp === fingerprint)?.label ?? null;
        replace.run(fingerprint, label, betterTermChain(known.get(fingerprint) ?? null, termChain));
      }
      prune.run();
    },
    forgetDestroyed: (fingerprints) => {
      for (const fingerprint of fingerprints) unmark.run(fingerprint);
    },
  };
}

function betterTermChain(...termChains: readonly (string | null)[]): string | null {
  const valid = termChains.flatMap((termChain) =>
    termChain === null || parseTermChain(termChain) === null ? [] : [termChain],
  );
  return valid.toSorted(compareTermChains).at(-1) ?? null;
}
