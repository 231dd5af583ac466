/** How a new leader reads a long history for the trials that failed before its term. */
import { expect, it, onTestFinished } from 'vitest';
import type { PublishRequest } from '../../../../machines/publisher/publisher-events.ts';
import type { DeployPorts } from '../../../../src/deploy/actors/deploy-ports.ts';
import {
  failuresKnown,
  scanHistory,
  trialNotesAfter,
} from '../../../../src/deploy/trials/actors/trial-memory.ts';
import { toJson } from '../../../../src/node/protocol/index.ts';
import type { Payload } from '../../../../src/node/protocol/types.ts';
import { openStore } from '../../../../src/node/store/index.ts';
import { example } from '../../../node/protocol/fixtures.ts';
import { createPureSigner } from '../../../support/pure-signer.ts';

// g[verify trial.inherited]
it('a publish reads no history of large versions, and a scan reads one version in each turn', () => {
  const signer = createPureSigner('07'.repeat(32));
  const set = [{ name: 'release', kind: 'text' as const, value: 'bad' }];
  const trial = { id: 2, since: 2, members: [], bake_secs: 1, promotes: true, set, unset: [] };
  const history = [example({ seq: 3 }), example({ seq: 2, trial })];
  let reads = 0;
  const { note, keepNotes, close } = openStore({ directory: ':memory:' });
  onTestFinished(close);
  const store = {
    note,
    keepNotes,
    historyHeads: () => history,
    history: ({ beforeSeq }: { beforeSeq: number }) => {
      reads += 1;
      return history
        .filter(({ seq }) => seq < beforeSeq)
        .map((one) => ({ signed: { payload: toJson(one) } }));
    },
  };
  const ports = { signer, store } as unknown as DeployPorts;
  const params = [{ name: 'bulk', kind: 'text' as const, value: 'x'.repeat(3_000_000) }];
  const terms = [{ grant: {} }];
  const current = {
    ...example({ seq: 4, leader_fp: signer.fingerprint, params }),
    terms,
  } as unknown as Payload;
  trialNotesAfter(
    ports,
    { change: { kind: 'republish' } } as PublishRequest,
    current,
    current,
    () => undefined,
  );
  expect(Array.from(scanHistory(ports, current), () => reads)).toEqual([0, 1]);
  expect([failuresKnown(ports, current), reads]).toMatchObject([[{ name: 'release', trial: 2 }], 2]);
});
