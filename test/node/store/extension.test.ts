/** The store without deploying, also in a directory in which deploying has been. */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { recordedAppsIn, shortHashOf } from '../../../src/deploy/apps/store/recorded-apps.ts';
import { type DeployNodeStore, deployStoreExtension } from '../../../src/deploy/store/index.ts';
import { rejoinRouteNote } from '../../../src/node/ports/index.ts';
import { HealingStore, type NodeStore, openStore, readRecoveryFile } from '../../../src/node/store/index.ts';
import type { StoreExtension } from '../../../src/node/store/node-store.ts';
import { appOf } from '../../deploy/apps/actors/app-fixture.ts';
import { temporaryDirectory } from '../../deploy/apps/fixture.ts';
import { ManualClock } from '../../machines/manual-clock.ts';
import { withDatabase } from '../../support/migrated-database.ts';
import { payloadCommit } from './payload-fixture.ts';

const at = '2026-01-01T00:00:00Z';
const long = 'x'.repeat(5_000);

/** Opens the store, uses it, and closes it with its recovery file written. */
async function run<Tables extends object, Result>(
  options: { readonly directory: string; readonly extension?: StoreExtension<Tables> },
  use: (store: NodeStore & Tables) => Result,
): Promise<Result> {
  const time = new ManualClock();
  const clock = Object.assign(time, { monotonicMs: () => time.now() });
  const recoveryFile = readRecoveryFile(options.directory);
  const keeping = new HealingStore({ ...options, clock, recoveryFile, warn: () => {}, verify: () => true });
  try {
    await keeping.keepRecoveryFile(() => ({ key: 'a key', listensEverywhere: false }));
    return use(keeping.store);
  } finally {
    await keeping.close();
  }
}

function joinWithApp({ apps, commitPayload }: DeployNodeStore): void {
  commitPayload(payloadCommit(1));
  const first = { installed: true, generation: 1, appliedGeneration: 1, attempts: 0, lastError: null };
  apps.createApp({ definition: appOf('shop'), createdAt: at, ...first });
  const plain = { map: null, isApplied: false, progress: [], operation: null, durable: true };
  apps.changeApp({ ...plain, app: 'shop', at, generation: 2, values: [{ name: 'text', value: long }] });
}

it('heals without an extension', async () => {
  const directory = withDatabase(temporaryDirectory());
  await run({ directory }, (store) => {
    store.commitPayload(payloadCommit(1));
    store.operatorKeys.authorise({ fingerprint: 'a'.repeat(64), label: 'desk' });
  });
  rmSync(join(directory, 'grove.db'));
  const healed = await run({ directory }, (store) => [
    store.note(rejoinRouteNote),
    store.operatorKeys.list(),
  ]);
  expect(healed).toMatchObject([{ confirmed: { seq: 1 } }, [{ label: 'desk' }]]);
  expect(await run({ directory, extension: deployStoreExtension }, ({ apps }) => apps.apps())).toEqual([]);
});

it('takes a directory without apps from a node that deployed', async () => {
  const directory = withDatabase(temporaryDirectory());
  await run({ directory, extension: deployStoreExtension }, (store) => store.commitPayload(payloadCommit(1)));
  expect(await run({ directory }, (store) => store.inForce()?.payload.seq)).toBe(1);
});

it('refuses to keep the recovery file of a node with apps, and leaves their rows alone', async () => {
  const deploying = { directory: withDatabase(temporaryDirectory()), extension: deployStoreExtension };
  const { directory } = deploying;
  await run(deploying, joinWithApp);
  await expect(run({ directory }, () => {})).rejects.toThrow('has state that this node cannot keep');
  openStore({ directory }).close();
  expect(await run(deploying, ({ apps }) => apps.values('shop'))).toMatchObject([{ value: long }]);
});

it('writes long values first, and the apps behind the fields of the node', async () => {
  const directory = withDatabase(temporaryDirectory());
  await run({ directory, extension: deployStoreExtension }, joinWithApp);
  const file = JSON.parse(readFileSync(join(directory, 'record.1'), 'utf8').split('\n')[1] ?? '');
  const kept = { good: null, wanted: long };
  expect(Object.keys(file)).toEqual(['longValues', 'node', 'serial', 'machine', 'isClosed']);
  expect(Object.keys(file.node)).toEqual([
    'definitions',
    'operatorKeys',
    'machineId',
    'healing',
    'apps',
    'is',
    'way',
  ]);
  expect(file.longValues).toEqual({ [shortHashOf(kept)]: kept });
  expect(file.node.apps).toMatchObject([{ values: [{ kept: shortHashOf(kept) }] }]);
  expect(recordedAppsIn(readRecoveryFile(directory)?.node ?? {})?.apps).toMatchObject([
    { values: [{ kept }] },
  ]);
});
