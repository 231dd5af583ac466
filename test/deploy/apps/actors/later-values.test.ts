/** Whole nodes whose app has undone a change, and then gets other values. */

import { afterEach, beforeEach, expect, it } from 'vitest';
import type { AppAsk, AppDefinition } from '../../../../src/deploy/apps/rules/index.ts';
import type { SimulatedHooks } from '../../../../src/simulation/world/simulated-hooks.ts';
import { TestGrove, type TestNode } from '../../../actors/test-grove.ts';
import { storedApps } from '../../../support/stored-apps.ts';
import { appOf, paramOf } from './app-fixture.ts';

const target = '/etc/stock.conf';
const commandOf = (name: string) => ({ command: [name], timeout_ms: 600_000, working_directory: null });
const confirm = { command: commandOf('health'), link: false, for_ms: 0, within_ms: 5_000 };

let grove: TestGrove;
let leader: TestNode;
let member: TestNode;
let directory: string;
/** The file as the service has read it last, and all that it has read. */
let served: string[];
/** The exit code of a program, by the file that it finds. */
let exitOf: (program: string, file: string) => number;

const failsWith = (pattern: RegExp, failing = 'health', code = 1) => {
  exitOf = (program, file) => (program === failing && pattern.test(file) ? code : 0);
};

function behave(hooks: SimulatedHooks): void {
  hooks.manner = ({ command: [program = ''] }) => {
    const file = hooks.files.text(target) ?? '';
    if (program === 'reload') served.push(file);
    return { exitCode: exitOf(program, file) };
  };
}

async function ask(wanted: AppAsk, thenMs = 30_000): Promise<void> {
  expect(await member.askApp('stock', wanted)).toMatchObject({ ok: true });
  grove.advance(thenMs);
}

function release(title: string, change: Partial<AppDefinition> = {}, thenMs?: number): Promise<void> {
  const definition = appOf('stock', {
    params: [paramOf('api'), paramOf('door', { secret: true })],
    follow: { api: 'api', door: 'door' },
    render: [{ target, template: `${title} {{api}} {{door}}`, template_file: null, mode: '0600' }],
    on_change: commandOf('reload'),
    confirm,
    ...change,
  });
  return ask({ what: 'apply', definition }, thenMs);
}

async function set(values: { readonly [name: string]: string }, thenMs = 30_000): Promise<void> {
  const all = Object.entries(values).map(([name, value]) => ({ name, kind: 'text' as const, value }));
  expect(await leader.change({ kind: 'settings', set: all })).toMatchObject({ ok: true });
  grove.advance(thenMs);
}

async function restart(): Promise<void> {
  const { files } = member.hooks;
  await member.crash();
  member = grove.node(2, {
    directory,
    prepare: (hooks) => {
      hooks.files = files;
      behave(hooks);
    },
  });
}

const runs = () => (served.at(-1) === member.hooks.files.text(target) ? served.at(-1) : 'an unread file');
const blamed = () => storedApps(member.store).troubles.flatMap(({ params = [] }) => params);

beforeEach(async () => {
  grove = new TestGrove();
  directory = grove.directory();
  served = [];
  failsWith(/two|bad/);
  const nodes = await grove.formed(2, (number) => (number === 2 ? { directory, prepare: behave } : {}));
  [leader, member] = nodes as [TestNode, TestNode];
  await set({ api: 'v1', door: 'old' });
  await release('one');
  served = ['one v1 old'];
});
afterEach(() => grove.close());

// g[verify change.later-values]
it('runs the wanted state first, and then the last good definition with a later value, which becomes the last good state', async () => {
  await release('two');
  await set({ door: 'new' });
  expect(served.slice(-2)).toEqual(['two v1 new', 'one v1 new']);
  expect(blamed()).toEqual([]);
  await set({ api: 'bad' });
  expect(served.slice(-3)).toEqual(['two bad new', 'one bad new', 'one v1 new']);
  await release('two-again');
  expect([runs(), blamed()]).toEqual(['one v1 new', ['api']]);
});

it('lets a later value mend a release', async () => {
  failsWith(/two v1/);
  await release('two');
  await set({ api: 'v2' });
  expect([runs(), blamed()]).toEqual(['two v2 old', []]);
});

it('keeps a later value beside an undone one, and blames only that one', async () => {
  await set({ api: 'bad' });
  await set({ door: 'new' });
  expect([runs(), blamed(), storedApps(member.store).failingFollows]).toEqual([
    'one v1 new',
    ['api'],
    ['api'],
  ]);
});

it('keeps a value that came during the probation of a release, also when another release follows', async () => {
  await release('two', {}, 1_000);
  await set({ door: 'new' }, 1_500);
  await release('two-again');
  expect(runs()).toBe('one v1 new');
});

it('carries a value past a refusal, and takes the refused release once its check passes', async () => {
  failsWith(/two/, 'lint');
  await release('two', { check: commandOf('lint') });
  await set({ door: 'new' }, 600_000);
  expect(served).toEqual(['one v1 old', 'one v1 new']);
  failsWith(/bad/);
  grove.advance(3_600_000);
  expect(runs()).toBe('two v1 new');
});

it('tries a later value only once beside a refusal that is retried', async () => {
  exitOf = (program, file) => Number(program === 'lint' || (program === 'health' && file.includes('bad')));
  await release('two', { check: commandOf('lint') });
  await set({ door: 'bad' }, 3_600_000);
  expect(served).toEqual(['one v1 old', 'one v1 bad', 'one v1 old']);
});

it('brings the earlier program back with a later value', async () => {
  await release('one', { prepare: commandOf('apt-one') });
  await release('two', { prepare: commandOf('apt-two') });
  await set({ door: 'new' }, 120_000);
  const programs = member.hooks.runs.map(({ command }) => command[0]);
  expect([runs(), programs.findLast((one) => one?.startsWith('apt'))]).toEqual(['one v1 new', 'apt-one']);
});

it('takes the new secret of a failed change only when the plain undo has failed twice', async () => {
  failsWith(/bad|old/);
  await set({ api: 'bad', door: 'new' }, 600_000);
  expect(served.slice(1)).toEqual(['one bad new', 'one v1 old', 'one v1 old', 'one v1 new']);
});

it.each<[string, Partial<AppDefinition>, string]>([
  ['follows another param', { follow: { api: 'api', door: 'gate' } }, 'gate'],
  [
    'calls it secret',
    { params: [paramOf('api', { secret: true }), paramOf('door', { secret: true })] },
    'api',
  ],
  ['is judged by its link', { confirm: { ...confirm, link: true } }, 'door'],
])('carries no value of a release that %s', async (_, change, name) => {
  await set({ gate: 'first' });
  await release('two', change);
  await set({ [name]: 'new' });
  expect([runs(), served.some((file) => /one.*new/.test(file))]).toEqual(['one v1 old', false]);
});

it('carries no value that the earlier pattern refuses', async () => {
  await release('strict', {
    params: [paramOf('api', { pattern: 'v\\d' }), paramOf('door', { secret: true })],
  });
  await release('two');
  await set({ api: 'latest', door: 'new' });
  expect([runs(), blamed()]).toEqual(['strict v1 new', ['api']]);
});

it('carries nothing after a cancel', async () => {
  await release('two');
  await set({ door: 'new' }, 2_000);
  expect(runs()).toBe('two v1 new');
  await ask({ what: 'cancel' }, 600_000);
  expect([runs(), served.includes('one v1 new')]).toEqual(['one v1 old', false]);
});

it('carries nothing after exit code 75', async () => {
  failsWith(/two/, 'reload', 75);
  await release('two');
  await set({ door: 'new' }, 600_000);
  expect(served).not.toContain('one v1 new');
});

it('goes to the last good values for `hold --last-good`, and after two starts of the node', async () => {
  failsWith(/two|new/);
  const untilCarried = async (door: string) => {
    await set({ door }, 0);
    for (let step = 0; step < 300 && served.at(-1) !== `one v1 ${door}`; step += 1) grove.advance(100);
    grove.advance(100);
    expect(runs()).toBe(`one v1 ${door}`);
  };
  await release('two');
  await untilCarried('new');
  await ask({ what: 'hold', forMs: null, lastGood: true }, 500);
  expect(runs()).toBe('one v1 old');
  await ask({ what: 'resume' });
  await untilCarried('newer');
  for (const _start of [1, 2]) {
    await restart();
    grove.advance(500);
  }
  expect(runs()).toBe('one v1 old');
});
