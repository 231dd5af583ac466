/** The keys of operators, and changes to them while the node runs. */
import { appendFileSync, chmodSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { OperatorError } from '../../../src/node/operator/index.ts';
import { createEphemeralIdentity } from '../../../src/node/transport/index.ts';
import { type NodeOptions, type OperatorNode, startNode } from './fixture.ts';

const started: OperatorNode[] = [];

async function node(options: NodeOptions = {}): Promise<OperatorNode> {
  const fresh = await startNode(options);
  started.push(fresh);
  return fresh;
}

afterEach(async () => {
  await Promise.all(started.splice(0).map((one) => one.stop()));
});

const ana = createEphemeralIdentity();
const ben = createEphemeralIdentity();
const other = createEphemeralIdentity().fingerprint;

/** Why a key is refused, or null when it is accepted. */
async function refusal(server: OperatorNode, identity = ana): Promise<unknown> {
  try {
    const client = await server.connect(identity);
    const answer = await client.request('/server/ping');
    return answer.ok ? null : answer.reason.code;
  } catch (error) {
    return error instanceof OperatorError ? error.failure : error;
  }
}

describe('an operator key', () => {
  // i[verify trust.keys]
  it('that is not authorised is closed as unauthorised, the node’s own key included', async () => {
    const server = await node();
    expect(await refusal(server)).toBe('unauthorized');
    expect(await refusal(server, server.identity)).toBe('unauthorized');
    expect(server.server.requestsInFlight()).toBe(0);
  });

  // i[verify keys.authorise] i[verify keys.list] i[verify keys.audit]
  it('can be authorised over the interface, works at once and is listed', async () => {
    const server = await node({ authorizedKeys: `${ben.fingerprint} Ben\n` });
    const local = await server.connect();
    const wanted = { fingerprint: ana.fingerprint, label: 'Ana' };
    expect(await local.request('/keys/authorise', wanted)).toEqual({
      ok: true,
      value: { role: 'admin', role_before: null },
    });
    expect(await refusal(server)).toBe(null);
    expect(server.own.store.operatorKeys.list()).toMatchObject([wanted]);
    const expected = [
      { fingerprint: ana.fingerprint, label: 'Ana', role: 'admin', source: 'database' },
      { fingerprint: ben.fingerprint, label: 'Ben', role: 'admin', source: 'file' },
      {
        fingerprint: server.keys.list().find(({ source }) => source === 'local')?.fingerprint,
        label: 'local',
        role: 'admin',
        source: 'local',
      },
    ].sort((one, other) => (String(one.fingerprint) < String(other.fingerprint) ? -1 : 1));
    expect(await local.request('/keys/list')).toEqual({ ok: true, value: expected });
    expect(await local.request('/keys/authorise', wanted)).toMatchObject({
      ok: false,
      reason: { code: 'already_installed' },
    });
    expect(
      server.served.store
        .audit(50)
        .toReversed()
        .map(({ method, actor }) => [method, actor.display]),
    ).toEqual([['/keys/authorise', 'local']]);
  });

  // i[verify keys.revoke] i[verify keys.audit]
  it('a revoked key loses its connection at once and cannot connect again', async () => {
    const server = await node();
    server.keys.authorise({ fingerprint: ana.fingerprint, label: 'Ana' });
    const hers = await server.connect(ana);
    expect(await hers.request('/server/ping')).toEqual({ ok: true, value: {} });
    const local = await server.connect();
    expect(await local.request('/keys/revoke', { fingerprint: ana.fingerprint })).toEqual({
      ok: true,
      value: {},
    });
    expect((await hers.closed).failure).toBe('unauthorized');
    expect(await refusal(server)).toBe('unauthorized');
    expect(await local.request('/server/ping')).toEqual({ ok: true, value: {} });
    expect(await local.request('/keys/revoke', { fingerprint: ana.fingerprint })).toMatchObject({
      ok: false,
      reason: { code: 'not_found' },
    });
    expect(
      server.served.store
        .audit(50)
        .toReversed()
        .map(({ method }) => method),
    ).toEqual(['/keys/revoke']);
  });

  // i[verify keys.revoke]
  it('a key can revoke itself and still receives the answer', async () => {
    const server = await node();
    server.keys.authorise({ fingerprint: ana.fingerprint, label: 'Ana' });
    const hers = await server.connect(ana);
    expect(await hers.request('/keys/revoke', { fingerprint: ana.fingerprint })).toEqual({
      ok: true,
      value: {},
    });
    expect((await hers.closed).failure).toBe('unauthorized');
  });

  // i[verify keys.revoke]
  it('revoking a key removes its line from the file and changes no other line', async () => {
    const text = `# operators\n${ben.fingerprint} Ben\n${ana.fingerprint} Ana\n# end\n`;
    const server = await node({ authorizedKeys: text });
    const local = await server.connect();
    expect(await local.request('/keys/revoke', { fingerprint: ana.fingerprint })).toEqual({
      ok: true,
      value: {},
    });
    const path = join(server.directory, 'authorized_keys');
    expect(readFileSync(path, 'utf8')).toBe(`# operators\n${ben.fingerprint} Ben\n# end\n`);
    server.keys.reload();
    expect(await refusal(server)).toBe('unauthorized');
    expect(await refusal(server, ben)).toBe(null);
  });

  // i[verify local.key]
  it('of the machine itself is private, authorised without an entry, and cannot be revoked', async () => {
    const server = await node();
    expect(statSync(join(server.directory, 'local.key')).mode & 0o777).toBe(0o600);
    const local = await server.connect();
    const fingerprint = server.keys.list()[0]?.fingerprint ?? '';
    expect(await local.request('/keys/revoke', { fingerprint })).toMatchObject({
      ok: false,
      reason: { code: 'requirements_invalid' },
    });
    expect(await local.request('/server/ping')).toEqual({ ok: true, value: {} });
  });
});

describe('authorized_keys', () => {
  // i[verify keys.file]
  it('is read at the start, after an edit, and after being replaced by renaming', async () => {
    const server = await node({ authorizedKeys: `${ana.fingerprint} Ana\n` });
    const path = join(server.directory, 'authorized_keys');
    expect(await refusal(server)).toBe(null);
    const changed = nextChange(server);
    appendFileSync(path, `${ben.fingerprint} Ben\n`);
    await changed;
    expect(await refusal(server, ben)).toBe(null);

    const hers = await server.connect(ana);
    await hers.request('/server/ping');
    writeFileSync(`${path}.swp`, `${ben.fingerprint} Ben\n`);
    renameSync(`${path}.swp`, path);
    expect((await hers.closed).failure).toBe('unauthorized');
    expect(await refusal(server)).toBe('unauthorized');
    expect(await refusal(server, ben)).toBe(null);
  });

  // i[verify keys.bad-line]
  it('is read around its bad lines, which are reported by number', async () => {
    const server = await node({
      authorizedKeys: `# ok\n${ana.fingerprint} Ana\nssh-ed25519 AAAA ben@host\n${ben.fingerprint.toUpperCase()} Bu\u0308ro\n${other} \u202eneB\n`,
    });
    const path = join(server.directory, 'authorized_keys');
    expect(await refusal(server)).toBe(null);
    expect(await refusal(server, ben)).toBe(null);
    expect(server.keys.find(ben.fingerprint)?.label).toBe('B\u00fcro');
    expect(server.reports).toEqual([
      `${path} line 3: a line is a fingerprint (64 hex digits), a space and a label`,
      `${path} line 5: the label has a control, zero-width or direction-changing character`,
    ]);
    expect(server.keys.problems()).toEqual(server.reports);
  });

  // i[verify keys.bad-line]
  it('in another encoding keeps everybody in, and every byte of the lines that stay', async () => {
    const kept = Buffer.from(`# Schl\u00fcssel\r\n${ana.fingerprint} J\u00f6rg\r\n`, 'latin1');
    const authorizedKeys = Buffer.concat([kept, Buffer.from(`${ben.fingerprint} Ben`)]);
    const server = await node({ authorizedKeys });
    expect(await refusal(server)).toBe(null);
    expect(server.reports).toEqual([expect.stringMatching(/line 2: the key counts, .* is not UTF-8 text/)]);
    const local = await server.connect();
    const begins = { fingerprint: ben.fingerprint.slice(0, 12).toUpperCase() };
    expect(await local.request('/keys/revoke', begins)).toEqual({ ok: true, value: {} });
    expect(readFileSync(join(server.directory, 'authorized_keys'))).toEqual(kept);
  });

  // i[verify keys.unreadable]
  it('a key file that everybody may write to is ignored, and the keys stay as they were', async () => {
    const server = await node({ authorizedKeys: `${ana.fingerprint} Ana\n` });
    const path = join(server.directory, 'authorized_keys');
    writeFileSync(path, `${ben.fingerprint} Ben\n`);
    chmodSync(path, 0o666);
    server.keys.reload();
    expect(server.reports.at(-1)).toContain('can be written by everybody');
    expect(await refusal(server)).toBe(null);
    expect(await refusal(server, ben)).toBe('unauthorized');
  });
});

function nextChange(server: OperatorNode): Promise<void> {
  return new Promise((resolve) => server.keys.onFileChange(resolve));
}
