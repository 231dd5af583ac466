/** Packed lines and batches are offered, so nodes of the last release work beside them. */
import { execFile, execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { hexNoise, noise } from '../../src/simulation/world/made-source.ts';
import { makeSigningKey } from '../deploy/apps/signing-key.ts';
import { unpackReleased } from '../released/program.ts';
import { createPlace, ctlProgram, deadlineMs } from './support.ts';

// g[verify gossip.packs]
it.each(['new', 'old'])(
  'an old and a new member get values and files from a leader that is %s',
  async (age) => {
    const place = createPlace();
    onTestFinished(() => place.clear());
    const program = unpackReleased(place.directory('released'));
    const env = { SEEDLING_APP_SIGNERS: place.directory('app-signers') };
    const start = (name: string, isOld: boolean) => place.start(name, { env, ...(isOld && { program }) });
    const leader = await start('leader', age === 'old');
    const sites = { old: await start('old', true), new: await start('new', false) };
    const key = makeSigningKey(place.path);
    const ctl = async (...words: string[]) => {
      const argv = [ctlProgram, '--data-dir', place.directory('leader'), ...words];
      await promisify(execFile)(process.execPath, argv, {
        env: { ...env, PATH: process.env.PATH, XDG_CACHE_HOME: '/dev/null' },
      });
    };
    await ctl('init');
    await ctl('apps', 'trust', `${key.file}.pub`);
    for (const [label, site] of Object.entries(sites)) {
      const { invite } = (await leader.ask('invite', site.fingerprint, label)) as { invite: string };
      await site.ask('join', invite);
    }
    for (const value of ['one', 'two']) await ctl('set', 'greeting', value, '--wait', '--all');
    for (const site of Object.values(sites)) expect((await site.ctl('get', 'greeting')).stdout).toBe('two\n');

    // An upgrade travels as a package among the files of an app.
    const source = place.directory('release');
    mkdirSync(source);
    writeFileSync(join(source, 'grove.deb'), noise('package', 700_000));
    for (let index = 0; index < 40; index += 1)
      writeFileSync(join(source, `${index}`), hexNoise(`${index}`, 900));
    for (const label of Object.keys(sites)) {
      const target = place.directory(`placed-${label}`);
      const definition = place.directory(`${label}.json`);
      const render = [{ source: 'release/', target: `${target}/` }];
      writeFileSync(
        definition,
        JSON.stringify({ app: 'shop', user: userInfo().username, confirm: { command: ['true'] }, render }),
      );
      await ctl('apps', 'deploy', definition, '--key', key.file, '--on', label, '--yes');
      execFileSync('diff', ['-r', source, target]);
    }
    for (const node of [leader, ...Object.values(sites)])
      expect(JSON.stringify(node.log())).not.toMatch(/protocol_error|malformed/);
  },
  2 * deadlineMs,
);
