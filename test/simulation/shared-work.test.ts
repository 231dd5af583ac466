/**
 * The savings of a simulated world change no result: batched writes, and reports that need no verification.
 */
import { expect, it } from 'vitest';
import { signatureDomains, signedBytes } from '../../src/node/protocol/index.ts';
import { play } from '../../src/simulation/plan/index.ts';
import { scenarioNamed } from '../../src/simulation/scenarios/index.ts';
import { scriptOf } from '../../src/simulation/scenarios/play-scenario.ts';
import { SignatureVerdicts, simulatedSigner } from '../../src/simulation/world/keys.ts';
import { isLongRun, variations } from '../long-run.ts';

it.each(variations(1, 2))(
  'a run with all kinds of faults has the same trace and rows with batched writes (seed %i)',
  (seed) => {
    const scenario = scenarioNamed('everything') ?? expect.fail('the scenario is missing');
    const nodes = isLongRun ? scenario.nodes : 5;
    const [batched, plain] = [true, false].map((batchesWrites) => {
      const { world, hash } = play({ ...scriptOf(scenario, seed, nodes), seed, nodes, batchesWrites });
      const rows = world.nodes.map(({ store }) => [
        store.eventsSince(null, 10_000),
        store.history({ limit: 200 }),
        store.peers(),
        store.reports(),
      ]);
      world.close();
      return { hash, rows };
    });
    expect(batched).toEqual(plain);
  },
);

it('only a report with the bytes, signature and key of its signing skips the verification', () => {
  const verdicts = new SignatureVerdicts();
  const { sign, verify, publicKey } = simulatedSigner('author', verdicts);
  const other = simulatedSigner('other', verdicts);
  const report = (byte: number) => signedBytes(signatureDomains.report, Uint8Array.of(byte));
  const signature = sign(report(1));
  expect([verify(signature, report(1), publicKey), verdicts.verified]).toEqual([true, 0]);
  expect(verify(signature, report(2), publicKey)).toBe(false);
  expect(verify(other.sign(report(1)), report(1), publicKey)).toBe(false);
  expect(verify(signature, report(1), other.publicKey)).toBe(false);
  const payload = signedBytes(signatureDomains.payload, Uint8Array.of(1));
  expect([verify(sign(payload), payload, publicKey), verdicts.verified]).toEqual([true, 4]);
});
