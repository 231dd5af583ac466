/** The commands about who leads next, against a real operator interface. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type OperatorNode, startNode } from '../node/operator/fixture.ts';
import { type CtlOptions, ctl, temporaryDirectory } from './ctl.ts';

let node: OperatorNode;
let other: string;

beforeEach(async () => {
  node = await startNode();
  await run('grove', 'init', '--label', 'clinic-1');
  other = (await node.addMember('clinic-7')).fingerprint;
});
afterEach(() => node.stop());

async function run(...argv: readonly string[]) {
  return await ctl(['--data-dir', node.directory, ...argv]);
}

async function onTerminal(options: CtlOptions, ...argv: readonly string[]) {
  return await ctl(['--data-dir', node.directory, ...argv], { terminal: true, ...options });
}

describe('standbys', () => {
  // i[verify grove.succession]
  it('are named by their labels, listed in order, and taken back', async () => {
    expect(await run('grove', 'standby', 'add', 'clinic-7')).toMatchObject({ exitCode: 0 });
    const listed = await run('--json', 'grove', 'standby', 'list');
    expect(JSON.parse(listed.stdout)).toEqual({
      leader: { fingerprint: node.identity.fingerprint, label: 'clinic-1' },
      standbys: [{ rank: 1, fingerprint: other, label: 'clinic-7' }],
      recovery_key: null,
      next_recovery: 0,
    });
    expect((await run('grove', 'standby', 'list')).stdout).toMatch(/1 +clinic-7/);
    expect(await run('grove', 'standby', 'remove', 'clinic-7')).toMatchObject({ exitCode: 0 });
    expect((await run('grove', 'standby', 'list')).stdout).toContain('nobody');
    expect((await run('grove', 'standby', 'remove', 'clinic-7')).stderr).toContain('no standby');
    expect(await run('grove', 'standby', 'none')).toMatchObject({ exitCode: 0 });
  });
});

describe('taking over', () => {
  it('a takeover names the leader, asks for confirmation on a terminal, and changes nothing without a yes', async () => {
    await run('grove', 'leave', '--accept=leader-leaves');
    const leader = await node.addLeader();
    await node.own.join(leader);
    await leader.change({ kind: 'standby', add: true, fp: node.own.fingerprint });
    node.grove.advance(5_000);
    await leader.crash();
    const refused = await onTerminal({ stdin: 'no\n' }, 'grove', 'take-over');
    expect(refused.exitCode).toBe(1);
    expect(refused.stdout).toMatch(/node-3 leads and is not linked .* 2026-05-07T12:0/);
    expect(node.control.status()).toMatchObject({ role: 'follower' });
    const { stdout } = await onTerminal({ stdin: 'yes\n' }, 'grove', 'take-over');
    expect(node.control.status()).toMatchObject({ role: 'leader' });
    expect(stdout).toContain('seedling-ctl revoke node-3,');
    expect(await run('revoke', 'node-3')).toMatchObject({ exitCode: 0 });
  });

  it.each([true, false])('a recovery abridges long values (on a terminal: %s)', async (terminal) => {
    const key = join(node.directory, 'grove.key');
    await run('grove', 'recovery-key', 'create', key);
    await run('set', 'certificate', 'first line\nsecond line\n');
    const { stdout } = await onTerminal({ terminal }, 'take-over', '--yes', '--recovery-key', key);
    const shown = ['(2 lines', 'payload --seq VERSION', 'second line'].map((text) => stdout.includes(text));
    expect(shown).toEqual([true, true, false]);
    const [, seq = ''] = /from version (\d+)\n/.exec(stdout) ?? [];
    expect((await run('grove', 'payload', '--seq', seq)).stdout).toContain('second line');
  });
});

describe('the recovery key', () => {
  it('is written to a file that only its owner can read, and no file stays when the grove refuses it', async () => {
    const { path, remove } = temporaryDirectory();
    const file = join(path, 'grove.key');
    expect(await run('grove', 'recovery-key', 'create', file)).toMatchObject({ exitCode: 0 });
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(readFileSync(file, 'utf8')).toMatch(/^grove-recovery:[0-9a-f]{64}$/m);
    expect((await run('grove', 'recovery-key', 'create', file)).exitCode).toBe(2);
    const second = join(path, 'second.key');
    expect((await run('grove', 'recovery-key', 'create', second)).stderr).toContain('never replaced');
    expect(existsSync(second)).toBe(false);
    remove();
  });
});
