/** `seedling-ctl doctor` beside real nodes. */
import { spawnSync } from 'node:child_process';
import { chmodSync, chownSync, existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { Json } from '../../src/node/protocol/types.ts';
import { askUntil, createPlace, ctl, ctlProgram, type Place } from './support.ts';

interface Check {
  readonly check: string;
  readonly state: string;
  readonly message: string;
  readonly next: string | null;
}

interface Status {
  readonly leader_clock_ahead_secs: number | null;
}

interface Examined {
  readonly exitCode: number;
  readonly ok: boolean;
  readonly checks: readonly Check[];
  /** The lines about one thing. */
  about(check: string): readonly Check[];
}

async function examine(dataDir: string): Promise<Examined> {
  const { exitCode, stdout } = await ctl(['--data-dir', dataDir, '--json', 'doctor']);
  const answer = JSON.parse(stdout) as Pick<Examined, 'ok' | 'checks'>;
  return { exitCode, ...answer, about: (check) => answer.checks.filter((one) => one.check === check) };
}

/** A mount namespace of its own, so that the disk is gone with the process. */
const canMount = spawnSync('unshare', ['--mount', 'mount', '-t', 'tmpfs', 'none', '/mnt']).status === 0;

describe('seedling-ctl doctor', () => {
  let place: Place;
  beforeEach(() => {
    // Some systems keep /tmp in memory, which the doctor objects to.
    vi.stubEnv('TMPDIR', '/var/tmp');
    place = createPlace();
    vi.unstubAllEnvs();
  });
  afterEach(() => place.clear());

  it('ends with 0 for a node that lacks nothing', async () => {
    const node = await place.start('a', { argv: ['--advertise', '192.0.2.7:7891'] });
    await node.ask('grove', 'init', '--label', 'a');
    const { exitCode, ok, checks } = await examine(node.dataDir);
    const wrong = checks.filter(({ state }) => state === 'bad');
    expect({ exitCode, ok, wrong }).toEqual({ exitCode: 0, ok: true, wrong: [] });
  });

  // i[verify server.status]
  it('looks at node, ports, clock, links, disk and rights of a member', async () => {
    const leader = await place.start('leader');
    const member = await place.start('member');
    await leader.ask('grove', 'init', '--label', 'main-office');
    const invited = await leader.ask('grove', 'invite', member.fingerprint, 'clinic-7');
    await member.ask('grove', 'join', (invited as { invite: string }).invite);

    // The leader's first report comes a moment after the link.
    const { client } = await place.follow(member);
    const heard = (answer: Json) => (answer as unknown as Status).leader_clock_ahead_secs;
    expect(await askUntil(client, '/server/status', heard, 'the leader’s clock')).toBe(0);

    const [node, ports, addresses, clock, ...others] = (await examine(member.dataDir)).checks;
    expect([node, ports, addresses, clock].map((one) => one?.check)).toEqual([
      'node',
      'ports',
      'addresses',
      'clock',
    ]);
    expect(clock).toMatchObject({ state: 'good', message: "agrees with the leader's" });
    expect(others.map(({ check }) => check)).toEqual(['grove', 'links', 'problem', 'disk', 'rights']);
    expect(others.find(({ check }) => check === 'problem')?.message).toContain('loopback only');
    expect((await leader.ctl('doctor')).stdout).toMatch(/^✓ links +1 of 1 other member linked$/m);
  });

  it('ends with 1 and names the command when a key is open to others, and changes nothing itself', async () => {
    const node = await place.start('a');
    const key = join(node.dataDir, 'local.key');
    chmodSync(key, 0o640);
    const before = contentsOf(node.dataDir);
    const { exitCode, about } = await examine(node.dataDir);
    expect(exitCode).toBe(1);
    expect(about('rights')).toEqual([
      {
        check: 'rights',
        state: 'bad',
        message: `${key} is open to other users`,
        next: `run chmod 600 ${key}`,
      },
    ]);
    expect(contentsOf(node.dataDir)).toEqual(before);
  });

  it('says why a node cannot start or is not safe in its directory', async () => {
    const { dataDir, stop } = await place.start('a');
    await stop();
    const rights = async () =>
      (await examine(dataDir)).about('rights').map(({ message, next }) => [message, next]);
    chmodSync(dataDir, 0o770);
    expect(await rights()).toEqual([
      [`other users may write into ${dataDir}, and replace the node's keys`, `run chmod 700 ${dataDir}`],
    ]);
    chmodSync(dataDir, 0o500);
    expect(await rights()).toEqual([
      [`the owner of ${dataDir} has no permission to write there`, `run chmod 700 ${dataDir}`],
    ]);
    chmodSync(dataDir, 0o700);
    if (process.getuid?.() !== 0) return;
    const lock = join(dataDir, 'lock.db');
    chownSync(lock, 1, 1);
    expect(await rights()).toEqual([
      [expect.stringContaining(`${lock} belongs to another user`), `run chown 0:0 ${lock}`],
    ]);
  });

  it.runIf(canMount)('says that a disk is read-only', () => {
    const directory = place.directory('read-only');
    mkdirSync(directory);
    const script = 'mount -t tmpfs -o ro,mode=700 none "$1" && exec "$2" "$3" --data-dir "$1" doctor';
    const words = ['-c', script, 'sh', directory, process.execPath, ctlProgram];
    const { stdout } = spawnSync('unshare', ['--mount', 'sh', ...words], { encoding: 'utf8' });
    expect(stdout).toContain(`✗ disk      the file system of ${directory} is read-only`);
  });

  it('says that no node runs, and still looks at disk and rights', async () => {
    const node = await place.start('a');
    await node.stop();
    const { exitCode, checks } = await examine(node.dataDir);
    expect(exitCode).toBe(1);
    expect(checks.map(({ check, state }) => [check, state])).toEqual([
      ['node', 'bad'],
      ['disk', 'good'],
      ['rights', 'good'],
    ]);
    expect(checks[0]?.message).toContain('no node is running');

    const nowhere = place.directory('nowhere');
    expect((await examine(nowhere)).checks).toHaveLength(1);
    expect(existsSync(nowhere)).toBe(false);
  });

  it.runIf(canMount)(
    'says how much room a small disk has, how much a node needs, and that it is only memory',
    () => {
      const small = place.directory('small');
      mkdirSync(small);
      const script = 'mount -t tmpfs -o size=8m none "$1" && exec "$2" "$3" --data-dir "$1" doctor';
      const words = ['-c', script, 'sh', small, process.execPath, ctlProgram];
      const { status, stdout } = spawnSync('unshare', ['--mount', 'sh', ...words], { encoding: 'utf8' });
      expect(status).toBe(1);
      expect(stdout).toContain(`✗ disk      8 MiB are free on the disk of ${small}`);
      expect(stdout).toContain('next: make room: a node may need 200 MiB');
      expect(stdout).toContain(`✗ disk      ${small} is in memory (tmpfs)`);
    },
  );

  it('prints each problem of the node, and no secret', async () => {
    const node = await place.start('a');
    await node.ask('grove', 'init', '--label', 'a');
    await node.ask('grove', 'param', 'set', 'wifi', 'kia-ora-2026');
    const { problems } = (await node.ask('grove', 'status')) as { problems: { message: string }[] };
    expect(problems).not.toEqual([]);
    const { exitCode, stdout, stderr } = await node.ctl('doctor');
    expect(exitCode).toBe(1);
    for (const { message } of problems) expect(stdout).toContain(`✗ problem   ${message}`);
    expect(stdout).not.toContain('kia-ora-2026');
    expect(stderr).toBe('error: 1 line needs attention\n');
  });
});

/** Files with their text. The database, its record and the reserve change while the node runs. */
function contentsOf(directory: string): Json {
  const names = readdirSync(directory).filter((name) => !/^(grove\.db|record\.|reserve)/.test(name));
  return names.map((name) => [name, readFileSync(join(directory, name), 'latin1')]);
}
