/** The daemon as a process: its ready line, its files, its log, and how it stops. */

import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { variations } from '../long-run.ts';
import { canSeparate, layCable } from './namespaces.ts';
import { allLinked } from './publishing.ts';
import { createPlace, ctlProgram, type Daemon, daemonProgram, type Place, startChild } from './support.ts';

let place: Place;
beforeEach(() => {
  place = createPlace();
});
afterEach(() => place.clear());

const addressFile = (daemon: Daemon) => join(daemon.dataDir, 'oi.address');

describe('a daemon that starts', () => {
  it('prints one line when it serves, and writes the same addresses to a file, which only its user may read', async () => {
    const daemon = await place.start('a', { listen: ['127.0.0.1:0', '[::1]:0'] });
    expect(daemon.stdout).toEqual([
      `ready fingerprint=${daemon.fingerprint} listen=${daemon.listening.join(',')}`,
    ]);
    expect(daemon.listening).toEqual([
      expect.stringMatching(/^127\.0\.0\.1:[1-9]\d*$/),
      expect.stringMatching(/^\[::1\]:[1-9]\d*$/),
    ]);
    expect(readFileSync(addressFile(daemon), 'utf8')).toBe(`${daemon.listening.join('\n')}\n`);
    expect(readFileSync(join(daemon.dataDir, 'oi.fingerprint'), 'utf8').trim()).toBe(daemon.fingerprint);
    expect(await daemon.ask('ping')).toEqual({});
    // Nobody else may read them.
    for (const name of ['oi.key', 'local.key', 'oi.address', 'grove.db']) {
      expect(statSync(join(daemon.dataDir, name)).mode & 0o077, name).toBe(0);
    }
  });

  // i[verify local.access]
  it.runIf(canSeparate()).each([
    ['IPv6 is switched off', 'echo 1 > /proc/sys/net/ipv6/conf/all/disable_ipv6'],
    ['loopback has only IPv6', 'ip address delete 127.0.0.1/8 dev lo'],
  ])('answers local commands on [::] where %s', async (_where, script) => {
    const { left, close } = await layCable();
    onTestFinished(close);
    await left.run('sh', '-c', script);
    const { dataDir } = await place.start('a', { through: left.enter, listen: ['[::]:0'] });
    await expect(
      left.run(process.execPath, ctlProgram, '--data-dir', dataDir, 'ping'),
    ).resolves.toBeUndefined();
  });

  it('rewrites the addresses that a killed one left', async () => {
    const killed = await place.start('a');
    await killed.stop('SIGKILL');
    expect(readFileSync(addressFile(killed), 'utf8')).toBe(`${killed.listening[0]}\n`);
    const again = await place.start('a');
    expect(again.listening).not.toEqual(killed.listening);
    expect(readFileSync(addressFile(again), 'utf8')).toBe(`${again.listening[0]}\n`);
    expect(again.fingerprint).toBe(killed.fingerprint);
    expect(await again.ask('ping')).toEqual({});
  });

  it('warns that no other machine can reach it when it listens on loopback only', async () => {
    const warned = (daemon: Daemon) =>
      daemon.log().filter(({ level, code }) => level === 40 && code === 'loopback-only');
    const local = await place.start('local');
    await local.stop();
    expect(warned(local)).toEqual([
      expect.objectContaining({ msg: expect.stringContaining('start it with --listen ADDR:PORT') }),
    ]);
    const reachable = await place.start('reachable', { argv: ['--advertise', '192.0.2.7:7891'] });
    await reachable.stop();
    expect(warned(reachable)).toEqual([]);
  });
});

describe('a daemon that receives a stop signal', () => {
  it('by any of three signals tells its peers, cleans up and exits with 0', async () => {
    let [a, b] = await pair();
    const watch = await b.follow();
    for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) {
      const seen = watch.events.length;
      expect(await a.stop(signal), signal).toEqual({ code: 0, signal: null });
      // Two nodes that dialled each other have two links for a moment, and one of them ends for that reason.
      const reported = await watch.event(
        (event) =>
          event.type === 'grove.peer-disconnected' &&
          String(event.reason).includes('shutting_down') &&
          watch.events.indexOf(event) >= seen,
        `the end of the link by ${signal}`,
      );
      expect(reported).toMatchObject({ fp: a.fingerprint });
      const stopped = watch.events.length;
      expect(existsSync(addressFile(a))).toBe(false);
      expect(existsSync(join(a.dataDir, 'lock.pid'))).toBe(false);
      if (signal === 'SIGHUP') break;
      a = await place.start('a', { listen: a.listening });
      await watch.event(
        (event) => event.type === 'grove.peer-connected' && watch.events.indexOf(event) >= stopped,
        'the link to the node that is back',
      );
    }
  });

  it('stops during its start with exit code 0', async () => {
    await (await place.start('a')).stop();
    const child = startChild(daemonProgram, ['--data-dir', place.directory('a'), '--listen', '127.0.0.1:0']);
    // The store's lock is taken in the middle of the start.
    await lockTaken(join(place.directory('a'), 'lock.pid'));
    child.process.kill('SIGTERM');
    expect(await child.exited).toEqual({ code: 0, signal: null });
    expect(existsSync(join(place.directory('a'), 'oi.address'))).toBe(false);
    expect(existsSync(join(place.directory('a'), 'lock.pid'))).toBe(false);
  });

  it.each(variations('SIGTERM', 'SIGINT', 'SIGHUP'))(
    'by %s while it still loads, exits with 0 and wrote nothing',
    async (signal) => {
      const preload = new URL('programs/stop-while-loading.mjs', import.meta.url).href;
      const env = { NODE_OPTIONS: `--import=${preload}`, STOP_AT: 'better-sqlite3', STOP_WITH: signal };
      const child = startChild(
        daemonProgram,
        ['--data-dir', place.directory('a'), '--listen', '127.0.0.1:0'],
        env,
      );
      expect(await child.exited).toEqual({ code: 0, signal: null });
      expect([child.stdout, child.stderr]).toEqual([[], []]);
      expect(existsSync(place.directory('a'))).toBe(false);
    },
  );

  it.each(['SIGTERM', 'SIGINT', 'SIGHUP'])(
    'by %s at the last moment before it starts, exits with 0 and does not start',
    async (signal) => {
      const program = join(import.meta.dirname, 'programs/stop-before-start.mjs');
      const child = startChild(program, [], { STOP_WITH: signal });
      expect(await child.exited).toEqual({ code: 0, signal: null });
      expect([child.stdout, child.stderr]).toEqual([[], []]);
    },
  );

  it('ends the connections of its operators with the reason', async () => {
    const daemon = await place.start('a');
    const watch = await daemon.follow();
    await daemon.stop();
    expect((await watch.client.closed).message).toContain('stop');
  });
});

describe('the log', () => {
  it('is lines of JSON on stderr, one for every event, at no level with the values of params', async () => {
    const a = await place.start('a', { argv: ['--log-level', 'trace'] });
    await a.ask('grove', 'init', '--label', 'a');
    await a.ask('grove', 'param', 'set', 'greeting', 'kia-ora-koutou');
    await a.stop();
    expect(a.stderr.every((line) => line.startsWith('{') && line.endsWith('}'))).toBe(true);
    const lines = a.log();
    for (const line of lines) expect(line).toEqual(expect.objectContaining({ level: expect.any(Number) }));
    expect(lines.map(({ msg }) => msg)).toEqual(expect.arrayContaining(['ready', 'grove.joined']));
    expect(lines).toContainEqual(
      expect.objectContaining({ msg: 'grove.payload-applied', seq: 2, params_changed: ['greeting'] }),
    );
    expect(a.stderr.join('\n')).not.toContain('kia-ora-koutou');
    for (const { time } of lines) expect(new Date(time).toISOString()).toBe(time);
  });

  it.each([
    ['silent', 0],
    ['warn', 1],
  ] as const)('at level %s has the lines from there up', async (level, expected) => {
    const daemon = await place.start('a', { argv: ['--log-level', level] });
    await daemon.stop();
    expect(daemon.log()).toHaveLength(expected);
    expect(daemon.stderr).toHaveLength(expected);
  });
});

/** A leader and a member that are linked. */
async function pair(): Promise<readonly [Daemon, Daemon]> {
  const a = await place.start('a');
  const b = await place.start('b');
  await a.ask('grove', 'init', '--label', 'a');
  const { invite } = (await a.ask('grove', 'invite', b.fingerprint, 'b')) as { invite: string };
  await b.ask('grove', 'join', invite);
  await allLinked(a, b);
  return [a, b];
}

/** Another process creates the file without any signal, so this looks for it every few milliseconds. */
async function lockTaken(path: string): Promise<void> {
  await expect.poll(() => existsSync(path), { interval: 3 }).toBe(true);
}
