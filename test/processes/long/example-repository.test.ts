/** Follows the README of docs/example-repository, and runs its CI job against a real leader. */
import { execFile } from 'node:child_process';
import { appendFileSync, cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { makeSigningKey } from '../../deploy/apps/signing-key.ts';
import { createPlace, type Place } from '../support.ts';

const root = join(import.meta.dirname, '../../..');
let place: Place;
beforeEach(() => {
  place = createPlace();
});
afterEach(() => place.clear());

// `test/host/ctl-signed-apps.test.ts` signs and applies the same files without processes.
it('the job publishes without a signing key, and refuses a template that is not signed', async () => {
  // The leader trusts no signer, so no app of the example runs on this machine.
  const leader = await place.start('leader', { env: { SEEDLING_APP_SIGNERS: place.directory('none') } });
  await leader.ask('init', '--label', 'leader');
  const [cwd, keys] = [place.directory('repository'), place.directory('.ssh')];
  cpSync(join(root, 'docs/example-repository'), cwd, { recursive: true });
  mkdirSync(keys);
  for (const name of ['grove-apps', 'grove-safe']) makeSigningKey(keys, name);
  const program = `#!/bin/sh\nexec "${process.execPath}" "${root}/dist/src/cli/seedling-ctl.cjs" "$@"\n`;
  writeFileSync(place.directory('seedling-ctl'), program, { mode: 0o755 });
  const env = {
    PATH: `${place.path}:${process.env.PATH}`,
    HOME: place.path,
    XDG_STATE_HOME: place.path,
    SEEDLING_HOST: leader.listening[0],
    SEEDLING_FINGERPRINT: leader.fingerprint,
  };
  const shell = (script: string) => promisify(execFile)('sh', ['-ec', script], { cwd, env });
  await leader.ask('keys', 'authorise', (await shell('seedling-ctl fingerprint --own')).stdout.trim(), 'ci');

  const [, commands = ''] = /```sh\n(.*?)```/s.exec(readFileSync(join(cwd, 'README.md'), 'utf8')) ?? [];
  expect((await shell(commands)).stderr).toMatch(/apps trust "[^"]+" "[^"]+" && /);
  await leader.ask('keys', 'authorise', 'ci', '--role', 'publish');
  const job = () => shell('BAKE=1s GROVE_KEY=$(base64 ~/seedling/client.key) ./ci.sh publish');
  appendFileSync(join(cwd, 'apps/site.conf'), '# changed\n');
  await expect(job()).rejects.toThrow(/changed\s+since/);
  await shell('seedling-ctl apps sign apps/ --key ~/.ssh/grove-apps');
  await job();
  expect((await leader.ctl('get', 'app-nginx', '--on', 'web')).stdout).toContain('# changed');

  const shop = await place.start('shop', { env: { SEEDLING_APP_SIGNERS: place.directory('none') } });
  const { invite } = (await leader.ask('invite', shop.fingerprint, 'shop-01')) as { invite: string };
  expect((await job()).stderr).toMatch(/Not waited for.*shop-01/);
  expect((await shop.ctl('join', invite)).stderr).toContain('this machine trusts no signer');
  expect((await shop.ctl('get', 'town')).stdout).toContain('Nelson');
});
