/** A leader that comes from a backup has no files of releases. Real nodes, with a real key. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import timers from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import { startNode } from '../../../src/daemon/node.ts';
import { ctl } from '../../cli/ctl.ts';
import { temporaryDirectory } from '../../deploy/apps/fixture.ts';
import { makeSigningKey } from '../../deploy/apps/signing-key.ts';
import { ownUser } from '../../deploy/helper/helper-fixture.ts';
import { withDatabase } from '../../support/migrated-database.ts';

async function start(dataDir: string) {
  const node = await startNode({ dataDir, listen: ['127.0.0.1:0'], quic: false });
  onTestFinished(() => node.close());
  const json = async (...words: string[]) => {
    const ended = await ctl(['--data-dir', dataDir, '--json', ...words]);
    expect(ended).toMatchObject({ exitCode: 0 });
    return JSON.parse(ended.stdout);
  };
  return { ...node, json };
}

it('a restored leader fetches the files of the previous release from a member, and rolls back', async () => {
  const [work, restored] = [temporaryDirectory(), temporaryDirectory()];
  const key = makeSigningKey(work);
  writeFileSync(join(work, 'signers'), key.publicKey, { mode: 0o644 });
  vi.stubEnv('SEEDLING_APP_SIGNERS', join(work, 'signers'));
  onTestFinished(() => void vi.unstubAllEnvs());
  const office = await start(withDatabase(temporaryDirectory()));
  const site = await start(withDatabase(temporaryDirectory()));
  await office.json('init', '--label', 'office');
  await site.json('join', (await office.json('invite', site.fingerprint, 'site')).invite);
  const render = [{ source: 'web/', target: `${work}/www/` }];
  writeFileSync(
    join(work, 'shop.yaml'),
    JSON.stringify({ app: 'shop', user: ownUser, render, confirm: false }),
  );
  mkdirSync(join(work, 'web'));
  for (const text of ['one', 'two']) {
    writeFileSync(join(work, 'web/index'), text);
    await office.json('apps', 'deploy', join(work, 'shop.yaml'), '--key', key.file, '--on', 'site');
  }
  await office.json('backup', join(work, 'backup'));
  await office.close();
  expect(await ctl(['--data-dir', restored, 'restore', join(work, 'backup')])).toMatchObject({ exitCode: 0 });
  const leader = await start(restored);
  await vi.waitFor(() => leader.json('rollout', '--wait', '--all'), { timeout: 40_000 });
  // The leader's first wait of 20 seconds passes at once, so the command has to ask again.
  const pause = vi.spyOn(timers, 'setTimeout');
  for (let look = 0; look < 200; look += 1) pause.mockResolvedValueOnce(undefined);
  syncBuiltinESMExports();
  onTestFinished(() => {
    pause.mockRestore();
    syncBuiltinESMExports();
  });
  expect(await ctl(['--data-dir', restored, 'apps', 'rollback', 'shop', '--wait'])).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining('the leader fetches the files'),
  });
  expect(readFileSync(join(work, 'www/index'), 'utf8')).toBe('one');
});
