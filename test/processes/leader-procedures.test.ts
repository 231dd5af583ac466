/**
 * The procedures of docs/operating/recovery.md, with the commands read from the page. clinic-8
 * runs the previous release, and the stolen key does its worst before and after.
 */

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { shortSpelling } from '../../src/node/protocol/index.ts';
import { variations } from '../long-run.ts';
import { unpackReleased } from '../released/program.ts';
import { allLinked, levelWith } from './publishing.ts';
import { askUntil, connectLocally, createPlace, ctl, type Daemon, type Place } from './support.ts';

const page = readFileSync(new URL('../../docs/operating/recovery.md', import.meta.url), 'utf8');
const procedure = 'Take over, revoke, renew';

interface Status {
  readonly leader_fp: string;
  readonly payload_hash: string;
  readonly current_seq: number;
  readonly problems: readonly { readonly code: string; readonly message: string }[];
}

let place: Place;
let office: Daemon;
let seven: Daemon;
let eight: Daemon;
/** Words of the page that stand for something of this test. */
let words: { [word: string]: string };

let unpacked: Place;
let program: string;

beforeAll(() => {
  unpacked = createPlace();
  program = unpackReleased(unpacked.directory('released'));
});
afterAll(() => unpacked.clear());

beforeEach(async () => {
  place = createPlace();
  [office, seven, eight] = await Promise.all([
    place.start('head-office'),
    place.start('clinic-7'),
    place.start('clinic-8', { program }),
  ]);
  mkdirSync(place.directory('files'));
  const file = (name: string) => join(place.directory('files'), name);
  writeFileSync(file('password'), 'the new one');
  words = { '/media/stick/grove.key': file('grove.key'), '/etc/seedling/new-password': file('password') };
  await office.ask('grove', 'init', '--label', 'head-office');
  await admit(office, seven, 'clinic-7');
  await admit(office, eight, 'clinic-8');
  // The leader takes the members' keys for secrets from their reports.
  await office.ask('rollout', '--wait', '--all');
  await office.ask('grove', 'param', 'set', 'greeting', 'kia ora');
  await office.ask('grove', 'param', 'set', 'db-password', 'the old one', '--kind', 'password');
  await eight.ask('grove', 'peers', 'add', 'clinic-7', seven.listening[0]);
  await allLinked(seven, eight);
  await expectToFollow(office, seven, eight);
});
afterEach(() => place.clear());

async function admit(leader: Daemon, member: Daemon, label: string): Promise<void> {
  const { invite } = (await leader.ask('grove', 'invite', member.fingerprint, label)) as { invite: string };
  await member.ask('grove', 'join', invite);
  await allLinked(leader, member);
}

/** The commands under each `# on MACHINE` of a section. */
function stepsUnder(heading: string): readonly (readonly string[])[] {
  const [, section = ''] = page.split(`## ${heading}\n`);
  const [, block = ''] = /^```\n([\s\S]*?)^```$/m.exec(section) ?? [];
  return block
    .split(/^# on .*\n/m)
    .slice(1)
    .map((step) => step.split('\n').filter((line) => line !== ''));
}

/** Returns what the commands printed. */
async function follow(daemon: Daemon, commands: readonly string[] = []): Promise<string> {
  expect(commands).not.toEqual([]);
  let printed = '';
  for (const command of commands) {
    const [, ...argv] = command.split(' ').map((word) => words[word] ?? word);
    const { exitCode, stdout, stderr } = await daemon.ctl(...argv);
    expect(exitCode, `${command}: ${stderr}`).toBe(0);
    printed += stdout;
  }
  return printed;
}

const statusOf = async (daemon: Daemon) => (await daemon.ask('grove', 'status')) as unknown as Status;

async function statusWhen(daemon: Daemon, isSo: (status: Status) => boolean, what: string): Promise<Status> {
  const client = await connectLocally(daemon.dataDir);
  const check = (answer: unknown) => (isSo(answer as Status) ? (answer as Status) : null);
  return await askUntil(client, '/grove/status', check, what).finally(() => client.dispose());
}

async function expectToFollow(leader: Daemon, ...members: readonly Daemon[]): Promise<void> {
  for (const member of members) {
    const { payload_hash, current_seq } = await statusOf(leader);
    const isLevel = (status: Status) =>
      status.payload_hash === payload_hash ||
      (status.leader_fp === leader.fingerprint && status.current_seq > current_seq);
    expect(await statusWhen(member, isLevel, 'the version')).toMatchObject({ leader_fp: leader.fingerprint });
  }
}

async function labelsOn(daemon: Daemon): Promise<readonly string[]> {
  return ((await daemon.ask('grove', 'members')) as { label: string }[]).map(({ label }) => label).sort();
}

describe('a lost leader is replaced', () => {
  beforeEach(async () => {
    await eight.ask('apps', 'create', 'sign', '--param', 'text=none');
    await eight.ask('grove', 'map', 'sign', 'text', 'greeting');
  });

  async function expectToShow(value: string): Promise<void> {
    await expect
      .poll(() => eight.ask('apps', 'show', 'sign'))
      .toMatchObject({ params: [{ name: 'text', value }] });
  }

  // g[verify terms.take-over]
  // The test of a stolen leader follows the steps with the recovery key too.
  it.each(
    variations<[string, string[]]>(
      ['by a standby', ['A standby']],
      ['with the recovery key', ['Prepare', procedure]],
    ),
  )('%s', async (_way, headings) => {
    const [before, after] = headings.flatMap(stepsUnder);
    await follow(office, before);
    await expectToFollow(office, seven, eight);
    await office.stop();
    await follow(seven, after);
    expect(await seven.ask('grove', 'param', 'get', 'greeting')).toMatchObject({ value: 'kia ora' });
    await seven.ask('grove', 'param', 'set', 'greeting', 'haere mai');
    await expectToFollow(seven, eight);
    await expectToShow('haere mai');
  });

  // g[verify membership.found-again] g[verify membership.instead]
  it('by founding the grove again', async () => {
    const [found, move] = stepsUnder('Founding again');
    await expectToFollow(office, seven, eight);
    expect(await seven.ctl('grove', 'found-again')).toMatchObject({
      stderr: expect.stringMatching(/--accept leader-heard/),
    });
    await office.stop();
    await Promise.all([seven, eight].map(awaitLoss));
    const printed = await follow(seven, found);
    const invite = /grove1:\S+/.exec(printed)?.[0] ?? '';
    words.INVITE = invite;
    // The page gives the line that the first command prints.
    for (const command of move ?? [])
      expect(printed.split('\n').map((line) => shortSpelling(line.trim()))).toContain(
        command.replace('INVITE', invite),
      );
    await follow(eight, move);
    await expectToFollow(seven, eight);
    await seven.ask('grove', 'param', 'set', 'greeting', 'haere mai');
    await expectToShow('haere mai');
    expect(await labelsOn(eight)).toEqual(['clinic-7', 'clinic-8']);
  });

  async function awaitLoss(daemon: Daemon): Promise<void> {
    const watch = await daemon.follow('');
    await watch.until(async () => {
      const peers = (await daemon.ask('grove', 'peers')) as { label: string; connected: boolean }[];
      return peers.some(({ label, connected }) => label === 'head-office' && connected) ? null : true;
    }, 'the loss of the leader');
  }

  // g[verify restore.unlisted]
  it('by a backup that is older than a member, with the command that status names', async () => {
    const backup = join(place.directory('files'), 'backup');
    await office.ask('grove', 'revoke', 'clinic-8');
    await office.ask('grove', 'revoke', 'clinic-7');
    await office.ask('backup', backup);
    const late = await place.start('late');
    await admit(office, late, 'late');
    await Promise.all([office, seven, eight, late].map((daemon) => daemon.stop()));
    await ctl(['--data-dir', place.directory('restored'), 'restore', backup]);
    const restored = await place.start('restored', { listen: office.listening });
    const again = await place.start('late', { listen: late.listening });
    const isUnlisted = ({ code }: { readonly code: string }) => code === 'unlisted-members';
    const { problems } = await statusWhen(
      restored,
      (status) => status.problems.some(isUnlisted),
      'the problem',
    );
    const [, command = ''] = /`(join[^`]*)`/.exec(problems.find(isUnlisted)?.message ?? '') ?? [];
    await follow(restored, [`seedling-ctl ${command}`]);
    await restored.ask('grove', 'param', 'set', 'greeting', 'haere mai');
    await expectToFollow(restored, again);
    expect((await statusOf(restored)).problems.filter(isUnlisted)).toEqual([]);
  });
});

describe('a stolen leader is ended', () => {
  let accomplice: Daemon;

  /** Adds a member and a standby of its own, changes a param and the secret, and removes clinic-7. */
  async function steal(): Promise<void> {
    await expectToFollow(office, seven, eight);
    accomplice = await place.start('accomplice');
    words.VERSION = String((await statusOf(seven)).current_seq);
    await admit(office, accomplice, 'accomplice');
    await office.ask('rollout', '--wait', '--all');
    await office.ask('grove', 'standby', 'add', 'accomplice');
    await office.ask('grove', 'param', 'set', 'greeting', 'stolen');
    await office.ask('grove', 'param', 'set', 'db-password', 'stolen', '--kind', 'password');
    await expectToFollow(office, seven, eight, accomplice);
    await levelWith(office);
    await office.ask('grove', 'revoke', 'clinic-7');
    await statusWhen(seven, ({ problems }) => problems.some(({ code }) => code === 'revoked'), 'the removal');
  }

  /** Whatever these commands answer, the members stay with clinic-7. */
  async function expectPowerless(): Promise<void> {
    for (const thief of [office, accomplice]) {
      await thief.ctl('grove', 'param', 'set', 'greeting', 'stolen again', '--accept=holding,told-removed');
      await thief.ctl('grove', 'take-over', '--although-removed', '--accept=leader-heard');
      const { invite } = (await seven.ask('grove', 'invite', 'clinic-8')) as { invite: string };
      expect((await thief.ctl('grove', 'join', '--instead', invite)).exitCode).toBe(1);
    }
    await seven.ask('grove', 'param', 'set', 'motd', 'ours');
    await expectToFollow(seven, eight);
    expect(await labelsOn(eight)).toEqual(['clinic-7', 'clinic-8']);
    expect(await eight.ask('grove', 'param', 'get', 'greeting')).toMatchObject({ value: 'kia ora' });
    const params = (await seven.ask('grove', 'params')) as { name: string; readers?: string[] }[];
    const { readers = [] } = params.find(({ name }) => name === 'db-password') ?? {};
    expect(readers).toContain(seven.fingerprint);
    for (const thief of [office, accomplice]) expect(readers).not.toContain(thief.fingerprint);
  }

  it('with the recovery key', async () => {
    await follow(office, stepsUnder('Prepare')[0]);
    await steal();
    const key = words['/media/stick/grove.key'] ?? '';
    expect(
      await seven.ask('grove', 'take-over', '--recovery-key', key, '--accept=leader-heard'),
    ).toMatchObject({
      standbys: [],
      dropped_standbys: [{ label: 'accomplice' }],
      unreviewed: expect.arrayContaining([
        expect.objectContaining({ changes: [expect.objectContaining({ new_value: 'stolen' })] }),
      ]),
    });
    await expectToFollow(seven, eight);
    const [takeOver, ...rest] = stepsUnder(procedure)[0] ?? [];
    const printed = await follow(seven, [`${takeOver} --from VERSION`, ...rest]);
    expect(printed).toContain(`goes on from version ${words.VERSION}`);
    await expectPowerless();

    const [, hash = ''] = /set aside as (\w+)/.exec((await seven.ctl('grove', 'history')).stdout) ?? [];
    expect((await seven.ctl('grove', 'export', '--seq', hash)).stdout).toContain('stolen');
    expect(await seven.ask('grove', 'param', 'get', 'greeting', '--seq', hash)).toMatchObject({
      value: 'stolen',
    });
    expect(await seven.ask('grove', 'revert', hash, 'greeting', '--dry-run')).toMatchObject({
      set: [{ value: 'stolen' }],
    });
    expect(await seven.ask('grove', 'undone')).toEqual([]);
    expect(await seven.ask('grove', 'dismiss', hash)).toMatchObject({ dismissed: false });
  });

  it('without it', async () => {
    // The founder cannot open this secret, so clinic-8 gets an entry without a value.
    const set = 'grove param set till-key one --kind password --for clinic-8'.split(' ');
    await office.ask(...set);
    await steal();
    const [found, move, renew] = stepsUnder('Founding again');
    const printed = await follow(seven, [`${found?.[0]} --accept leader-heard --from VERSION`]);
    expect(printed).toContain('left out: head-office');
    words.INVITE = /grove1:\S+/.exec(printed)?.[0] ?? '';
    await follow(eight, move);
    // If clinic-8 has heard of the thief's revocation of clinic-7, it warns of that member.
    await follow(seven, [`${renew?.[0]} --accept revoked-listed`]);
    await expectPowerless();
  });
});
