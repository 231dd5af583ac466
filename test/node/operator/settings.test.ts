/** The methods about groups, levels and revert, on a real leader whose members are only invited. */

import { rmSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { type StartedNode, startNode } from '../../../src/daemon/index.ts';
import { applySettings } from '../../../src/deploy/operate/changes/apply.ts';
import { wantedVersion } from '../../../src/node/operator/grove-view.ts';
import {
  askToEnrol,
  type ClosableOperatorClient,
  connectOperator,
  readLocalOperatorKey,
} from '../../../src/node/operator/index.ts';
import { decodeEnrolmentToken } from '../../../src/node/protocol/index.ts';
import type { Json } from '../../../src/node/protocol/types.ts';
import { createEndpoint, createEphemeralIdentity, type Identity } from '../../../src/node/transport/index.ts';
import { withDatabase } from '../../support/migrated-database.ts';
import { quickDirectory } from '../../support/quick-directory.ts';

type Params = { readonly [key: string]: Json };

const actor = { kind: 'program', id: 'test', display: 'test' };

let dataDir: string;
let node: StartedNode;
let client: ClosableOperatorClient;
let fingerprints: Map<string, string>;

beforeEach(async () => {
  dataDir = withDatabase(quickDirectory('grove-settings-'));
  node = await startNode({ dataDir, listen: ['127.0.0.1:0'] });
  client = await connect(readLocalOperatorKey(dataDir));
  fingerprints = new Map([['office', node.fingerprint]]);
  await done('/grove/init', { label: 'office' });
  for (const label of ['clinic-1', 'clinic-2', 'clinic-3']) await invite(label);
  await done('/grove/groups/add', { group: 'north', members: ['clinic-1', 'clinic-2'] });
});
afterEach(async () => {
  await client.dispose();
  await node.close();
  rmSync(dataDir, { recursive: true, force: true });
});

function connect(identity: Identity) {
  return connectOperator({ address: node.listening[0] ?? '', fingerprint: node.fingerprint, identity });
}

async function done<Answer = Params>(method: string, params: Params = {}): Promise<Answer> {
  const answer = await client.request(method, params);
  if (!answer.ok) throw new Error(`${method}: ${answer.reason.message}`);
  return answer.value as Answer;
}

/** Also checks that the refusal published nothing. */
async function refused(method: string, params: Params, by = client) {
  const before = seq();
  const answer = await by.request(method, params);
  if (answer.ok) throw new Error(`${method} was not refused`);
  expect(seq()).toBe(before);
  return answer.reason;
}

function invite(label: string, more: Params = {}) {
  const { fingerprint } = createEphemeralIdentity();
  fingerprints.set(label, fingerprint);
  return done('/grove/invite', { fingerprint, label, ...more });
}

function seq(): number {
  const current = wantedVersion(node.served);
  return current.ok ? current.value.seq : 0;
}

const member = (label: string) => ({ fingerprint: fingerprints.get(label), label });
const set = (name: string, value: string, more: Params = {}) =>
  done('/grove/params/set', { name, value, ...more });

/** Every value as `name on level = value`, and every group as `group: labels`. */
async function settings(): Promise<readonly string[]> {
  type Row = { name: string; value: string; group?: string; member?: { label: string }; secret?: true };
  const values = await done<Row[]>('/grove/values');
  const groups = await done<{ name: string; members: { label: string }[] }[]>('/grove/groups');
  return [
    ...groups.map(({ name, members }) => `${name}: ${members.map(({ label }) => label).join(' ')}`),
    ...values.map(
      (row) =>
        `${row.name} on ${row.group ?? row.member?.label ?? 'grove'} = ${row.secret ? '(secret)' : row.value}`,
    ),
  ];
}

describe('a group', () => {
  it('is found in any letter case, takes a member once, and is listed with its members and params', async () => {
    expect(await done('/grove/groups/add', { group: 'NORTH', members: ['clinic-3', 'Clinic-1'] })).toEqual({
      seq: 6,
      changes: [{ change: 'group-joined', group: 'north', ...member('clinic-3') }],
    });
    expect(await done('/grove/groups/add', { group: 'north', members: ['clinic-3'] })).toEqual({
      seq: 6,
      changes: [],
    });
    await set('ntp', 'n', { on: 'North' });
    const members = ['clinic-1', 'clinic-2', 'clinic-3'].map(member);
    expect(await done('/grove/groups')).toEqual([{ name: 'north', members, params: ['ntp'] }]);
    const rows = await done<{ label: string; groups?: string[] }[]>('/grove/members');
    expect(rows.filter((row) => !('groups' in row)).map(({ label }) => label)).toEqual(['office']);
    expect(rows).toContainEqual(expect.objectContaining({ label: 'clinic-3', groups: ['north'] }));
    expect(await refused('/grove/params/set', { name: 'ntp', value: 'x', on: 'nroth' })).toMatchObject({
      code: 'not_found',
      message: 'no member or group is called "nroth": did you mean north?',
    });
    expect(await refused('/grove/groups/add', { group: 'clinic-1' })).toMatchObject({
      code: 'already_installed',
    });
  });

  it('is removed with its last member, unless the group has a value', async () => {
    await done('/grove/groups/add', { group: 'south', members: ['clinic-3'] });
    await set('ntp', 'n', { on: 'north' });
    await done('/grove/groups/remove', { group: 'south', members: ['clinic-3'] });
    await done('/grove/groups/remove', { group: 'north', members: ['clinic-1', 'clinic-2', 'clinic-3'] });
    expect(await settings()).toEqual(['north: ', 'ntp on north = n']);
    expect((await refused('/grove/groups/remove', { group: 'north' })).message).toContain(
      'still has a value of ntp',
    );
    await done('/grove/params/unset', { name: 'ntp', on: 'north' });
    await done('/grove/groups/remove', { group: 'north' });
    expect(await settings()).toEqual([]);
  });

  it('is joined with the invitation, also with a repeated one', async () => {
    expect(await invite('clinic-4', { groups: ['North', 'coast'] })).toMatchObject({
      seq: 6,
      members_count: 5,
    });
    const again = { fingerprint: 'clinic-3', groups: ['coast'] };
    expect(await done('/grove/invite', again)).toMatchObject({ seq: 7, already_member: true });
    expect(await done('/grove/invite', again)).toMatchObject({
      seq: 7,
      invite: expect.stringMatching(/^grove1:/),
    });
    expect(await settings()).toEqual(['coast: clinic-3 clinic-4', 'north: clinic-1 clinic-2 clinic-4']);
  });

  it('is not changed by a plain request of a key with the role publish, which may apply a file that has the same groups', async () => {
    const key = createEphemeralIdentity();
    await done('/keys/authorise', { fingerprint: key.fingerprint, label: 'ci', role: 'publish' });
    const job = await connect(key);
    const values = [{ name: 'ntp', value: 'n', on: 'north' }];
    const apply = (...members: string[]) => ({
      set: values,
      groups: [{ name: 'north', members }],
      prune: true,
    });
    expect(await job.request('/grove/params/apply', apply('clinic-2', 'clinic-1'))).toMatchObject({
      ok: true,
    });
    for (const [method, params] of [
      ['/grove/params/apply', apply('clinic-3')],
      ['/grove/params/apply', { set: [{ name: 'ntp', value: 'g' }], prune: true }],
      ['/grove/revert', { seq: 4, groups: true }],
    ] as const)
      expect(await refused(method, params, job)).toMatchObject({ code: 'unauthorized' });
    await job.dispose();
  });

  it('gets no member from a publish key on top of a secret that is published at the same moment', async () => {
    const groups = [{ name: 'north', members: ['clinic-3'] }];
    const joining = { groups, dry_run: false, accept: ['holding'], expect_seq: seq() + 1 };
    const answers = await Promise.all([
      node.request(
        '/grove/params/set',
        { name: 'key', kind: 'password', value: 'hunter2', on: 'north' },
        actor,
      ),
      applySettings({ node: node.served, actor, role: 'publish' }, joining),
    ]);
    expect(answers).toMatchObject([{ ok: true }, { ok: false }]);
  });
});

describe('a value', () => {
  beforeEach(async () => {
    await set('ntp', 'n', { on: 'north' });
    await set('ntp', 'own', { on: 'clinic-2' });
  });

  it('of a group names the members of that group that keep their own, also in a dry run', async () => {
    expect(await set('ntp', 'own', { on: 'clinic-3' })).not.toHaveProperty('notes');
    const notes = ['clinic-2 keeps its own value: `seedling-ctl unset ntp --on clinic-2` ends that.'];
    for (const dry_run of [true, false])
      expect(await set('ntp', 'new', { on: 'North', dry_run })).toMatchObject({ notes });
  });

  it('is shown with its level and the number of members that have it', async () => {
    expect(await done('/grove/params')).toEqual([]);
    expect(await set('ntp', 'g')).toMatchObject({ seq: 8, overridden: 2 });
    expect(await set('motto', 'kia ora')).not.toHaveProperty('overridden');
    const ntpOn = async (on: string) => (await done<Params[]>('/grove/params', { on }))[1];
    const ntp = { name: 'ntp', kind: 'text' };
    expect(await ntpOn('clinic-3')).toEqual({ ...ntp, value: 'g', source: 'grove', version_seq: 8 });
    const ofNorth = { ...ntp, value: 'n', source: 'group', group: 'north' };
    expect(await ntpOn('clinic-1')).toEqual({ ...ofNorth, version_seq: null });
    expect(await ntpOn('north')).toMatchObject(ofNorth);
    const own = { ...ntp, value: 'own', source: 'member', member: member('clinic-2') };
    expect(await ntpOn('clinic-2')).toMatchObject(own);
    expect(await done('/grove/params', { on: 'clinic-2', name: 'ntp' })).toMatchObject([own]);
    expect(await done('/grove/params', { name: 'ntp' })).toMatchObject([{ value: 'g' }]);
    expect(await done('/grove/values')).toEqual([
      { name: 'motto', kind: 'text', value: 'kia ora', source: 'grove', members_count: 4 },
      { ...ntp, value: 'g', source: 'grove', members_count: 2 },
      { ...ofNorth, members_count: 1 },
      { ...own, members_count: 1 },
    ]);
    expect(await done('/grove/values', { name: 'ntp', seq: 6 })).toEqual([{ ...ofNorth, members_count: 2 }]);
  });

  it('under trial is listed beside the standing one, and a trial of nothing new publishes nothing', async () => {
    const change = { set: [{ name: 'motto', value: 'new' }], unset: [{ name: 'ntp', on: 'north' }] };
    expect(
      await done('/grove/params/apply', {
        set: [{ name: 'ntp', value: 'n', on: 'north' }],
        try_on: ['north'],
      }),
    ).toEqual({ seq: 7, changes: [] });
    expect(await refused('/grove/params/apply', { ...change, promote: true })).toMatchObject({
      details: { field: 'promote' },
    });
    const started = await done('/grove/params/apply', {
      ...change,
      try_on: ['north', 'clinic-3'],
      bake_secs: 60,
    });
    expect(started).toMatchObject({ seq: 8, trial: 8 });
    expect(await done('/grove/values')).toMatchObject([
      { name: 'motto', value: 'new', source: 'grove', tried: true, members_count: 3 },
      { name: 'ntp', group: 'north', members_count: 0 },
      { name: 'ntp', source: 'member', members_count: 1 },
      { name: 'ntp', group: 'north', tried: true, unset: true, members_count: 1 },
    ]);
    expect(await done('/grove/params', { on: 'clinic-1' })).toMatchObject([{ name: 'motto', tried: true }]);
    expect(await done('/grove/params')).toEqual([]);
  });

  it('names its level in the mappings and in the app that follows it', async () => {
    await done('/grove/groups/add', { group: 'north', members: ['office'] });
    const app = { app: 'clock', params: [{ name: 'server' }, { name: 'zone' }], follow: { server: 'ntp' } };
    await done('/apps/apply', { text: JSON.stringify(app) });
    const source = { source: 'group', group: 'north' };
    expect(await done('/grove/mappings')).toMatchObject([source]);
    const { params } = await done<{ params: Params[] }>('/apps/show', { app: 'clock' });
    expect(params).toEqual([
      expect.objectContaining(source),
      expect.not.objectContaining({ source: expect.anything() }),
    ]);
  });

  it('keeps its message in the history, which can be read for one param', async () => {
    await done('/grove/params/apply', {
      set: ['ntp', 'motto'].map((name) => ({ name, value: 'x' })),
      message: 'Ticket 7',
    });
    await done('/grove/revoke', { fingerprint: 'clinic-3', message: 'stolen' });
    expect(await done('/grove/history', { limit: 1 })).toMatchObject([{ message: 'stolen' }]);
    expect(await done('/grove/history', { name: 'motto' })).toMatchObject([
      { seq: 8, message: 'Ticket 7', changes: [{ name: 'motto' }] },
    ]);
    for (const message of ['two\nlines', 'x'.repeat(501)])
      expect(await refused('/grove/params/unset', { name: 'ntp', message })).toMatchObject({
        details: { field: 'message' },
      });
  });

  it('is answered with its own changes when several requests come at once', async () => {
    const answers = await Promise.all(
      ['a', 'a', 'b'].map((value) => node.request('/grove/params/set', { name: 'motto', value }, actor)),
    );
    expect(answers).toMatchObject([
      { value: { seq: 8, changes: [{ old_value: null, new_value: 'a' }] } },
      { value: { seq: 8, changes: [] } },
      { value: { seq: 9, changes: [{ old_value: 'a', new_value: 'b' }] } },
    ]);
  });

  it('is read and refused in the same way for an embedding program', async () => {
    expect(await node.request('/grove/params', { on: 'clinic-1' })).toEqual({
      ok: true,
      value: await done('/grove/params', { on: 'clinic-1' }),
    });
    expect(await node.request('/grove/values', { name: 'No Name' })).toMatchObject({
      reason: { details: { field: 'name' } },
    });
  });
});

// i[verify roles.preview]
it('a key with the role read previews a file, but neither applies it nor tests a guess of a secret', async () => {
  await set('key', 'hunter2', { kind: 'password', for_all: true });
  const key = createEphemeralIdentity();
  await done('/keys/authorise', { fingerprint: key.fingerprint, label: 'preview', role: 'read' });
  const job = await connect(key);
  const file = { set: [{ name: 'motto', value: 'new' }] };
  const before = seq();
  expect(await job.request('/grove/params/apply', { ...file, dry_run: true })).toMatchObject({
    value: { seq: before, changes: [{ name: 'motto' }] },
  });
  for (const params of [
    file,
    { ...file, dry_run: false },
    { set: [{ name: 'key', value: 'hunter2' }], dry_run: true },
  ])
    expect(await refused('/grove/params/apply', params, job)).toMatchObject({ code: 'unauthorized' });
  expect(seq()).toBe(before);
  await job.dispose();
});

describe('while a trial runs', () => {
  let id: number;
  beforeEach(async () => {
    await set('release', '1.5');
    await set('motto', 'old');
    const tried = ['release', 'flag'].map((name) => ({ name, value: '1.6' }));
    await done('/grove/params/apply', { set: tried, try_on: ['north'], promote: true });
    id = seq();
  });

  it('a command that would seem to take the tried change back is refused, and names the abort', async () => {
    for (const [method, params] of [
      ['/grove/params/set', { name: 'release', value: '1.5' }],
      ['/grove/params/unset', { name: 'flag' }],
      ['/grove/revert', { seq: id - 1 }],
      ['/grove/revert', { seq: id - 2, names: ['motto', 'release'] }],
      ['/grove/revert', { seq: id - 1, names: ['flag'] }],
    ] as const)
      expect(await refused(method, params)).toMatchObject({
        code: 'operation_in_progress',
        message: expect.stringContaining('trial abort'),
      });
  });

  it('apply and revert change other params, and say that the trial goes on', async () => {
    const notes = [expect.stringMatching(/trial of flag, release goes on.*by itself.*trial abort/)];
    const file = { set: [{ name: 'motto', value: 'old' }], dry_run: false };
    expect(await done('/grove/params/apply', file)).toEqual({ seq: id, changes: [], notes });
    expect(await done('/grove/revert', { seq: id - 1, names: ['motto'] })).toMatchObject({ changes: [] });
    expect(await done('/grove/revert', { seq: id - 2 })).toMatchObject({ unset: ['motto'], notes });
    expect(await set('motto', 'new')).not.toHaveProperty('notes');
  });

  // g[verify trial.kept-values]
  it('the abort names the members that have no earlier value of a new param', async () => {
    expect(await done('/grove/trial/abort')).toMatchObject({
      notes: [expect.stringContaining('no earlier value of flag for clinic-1 and clinic-2')],
    });
  });

  it('an embedding program resumes, aborts and promotes it', async () => {
    const tookStep = (change: string) => ({
      value: { changes: expect.arrayContaining([expect.objectContaining({ change })]) },
    });
    expect(await node.request('/grove/trial/resume', { bake_secs: 5 }, actor)).toMatchObject(
      tookStep('trial-resumed'),
    );
    expect(await node.request('/grove/trial')).toEqual({
      ok: true,
      value: { trial: expect.objectContaining({ id, bake_secs: 5 }) },
    });
    expect(await node.request('/grove/trial/abort', { id: id + 1 }, actor)).toMatchObject({
      reason: { code: 'not_found' },
    });
    expect(await node.request('/grove/trial/abort', { id }, actor)).toMatchObject(tookStep('trial-aborted'));
    await node.request('/grove/params/set', { name: 'release', value: '1.7', try_on: ['clinic-1'] }, actor);
    expect(await node.request('/grove/trial/promote', { accept: ['not-passed'] }, actor)).toMatchObject(
      tookStep('trial-promoted'),
    );
    expect(await settings()).toContain('release on grove = 1.7');
  });
});

describe('/grove/params/apply', () => {
  const file = {
    groups: [{ name: 'south', members: ['clinic-3'] }],
    set: [
      { name: 'banner', value: 'one line' },
      { name: 'banner', value: 'two\nlines', on: 'south' },
      { name: 'tls-key', kind: 'password', value: 'hunter2', on: 'south' },
    ],
  };

  it('publishes groups, values and secrets as one version, as its dry run said, and only once', async () => {
    const dry = await done('/grove/params/apply', { ...file, dry_run: true });
    expect([dry.seq, seq()]).toEqual([5, 5]);
    expect(await refused('/grove/params/apply', { ...file, dry_run: true, expect_seq: 4 })).toMatchObject({
      details: { current_seq: 5 },
    });
    const published = await done('/grove/params/apply', file);
    expect(published).toMatchObject({
      seq: 6,
      changes: dry.changes,
      notes: [
        expect.stringMatching(/^For clinic-3: banner .* to the secret of south\.$/),
        'tls-key on south can be read by office.',
        expect.stringMatching(/^1 member does not get.*banner/),
      ],
    });
    expect(await done('/grove/params/apply', file)).toEqual({ seq: 6, changes: [] });
    expect(await done('/grove/values', { name: 'banner' })).toMatchObject([
      { kind: 'multiline' },
      { kind: 'multiline' },
    ]);
    const shown = [
      dry,
      published,
      await done('/grove/values'),
      await done('/grove/history'),
      await done('/server/audit'),
    ];
    expect(JSON.stringify(shown)).not.toContain('hunter2');
  });

  it('refuses to unset a missing param, unless the request describes a state', async () => {
    expect(await refused('/grove/params/apply', { unset: ['gone'] })).toMatchObject({ code: 'not_found' });
    expect(await done('/grove/params/apply', { unset: ['gone'], dry_run: false })).toEqual({
      seq: 5,
      changes: [],
    });
  });

  it('prunes plain values and groups, but no secret and no group that has one, and never everything', async () => {
    await done('/grove/params/apply', file);
    await set('ntp', 'own', { on: 'clinic-1' });
    await set('token', 'hunter3', { kind: 'password', for_all: true });
    expect(await refused('/grove/params/apply', { prune: true })).toMatchObject({
      details: { field: 'prune' },
    });
    await done('/grove/params/apply', { set: [{ name: 'ntp', value: 'g' }], prune: true });
    expect(await settings()).toEqual([
      'south: clinic-3',
      'ntp on grove = g',
      'tls-key on south = (secret)',
      'token on grove = (secret)',
    ]);
  });
});

describe('/grove/revert', () => {
  /** The text of the secret on a level. */
  function opened(name: string, on?: string): string | null {
    const current = wantedVersion(node.served);
    const secret = current.ok
      ? [...current.value.secrets, ...(current.value.values ?? [])].find(
          (one) => one.name === name && ('on' in one ? one.on : undefined) === on,
        )
      : undefined;
    return current.ok && secret !== undefined && 'seq' in secret
      ? node.served.system.openSecret(current.value, secret)
      : null;
  }

  it('puts back all levels and groups, for a replacement too, and leaves later members their own', async () => {
    await done('/grove/params/apply', {
      set: ['north', 'clinic-2', 'clinic-3'].map((on) => ({ name: 'ntp', value: on, on })),
    });
    const good = seq();
    await invite('clinic-2', { replace: true });
    await done('/grove/revoke', { fingerprint: 'clinic-3' });
    await invite('clinic-4');
    await done('/grove/params/apply', {
      groups: [
        { name: 'north', members: ['clinic-4'] },
        { name: 'south', members: ['clinic-1', 'clinic-2'] },
      ],
      set: ['south', 'clinic-4'].map((on) => ({ name: 'ntp', value: on, on })),
      prune: true,
    });
    expect(await done('/grove/revert', { seq: good, dry_run: true })).toMatchObject({
      notes: expect.arrayContaining([expect.stringContaining('stay as they are: north, south')]),
    });
    expect(await done('/grove/revert', { seq: good, groups: true })).toMatchObject({
      notes: expect.arrayContaining([expect.stringMatching(/keep their groups and own values: clinic-4\.$/)]),
    });
    expect(await settings()).toEqual([
      'north: clinic-1 clinic-2 clinic-4',
      'ntp on north = north',
      'ntp on clinic-2 = clinic-2',
      'ntp on clinic-4 = clinic-4',
    ]);
    expect(await done('/grove/revert', { seq: good })).toMatchObject({ changes: [] });
  });

  it('of one name changes no group, except to make the group of a value again', async () => {
    await set('ntp', 'n', { on: 'north' });
    const good = seq();
    await done('/grove/params/apply', {
      groups: [{ name: 'south', members: ['clinic-3'] }],
      set: [{ name: 'motto', value: 'x' }],
      prune: true,
    });
    await done('/grove/revert', { seq: good, names: ['ntp'] });
    expect(await settings()).toEqual([
      'north: clinic-1 clinic-2',
      'south: clinic-3',
      'motto on grove = x',
      'ntp on north = n',
    ]);
  });

  it('leaves a secret that this leader cannot open, and puts back the rest', async () => {
    await set('key', 'first', { kind: 'password', on: 'north' });
    const good = seq();
    await set('key', 'second', { on: 'north' });
    await set('motto', 'later');
    // Like a leader that came by a recovery, after that version.
    const unreadable = vi.spyOn(node.served.system, 'openSecret').mockReturnValue(null);
    expect(await node.request('/grove/revert', { seq: good, secrets: true }, actor)).toMatchObject({
      value: {
        unset: ['motto'],
        secrets_restored: [],
        secrets_unreadable: [{ name: 'key', group: 'north' }],
      },
    });
    unreadable.mockRestore();
    expect(opened('key', 'north')).toBe('second');
  });

  // g[verify secret.readers-named]
  it('names the readers that a secret gets back, as a file and a dry run do', async () => {
    expect(await set('token', 'first', { kind: 'password', for_all: true })).not.toHaveProperty('notes');
    const good = seq();
    const named = { notes: ['token can be read by office.'] };
    expect(await set('token', 'second', { for: ['office'], dry_run: true })).toMatchObject(named);
    const entry = { name: 'token', value: 'second', for: ['office'] };
    expect(await done('/grove/params/apply', { set: [entry] })).toMatchObject(named);
    expect(await refused('/grove/revert', { seq: good, secrets: true })).toMatchObject({
      details: { needs_force: true },
    });
    expect(await done('/grove/revert', { seq: good, secrets: true, accept: ['new-reader'] })).toMatchObject({
      new_readers: expect.arrayContaining([
        expect.objectContaining({ label: 'clinic-1', secrets: ['token'] }),
      ]),
      notes: ['token can be read by every member.', expect.stringContaining('can now read token')],
    });
  });

  it('names changed secrets, and puts them back only when asked', async () => {
    const secret = (name: string, value: string, more: Params = {}) => ({
      name,
      value,
      kind: 'password',
      ...more,
    });
    await done('/grove/params/apply', {
      set: [
        secret('key', 'first', { on: 'north' }),
        secret('token', 'first', { for: ['office'] }),
        { name: 'pin', value: '1' },
      ],
    });
    const good = seq();
    await done('/grove/params/apply', {
      dry_run: false,
      set: [
        secret('key', 'second', { on: 'north' }),
        secret('token', 'second', { for_all: true }),
        secret('pin', '2', { for_all: true }),
        secret('added', 'x', { for_all: true }),
      ],
    });
    const key = { name: 'key', source: 'group', group: 'north' };
    const changed = expect.arrayContaining([
      key,
      ...['token', 'pin', 'added'].map((name) => ({ name, source: 'grove' })),
    ]);
    expect(await done('/grove/revert', { seq: good })).toMatchObject({
      changes: [],
      secrets_changed: changed,
      secrets_restored: [],
    });
    expect(await done('/grove/revert', { seq: good, names: ['key'] })).toMatchObject({
      secrets_restored: [key],
    });
    expect([opened('key', 'north'), opened('token')]).toEqual(['first', 'second']);
    const answer = await done('/grove/revert', { seq: good, secrets: true });
    expect(JSON.stringify(answer)).not.toMatch(/first|second/);
    expect(opened('token')).toBe('first');
    expect(await done('/grove/params')).toMatchObject([
      { name: 'pin', value: '1' },
      { name: 'token', for_all: false, reader_labels: ['office'] },
    ]);
    expect(await done('/grove/revert', { seq: good, secrets: true })).toMatchObject({
      changes: [],
      secrets_changed: [],
    });
  });
});

it('a token with conflicting groups is refused, and a later conflict leaves the machine out of the second group', async () => {
  async function enrol(token: string, host: string): Promise<void> {
    const decoded = decodeEnrolmentToken(token);
    const endpoint = await createEndpoint({ identity: createEphemeralIdentity(), listen: ['127.0.0.1:0'] });
    expect(decoded.ok && (await askToEnrol({ endpoint, token: decoded.value, host }))).toMatchObject({
      ok: true,
    });
    await endpoint.close();
  }
  const wanted = { uses: 2, groups: ['North', 'coast'] };
  const created = await done<{ token: string }>('/grove/token/create', wanted);
  expect(created).toMatchObject({
    groups: ['north', 'coast'],
    notes: [expect.stringContaining('no group coast yet')],
  });
  await enrol(created.token, 'early');
  await done('/grove/params/apply', {
    set: ['north', 'coast', 'early'].map((on) => ({ name: 'ntp', value: on, on })),
  });
  expect((await refused('/grove/token/create', wanted)).message).toContain(
    'a new member would get ntp from two groups',
  );
  await enrol(created.token, 'late');
  expect((await settings()).slice(0, 2)).toEqual(['coast: early', 'north: clinic-1 clinic-2 early late']);
  const [listed] = await done<{ members: Params[] }[]>('/grove/token/list');
  expect(listed?.members.map(({ groups_left_out }) => groups_left_out)).toEqual([undefined, ['coast']]);
  expect(await done('/grove/history', { limit: 1 })).toMatchObject([
    { message: expect.stringMatching(/^Not put into coast: /) },
  ]);
});
