/** A program in JavaScript gives wrong values to the functions of a started node. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';
import { startNode } from '../../../src/daemon/index.ts';
import { appDefinitionSchema } from '../../../src/deploy/apps/index.ts';
import { askApp } from '../../../src/deploy/apps/methods/ask-app.ts';
import type { GroveCommand } from '../../../src/operator/index.ts';
import type { Change } from '../../../src/protocol/types.ts';
import { temporaryDirectory } from '../../cli/ctl.ts';
import { isLongRun } from '../../long-run.ts';
import { codesOf, groveOf, type OperatedNode, operatedNode, payloadOf } from '../secret-nodes.ts';

const me = { kind: 'program', id: 'test', display: 'test' };
const tried = { name: 'motd', kind: 'text', value: 'hi' };
const circle: unknown[] = [];
circle.push(circle);
const wrongValues: readonly unknown[] = [
  ...[undefined, null, true, 0, 80, -1, 1.5, 2 ** 53 - 1, Number.NaN, Number.POSITIVE_INFINITY, 80n],
  ...['', 'x', '__proto__', '\ud800', 'a\0b', 'x'.repeat(70_000), Symbol('wrong'), () => true],
  ...[[], [null], [80], ['x'], new Array(1), circle, {}, Object.create(null), new Date(0), new Map()],
];

type Call = readonly [path: string, ...given: unknown[]];

/** Right calls, with every field that reaches an actor. */
function rightCalls(fp: string): Call[] {
  const [stranger, key] = ['ab'.repeat(32), 'cd'.repeat(32)];
  const motd = { name: 'motd', kind: 'text', value: 'hi' } as const;
  const recovery = { number: 1, grant: 'ef'.repeat(64) };
  const waves = [
    { name: 'next', count: 1 },
    { name: 'half', percent: 50 },
    { name: 'named', members: [fp] },
  ];
  const changes: Change[] = [
    { kind: 'params', set: [motd], unset: [], message: 'why' },
    {
      kind: 'settings',
      groups: [{ name: 'north', add: [fp], remove: [] }],
      set: [{ ...motd, on: 'north' }],
      derivedFrom: 'file',
    },
    {
      kind: 'settings',
      secrets: [{ name: 'token', kind: 'password', for: [fp] }],
      unset: [],
      dropGroups: [],
    },
    {
      kind: 'settings',
      set: [motd],
      returns: [{ app: 'shop', left: ['0123456789abcdef'], to: 'fedcba9876543210' }],
      triedHours: [],
    },
    { kind: 'settings', set: [motd], tryOn: { members: [fp], bakeSeconds: 60, promotes: false, waves, key } },
    { kind: 'settings', set: [motd], aborts: 1, waiting: { id: 1, is: 'dropped' } },
    {
      kind: 'trial',
      id: 1,
      step: 'widen',
      bakeSeconds: 60,
      widening: { name: 'next', members: [fp], plannedCount: 0 },
    },
    { kind: 'trial', id: 1, step: 'abort', failed: [{ name: 'motd' }] },
    { kind: 'secret', name: 'token', secretKind: 'password', for: [fp], keepsReaders: true },
    { kind: 'invite', member: { fp: stranger, label: 'guest' }, groups: ['north'], replace: true },
    { kind: 'enrol', newcomers: [{ fp: key, wanted: 'site', isNumbered: true, groups: ['north'] }] },
    { kind: 'rename', fp, label: 'renamed', replace: false },
    { kind: 'revoke', fp: stranger, others: [key] },
    { kind: 'retry', scope: { on: fp, param: 'counter' } },
    { kind: 'retry', scope: { app: 'shop', restart: true } },
    { kind: 'capacity', bytes: 2_097_152 },
    { kind: 'republish', above: 1 },
    { kind: 'standby', add: true, fp: stranger, recoveryKey: key },
    // No call invites this machine. A hand-over that succeeded would end the leader's changes.
    { kind: 'hand-over', fp: '12'.repeat(32), recovery, recoveryKey: key },
    { kind: 'take-over', from: 1, after: { seq: 1, hash: key }, recovery },
    { kind: 'recovery-key', key },
    { kind: 'share-keys' },
    { kind: 'settings', unset: [{ name: 'counter' }] },
  ];
  const commands: GroveCommand[] = [
    ...changes.map((change) => ({
      type: 'change' as const,
      change,
      accept: ['holding'],
      ...(/secret/.test(JSON.stringify(change)) && { secretValues: ['hunter2'] }),
    })),
    {
      type: 'change',
      change: { kind: 'secret', name: 'token', secretKind: 'password', for: null },
      secretValue: 'a',
      accept: ['plain-secret'],
      requestId: 'a',
    },
    { type: 'change', change: { kind: 'republish' }, expectSeq: 1 },
    { type: 'init', label: 'office' },
    { type: 'withdraw', requestId: 'a' },
    { type: 'found-again', from: 1, keepsLeader: true },
    { type: 'dismiss', hash: 'abcdef01' },
    // A dial needs a port, which neither this address nor any wrong value has.
    { type: 'add-address', fingerprint: fp, address: 'nowhere' },
    {
      type: 'join',
      invite: { inviters: [], leader_fp: stranger, leader_key: null, grove_id: null },
      secret: 'a',
    },
    { type: 'accept-jump', seq: 9 },
  ];
  return [
    ...commands.map((command): Call => ['control.execute', command]),
    [
      'control.execute',
      { type: 'change', change: { kind: 'republish' } },
      { ...me, session: 'a', user: 'b' },
    ],
    ['control.subscribe', null, () => true],
    ['settings.set', { name: 'motd', value: 'hi', on: fp }, me],
    ['request', '/grove/params/set', { name: 'motd', value: 'hi', on: fp }, me],
    ['watch', 'motd', () => {}],
    ['watch', ['motd', 'token'], () => {}],
  ];
}

/** The paths of all functions below an object. */
function functionsOf(part: object, path: string): string[] {
  return Object.entries(part).flatMap(([name, value]) => {
    if (typeof value === 'function') return [`${path}.${name}`];
    return Object.getPrototypeOf(value ?? 0) === Object.prototype
      ? functionsOf(value, `${path}.${name}`)
      : [];
  });
}

/** For each place in `value`, a function that puts another value there. */
function placesIn(value: unknown): ((wrong: unknown) => unknown)[] {
  if (typeof value !== 'object' || value === null) return [];
  const copy = (field: string, inner: unknown) =>
    Object.assign(Array.isArray(value) ? [] : {}, value, { [field]: inner });
  return Object.entries(value).flatMap(([field, inner]) =>
    [(wrong: unknown) => wrong, ...placesIn(inner)].map((put) => (wrong: unknown) => copy(field, put(wrong))),
  );
}

async function call(node: OperatedNode, path: string, given: readonly unknown[]): Promise<void> {
  const names = path.split('.');
  const owner = names.slice(0, -1).reduce<object>((part, name) => Reflect.get(part, name), node);
  const run = async () => Reflect.get(owner, names.at(-1) ?? '').apply(owner, given);
  const promisesAnswer = /^(request|settings\.|control\.execute)/.test(path);
  // The other functions may throw at their caller.
  if (promisesAnswer) expect(await run()).toHaveProperty('ok');
  else await run().catch((error: unknown) => expect(error).toHaveProperty('message'));
}

// i[verify library.arguments]
it('refuses wrong values in every public function, and takes a correct change right after each', async () => {
  const [leader, member] = (await groveOf('site')) as [OperatedNode, OperatedNode];
  const functions = [...functionsOf(leader.control, 'control'), ...functionsOf(leader.settings, 'settings')];
  const calls = [...rightCalls(member.fingerprint), ...functions.map((path): Call => [path, 1, 1])];
  const places = calls.flatMap(([path, ...given]) => placesIn(given).map((put) => ({ path, put })));
  let count = 0;
  const property = fc.asyncProperty(
    fc.nat(places.length - 1),
    fc.nat(wrongValues.length - 1),
    async (place, wrong) => {
      const { path, put } = places[place] as (typeof places)[number];
      const given = put(wrongValues[wrong]) as unknown[];
      await call(leader, path, given);
      count += 1;
      const answer = await leader.request('/grove/params/set', { name: 'counter', value: `${count}` });
      const { restarts } = leader.system.supervisor.getSnapshot().context;
      expect({ answer, restarts, path, given }).toEqual({
        answer: expect.objectContaining({ ok: true }),
        restarts: 0,
        path,
        given,
      });
    },
  );
  // Each place gets one wrong value for certain.
  const examples = places.map((_, place): [number, number] => [place, place % wrongValues.length]);
  await fc.assert(property, {
    examples,
    numRuns: examples.length + (isLongRun ? 5_000 : 200),
    endOnFailure: true,
  });
});

// i[verify library.arguments]
it.each([80n, Symbol('wrong'), '', 'a\0b'])(
  'asks no member for the diagnosis of an app named %o',
  async (app) => {
    const [leader, member] = (await groveOf('site')) as [OperatedNode, OperatedNode];
    expect(
      await leader.request('/grove/diagnose', { on: member.fingerprint, app: app as string }),
    ).toMatchObject({
      reason: { code: 'invalid_request' },
    });
  },
);

// i[verify library.arguments]
it.each([
  ['a list', [80n]],
  ['a misspelt field', { App: 'shop' }],
  ['a text', 'shop'],
  ['the field group of a restart', { group: 'north' }],
])('publishes no retry with %s as its scope', async (_, scope) => {
  const [node] = (await groveOf()) as [OperatedNode];
  const change = { kind: 'retry', scope };
  expect(await node.control.execute({ type: 'change', change } as never, me)).toMatchObject({
    reason: {
      message: 'command.change.scope: must be an object with only app, on, param, and restart or resume',
    },
  });
});

// i[verify library.arguments]
it('names the wrong field, and gives a missing author a name', async () => {
  const node = await operatedNode();
  const execute = node.control.execute as (command: unknown) => Promise<unknown>;
  expect(await execute({ type: 'init', label: 'office' })).toMatchObject({ ok: true });
  const change = { kind: 'params', set: [{ name: 'port', kind: 'text', value: 80 }], unset: [] };
  expect(await execute({ type: 'change', change })).toMatchObject({
    reason: { code: 'invalid_request', message: 'command.change.set.0.value: must be text' },
  });
  expect(node.served.store.audit(1)).toMatchObject([{ actor: { display: 'a program' } }]);
});

// i[verify library.arguments]
it('takes a change without the lists that it does not need, from an author with only an id', async () => {
  const [node] = (await groveOf()) as [OperatedNode];
  const changes = [
    { kind: 'params', unset: [] },
    { kind: 'settings', groups: [{ name: 'north', add: [node.fingerprint] }] },
  ];
  for (const change of changes)
    expect(await node.control.execute({ type: 'change', change } as never, { id: 7 } as never)).toMatchObject(
      { ok: true },
    );
  expect(node.served.store.audit(1)).toMatchObject([{ actor: { kind: 'program', id: '7', display: '7' } }]);
});

// i[verify library.arguments]
it.each([
  [{ kind: 'republish' }, { accept: null, secretValue: null, secretValues: null }],
  [{ kind: 'republish' }, { accept: 'plain-secret' }],
  [{ kind: 'settings', set: [tried], triedHours: null }, {}],
  [{ kind: 'settings', set: [tried], tryOn: { bakeSeconds: 60, promotes: false, key: null } }, {}],
])('takes the change %j with %j', async (change, rest) => {
  const [node] = (await groveOf()) as [OperatedNode];
  expect(await node.control.execute({ type: 'change', change, ...rest } as never, me)).toMatchObject({
    ok: true,
  });
});

// i[verify library.flags]
it("takes the text 'false' for false in a flag, and for a text everywhere else", async () => {
  const [leader, member] = (await groveOf('site')) as [OperatedNode, OperatedNode];
  const execute = (change: object, rest = {}) =>
    leader.control.execute({ type: 'change', change, ...rest } as never, me);
  const twin = { kind: 'invite', member: { fp: 'ab'.repeat(32), label: 'site' }, replace: 'false' };
  expect(await execute(twin, { accept: ['holding'] })).toMatchObject({ ok: false });
  expect(twin.replace).toBe('false');
  const secret = { kind: 'secret', name: 'token', secretKind: 'password', for: null };
  await execute({ ...secret, for: [leader.fingerprint] }, { secretValue: 'a' });
  await execute({ ...secret, keepsReaders: 'false' }, { secretValue: 'b', accept: ['holding'] });
  const newcomers = [{ fp: 'cd'.repeat(32), wanted: 'guest', isNumbered: 'false' }];
  await execute({ kind: 'enrol', newcomers }, { accept: ['holding'] });
  await execute(
    { kind: 'standby', add: 'false', fp: member.fingerprint },
    { accept: ['holding', 'never-linked'] },
  );
  await execute({ kind: 'retry', scope: { app: 'shop', restart: 'false' } }, { accept: ['holding'] });
  const tryOn = { members: [member.fingerprint], bakeSeconds: 60, promotes: 'false' };
  await execute({ kind: 'settings', set: [{ ...tried, value: 'false' }], tryOn }, { accept: ['holding'] });
  const { members, secrets, standby = [], retries, trial } = payloadOf(leader);
  expect(members.map(({ label }) => label).sort()).toEqual(['guest', 'office', 'site']);
  expect(secrets.find(({ name }) => name === 'token')).not.toHaveProperty('for');
  expect([standby, retries?.map(({ restart }) => restart)]).toEqual([[], [undefined]]);
  expect(trial?.set).toMatchObject([{ value: 'false' }]);
});

// i[verify library.arguments]
it('holds an app for a time that has a fraction', async () => {
  const node = await operatedNode();
  const definition = appDefinitionSchema.parse({ app: 'shop', on_change: { command: ['true'] } });
  await askApp(node.served, 'shop', { what: 'apply', definition }, me);
  const hold = { what: 'hold', lastGood: false, forMs: 3_600_000 / 7 } as const;
  expect(await askApp(node.served, 'shop', hold, me)).toMatchObject({ ok: true });
  expect(codesOf(node)).toContain('app-held');
});

// i[verify library.arguments]
it('fails no actor over a trial with null for its waves, or a recovery key that is undefined', async () => {
  const [node] = (await groveOf()) as [OperatedNode];
  const execute = (change: object) => node.control.execute({ type: 'change', change } as never, me);
  await execute({ kind: 'standby', add: false, fp: 'ab'.repeat(32), recoveryKey: undefined });
  expect.soft(node.system.supervisor.getSnapshot().context.restarts).toBe(0);
  const tryOn = { members: [node.fingerprint], bakeSeconds: 60, promotes: true, waves: null };
  expect(await execute({ kind: 'settings', set: [tried], tryOn })).toMatchObject({
    reason: { message: 'command.change.tryOn.waves: must be there' },
  });
});

// i[verify library.options]
it.each([
  ['log', {}],
  ['join', null],
  ['listen', '127.0.0.1:0'],
  ['inspect', {}],
  ['limits', { keepAliveMs: 0 }],
  ['metrics', '127.0.0.1:99999'],
  ['inspector', { address: null }],
  ['dataDir', undefined],
])('refuses the option %s as %j by name, before it makes the directory', async (name, value) => {
  const { path, remove } = temporaryDirectory();
  onTestFinished(remove);
  const options = { dataDir: join(path, 'data'), listen: ['127.0.0.1:0'], [name]: value };
  await expect(startNode(options)).rejects.toThrow(`options.${name}`);
  expect(existsSync(join(path, 'data'))).toBe(false);
});

// i[verify library.options]
it.each([
  { log: null, failed: null, appsDir: null, colour: 'green' },
  { log: { info: () => {} }, failed: false, joinRefused: false, limits: [], inspect: { complete: () => {} } },
])('starts with the options %j', async (options) => {
  const node = await operatedNode(options as never);
  expect(await node.request('/grove/init', { label: 'office' })).toMatchObject({ ok: true });
});
