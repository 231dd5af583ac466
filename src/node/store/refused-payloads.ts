/**
 * `grove_refused_payloads`: hashes of refused payloads with an expiry time, so that the node does not request
 * them again.
 */
import type { GroveStore, RefusedPayload } from '../ports/store.ts';
import { assert, refusedPayloadsMax } from '../protocol/index.ts';
import type { Writer } from './database.ts';
import { type Declared, reads, write } from './write-needs.ts';

// g[impl store.refused]
export function refusedPayloadsTable(relaxed: Writer): Declared<Pick<GroveStore, 'refused' | 'refuse'>> {
  const select = relaxed.prepare<RefusedPayload>(
    'SELECT hash, reason, until FROM grove_refused_payloads WHERE until_ms > ? ORDER BY until_ms, hash',
  );
  const upsert = relaxed.prepare(
    `INSERT INTO grove_refused_payloads (hash, reason, until, until_ms) VALUES (?, ?, ?, ?)
     ON CONFLICT (hash) DO UPDATE SET reason = excluded.reason, until = excluded.until, until_ms = excluded.until_ms`,
  );
  // Deletes the entries with the earliest expiry first.
  const prune = relaxed.prepare(
    `DELETE FROM grove_refused_payloads WHERE hash IN (SELECT hash FROM grove_refused_payloads
       ORDER BY until_ms DESC, hash LIMIT -1 OFFSET ${refusedPayloadsMax})`,
  );

  return {
    ...reads({ refused: (now: string) => select.all(toMilliseconds(now)) }),
    refuse: write('droppable', ({ hash, reason, until }) => {
      relaxed.write(() => {
        upsert.run(hash, reason, until, toMilliseconds(until));
        prune.run();
      });
    }),
  };
}

/** Times are compared as numbers: as text, 12:00:00.5Z would come before 12:00:00Z. */
function toMilliseconds(time: string): number {
  const milliseconds = Date.parse(time);
  assert(!Number.isNaN(milliseconds), `not an RFC 3339 time: ${time}`);
  return milliseconds;
}
