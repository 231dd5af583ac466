/** What a takeover, a restore and the rollback of an upgrade would lose, on real nodes. */
import { execFileSync } from 'node:child_process';
import { chmodSync, cpSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { relayStateOf } from '../../actors/index.ts';
import { recoveryKeyPlaceNote } from '../../actors/payloads/leader-notes.ts';
import { revocationReportersNote } from '../../actors/payloads/stored-grove.ts';
import { rolloutOf } from '../../src/deploy/operate/fleet/rollout.ts';
import { openStore } from '../../src/node/store/index.ts';
import { ctl } from '../cli/ctl.ts';
import { temporaryDirectory } from '../deploy/apps/fixture.ts';
import {
  codesOf,
  expectToFollow,
  groveOf,
  type OperatedNode,
  operatedNode,
  payloadOf,
  restarted,
} from './secret-nodes.ts';

const problem = 'recovery-key-on-node';

async function groveWithStandby() {
  const [office, spare] = (await groveOf('spare')) as [OperatedNode, OperatedNode];
  await office.run('standby', 'add', 'spare');
  await expectToFollow(office, spare);
  return { office, spare, stick: join(temporaryDirectory(), 'stick') };
}

// g[verify terms.key-place]
describe('a recovery key that `standby add` made', () => {
  it('is a problem of the next leader, until the operator shows it the key from the backup', async () => {
    const { office, spare, stick } = await groveWithStandby();
    expect(await office.run('backup', stick)).toContain('recovery key');
    await office.close();
    expect(await spare.run('take-over')).toMatch(/token create.*keys authorise.*backup FILE/s);
    await spare.run('revoke', 'office', '--accept=holding,last-hub');
    const leader = await restarted(spare);
    expect(codesOf(leader)).toContain(problem);

    const dataDir = temporaryDirectory();
    await ctl(['--data-dir', dataDir, 'restore', stick]);
    const [file = ''] = readdirSync(dataDir).filter((name) => name.startsWith('recovery-'));
    expect(await leader.run('status')).toContain(file);
    writeFileSync(stick, 'ab'.repeat(32));
    expect((await leader.attempt('recovery-key', 'confirm', stick)).exitCode).not.toBe(0);
    await leader.run('recovery-key', 'confirm', join(dataDir, file));
    expect(codesOf(leader)).not.toContain(problem);
  });

  it('is a problem of a leader that joined later, until its maker has moved it out', async () => {
    const { office, stick } = await groveWithStandby();
    const late = await operatedNode();
    await late.run('join', (await office.json('invite', late.fingerprint, 'late')).invite);
    await expect.poll(() => rolloutOf(office.served).is_through).toBe(true);
    await office.run('hand-over', 'late');
    await expect.poll(() => codesOf(late)).toContain(problem);
    await office.run('recovery-key', 'create', stick);
    await expect.poll(() => codesOf(late)).not.toContain(problem);
  });

  it('is no problem of the next leader when it was moved out a moment before', async () => {
    const { office, spare, stick } = await groveWithStandby();
    await office.run('recovery-key', 'create', stick);
    const heard = () =>
      JSON.stringify(
        relayStateOf(spare.system.supervisor.system)?.known.get(office.fingerprint)?.report ?? null,
      );
    await expect.poll(heard).toContain('"recovery_key":"out"');
    await office.close();
    await spare.run('take-over');
    expect(codesOf(spare)).not.toContain(problem);
  });

  it.each([true, false])('is judged by the history of an earlier release (moved out: %s)', async (isOut) => {
    const { office, spare, stick } = await groveWithStandby();
    if (isOut) await office.run('recovery-key', 'create', stick);
    const upgraded = async (node: OperatedNode) => {
      const store = openStore({ directory: node.dataDir });
      store.keepNotes(recoveryKeyPlaceNote.of(null));
      store.close();
      return restarted(node);
    };
    await Promise.all([office.close(), spare.close()]);
    const [leader, next] = [await upgraded(office), await upgraded(spare)];
    expect(codesOf(leader).includes(problem)).toBe(!isOut);
    await leader.run('hand-over', 'spare');
    await expect.poll(() => payloadOf(next).leader_fp).toBe(next.fingerprint);
    await expect.poll(() => codesOf(next).includes(problem)).toBe(!isOut);
  });
});

// g[verify leader.restored-alone] g[verify enrolment.guarded]
it('a restored leader that hears nobody says why it refuses changes and machines, and can be recovered', async () => {
  const [lost, site] = (await groveOf('site')) as [OperatedNode, OperatedNode];
  const [backup, key] = [join(temporaryDirectory(), 'backup'), join(temporaryDirectory(), 'key')];
  await lost.run('recovery-key', 'create', key);
  await lost.run('set', 'door', 'open');
  await lost.run('backup', backup);
  await Promise.all([lost.close(), site.close()]);
  await lost.run('restore', backup, '--replace');
  const office = await restarted(lost);
  // On a leader this publishes nothing. It ends the wait of 30 s, but not the guard.
  await office.run('take-over');

  const why = /restored from a backup and has heard no member.*--accept holding/s;
  expect(await office.attempt('set', 'door', 'shut')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringMatching(why),
  });
  expect(await office.run('status')).toMatch(why);
  expect(await office.json('set', 'door', 'shut', '--dry-run')).toMatchObject({
    guards: [{ code: 'holding' }],
  });
  const { token } = await office.json('token', 'create');
  const { stderr } = await (await operatedNode()).attempt('join', token);
  expect(stderr).toContain('`seedling-ctl status` on the leader');
  expect(stderr).not.toContain('--accept');

  await office.run('take-over', '--recovery-key', key);
  expect(codesOf(office)).not.toContain('holding');
  await office.run('set', 'door', 'shut');
});

// g[verify leader.copied]
describe('a leader whose directory', () => {
  const guardsOf = async (node: OperatedNode) =>
    (await node.json('set', 'door', 'ajar', '--dry-run')).guards ?? [];

  it.each([
    [
      'into an empty one',
      (copy: string, own: string) => {
        rmSync(own, { recursive: true });
        cpSync(copy, own, { recursive: true });
      },
    ],
    ['over its own files', (copy: string, own: string) => void execFileSync('cp', ['-a', `${copy}/.`, own])],
  ])('was copied back %s refuses changes until it has heard one member', async (_how, copyBack) => {
    const [first, site] = (await groveOf('site')) as [OperatedNode, OperatedNode];
    const copy = join(temporaryDirectory(), 'copy');
    await first.run('set', 'door', 'open');
    await first.close();
    cpSync(first.dataDir, copy, { recursive: true });
    const second = await restarted(first);
    await second.run('set', 'door', 'shut');
    await expectToFollow(second, site);
    await Promise.all([second.close(), site.close()]);
    copyBack(copy, first.dataDir);

    const office = await restarted(await restarted(second));
    const guards = await guardsOf(office);
    expect(guards).toMatchObject([{ code: 'holding', message: expect.stringContaining('a copy') }]);
    expect(JSON.stringify([guards, office.control.status().problems])).not.toMatch(/restor/);
    const back = await restarted(site);
    await expectToFollow(back, office);
    await back.close();
    expect(await guardsOf(await restarted(office))).toEqual([]);
  });

  it('was copied while it ran, and then back over its own files, meets the guard', async () => {
    const [office, site] = (await groveOf('site')) as [OperatedNode, OperatedNode];
    const copy = join(temporaryDirectory(), 'copy');
    await site.close();
    execFileSync('cp', ['-a', office.dataDir, copy]);
    await office.run('set', 'door', 'shut');
    await office.close();
    execFileSync('cp', ['-a', `${copy}/.`, office.dataDir]);
    expect(await guardsOf(await restarted(office))).toMatchObject([
      { code: 'holding', message: expect.stringContaining('a copy') },
    ]);
  });

  it('only got its modes again meets no guard, and neither does the copy of an only member', async () => {
    const [office, site] = (await groveOf('site')) as [OperatedNode, OperatedNode];
    const [alone] = (await groveOf()) as [OperatedNode];
    await Promise.all([office.close(), site.close(), alone.close()]);
    chmodSync(join(office.dataDir, 'copy-mark'), 0o600);
    const dataDir = join(temporaryDirectory(), 'copy');
    cpSync(alone.dataDir, dataDir, { recursive: true });
    for (const node of [await restarted(office), await operatedNode({ dataDir })])
      expect(await guardsOf(node)).toEqual([]);
  });
});

// g[verify terms.away]
it('a hand-over is guarded while its member or another standby is off, and its repetition is not', async () => {
  const [office, spare, next] = (await groveOf('spare', 'next')) as [
    OperatedNode,
    OperatedNode,
    OperatedNode,
  ];
  await office.run('standby', 'add', 'spare');
  await expectToFollow(office, spare, next);
  await Promise.all([spare.close(), next.close()]);
  const refused = await office.request('/grove/hand-over', { member: 'next' });
  const { guards = [] } = refused.ok ? {} : (refused.reason.details as { guards?: { code: string }[] });
  expect(guards.map(({ code }) => code).sort()).toEqual(['standby-away', 'successor-away']);
  expect(payloadOf(office).now).toBeUndefined();
  await office.run('hand-over', 'next', '--accept', 'standby-away,successor-away');
  await office.run('hand-over', 'next');
});

it('the remote keys of a restored node wait until they are confirmed or authorised again', async () => {
  const [lost] = (await groveOf()) as [OperatedNode];
  const backup = join(temporaryDirectory(), 'backup');
  const operators = await Promise.all(
    ['ana', 'ben'].map(async (label) => {
      const env = { HOME: temporaryDirectory(), XDG_STATE_HOME: temporaryDirectory() };
      const [fingerprint = ''] =
        /[0-9a-f]{64}/.exec((await ctl(['fingerprint', '--own'], { env })).stdout) ?? [];
      await lost.run(
        'keys',
        'authorise',
        fingerprint,
        label,
        '--role',
        label === 'ana' ? 'publish' : 'admin',
      );
      return { env, fingerprint };
    }),
  );
  await lost.run('backup', backup);
  await lost.close();
  await lost.run('restore', backup, '--replace');
  const office = await restarted(lost);
  const remote = ['--host', office.listening[0] ?? '', '--fingerprint', office.fingerprint];
  const attempts = (...words: readonly string[]) =>
    Promise.all(operators.map(({ env }) => ctl([...remote, ...words], { env })));
  const working = async () => (await attempts('set', 'door', 'open')).map(({ exitCode }) => exitCode === 0);

  for (const { stderr } of await attempts('keys', 'confirm')) expect(stderr).toContain('was restored');
  expect(await working()).toEqual([false, false]);
  expect(await office.run('keys', 'authorise', operators[0]?.fingerprint ?? '', 'ana')).toContain(
    'role publish',
  );
  expect(await working()).toEqual([true, false]);
  await office.run('keys', 'confirm');
  expect(await working()).toEqual([true, true]);
});

// g[verify removal.told-alone]
it('`status` and a dry run say that a leader refuses changes because it was told of its revocation', async () => {
  const [former, site] = (await groveOf('site')) as [OperatedNode, OperatedNode];
  await Promise.all([former.close(), site.close()]);
  const store = openStore({ directory: former.dataDir });
  store.keepNotes(revocationReportersNote.of([site.fingerprint]));
  store.close();
  const office = await restarted(former);

  expect((await office.attempt('status')).stderr).toMatch(/revoked it.*refuses changes/s);
  expect(await office.json('set', 'door', 'shut', '--dry-run')).toMatchObject({
    guards: [{ code: 'told-removed' }],
  });
  await office.run('set', 'door', 'shut', '--accept', 'holding,told-removed');
});

it('a node accepts no change and no new machine while its upgrade may go back, and says until when', async () => {
  const [office] = (await groveOf('site')) as [OperatedNode];
  await office.run('keys', 'authorise', 'ab'.repeat(32), 'ci');
  const { id, token } = await office.json('token', 'create');
  const [hold, stick] = [join(office.dataDir, 'may-go-back'), join(temporaryDirectory(), 'stick')];
  writeFileSync(hold, '2031-05-07T12:10:00Z\n');
  const audit = office.served.store.audit(10);
  const refused = { exitCode: 1, stderr: expect.stringContaining('2031-05-07T12:10:00Z') };
  for (const words of [
    'revoke site',
    'keys revoke ci',
    `token withdraw ${id}`,
    `recovery-key create ${stick}`,
    'set door shut',
  ])
    expect(await office.attempt(...words.split(' ')), words).toMatchObject(refused);
  const machine = await operatedNode();
  expect(await machine.attempt('join', token)).toMatchObject(refused);
  expect(office.served.store.audit(10)).toEqual(audit);
  expect(codesOf(office)).toContain('may-go-back');
  await office.run('set', 'door', 'shut', '--dry-run');
  rmSync(hold);
  await machine.run('join', token);
});
