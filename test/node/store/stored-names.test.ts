/**
 * Fields that the code and the disk name differently. Another release must find them under the names on the
 * disk.
 */
import { join } from 'node:path';
import Database from 'better-sqlite3';
import { expect, it, onTestFinished } from 'vitest';
import { revocationReportersNote } from '../../../actors/payloads/stored-grove.ts';
import { rejoinRouteNote } from '../../../src/node/ports/store-care.ts';
import { confirmedVersion } from '../../../src/node/protocol/index.ts';
import { recoveryStateOf } from '../../../src/node/store/healing/current-state.ts';
import { openStore } from '../../../src/node/store/index.ts';
import { temporaryDirectory } from '../../deploy/apps/fixture.ts';
import { withDatabase } from '../../support/migrated-database.ts';
import { fingerprint, payloadCommit } from './payload-fixture.ts';

const termChain = `/1.1.${fingerprint(2)}/1`;

function memberOfSecondTerm() {
  const directory = withDatabase(temporaryDirectory());
  const store = openStore({ directory });
  onTestFinished(() => store.close());
  const commit = payloadCommit(1);
  store.commitPayload({ ...commit, version: { ...commit.version, termChain } });
  const state = recoveryStateOf(store);
  if (state.is !== 'member') throw new Error('the node is no member');
  return { directory, store, rejoinRoute: state.way };
}

it('the recovery file has the term chain as `line`', () => {
  const { rejoinRoute } = memberOfSecondTerm();
  expect(rejoinRoute.confirmed).toEqual({ seq: 1, line: termChain, createdAt: expect.any(String) });
  expect(confirmedVersion(rejoinRoute)).toEqual({ seq: 1, hash: '', termChain });
});

it('two notes are stored as `wayBack` and `revocationVoices`', () => {
  const { directory, store, rejoinRoute } = memberOfSecondTerm();
  store.keepNotes(rejoinRouteNote.of(rejoinRoute), revocationReportersNote.of([fingerprint(2)]));
  store.close();
  const database = new Database(join(directory, 'grove.db'));
  onTestFinished(() => void database.close());
  const names = database.prepare('SELECT name FROM grove_notes').pluck().all();
  expect(names).toEqual(expect.arrayContaining(['wayBack', 'revocationVoices']));
});
