/** Every command of the command line against a real operator interface. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { createEphemeralIdentity } from '../../src/node/transport/index.ts';
import { describePeers, type OperatorNode, startNode } from '../node/operator/fixture.ts';
import { type CtlOptions, type CtlRun, ctl } from './ctl.ts';

let node: OperatorNode;

beforeEach(async () => {
  node = await startNode();
});
afterEach(() => node.stop());

const other = createEphemeralIdentity().fingerprint;

function run(argv: readonly string[], options: CtlOptions = {}): Promise<CtlRun> {
  return ctl(['--data-dir', node.directory, ...argv], options);
}

/** Runs a command that must succeed; returns what it printed. */
async function text(...argv: readonly string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await run(argv);
  expect({ argv, exitCode, stderr: exitCode === 0 ? '' : stderr }).toEqual({ argv, exitCode: 0, stderr: '' });
  return stdout;
}

async function json(...argv: readonly string[]): Promise<unknown> {
  const { exitCode, stdout, stderr } = await run(['--json', ...argv]);
  expect({ argv, exitCode, stderr }).toEqual({ argv, exitCode: 0, stderr: '' });
  expect(stdout.endsWith('\n') && !stdout.slice(0, -1).includes('\n')).toBe(true);
  return JSON.parse(stdout);
}

/** What the interface answers to the same question. */
async function result(method: string, params = {}): Promise<unknown> {
  const client = await node.connect();
  const answer = await client.request(method, params);
  return answer.ok ? answer.value : answer.reason;
}

async function lead(): Promise<void> {
  await result('/grove/init', { label: 'clinic-1' });
  await result('/grove/invite', { fingerprint: other, label: 'clinic-7' });
  await result('/grove/params/set', { name: 'greeting', kind: 'text', value: 'kia ora' });
}

describe('with --json', () => {
  // i[verify server.ping]
  it('every reading command prints the node’s result and nothing else', async () => {
    await lead();
    expect(await json('ping')).toEqual({});
    expect(await json('status')).toMatchObject({
      hostname: 'clinic-1',
      grove: await result('/grove/status'),
    });
    expect(await json('fingerprint')).toEqual({ fingerprint: node.identity.fingerprint });
    expect(await json('keys', 'list')).toEqual(await result('/keys/list'));
    expect(await json('grove', 'status')).toEqual(await result('/grove/status'));
    expect(await json('grove', 'members')).toEqual(await result('/grove/members'));
    expect(await json('grove', 'peers')).toEqual(await result('/grove/peers'));
    expect(await json('grove', 'params')).toEqual(await result('/grove/params'));
    expect(await json('grove', 'history', '--limit', '1', '--before', '3')).toEqual(
      await result('/grove/history', { limit: 1, before_seq: 3 }),
    );
    expect(await json('grove', 'payload', '--seq', '2')).toEqual(await result('/grove/payload', { seq: 2 }));
  });

  it('every changing command prints the node’s result and nothing else', async () => {
    expect(await json('keys', 'authorise', other, 'Ana')).toEqual({ role: 'admin', role_before: null });
    expect(await json('keys', 'revoke', other)).toEqual({});
    expect(await json('audit', '--limit', '1')).toEqual(await result('/server/audit', { limit: 1 }));
    expect(await text('audit')).toMatch(
      /^AT +BY +WHAT +SUMMARY *\n.*\/keys\/revoke +revoked Ana .*\n.*authorised Ana/,
    );
    expect(await json('reload')).toEqual(await result('/server/reload'));
    expect(await json('grove', 'init', '--label', 'clinic-1')).toMatchObject({ seq: 1 });
    const invited = await json('grove', 'invite', other, 'clinic-7');
    expect(invited).toMatchObject({ seq: 2, members_count: 2, invite: expect.stringMatching(/^grove1:/) });
    expect(await json('grove', 'param', 'set', 'greeting', 'kia ora')).toMatchObject({ seq: 3 });
    expect(await json('grove', 'param', 'unset', 'greeting')).toMatchObject({ seq: 4 });
    expect(await json('grove', 'revoke', other, '--expect-seq', '4')).toEqual({ seq: 5, members_count: 1 });
    expect(await json('grove', 'leave', '--accept=leader-leaves')).toEqual({});
    const { transport, fingerprint } = await node.addLeader();
    const execute = vi.spyOn(node.served, 'execute');
    const joined = await json(
      'grove',
      'join',
      transport.address,
      fingerprint,
      fingerprint,
      '--accept-rollback',
    );
    expect(joined).toMatchObject({ seq: 2, leader_fp: fingerprint });
    expect(execute.mock.lastCall?.[0]).toMatchObject({ acceptRollback: true });
  });

  it('a refusal is the error object on stderr, with exit code 1', async () => {
    const { exitCode, stdout, stderr } = await run(['grove', 'members', '--json']);
    expect({ exitCode, stdout }).toEqual({ exitCode: 1, stdout: '' });
    expect(JSON.parse(stderr)).toEqual({ error: await result('/grove/members') });
  });

  it('wrong usage is an error object too, with exit code 2', async () => {
    for (const argv of [
      ['grove', 'invite', '--json'],
      ['--json', 'nonsense'],
      ['--json', 'grove'],
      ['ping', '--json', '--host', 'here'],
    ]) {
      const { exitCode, stdout, stderr } = await ctl(argv);
      expect({ argv, exitCode, stdout }).toEqual({ argv, exitCode: 2, stdout: '' });
      expect(JSON.parse(stderr)).toMatchObject({ error: { code: 'usage' } });
    }
  });
});

describe('for a person', () => {
  it('commands answer in a few aligned lines', async () => {
    await lead();
    expect(await text('ping')).toBe('the node answers\n');
    expect(await text('fingerprint')).toBe(`${node.identity.fingerprint}\n`);
    expect(await text('grove', 'params')).toBe(
      'NAME      KIND  SINCE  FOLLOWERS  VALUE\ngreeting  text  3      0          kia ora\n',
    );
    expect(await text('grove', 'param', 'set', 'greeting', 'hello')).toBe('set greeting, version 4\n');
    expect(await text('grove', 'param', 'unset', 'greeting')).toBe('unset greeting, version 5\n');
    expect(await text('grove', 'history', '--limit', '2')).toMatch(
      /^version 5 {2}2026-05-07T\S+ {2}by .+\n {2}- greeting\nversion 4 .+\n {2}~ greeting: kia ora → hello\n$/,
    );
    expect(await text('status')).toContain('node         clinic-1, Grove 0.16.0, up 25 h 1 min\n');
    expect(await text('grove', 'status')).toContain('holds    2 members, 0 params\n');
    expect(await text('grove', 'members')).toContain(`clinic-7  ${other.slice(0, 12)}  `);
    expect(await text('grove', 'peers')).toContain('LABEL');
    expect(await text('grove', 'payload')).toContain('leader key');
    expect(await text('grove', 'revoke', other)).toBe(
      `revoked ${other.slice(0, 12)}: 1 member left, version 6\n`,
    );
    expect(await text('keys', 'authorise', other, 'Ana')).toBe(
      `authorised Ana (${other.slice(0, 12)}) with the role admin\n`,
    );
    expect(await text('keys', 'list')).toContain(`Ana    ${other.slice(0, 12)}  database`);
    expect(await text('keys', 'revoke', other)).toBe(`revoked ${other.slice(0, 12)}\n`);
    expect(await text('grove', 'leave', '--accept=leader-leaves')).toBe('left the grove\n');
  });

  it('members go by their labels, in commands and in the history', async () => {
    await lead();
    expect(await text('grove', 'rename', 'clinic-7', 'Nelson')).toBe(
      'renamed clinic-7 to Nelson, version 4\n',
    );
    expect(await text('grove', 'invite', 'nelson')).toMatch(
      /^nelson is a member already: .*\n.*\n {2}seedling-ctl join grove1:/,
    );
    expect(await text('grove', 'history', '--limit', '1')).toContain(
      `  ~ member clinic-7 → Nelson (${other.slice(0, 12)})\n`,
    );
    expect(await text('grove', 'revoke', 'Nelson')).toBe('revoked Nelson: 1 member left, version 5\n');
  });

  it('a value is printed as it is, now and at an earlier version', async () => {
    await lead();
    const certificate = 'one\n\ttwo';
    await result('/grove/params/set', { name: 'ca-bundle', kind: 'multiline', value: certificate });
    await result('/grove/params/set', { name: 'greeting', kind: 'text', value: 'hello' });
    expect(await text('grove', 'param', 'get', 'ca-bundle')).toBe(certificate);
    expect(await text('grove', 'param', 'get', 'greeting')).toBe('hello\n');
    expect(await text('grove', 'param', 'get', 'greeting', '--seq', '3')).toBe('kia ora\n');
    expect(await json('grove', 'param', 'get', 'greeting')).toMatchObject({ kind: 'text', value: 'hello' });
    const missing = await run(['grove', 'param', 'get', 'ca-bundle', '--seq', '3']);
    expect(missing).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('at version 3') });
  });

  // i[verify grove.revert]
  it('params can be exported, changed, and put back by a file or by the number of a version', async () => {
    await lead();
    const exported = await text('grove', 'export');
    const asJson = await json('grove', 'export');
    expect(asJson).toEqual({ set: { greeting: { kind: 'text', value: 'kia ora' } } });
    await text('grove', 'param', 'set', 'greeting', 'hello');
    expect((await run(['grove', 'apply', '-'], { stdin: exported })).stdout).toContain(
      '~ greeting: hello → kia ora\npublished 1 change as version 5\n',
    );
    await text('grove', 'param', 'set', 'banner', 'mōrena');
    const dry = ['grove', 'revert', '4', '--dry-run'] as const;
    expect(await text(...dry)).toBe('~ greeting: kia ora → hello\n- banner (was mōrena)\n');
    expect(await text('grove', 'revert', '4', 'greeting')).toBe(
      '~ greeting: kia ora → hello\npublished 1 change as version 7\n',
    );
    expect(await text('grove', 'revert', '4')).toBe(
      '- banner (was mōrena)\npublished 1 change as version 8\n',
    );
    expect(await text('grove', 'revert', '4')).toBe('nothing differs\n');
    const again = ['grove', 'apply', '-', '--accept', 'taken-back'];
    expect((await run(again, { stdin: JSON.stringify(asJson) })).exitCode).toBe(0);
  });

  it('export escapes a direction override on a terminal, and keeps it for a file', async () => {
    await lead();
    await text('set', 'greeting', 'a\u202eb');
    expect((await run(['export'], { terminal: true })).stdout).toContain('a\\u{202e}b');
    expect(await text('export')).toContain('a\u202eb');
  });

  it('an invite is shown as the command to run', async () => {
    await result('/grove/init', { label: 'clinic-1' });
    expect(await text('grove', 'invite', other, 'clinic-7')).toMatch(
      /^invited clinic-7 .*: 2 members, version 2\non the new node run:\n {2}seedling-ctl join grove1:\S+\n$/,
    );
  });

  it('`grove init` advises a token, and ends with the backup and recovery key commands', async () => {
    const printed = await text('grove', 'init');
    expect(printed).toContain('next: seedling-ctl token create ');
    for (const command of ['backup FILE', 'recovery-key create FILE'])
      expect(printed).toContain(`seedling-ctl ${command}`);
  });

  it('init, invite and join warn when nobody else can reach the node', async () => {
    await node.stop();
    node = await startNode({ loopbackOnly: true });
    const warning = /^warning: .*loopback only.*\n$/;
    expect((await run(['grove', 'init'])).stderr).toMatch(warning);
    expect((await run(['grove', 'invite', other, 'clinic-7'])).stderr).toMatch(warning);
    await json('grove', 'invite', 'clinic-7');
    await text('grove', 'leave', '--accept=leader-leaves');
    const { transport, fingerprint } = await node.addLeader();
    expect((await run(['grove', 'join', transport.address, fingerprint, fingerprint])).stderr).toMatch(
      warning,
    );
  });

  it('`status` and `grove status` end with the problems, and the advice below them', async () => {
    await node.stop();
    node = await startNode({ loopbackOnly: true });
    await lead();
    await node.addMember('clinic-2');
    const expected = /^problem: .*loopback only.*\nadvice: .*recovery-key.*\n$/;
    expect((await run(['status'])).stderr).toMatch(expected);
    expect((await run(['grove', 'status'])).stderr).toMatch(expected);
  });

  // i[verify grove.not-leader]
  it('a refusal is printed to stderr with advice', async () => {
    const leader = await node.addLeader();
    await node.own.join(leader);
    const refused = await run(['grove', 'param', 'unset', 'greeting']);
    expect(refused).toEqual({
      exitCode: 1,
      stdout: '',
      stderr: `error: not the leader: run this on node-2\n`,
    });
    expect(await result('/grove/params/unset', { name: 'greeting' })).toMatchObject({
      details: { leader_fp: leader.fingerprint },
    });
  });

  it.each([
    [['grove', 'token', 'create', '--expires', '0s'], 2, /--expires .* from 1s to 366d/],
    [['grove', 'token', 'create', '--expires', '367d'], 2, /--expires .* from 1s to 366d/],
    [['grove', 'token', 'create', '--uses', '0'], 1, /--uses: must be a whole number from 1 to/],
    [['grove', 'token', 'create', '--label-prefix', ' a'], 1, /--label-prefix: /],
    [['grove', 'history', '--before', '0'], 1, /--before: must be a whole number from 1 to/],
  ])('a wrong value is refused with the name of its option: %j', async (argv, exitCode, message) => {
    await lead();
    const refused = await run(argv);
    expect(refused).toMatchObject({ exitCode, stdout: '', stderr: expect.stringMatching(message) });
    expect(refused.stderr).not.toMatch(/[a-z]_[a-z]/);
  });

  it('nothing from the network reaches the terminal raw', async () => {
    await lead();
    const evil = '\u001b[2J\u202egnp';
    describePeers(node, () => ({ label: `clinic${evil}`, last_error: `closed${evil}\nroot# ` }));
    node.emit(`grove.${evil}`, { note: evil, [evil]: 1 }, { kind: 'web', id: 'x', display: evil });
    const shown = `${await text('grove', 'peers')}${await text('events')}`;
    expect(shown).toContain('clinic\\u{1b}[2J\\u{202e}gnp');
    // biome-ignore lint/suspicious/noControlCharactersInRegex: the characters that must not be there
    expect(shown).not.toMatch(/[\u0000-\u0009\u000b-\u001f\u007f-\u009f\u202e]/);
    const { stdout } = await run(['--json', 'grove', 'peers']);
    expect(stdout).not.toContain('\u202e');
    expect(JSON.parse(stdout)).toEqual(await result('/grove/peers'));
  });

  it('colours are for terminals, and not when NO_COLOR is set', async () => {
    await lead();
    expect((await run(['grove', 'params'], { terminal: true })).stdout).toContain('\u001b[');
    expect((await run(['grove', 'params'], { terminal: true, env: { NO_COLOR: '1' } })).stdout).not.toContain(
      '\u001b[',
    );
    expect((await run(['grove', 'params'])).stdout).not.toContain('\u001b[');
    expect((await run(['--json', 'grove', 'params'], { terminal: true })).stdout).not.toContain('\u001b[');
  });
});

describe('grove param set', () => {
  it('reads standard input and files, without the line end of a single line', async () => {
    await lead();
    const file = join(node.directory, 'value');
    writeFileSync(file, 'one\ntwo\n');
    expect((await run(['grove', 'param', 'set', 'greeting', '-'], { stdin: 'tēnā koe\n' })).exitCode).toBe(0);
    await text('grove', 'param', 'set', 'banner', '--file', file);
    expect((await run(['grove', 'param', 'set', 'piped', '--file', '-'], { stdin: 'hei\n' })).exitCode).toBe(
      0,
    );
    await text('grove', 'param', 'set', 'contact', 'a@example.org', '--kind', 'email');
    expect(await json('grove', 'params')).toMatchObject([
      { name: 'banner', kind: 'multiline', value: 'one\ntwo\n' },
      { name: 'contact', kind: 'email', value: 'a@example.org' },
      { name: 'greeting', kind: 'text', value: 'tēnā koe' },
      { name: 'piped', kind: 'text', value: 'hei' },
    ]);
    await text('grove', 'param', 'set', 'contact', 'b@example.org');
    expect(await json('get', 'contact')).toMatchObject({ kind: 'email', value: 'b@example.org' });
  });

  it('refuses a value that looks like a secret until plain text is chosen, and an empty secret', async () => {
    await lead();
    const { exitCode, stderr } = await run(['set', 'smtp-password', 'hunter2']);
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining('--kind password')]);
    expect(stderr).not.toContain('hunter2');
    for (const words of [['', '--kind=text'], ['hunter2', '--kind=text'], ['hunter3']])
      expect(await json('set', 'smtp-password', ...words)).not.toHaveProperty('warnings');
    expect((await run(['set', 'smtp-password', 'smtp://ana:hunter4@mail'])).exitCode).toBe(1);
    const empty = await run(['set', 'db-password', '--kind', 'password', '']);
    expect([empty.exitCode, empty.stderr]).toEqual([1, expect.stringContaining('db-password is empty')]);
  });

  it.each([
    [['greeting']],
    [['greeting', 'x', '--file', '/dev/null']],
    [['greeting', '--file', '/nowhere/value']],
    // It never ends.
    [['greeting', '--file', '/dev/zero']],
    [['greeting', 'x', '--kind', 'number']],
    [['greeting', 'x', '--expect-seq', 'soon']],
  ])('refuses %j before anything is sent', async (argv) => {
    await lead();
    const { length } = node.own.settled;
    expect((await run(['grove', 'param', 'set', ...argv])).exitCode).toBe(2);
    expect(node.own.settled).toHaveLength(length);
  });
});

describe('grove apply', () => {
  function file(content: string): string {
    const path = join(node.directory, 'params.yaml');
    writeFileSync(path, content);
    return path;
  }

  it('shows the difference, publishes it once, and then finds nothing to do', async () => {
    await lead();
    await result('/grove/params/set', { name: 'old-name', kind: 'text', value: 'x' });
    const path = file(
      'set:\n  greeting: hello\n  banner: { kind: multiline, value: "one\\ntwo" }\nunset: [old-name, never-there]\n',
    );
    const difference = '~ greeting: kia ora → hello\n+ banner:\n    +one\n    +two\n- old-name (was x)\n';
    expect(await text('grove', 'apply', path, '--dry-run')).toBe(difference);
    expect(await json('grove', 'apply', path, '--dry-run')).toMatchObject({
      set: [
        { name: 'greeting', kind: 'text', value: 'hello' },
        { name: 'banner', kind: 'multiline', value: 'one\ntwo' },
      ],
      unset: ['old-name'],
    });
    expect(await json('grove', 'status')).toMatchObject({ current_seq: 4 });
    expect(await text('grove', 'apply', path)).toBe(`${difference}published 3 changes as version 5\n`);
    expect(await text('grove', 'apply', path)).toBe('nothing differs: nothing published\n');
    expect(await json('grove', 'apply', path)).toEqual({ seq: 5, changes: [] });
    expect(await json('grove', 'status')).toMatchObject({ current_seq: 5 });
  });

  it('reads JSON, and standard input', async () => {
    await lead();
    const stdin = '{"set":{"greeting":{"kind":"text","value":"hei"}},"unset":[]}';
    expect((await run(['grove', 'apply', '-'], { stdin })).stdout).toBe(
      '~ greeting: kia ora → hei\npublished 1 change as version 4\n',
    );
  });

  it('warns when a # may have cut a text, also when the remaining value is empty', async () => {
    await lead();
    const cut = `${file('set:\n  greeting: Room #5\n')}:2:18: file has \`Room #5\` without quotes`;
    const { exitCode, stderr } = await run(['grove', 'apply', file('set:\n  greeting: Room #5\n')]);
    expect([exitCode, stderr]).toEqual([0, expect.stringContaining(`warning: ${cut}`)]);
    expect(await json('grove', 'apply', file('set:\n  greeting: Room #5\n'))).toEqual({
      seq: 4,
      changes: [],
      warnings: [expect.stringContaining(cut)],
    });
    const empty = await run(['grove', 'apply', file('set:\n  greeting: #general\n')]);
    expect([empty.exitCode, empty.stderr]).toEqual([
      2,
      expect.stringMatching(
        /:2: set.greeting must be text.*\n.*`#general` without quotes, which is read as empty/,
      ),
    ]);
  });

  it('refuses a value that does not fit its kind with its line, in a dry run too, unless the grove has it already', async () => {
    await lead();
    const path = file(
      'set:\n  greeting: hello\n  contact: { kind: email, value: ops at example }\nunset: old-name\n',
    );
    for (const more of [['--dry-run'], []]) {
      const { exitCode, stdout, stderr } = await run(['grove', 'apply', path, ...more]);
      expect([exitCode, stdout]).toEqual([1, '']);
      expect(stderr).toContain(`${path}:3: set.contact is no email address such as ops@example.org`);
    }
    expect(node.control.status()).toMatchObject({ current_seq: 3 });
  });

  it('names the line and field of every mistake and sends nothing', async () => {
    await lead();
    const path = file('set:\n  greeting:\n  9: y\nunset:\n  - greeting\nand: more\n');
    const { exitCode, stderr } = await run(['grove', 'apply', path]);
    expect(exitCode).toBe(2);
    expect(
      stderr
        .replace(/^error: /, '')
        .trimEnd()
        .split('\n'),
    ).toEqual([
      `${path}:2: set.greeting must be text; to take a param away, name it under unset`,
      `${path}:3: set.9 is no name: 3 to 63 letters, digits and hyphens, beginning with a letter and not ending with a hyphen`,
      `${path}:5: unset.greeting is named under set already`,
      `${path}:6: and no such field: a file has set, unset, groups and members`,
    ]);
    expect(node.control.status()).toMatchObject({ current_seq: 3 });
  });
});

describe('events', () => {
  it('prints the stored events and ends', async () => {
    const first = node.emit('grove.member-revoked', { fp: 'abc' }, { kind: 'ctl', id: 'x', display: 'Ana' });
    const id = node.emit('grove.fork-detected', { seq: 4, hashes: ['a', 'b'] });
    expect(await text('events')).toBe(
      '2026-05-07T12:00:00Z  grove.member-revoked  fp=abc by Ana\n' +
        '2026-05-07T12:00:00Z  grove.fork-detected  seq=4 hashes=["a","b"]\n',
    );
    expect(await json('events', '--since', first)).toMatchObject({ id, seq: 4 });
    expect((await run(['events', '--since', 'yesterday'])).stderr).toContain('It must be the id of an event');
  });

  it('follows new events until it is interrupted, and then exits with success', async () => {
    const interrupt = new AbortController();
    const following = run(['--json', 'events', '--follow'], {
      signal: interrupt.signal,
      onStdout: (text) => text.split('\n').length > 2 && interrupt.abort(),
    });
    await expect.poll(() => node.subscribers()).toBe(1);
    node.emit('grove.peer-connected', { fp: 'abc' });
    node.emit('grove.peer-disconnected', { fp: 'abc' });
    const { exitCode, stdout } = await following;
    expect(exitCode).toBe(0);
    expect(
      stdout
        .trimEnd()
        .split('\n')
        .map((line) => JSON.parse(line).type),
    ).toEqual(['grove.peer-connected', 'grove.peer-disconnected']);
  });

  it('ends with exit code 3 when the followed node stops and does not start again', async () => {
    const following = run(['events', '--follow', '--wait', '1']);
    await expect.poll(() => node.subscribers()).toBe(1);
    // The node's process lives on, but a second try at each new connection would outlast --wait.
    writeFileSync(join(node.directory, 'lock.pid'), `${process.pid}\n`);
    await node.endpoint.close();
    expect(await following).toMatchObject({ exitCode: 3, stderr: expect.stringContaining('ended') });
    expect((await following).stderr).not.toContain('Trying once more');
  });
});

describe('help', () => {
  const commands = [
    ['ping'],
    ['status'],
    ['fingerprint'],
    ['audit'],
    ['events'],
    ['keys', 'list'],
    ['keys', 'authorise'],
    ['keys', 'revoke'],
    ...[
      'init',
      'status',
      'members',
      'peers',
      'invite',
      'revoke',
      'join',
      'leave',
      'accept-jump',
      'history',
      'payload',
      'params',
      'apply',
    ].map((name) => ['grove', name]),
    ['grove', 'param', 'set'],
    ['grove', 'param', 'unset'],
  ];

  it.each(commands.map((command) => [command.join(' '), command]))(
    'of %s has an example',
    async (name, command) => {
      const { exitCode, stdout } = await ctl([...command, '--help']);
      expect(exitCode).toBe(0);
      expect(stdout).toContain(`Usage: seedling-ctl ${name}`);
      expect(stdout).toMatch(
        new RegExp(
          `Examples?:\\n(  .*\\n)*  .*seedling-ctl (--\\S+ (/\\S+ )?)*(grove )?${name.replace(/^grove /, '')}`,
        ),
      );
    },
  );
});
