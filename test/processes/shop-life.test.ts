/**
 * The job of docs/example-repository, unchanged and with a key that may only publish, through the life of one
 * shop on real nodes.
 */
import { execFile } from 'node:child_process';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createPlace, ctlProgram, type Daemon, deadlineMs } from './support.ts';

const jobPath = join(import.meta.dirname, '../../docs/example-repository/ci.sh');
const till = {
  app: 'till',
  params: [
    { name: 'offer', required: true },
    { name: 'town', required: true },
    { name: 'key', kind: 'password', required: true },
  ],
  follow: { offer: 'offer', town: 'town', key: 'site-key' },
  on_change: ['/bin/sh', '-c', 'echo "$PARAM_OFFER $PARAM_TOWN $PARAM_KEY" > "$SEEDLING_DATA_DIR/running"'],
  confirm: ['true'],
};

const running = ({ dataDir }: Daemon) => readFileSync(join(dataDir, 'running'), 'utf8').trim();

async function openChain() {
  const place = createPlace();
  onTestFinished(() => place.clear());
  const write = (name: string, text: string) => writeFileSync(join(place.path, name), text);
  symlinkSync(ctlProgram, join(place.path, 'seedling-ctl'));
  write('till.yaml', JSON.stringify(till));
  const leader = await place.start('office');
  const env = {
    PATH: [place.path, dirname(process.execPath), process.env.PATH].join(':'),
    HOME: place.path,
    XDG_STATE_HOME: place.path,
    SEEDLING_HOST: leader.listening[0],
    SEEDLING_FINGERPRINT: leader.fingerprint,
  };
  const shell = (script: string) =>
    new Promise<{ readonly hasPassed: boolean; readonly said: string }>((resolve) => {
      execFile('sh', ['-ec', script], { cwd: place.path, env }, (error, stdout, stderr) =>
        resolve({ hasPassed: error === null, said: stdout + stderr }),
      );
    });
  await leader.ask('init', '--label', 'office');
  await leader.ask(
    'keys',
    'authorise',
    (await shell('seedling-ctl fingerprint --own')).said.trim(),
    'ci',
    '--role',
    'publish',
  );
  return {
    leader,
    async install(name: string, ...invited: string[]) {
      const machine = await place.start(name);
      const { invite } = (await leader.ask('invite', machine.fingerprint, ...invited)) as { invite: string };
      await machine.ask('join', invite);
      await machine.ask('apps', 'apply', join(place.path, 'till.yaml'));
      await expect
        .poll(() => leader.ask('apps', 'fleet', 'till').then(JSON.stringify), {
          timeout: deadlineMs,
          interval: 250,
        })
        .toContain(machine.fingerprint);
      return machine;
    },
    async commit(subject: string, offer: string, shops: readonly string[]) {
      for (const shop of shops) write(`${shop}.key`, `key-of-${shop}`);
      const members = shops.map((shop) => [
        shop,
        { set: { town: shop, 'site-key': { kind: 'password', file: `${shop}.key` } } },
      ]);
      write(
        'settings.yaml',
        JSON.stringify({
          set: { offer },
          groups: { shops: { members: shops } },
          members: Object.fromEntries(members),
        }),
      );
      write('subject', subject);
      await shell(
        'git init -q . && git add settings.yaml && git -c user.name=Ana -c user.email=ana@example.org commit -q -F subject',
      );
    },
    async job(passes = true) {
      const { hasPassed, said } = await shell(
        `BAKE=1s GROVE_KEY=$(base64 seedling/client.key) sh '${jobPath}' publish`,
      );
      expect(hasPassed, said).toBe(passes);
      return said;
    },
  };
}

// g[verify secret.own-label]
it('the example job opens, replaces and closes a shop', { timeout: 6 * deadlineMs }, async () => {
  const { leader, install, commit, job } = await openChain();
  const nelson = await install('nelson', 'nelson');
  await commit(`Open\tPicton\u2028now ${'ā'.repeat(600)}`, 'tea', ['nelson', 'picton']);
  expect(await job()).toContain('1 site has not joined yet, and is left out: picton.');
  expect(running(nelson)).toBe('tea nelson key-of-nelson');
  expect((await leader.ctl('history')).stdout).toMatch(/"[0-9a-f]{7,} Ana: Open Picton now ā/);

  const first = await install('first', 'picton');
  await job();
  expect(running(first)).toBe('tea picton key-of-picton');

  await first.stop();
  const second = await install('second', 'picton', '--replace');
  await commit('Offer cake', 'cake', ['nelson', 'picton']);
  await job();
  expect(running(second)).toBe('cake picton key-of-picton');

  await second.stop();
  await commit('Close Picton', 'cake', ['nelson']);
  const said = await job(false);
  expect(said).toMatch(/^error: .*run `revoke picton` as an admin, then run the job again/ms);
  await leader.ask('revoke', 'picton');
  await job();
  expect(await leader.ask('members')).toHaveLength(2);
  expect(running(nelson)).toBe('cake nelson key-of-nelson');
});
