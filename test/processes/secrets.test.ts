/**
 * A secret on its way to apps, on real nodes: it reaches those that need it and leaves no trace anywhere
 * else.
 */
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ask, pageOf, signIn } from '../inspector/http.ts';
import { longRun } from '../long-run.ts';
import { startGrove } from './apps-support.ts';
import { createPlace, type Daemon, deadlineMs, type Place } from './support.ts';

const inspected = { argv: ['--inspect', '127.0.0.1:0'] };
let place: Place;
beforeEach(() => {
  place = createPlace();
});
afterEach(() => place.clear());

/** Sets a secret from a file. */
async function setSecret(leader: Daemon, name: string, value: string, ...more: readonly string[]) {
  const file = join(place.path, `${name}.txt`);
  writeFileSync(file, value);
  return leader.ctl('grove', 'param', 'set', name, '--kind', 'password', '--file', file, ...more);
}

/** An app that writes its password into a file, and its environment into another. */
async function createMailer(node: Daemon, groveParam: string): Promise<{ read(): string }> {
  const [config, environment] = ['config', 'environment'].map((name) =>
    join(place.path, `${node.fingerprint}.${name}`),
  );
  const definition = join(place.path, `${node.fingerprint}.yaml`);
  writeFileSync(
    definition,
    JSON.stringify({
      app: 'mailer',
      params: [{ name: 'password', kind: 'password' }],
      render: [{ template: 'password={{password}}\n', target: config, mode: '0600' }],
      on_change: { command: ['/bin/sh', '-c', `printf %s "$PARAM_PASSWORD" > ${environment}`] },
      follow: { password: groveParam },
    }),
  );
  await node.ask('apps', 'apply', definition);
  const textOf = (path = '') => {
    try {
      return readFileSync(path, 'utf8');
    } catch {
      return '';
    }
  };
  return { read: () => `${textOf(config)}${textOf(environment)}` };
}

/** Every file of the node, its printed lines, and all that it tells an operator, as one text. */
async function tracesOf(node: Daemon): Promise<string> {
  const files = (readdirSync(node.dataDir, { recursive: true }) as string[])
    .map((name) => join(node.dataDir, name))
    .filter((path) => statSync(path).isFile())
    .map((path) => readFileSync(path, 'latin1'));
  const bundle = join(place.path, `${node.fingerprint}.tar.gz`);
  await node.ask('debug', 'bundle', bundle, '--seconds', '1');
  const page = pageOf(node.dataDir);
  const metrics = await ask(page, '/metrics', { headers: await signIn(page) });
  expect(metrics.status).toBe(200);
  const answers = await Promise.all(
    [
      ['grove', 'params'],
      ['grove', 'history'],
      ['grove', 'payload'],
      ['grove', 'export'],
      ['events'],
      ['status'],
    ].map(async (argv) => (await node.ctl('--json', ...argv)).stdout),
  );
  return [
    ...files,
    ...node.stdout,
    ...node.stderr,
    gunzipSync(readFileSync(bundle)).toString('latin1'),
    metrics.text,
    ...answers,
  ].join('\n');
}

describe('a secret of the grove', () => {
  // g[verify secret.for-apps] g[verify secret.rows] g[verify secret.shown] g[verify secret.member-keys]
  // g[verify secret.shared-later] i[verify grove.secrets]
  it('reaches the apps that follow it, and its text is nowhere else', async () => {
    const [leader, reader, other] = (await startGrove(place, 'leader', 'reader', 'other')).map(
      ({ daemon }) => daemon,
    ) as [Daemon, Daemon, Daemon];
    const pages = [leader, reader, other];
    await Promise.all(pages.map((node) => node.stop()));
    const [first, second, third] = (await Promise.all(
      ['leader', 'reader', 'other'].map((name, index) =>
        place.start(name, { ...inspected, listen: [pages[index]?.listening[0] ?? ''] }),
      ),
    )) as [Daemon, Daemon, Daemon];

    expect(
      await setSecret(first, 'smtp-password', 'hunter2-for-all\n', '--accept=holding,unheard-members'),
    ).toMatchObject({
      exitCode: 0,
    });
    const mailer = await createMailer(second, 'smtp-password');
    await expect
      .poll(() => mailer.read(), { timeout: deadlineMs })
      .toBe('password=hunter2-for-all\nhunter2-for-all');
    const shown = await second.ctl('grove', 'params');
    await expect
      .poll(async () => (await second.ctl('grove', 'params')).stdout, { timeout: deadlineMs })
      .toContain('secret, for 3 members');
    expect(shown.stdout).not.toContain('hunter2');

    await expect
      .poll(async () => (await setSecret(first, 'db-token', 'only-for-reader', '--for', 'reader')).exitCode, {
        timeout: deadlineMs,
      })
      .toBe(0);
    const database = await createMailer(second, 'db-token');
    await expect.poll(() => database.read(), { timeout: deadlineMs }).toContain('password=only-for-reader');

    const traces = await Promise.all([first, second, third].map(tracesOf));
    for (const text of traces) {
      expect(text.includes('smtp-password')).toBe(true);
      expect(text.includes('hunter2-for-all')).toBe(false);
      expect(text.includes('only-for-reader')).toBe(false);
    }
  });

  // g[verify secret.carried] g[verify membership.found-again]
  // `daemon/secret-readers.test.ts` and `leader-procedures.test.ts` found groves with secrets again.
  longRun.it(
    'stays in a grove that is founded again, and those that the new leader cannot read are named',
    async () => {
      const grove = await startGrove(place, 'leader', 'first', 'second');
      const [leader, first, second] = grove.map(({ daemon }) => daemon) as [Daemon, Daemon, Daemon];
      for (const [name, readers] of [
        ['db-token', ['first', 'second']],
        ['root-key', ['leader']],
        ['smtp-password', []],
      ] as const) {
        const options = readers.flatMap((reader) => ['--for', reader]);
        await expect
          .poll(async () => (await setSecret(leader, name, `the ${name}`, ...options)).exitCode, {
            timeout: deadlineMs,
          })
          .toBe(0);
      }
      const { current_seq } = (await leader.ask('grove', 'status')) as { readonly current_seq: number };
      for (const { watch } of grove.slice(1))
        await watch.event(
          ({ type, seq }) => type === 'grove.payload-applied' && Number(seq) >= current_seq,
          'the secrets',
        );
      await leader.stop('SIGKILL');

      const { exitCode, stdout } = await first.ctl('grove', 'found-again');
      expect([exitCode, stdout]).toEqual([
        0,
        expect.stringContaining('seedling-ctl set root-key --kind password --file FILE --for leader'),
      ]);
      // The recent versions above it name every secret that was set.
      expect(stdout.split('the new grove lacks these secrets')[1]).not.toMatch(/smtp-password|db-token/);
      await second.ask('grove', 'join', '--instead', /grove1:\S+/.exec(stdout)?.[0] ?? '');
      for (const name of ['db-token', 'smtp-password']) {
        const mailer = await createMailer(second, name);
        await expect
          .poll(() => mailer.read(), { timeout: deadlineMs })
          .toBe(`password=the ${name}\nthe ${name}`);
      }
    },
  );
});
