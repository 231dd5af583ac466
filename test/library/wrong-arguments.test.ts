/** A program in JavaScript gives wrong values to the functions of a started node. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';
import { type MethodName, startNode } from '../../src/daemon/index.ts';
import { appDefinitionSchema } from '../../src/deploy/apps/index.ts';
import { askApp } from '../../src/deploy/operate/local/ask-app.ts';
import { temporaryDirectory } from '../cli/ctl.ts';
import { codesOf, groveOf, type OperatedNode, operatedNode } from '../daemon/secret-nodes.ts';
import { isLongRun } from '../long-run.ts';

const me = { kind: 'program', id: 'test', display: 'test' };
const circle: unknown[] = [];
circle.push(circle);
const wrongValues: readonly unknown[] = [
  ...[undefined, null, true, 0, 80, -1, 1.5, 2 ** 53 - 1, Number.NaN, Number.POSITIVE_INFINITY, 80n],
  ...['', 'x', '__proto__', '\ud800', 'a\0b', 'x'.repeat(70_000), Symbol('wrong'), () => true],
  ...[[], [null], [80], ['x'], new Array(1), circle, {}, Object.create(null), new Date(0), new Map()],
];

type Call = readonly [path: string, ...given: unknown[]];

/** Right calls, with the fields that reach an actor. */
function rightCalls(fp: string): Call[] {
  const motd = { name: 'motd', value: 'hi', on: fp };
  const requests: [method: MethodName, params: object][] = [
    ['/grove/params/apply', { groups: [{ name: 'north', members: [fp] }], set: [motd], message: 'why' }],
    ['/grove/params/set', { name: 'token', value: 'hunter2', kind: 'password', for: [fp], request_id: 'a' }],
    ['/grove/params/set', { name: 'port', value: '80', try_on: [fp], bake_secs: 60, promote: false }],
    ['/grove/trial/resume', { id: 1, bake_secs: 60 }],
    ['/grove/trial/abort', { id: 1, accept: ['holding'] }],
    ['/grove/params/unset', { name: 'counter', expect_seq: 1 }],
    ['/grove/retry', { app: 'shop', on: fp }],
  ];
  return [
    ...requests.map((request): Call => ['request', ...request]),
    ['wait', { seq: 999_999 }, { timeoutMs: 0, all: false }],
    ['control.subscribe', null, () => true],
    ['request', '/grove/params/set', motd, { ...me, session: 'a', user: 'b' }],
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
  const promisesAnswer = path === 'request';
  // The other functions may throw at their caller.
  if (promisesAnswer) expect(await run()).toHaveProperty('ok');
  else await run().catch((error: unknown) => expect(error).toHaveProperty('message'));
}

it('refuses wrong values in every public function, and takes a correct change right after each', async () => {
  const [leader, member] = (await groveOf('site')) as [OperatedNode, OperatedNode];
  const functions = functionsOf(leader.control, 'control');
  const calls = [...rightCalls(member.fingerprint), ...functions.map((path): Call => [path, 1, 1])];
  const places = calls.flatMap(([path, ...given]) => placesIn(given).map((put) => ({ path, put })));
  let count = 0;
  const property = fc.property(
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

it('gives a missing or partial author a name, and has no way past the methods', async () => {
  const node = await operatedNode();
  expect(await node.request('/grove/init', { label: 'office' })).toMatchObject({ ok: true });
  expect(node.served.store.audit(1)).toMatchObject([{ actor: { display: 'a program' } }]);
  await node.request('/grove/params/set', { name: 'motd', value: 'hi' }, { id: 7 } as never);
  expect(node.served.store.audit(1)).toMatchObject([{ actor: { kind: 'program', id: '7', display: '7' } }]);
  expect(node).not.toHaveProperty('settings');
  expect(node.control).not.toHaveProperty('execute');
});

it('holds an app for a time that has a fraction', async () => {
  const node = await operatedNode();
  const definition = appDefinitionSchema.parse({ app: 'shop', on_change: { command: ['true'] } });
  await askApp(node.served, 'shop', { what: 'apply', definition }, me);
  const hold = { what: 'hold', lastGood: false, forMs: 3_600_000 / 7 } as const;
  expect(await askApp(node.served, 'shop', hold, me)).toMatchObject({ ok: true });
  expect(codesOf(node)).toContain('app-held');
});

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

it.each([
  { log: null, failed: null, appsDir: null, colour: 'green' },
  { log: { info: () => {} }, failed: false, joinRefused: false, limits: [], inspect: { complete: () => {} } },
])('starts with the options %j', async (options) => {
  const node = await operatedNode(options as never);
  expect(await node.request('/grove/init', { label: 'office' })).toMatchObject({ ok: true });
});
