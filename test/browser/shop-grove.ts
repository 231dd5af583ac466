/** A leader and sites that trust one signing key, for tests and pictures of releases. */
import { readFileSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { expect } from 'vitest';
import { makeSigningKey } from '../deploy/apps/signing-key.ts';
import type { Place } from '../processes/support.ts';
import { unusedPort } from '../unused-port.ts';

export async function shopGrove(place: Place, sites: readonly string[]) {
  const key = makeSigningKey(place.path);
  const env = { SEEDLING_APP_SIGNERS: place.directory('app-signers') };
  writeFileSync(env.SEEDLING_APP_SIGNERS, `ana ${key.publicKey}\n`);
  // With an advertised address, the leader does not warn of listening on loopback.
  const address = `127.0.0.1:${await unusedPort()}`;
  const leader = await place.start('head-office', {
    env,
    listen: [address],
    argv: ['--inspect', '127.0.0.1:0', '--advertise', address],
  });
  await leader.ask('init', '--label', 'office');
  for (const label of sites) {
    const site = await place.start(label, { env });
    const { invite } = (await leader.ask('invite', site.fingerprint, label)) as { invite: string };
    await site.ask('join', invite);
  }
  await leader.ask('group', 'add', 'sites', ...sites);

  /** The release writes its message into a file. It fails if the message has the word `broken`. */
  async function release(app: string, message: string, on = 'sites'): Promise<void> {
    const isBroken = message.includes('broken');
    const definition = {
      app,
      user: userInfo().username,
      on_change: [
        '/bin/sh',
        '-c',
        'printf %s "$1" >"$0"; [ $2 = 0 ] || echo "Error: Cannot find module ./basket.js" >&2; exit $2',
        place.directory(app),
        message,
        isBroken ? '1' : '0',
      ],
      confirm: { command: ['/bin/true'], within: '60s', every: '1m' },
      tell_leader: true,
    };
    const signed = key.sign(`${JSON.stringify(definition, null, 2)}\n`);
    const { exitCode, stderr } = await leader.ctl(
      'set',
      `app-${app}`,
      signed,
      '--on',
      on,
      '--message',
      message,
      '--wait',
    );
    expect(exitCode, stderr).toBe(isBroken ? 4 : 0);
  }
  return { leader, key, release, lastStarted: (app: string) => readFileSync(place.directory(app), 'utf8') };
}
