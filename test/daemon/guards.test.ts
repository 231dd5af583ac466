/** Guards and `--accept`, against real nodes. */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { absentCode } from '../../src/cli/apply/absent-members.ts';
import { guardCodes, guarded, guardsOf, unacceptedGuards } from '../../src/node/protocol/index.ts';
import { ctl } from '../cli/ctl.ts';
import { groveOf, type OperatedNode, payloadOf, restarted } from './secret-nodes.ts';

const root = new URL('../../', import.meta.url);
const textOf = (path: string) => readFileSync(new URL(path, root), 'utf8');

// i[verify guards.listed] i[verify guards.accept] i[verify guards.preview]
it('a refusal lists the guards of the request and of the publisher, and each --accept lifts only its own', async () => {
  const [leader] = (await groveOf('shop', 'sold')) as [OperatedNode];
  const run = (...words: string[]) => ctl(['--data-dir', leader.dataDir, ...words]);
  const setKey = (...words: string[]) => leader.run('set', 'key', '--kind', 'password', ...words);
  await setKey('{{ vault_key }}', '--for', 'shop', '--for', 'sold', '--accept', 'stand-in');
  const old = String(payloadOf(leader).seq);
  await setKey('renewed', '--for', 'shop');
  await leader.run('set', 'motto', 'aroha');
  const { seq } = payloadOf(leader);

  const preview = await leader.json('revert', old, '--secrets', '--dry-run');
  expect(preview).toMatchObject({ guards: [{ code: 'new-reader', message: 'sold could then read key' }] });

  const request = {
    set: [{ name: 'key', value: '{{ vault_key }}', for: ['shop', 'sold'] }],
    groups: [],
    dry_run: false,
  };
  const actor = { kind: 'program', id: 'test', display: 'test' };
  const codesWith = async (...accept: string[]) => {
    const answer = await leader.request('/grove/params/apply', { ...request, accept }, actor);
    return answer.ok ? 'published' : guardsOf(answer.reason).map(({ code }) => code);
  };
  expect(await codesWith()).toEqual(['stand-in', 'new-reader']);
  expect(await codesWith('stand-in')).toEqual(['new-reader']);
  expect(await codesWith('new-reader', 'holding')).toEqual(['stand-in']);
  expect(await run('revert', old, '--secrets', '--accept', 'new-raeder')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining("--accept: is no guard's code: did you mean new-reader?"),
  });
  expect(payloadOf(leader).seq).toBe(seq);
  expect(await codesWith('stand-in', 'new-reader')).toBe('published');

  expect(await leader.request('/grove/leave', { force: true } as never)).toMatchObject({ ok: false });
  expect((await run('leave', '--accept', 'holding')).stderr).toContain('--accept leader-leaves');
  expect((await run('leave', '--accept', 'holding,leader-leaves')).exitCode).toBe(0);
});

// i[verify grove.take-over-guard]
it('a standby does not take over from a leader that answers, also with --yes', async () => {
  const [leader, spare] = (await groveOf('spare')) as [OperatedNode, OperatedNode];
  await leader.run('standby', 'add', 'spare');
  await expect.poll(() => payloadOf(spare).standby?.length).toBe(1);
  await expect(spare.run('take-over', '--yes')).rejects.toThrow('--accept leader-heard');
  expect(payloadOf(spare).leader_fp).toBe(leader.fingerprint);
  await spare.run('take-over', '--accept', 'leader-heard');
  expect(payloadOf(spare).leader_fp).toBe(spare.fingerprint);
});

it("a trial just after the leader's restart waits for the member that it would lack", async () => {
  const [first, shop] = (await groveOf('shop')) as [OperatedNode, OperatedNode];
  await first.run('set', 'motto', 'aroha', '--on', 'shop', '--wait');
  await first.close();
  await shop.close();
  const leader = await restarted(first);
  const trial = leader.attempt(
    'set',
    'motto',
    'kia kaha',
    '--on',
    'shop',
    '--try-on',
    '1',
    '--accept',
    'holding',
  );
  await restarted(shop);
  expect(await trial).toMatchObject({ exitCode: 0 });
});

it('the list of a local app may become empty, if its pattern allows that', async () => {
  const [leader, shop] = (await groveOf('shop')) as [OperatedNode, OperatedNode];
  const list = { kind: 'multiline', required: true };
  const params = [
    { ...list, name: 'users', pattern: '(.+\\n?)*' },
    { ...list, name: 'hosts', pattern: '(.+\\n?)+' },
  ];
  for (const { name } of params) await leader.run('set', name, 'one', '--kind', 'multiline', '--wait');
  const stdin = JSON.stringify({ app: 'till', params, follow: { users: 'users', hosts: 'hosts' } });
  for (const { dataDir } of [leader, shop])
    expect(await ctl(['--data-dir', dataDir, 'apps', 'apply', '-'], { stdin })).toMatchObject({
      exitCode: 0,
    });
  const refusal = async (...words: string[]) => JSON.stringify(await leader.attempt(...words));
  await expect
    .poll(() => refusal('set', 'hosts', '', '--dry-run'), { timeout: 30_000 })
    .toMatch(/office, shop.*--accept required-value/);
  expect(await leader.attempt('set', 'users', '')).toMatchObject({ exitCode: 0, stderr: '' });
  expect(await refusal('unset', 'users')).toMatch(/office, shop.*--accept required-value/);
});

it('joined guards have a line each, keep the places of their commands, and unite their lists', () => {
  const objections = [
    guarded('never-linked', { label: 'old' }, { outdated: ['a'] }),
    guarded('unheard-members', { labels: 'van', after: 'takeover' }, { outdated: ['a', 'b'] }),
  ];
  const { code, message = '', details } = unacceptedGuards({}, objections)?.reason ?? {};
  const from = message.indexOf('`members`');
  expect(message.split('\n')).toEqual(objections.map(({ reason }) => reason.message));
  expect({ code, details }).toMatchObject({
    code: 'requirements_invalid',
    details: { outdated: ['a', 'b'], needs_force: true, actions: [{ span: { from } }] },
  });
});

it('the reference has a row for each guard', () => {
  const rows = [...textOf('docs/reference/guards.md').matchAll(/^\| `([a-z-]+)` \|/gm)];
  expect(rows.map(([, code]) => code)).toEqual(guardCodes);
});

// i[verify guards.accept]
it('no message and no page names --force, and each --accept names a guard', () => {
  const files = ['src', 'machines', 'actors', 'docs', 'packaging']
    .flatMap((folder) =>
      readdirSync(new URL(folder, root), { recursive: true, encoding: 'utf8' }).map(
        (name) => `${folder}/${name}`,
      ),
    )
    .filter((path) => /\.(?:tsx?|md|sh)$/.test(path))
    .concat('README.md');
  expect(files.filter((path) => /(?<!'|rm |dpkg [^\n]*)--force\b/.test(textOf(path)))).toEqual([]);
  const named = files.flatMap((path) =>
    [...textOf(path).matchAll(/--accept ([a-z][a-z-]+)/g)].map(([, code]) => code),
  );
  expect(named.filter((code) => ![...guardCodes, absentCode].some((known) => known === code))).toEqual([]);
});
