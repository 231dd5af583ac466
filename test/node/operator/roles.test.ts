/** What keys with the roles `read`, `publish` and `admin` may do, over real connections. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { methods } from '../../../src/daemon/methods/index.ts';
import type { OperatorRole } from '../../../src/node/operator/index.ts';
import { createEphemeralIdentity } from '../../../src/node/transport/index.ts';
import { ctl } from '../../cli/ctl.ts';
import { type OperatorNode, rawConnection, sendRaw, startNode } from './fixture.ts';

const methodNames = Object.keys(methods);
const methodRoles = Object.fromEntries(Object.entries(methods).map(([name, { role }]) => [name, role]));

const ci = createEphemeralIdentity();
const inFile = createEphemeralIdentity();
const greeting = { name: 'greeting', kind: 'text', value: 'kia ora' };
let node: OperatorNode;

beforeEach(async () => {
  node = await startNode({ authorizedKeys: `# ours\n${inFile.fingerprint} Ben\n` });
  await run('grove', 'init', '--label', 'hub');
});
afterEach(() => node.stop());

function run(...argv: readonly string[]) {
  return ctl(['--data-dir', node.directory, ...argv]);
}

async function connectAs(role: OperatorRole) {
  expect((await run('keys', 'authorise', ci.fingerprint, 'ci', '--role', role)).exitCode).toBe(0);
  return node.connect(ci);
}

describe('the roles of keys', () => {
  // i[verify roles.table]
  it('only methods of params, sources, trials and requests to members are open to publish, and no method that changes keys or apps to read', () => {
    const needing = (role: OperatorRole) => methodNames.filter((name) => methodRoles[name] === role);
    const ofParamsOrTrials =
      /^\/grove\/(params|sources|trial|apply|retry|restart|rollback|diagnose|run|revert|undo|withdraw)\b/;
    expect(needing('publish').filter((name) => !ofParamsOrTrials.test(name))).toEqual([]);
    expect(needing('read').filter((name) => /^\/(keys|apps)\/(?!list$|show$)/.test(name))).toEqual([]);
  });

  // g[verify run.recorded]
  it('only an admin reads the words of a run, also in a line of 0.15.0, and `audit` pages through all lines', async () => {
    const line = {
      at: '2026-05-07T12:00:00Z',
      actor: { kind: 'ctl', id: 'x', display: 'x' },
      method: 'run',
    } as const;
    for (let count = 0; count < 1_100; count += 1)
      node.served.store.appendAudit({ ...line, summary: `["secret"]\nas ${count}` });
    node.served.store.appendAudit({ ...line, summary: '["mysql","-psecret"] as root' });
    const seen = JSON.stringify(await (await connectAs('publish')).request('/server/audit'));
    expect(seen).toMatch(/^(?!.*secret).*"a command".*"a command as 1099"/);
    const all: { summary: string }[] = JSON.parse((await run('--json', 'audit', '--limit', '10000')).stdout);
    expect(all.filter(({ summary }) => summary.includes('secret'))).toHaveLength(1_101);
    const before = /--before (\d+)/.exec((await run('audit', '--limit', '2')).stderr)?.[1] ?? '';
    expect((await run('audit', '--limit', '1', '--before', before)).stdout).toContain('as 1099');
  });

  // i[verify roles.refusal]
  it.each([
    ['read', ['publish', 'admin']],
    ['publish', ['admin']],
    ['admin', []],
  ] as const)(
    'a key with the role %s is refused exactly the methods of higher roles',
    async (role, higher) => {
      const client = await connectAs(role);
      const refused: { [method: string]: unknown } = {};
      for (const method of methodNames) {
        // The unknown field keeps an allowed method from running.
        const answer = await client.request(method, { unknown_field: true });
        if (!answer.ok && answer.reason.code === 'unauthorized') refused[method] = answer.reason.details;
      }
      const expected = Object.entries(methodRoles)
        .filter(([, needed]) => (higher as readonly OperatorRole[]).includes(needed))
        .map(([method, needed]) => [method, { role, role_needed: needed }]);
      expect(refused).toEqual(Object.fromEntries(expected));
    },
  );

  // i[verify roles.change] i[verify roles.refusal]
  it('a changed role counts on an open connection, and a key cannot raise its own', async () => {
    const client = await connectAs('publish');
    expect(await client.request('/grove/params/set', greeting)).toMatchObject({ ok: true });
    const raised = { fingerprint: ci.fingerprint, label: 'ci', role: 'admin' };
    expect(await client.request('/keys/authorise', raised)).toMatchObject({
      reason: { code: 'unauthorized' },
    });
    expect((await run('keys', 'authorise', 'ci', '--role', 'read')).stdout).toMatch(
      /^authorised ci .* role read\n$/,
    );
    expect(await client.request('/grove/params/set', { ...greeting, value: 'hello' })).toMatchObject({
      reason: { message: expect.stringContaining('needs the role publish, and this key has the role read') },
    });
    expect(await client.request('/grove/params')).toMatchObject({ value: [greeting] });
    expect((await run('keys', 'list')).stdout).toContain(
      `ci     ${ci.fingerprint.slice(0, 12)}  database  read`,
    );
    await run('keys', 'authorise', 'ci', '--role', 'read');
    expect(
      node.served.store
        .audit(50)
        .toReversed()
        .filter(({ method }) => method === '/keys/authorise')
        .map(({ summary }) => summary.split(' ').at(-1)),
    ).toEqual(['publish', 'read']);
  });

  // i[verify roles.change]
  it('a key of the file moves to the database with its role, which also counts when the line comes back', async () => {
    const path = join(node.directory, 'authorized_keys');
    expect((await run('keys', 'authorise', 'Ben', '--role', 'read')).exitCode).toBe(0);
    expect(readFileSync(path, 'utf8')).toBe('# ours\n');
    writeFileSync(path, `${inFile.fingerprint} Ben\n`);
    node.keys.reload();
    expect(node.keys.find(inFile.fingerprint)).toMatchObject({ role: 'read', source: 'database' });
  });

  // i[verify roles.change]
  it('the local key stays admin, and authorising a key again without a role does not raise it', async () => {
    expect((await run('keys', 'authorise', 'local', '--role', 'read')).stderr).toContain('always admin');
    await connectAs('read');
    expect((await run('keys', 'authorise', ci.fingerprint, 'ci')).exitCode).toBe(1);
    expect(node.keys.find(ci.fingerprint)?.role).toBe('read');
  });

  // i[verify roles.actor]
  it('a publish key cannot record its change under another name', async () => {
    await connectAs('publish');
    const { connection, close } = await rawConnection(node, ci);
    const actor = { kind: 'ctl', id: 'ana', display: 'Ana' };
    await sendRaw(
      connection,
      Buffer.from(JSON.stringify({ method: '/grove/params/set', actor, params: greeting })),
    );
    await close();
    expect(node.served.store.audit(1)[0]?.actor).toEqual({ kind: 'ctl', id: ci.fingerprint, display: 'ci' });
  });
});
