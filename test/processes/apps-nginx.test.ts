/**
 * The worked example of docs/reference/apps.md with a real nginx: a publish on the leader changes its
 * configuration, nginx reads it again, and answers differently. Paths, the port and nginx's prefix are the
 * test's own; the rest is the page's text.
 */

import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { chmodSync, chownSync, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer, get, type IncomingMessage, type Server } from 'node:http';
import { get as getSecurely } from 'node:https';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { setInterval } from 'node:timers/promises';
import type { TLSSocket } from 'node:tls';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { unusedPort } from '../unused-port.ts';
import { type AppAnswer, type Member, publish, request, settled, show, startGrove } from './apps-support.ts';
import { asAnotherUser } from './readable-daemon.ts';
import { createPlace, type Place, within } from './support.ts';

const nginxProgram = '/usr/sbin/nginx';
const requestEveryMs = 50;
const siteName = 'clinic.example.org';
const hostile = '127.0.0.1:1; } server { listen 127.0.0.1:1; return 200 "taken over"; } #';

let place: Place;
const endings: (() => Promise<unknown>)[] = [];
beforeEach(() => {
  place = createPlace();
});
afterEach(async () => {
  for (const end of endings.splice(0)) await end();
  await place.clear();
});

// g[verify actuation.one-path]
it('nginx, as documented, answers as the leader says, and keeps to that while a value breaks its file', async () => {
  if (!existsSync(nginxProgram)) throw new Error('no nginx: `apt-get install nginx-light`, or run .ci/run');
  const [leader, member] = (await startGrove(place, 'a', 'b')) as [Member, Member];
  const say = (name: string, value: string) => publish(leader.watch, member.watch, name, value);
  const [one, two] = [await startUpstream('one'), await startUpstream('two')];
  const nginx = await startNginx();
  const file = join(place.path, 'nginx.yaml');
  writeFileSync(file, documentedExample(nginx, await startUpstream('default')));
  await member.daemon.ask('apps', 'create', '--from', file);

  await say('clinic-upstream', one);
  await say('banner', 'kia "ora"; #');
  await nginx.answers({ body: 'one', banner: 'kia "ora"; #' });
  const { pid } = nginx.process;

  await say('clinic-upstream', two);
  await nginx.answers({ body: 'two', banner: 'kia "ora"; #' });

  await say('clinic-upstream', hostile);
  const refused = await finished(member, 'failed');
  expect(refused.output).toMatch(/invalid port in upstream "127\.0\.0\.1:1; } server \{ listen/);
  expect(refused.output).toContain(`${nginx.site}:2`);
  const problem = await member.watch.until(async () => {
    const { problems } = (await request(member.watch, '/grove/status')) as {
      problems: { message: string }[];
    };
    return problems.map(({ message }) => message).find((message) => message.includes('nginx-site')) ?? null;
  }, 'the problem');
  expect(problem).toMatch(/exit|ended/);
  // Between two tries the last good file is in place, so nginx would survive a start.
  await expect.poll(() => readFileSync(nginx.site, 'utf8')).toContain(two);
  await nginx.answers({ body: 'two', banner: 'kia "ora"; #' });

  await publish(leader.watch, member.watch, 'banner', null);
  await say('clinic-upstream', one);
  await nginx.answers({ body: 'one', banner: null });
  await settled(member.watch, 'nginx-site');
  // It was told by signals, not started anew.
  expect([nginx.process.pid, nginx.process.exitCode]).toEqual([pid, null]);
});

it.runIf(process.getuid?.() === 0)(
  'nginx is configured without `user` by a node that is no root and was given the rights by hand',
  async () => {
    const user = 65_534;
    const rights = '+kill,+dac_override';
    chmodSync(place.path, 0o755);
    mkdirSync(place.directory('a'), { mode: 0o700 });
    chownSync(place.directory('a'), user, user);
    const nginx = await startNginx();
    const upstream = await startUpstream('one');
    const file = join(place.path, 'nginx.yaml');
    writeFileSync(file, documentedExample(nginx, await startUpstream('default')));
    const identity = [`--reuid=${user}`, `--regid=${user}`, '--clear-groups'];
    const options = [...identity, `--inh-caps=${rights}`, `--ambient-caps=${rights}`];
    const daemon = await place.start('a', asAnotherUser(place.directory('grove'), options));
    const watch = await place.follow(daemon);
    expect(statSync(`/proc/${daemon.process.pid}`).uid).toBe(user);
    await daemon.ask('grove', 'init', '--label', 'a');
    await daemon.ask('grove', 'param', 'set', 'clinic-upstream', upstream);
    await daemon.ask('grove', 'param', 'set', 'banner', 'kia ora');
    await daemon.ask('apps', 'apply', file);
    await settled(watch, 'nginx-site');
    await nginx.answers({ body: 'one', banner: 'kia ora' });
    expect(statSync(nginx.site).uid).toBe(user);
  },
);

it('a certificate and its key are renewed as one version, and reverted, without a failed request', async () => {
  const [leader, member] = (await startGrove(place, 'a', 'b')) as [Member, Member];
  const nginx = await startNginx();
  const recipe = join(place.path, 'nginx.yaml');
  writeFileSync(recipe, documentedRecipe(nginx));
  const settings = join(place.path, 'settings.yaml');
  writeFileSync(
    settings,
    `set:
       site-name: ${siteName}
       site-upstream: ${await startUpstream('one')}
       site-certificate: {kind: multiline, file: site.crt}
       site-key: {kind: password, file: site.key}`,
  );
  const apply = async () =>
    (await leader.daemon.ask('grove', 'apply', settings, '--wait')) as { seq: number };
  const first = makeCertificate('first');
  const { seq } = await apply();
  await member.daemon.ask('apps', 'apply', recipe);
  await settled(member.watch, 'nginx');
  const ca = [first, makeCertificate('second')];
  await expect.poll(() => askSecurely(nginx.port, ca).catch(String)).toBe('first: one');

  const answers = new Set<string>();
  let newest = '';
  let isOver = false;
  const asking = (async () => {
    for await (const _turn of setInterval(requestEveryMs)) {
      if (isOver) return;
      newest = await askSecurely(nginx.port, ca).catch(String);
      answers.add(newest);
    }
  })();
  try {
    expect(await apply()).toMatchObject({ changes: [{ name: 'site-certificate' }, { name: 'site-key' }] });
    await expect.poll(() => newest).toBe('second: one');
    expect(await apply()).toMatchObject({ changes: [] });
    await leader.daemon.ask('grove', 'revert', String(seq), '--secrets', '--wait');
    await expect.poll(() => newest).toBe('first: one');
  } finally {
    isOver = true;
    await asking;
  }
  expect([...answers].sort()).toEqual(['first: one', 'second: one']);
  // `nginx -t` would have refused a certificate without its key, and kept the site up too.
  const { operations } = await show(member.watch, 'nginx');
  expect(operations.filter(({ state }) => state === 'failed')).toEqual([]);
});

/** Writes site.crt and site.key, and returns the certificate. */
function makeCertificate(organisation: string): string {
  const words = `req -x509 -newkey ed25519 -nodes -keyout site.key -out site.crt -subj /CN=${siteName}/O=${organisation}`;
  execFileSync('openssl', words.split(' '), { cwd: place.path, stdio: 'pipe' });
  return readFileSync(join(place.path, 'site.crt'), 'utf8');
}

/** The organisation of the certificate, and the body. */
async function askSecurely(port: number, ca: string[]): Promise<string> {
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    getSecurely({ host: '127.0.0.1', port, servername: siteName, ca, agent: false }, resolve).on(
      'error',
      reject,
    );
  });
  const { subject } = (answer.socket as TLSSocket).getPeerCertificate();
  return `${subject.O}: ${await readText(answer)}`;
}

/** docs/recipes/nginx.yaml for an nginx of the test's own, which systemd does not know. */
function documentedRecipe({ port, pidFile, words }: Nginx): string {
  let text = readFileSync(new URL('../../docs/recipes/nginx.yaml', import.meta.url), 'utf8');
  for (const [documented, ours] of [
    ['user: root\n', ''],
    ['/etc/nginx', dirname(pidFile)],
    ['/etc/systemd/system', dirname(pidFile)],
    ['listen 443', `listen 127.0.0.1:${port}`],
    [
      ':443:127.0.0.1" "https://$PARAM_NAME/',
      `:${port}:127.0.0.1" --noproxy "*" "https://$PARAM_NAME:${port}/`,
    ],
    ['[nginx, -t]', JSON.stringify([nginxProgram, ...words, '-t'])],
    [
      'restart: {unit: nginx, action: reload-or-restart, enable: true}',
      `signal: {pid_file: ${pidFile}, signal: SIGHUP}`,
    ],
    ['for: 5s', 'for: 1s'],
    // A test installs no package.
    ['packages: [nginx, curl, openssl]\n', ''],
  ] as const) {
    expect(text).toContain(documented);
    text = text.replaceAll(documented, () => ours);
  }
  // This command asks systemd.
  return text.replace(/^on_change:.*(?=^signal:)/ms, '');
}

/** The newest operation of the app with this result. */
async function finished(member: Member, state: string): Promise<AppAnswer['operations'][number]> {
  return member.watch.until(async () => {
    const { operations } = await show(member.watch, 'nginx-site');
    return operations.find((operation) => operation.state === state) ?? null;
  }, `a run that ${state}`);
}

/** The page's own text, with what belongs to the machine replaced. */
function documentedExample({ port, site, pidFile, words }: Nginx, defaultUpstream: string): string {
  const page = readFileSync(new URL('../../docs/reference/apps.md', import.meta.url), 'utf8');
  let text = [...page.matchAll(/```yaml\n([\s\S]*?)```/g)]
    .map(([, example = '']) => example)
    .find((example) => example.includes('app: nginx-site'));
  for (const [documented, ours] of [
    ['/etc/nginx/conf.d/site.conf', site],
    ['127.0.0.1:8080', defaultUpstream],
    ['listen 80;', `listen 127.0.0.1:${port};`],
    ['[/usr/sbin/nginx, -t]', JSON.stringify([nginxProgram, ...words, '-t'])],
    ['/run/nginx.pid', pidFile],
    ['user: root\n', ''],
  ] as const) {
    expect(text).toContain(documented);
    text = text?.replace(documented, ours);
  }
  return text ?? '';
}

interface Nginx {
  readonly port: number;
  readonly site: string;
  readonly pidFile: string;
  /** What makes any nginx command one about this nginx. */
  readonly words: readonly string[];
  readonly process: ChildProcess;
  /** Polls nginx and resolves when it answers as wanted. */
  answers(wanted: { readonly body: string; readonly banner: string | null }): Promise<void>;
}

async function startNginx(): Promise<Nginx> {
  const folder = place.directory('nginx');
  const configuration = join(folder, 'nginx.conf');
  const pidFile = join(folder, 'nginx.pid');
  mkdirSync(join(folder, 'conf.d'), { recursive: true });
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'];
  writeFileSync(
    configuration,
    `daemon off;
     pid ${pidFile};
     error_log stderr notice;
     events {}
     http {
       access_log off;
       ${temporary.map((name) => `${name}_temp_path ${join(folder, name)};`).join('\n')}
       include ${join(folder, 'conf.d')}/*.conf;
     }`,
  );
  const words = ['-p', folder, '-c', configuration];
  const child = spawn(nginxProgram, words, { stdio: ['ignore', 'ignore', 'pipe'] });
  let said = '';
  const exited = new Promise((resolve) => child.once('close', resolve));
  endings.push(() => {
    child.kill('SIGTERM');
    return exited;
  });
  await within(
    new Promise<void>((resolve, reject) => {
      child.once('close', () => reject(new Error(`nginx ended: ${said}`)));
      child.stderr.on('data', (bytes: Buffer) => {
        said = (said + bytes.toString()).slice(-4_096);
        // It has written its pid file by then.
        if (said.includes('start worker process ')) resolve();
      });
    }),
    'nginx',
    () => said,
  );
  const port = await unusedPort();
  return {
    port,
    site: join(folder, 'conf.d/site.conf'),
    pidFile,
    words,
    process: child,
    answers: (wanted) => answersLike(port, wanted, () => said),
  };
}

async function answersLike(port: number, wanted: object, said: () => string): Promise<void> {
  // A request fails while nginx does not listen yet, and when a reload closes its connection.
  await expect.poll(() => askOnce(port).catch((error) => `${error}\n${said()}`)).toEqual(wanted);
}

/** Asks nginx over a new connection, because a kept connection may reach a worker from before the reload. */
async function askOnce(port: number): Promise<object> {
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    get({ host: '127.0.0.1', port, agent: false }, resolve).on('error', reject);
  });
  return { body: await readText(answer), banner: answer.headers['x-banner'] ?? null };
}

/** Starts a server that answers with one word, and returns its address. */
async function startUpstream(word: string): Promise<string> {
  const server = await listening((_request, response) => response.end(word));
  endings.push(() => closed(server));
  return `127.0.0.1:${portOf(server)}`;
}

async function listening(answer: Parameters<typeof createServer>[1]): Promise<Server> {
  const server = createServer(answer);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return server;
}

function closed(server: Server): Promise<unknown> {
  server.closeAllConnections();
  return new Promise((resolve) => server.close(resolve));
}

function portOf(server: Server): number {
  return (server.address() as AddressInfo).port;
}
