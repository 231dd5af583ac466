/**
 * Status lines and the return of a replaced machine with real nodes and the root helper, beside a node of the
 * previous release.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { makeSigningKey } from '../deploy/apps/signing-key.ts';
import { helperPlace, ownUser } from '../deploy/helper/helper-fixture.ts';
import { variations } from '../long-run.ts';
import { unpackReleased } from '../released/program.ts';
import { createPlace, deadlineMs } from './support.ts';

const patiently = { timeout: deadlineMs, interval: 500 };

it.each(variations('hub', 'office', 'site'))(
  'the lines of a system app and a signed app pass a hub, and do no harm, when the %s has the previous release',
  async (older) => {
    const place = createPlace();
    onTestFinished(() => place.clear());
    const helpers = helperPlace();
    const key = makeSigningKey(place.path);
    writeFileSync(helpers.signers, `me ${readFileSync(`${key.file}.pub`)}`, { mode: 0o644 });
    const definitionOf = (app: string) => {
      const confirm = { command: ['/bin/echo', `status: ${app} is well`], for: '0s', every: '1s' };
      return { app, user: ownUser, tell_leader: true, confirm };
    };
    helpers.install(definitionOf('system'));
    const program = unpackReleased(place.directory('released'));
    const start = (name: string, options: object = {}) =>
      place.start(name, { ...options, ...(name === older && { program }) });
    // The site reaches the leader only through the hub, because they share no address family.
    const env = {
      SEEDLING_HELPER: helpers.start(),
      SEEDLING_APP_SIGNERS: helpers.signers,
      SEEDLING_SYSTEM_APPS_DIR: helpers.apps,
    };
    const [office, hub, site] = await Promise.all([
      start('office'),
      start('hub', { listen: ['127.0.0.1:0', '[::1]:0'] }),
      start('site', { listen: ['[::1]:0'], env }),
    ]);
    await office.ask('init', '--label', 'office');
    await office.ask('invite', hub.fingerprint, 'hub');
    await office.ask('invite', site.fingerprint, 'site');
    await hub.ask('join', office.listening[0], office.fingerprint, office.fingerprint);
    await site.ask('join', hub.listening[1] ?? '', hub.fingerprint, office.fingerprint);
    await office.ask('set', 'greeting', 'first', '--wait', '--all');
    const file = place.directory('signed.json');
    writeFileSync(file, JSON.stringify(definitionOf('signed')));
    await office.ask('apps', 'deploy', file, '--key', key.file, '--on', 'site', '--yes');

    const shown = async () => {
      const { apps } = (await office.ask('members', 'site')) as {
        apps: { state: string; status?: string }[];
      };
      return apps.map(({ state, status }) => status ?? state).sort();
    };
    const lines = older === 'hub' ? ['signed is well', 'system is well'] : ['healthy', 'healthy'];
    await expect.poll(shown, patiently).toEqual(lines);

    await site.stop('SIGKILL');
    await office.ask('invite', (await place.start('spare')).fingerprint, 'site', '--replace');
    await office.ask('set', 'greeting', 'second', '--wait');
    const status = async (node: typeof hub) => JSON.stringify(await node.ask('status'));
    expect(await status(hub)).not.toContain('was replaced');
    if (older !== 'hub') {
      await start('site', { listen: ['[::1]:0'], env });
      await expect.poll(() => status(older === 'site' ? office : hub), patiently).toContain('was replaced');
      await office.ask('set', 'greeting', 'third', '--wait');
    }
    for (const node of [office, hub, site])
      expect(JSON.stringify(node.log())).not.toMatch(/protocol_error|malformed|is well/);
  },
  3 * deadlineMs,
);
