/**
 * How a terminal shows failures and trials. The members are real nodes, whose time passes when a test says
 * so.
 */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { appDefinitionSchema } from '../../src/deploy/apps/index.ts';
import { rollout, type TestNode } from '../actors/test-grove.ts';
import { type OperatorNode, startNode } from '../node/operator/fixture.ts';
import { ctl } from './ctl.ts';

let node: OperatorNode;
let shops: [TestNode, TestNode, TestNode];

async function run(words: string, terminal = true): Promise<string> {
  const { stdout, stderr } = await ctl(['--data-dir', node.directory, ...words.split(' ')], {
    terminal,
    env: { NO_COLOR: '1' },
  });
  node.grove.advance(20_000);
  return stdout + stderr;
}

async function install(member: TestNode, fields = {}): Promise<void> {
  const definition = appDefinitionSchema.parse({
    app: 'menu',
    params: [{ name: 'value' }],
    follow: { value: 'release' },
    on_change: ['change'],
    confirm: { command: ['check'], for: '1s', within: '3s' },
    ...fields,
  });
  member.hooks.manner = ({ environment: { OPERATION, PARAM_VALUE } }) => ({
    exitCode: OPERATION === 'confirm' && PARAM_VALUE === 'bad' ? 7 : 0,
  });
  await member.askApp('menu', { what: 'apply', definition });
  node.grove.advance(10_000);
}

beforeEach(async () => {
  node = await startNode();
  await run('init --label office');
  await run('set release 1');
  shops = [await node.addMember('shop-1'), await node.addMember('shop-2'), await node.addMember('shop-3')];
  for (const shop of shops) await install(shop);
});
afterEach(() => node.stop());

// g[verify report.shared-failures]
it('members with one cause share an entry, also in a pipe', async () => {
  await install(node.own);
  shops[2].hooks.manner = ({ environment: { OPERATION } }) => ({ exitCode: OPERATION === 'confirm' ? 9 : 0 });
  await run('set release bad');
  for (const command of ['rollout', 'status', 'apps fleet']) {
    const text = await run(command);
    expect(text).toContain(
      [
        'menu failed on office and 2 more, and was undone',
        '  cause  the health check failed: the command of confirm exited with 7',
        '  next   publish another value, or fix the cause and run `seedling-ctl retry menu --on office`',
        '  or     seedling-ctl undo 6',
      ].join('\n'),
    );
    expect(text).toContain(
      'menu failed on shop-3, and so did its undo\n  cause  the health check failed: the command of confirm exited with 9, and the undo failed in the same way\n',
    );
    expect(text.match(/exited with/g), text).toHaveLength(2);
    expect(await run(command, false)).toContain('menu failed on office and 2 more, and was undone\n');
  }
  expect(rollout(shops[0]).brief?.failures).toMatchObject([
    { cause: 'the health check failed: the command of confirm exited with 7', is_own: true },
  ]);
});

it('the failure of a trial outlasts its abort, and the history has one entry for each trial', async () => {
  await run('set release 2 --try-on shop-1 --bake 1s --promote --message spring');
  await run('set release bad --try-on shop-1 --bake 1s --promote --message summer');
  for (const command of ['rollout', 'trial']) {
    const text = await run(command);
    expect(text).toContain(
      'menu failed on shop-1, and was undone\n  cause  the health check failed: the command of confirm exited with 7',
    );
    expect(text).not.toContain('undid');
  }
  expect((await run('history --limit 5')).match(/^version \d+|".*"|\w+ → \w+|was \w+/gm)).toEqual([
    ...['version 10', '"summer"', '2 → bad', 'was aborted'],
    ...['version 8', '"spring"', '1 → 2', 'was promoted'],
  ]);
  expect(await run('history --limit 5', false)).toBe(await run('history --limit 5'));
  expect((await run('history --limit 5 --steps')).match(/^version/gm)).toHaveLength(5);
});

it("a program's repeated error is shown once", async () => {
  await install(shops[0], { tell_leader: true });
  shops[0].hooks.manner = ({ environment: { OPERATION, PARAM_VALUE } }) =>
    OPERATION === 'confirm' && PARAM_VALUE === 'bad' ? { exitCode: 1, output: 'no table\n'.repeat(3) } : {};
  await run('set release bad --try-on shop-1 --bake 1s');
  expect((await run('trial --wait')).match(/no table/g)).toHaveLength(1);
  expect((await run('trial')).match(/no table/g)).toHaveLength(1);
  expect((await run('trial', false)).match(/no table/g)).toHaveLength(1);
});

it('`rollout` shows what a command has printed that asks for a later try', async () => {
  await install(shops[0], { tell_leader: true });
  shops[0].hooks.manner = ({ environment: { PARAM_VALUE } }) =>
    PARAM_VALUE === 'bad' ? { exitCode: 75, output: 'restore the data first' } : {};
  await run('set release bad');
  node.grove.advance(3_000);
  expect(await run('rollout', false)).toMatch(/exited with 75\n {4}\| restore the data first\n/);
});

it('the reason of a paused trial is shown once', async () => {
  await shops[0].crash();
  await run('set release 2 --try-on shop-1 --bake 1s --accept untried');
  node.grove.advance(3_600_000);
  const [, reason = ''] = /is paused: shop-1 (.*)\./.exec(await run('trial', false)) ?? [];
  expect((await run('trial --wait')).split(reason)).toHaveLength(2);
});

it.each([
  ['passes', 2],
  ['is aborted for them', 100],
])('a terminal shows the setbacks of a trial once when it %s', async (_, failuresMax) => {
  const [shop] = shops;
  await install(shop, { confirm: { command: ['check'], for: '1s', within: '3s', every: '10s' } });
  await run('set release 2 --try-on shop-1 --bake 2m');
  let checks = 0;
  shop.hooks.manner = () => {
    checks += 1;
    return { exitCode: Number(checks % 5 === 0 && checks <= 5 * failuresMax) };
  };
  const { stdout, stderr } = await ctl(['--data-dir', node.directory, 'trial', '--wait'], {
    terminal: true,
    onStderr: () => node.grove.advance(20_000),
  });
  const kept = stderr.replaceAll(/\r[^\r\n]*(?=\r)/g, '');
  expect((stdout + kept).match(/a health check failed on shop-1/g), stdout + kept).toHaveLength(1);
});

// g[verify report.service-log]
it.each([
  ['in its probation', 0, {}, 10, true],
  ['in the bake time', 8_000, {}, 10, true],
  ['without tell_leader', 0, { tell_leader: false }, 10, false],
  ['with a diagnose command of its own', 0, { diagnose: ['journalctl'] }, 10, false],
  ['with a journal that hangs', 0, {}, 50_000, false],
])(
  'a service dies %s: the leader has its error only if the definition gives it',
  async (_, livesMs, fields, ms, isTold) => {
    const [shop] = shops;
    const confirm = { command: ['check'], for: '1s', within: '3s', every: '10s' };
    await install(shop, {
      tell_leader: true,
      diagnose: true,
      restart: { unit: 'menu' },
      ...fields,
      confirm,
      params: [{ name: 'value' }, { name: 'key', kind: 'password' }],
    });
    // The seal of a report hides only present values, so the replaced one shows that the excerpt hides
    // secrets itself.
    for (const value of ['hunter22', 'kereru33']) {
      await shop.askApp('menu', { what: 'set', name: 'key', value });
      node.grove.advance(10_000);
    }
    expect(shop.hooks.runs.map(({ command }) => command[0])).not.toContain('journalctl');
    const diesMs = shop.clock.now() + livesMs;
    shop.hooks.manner = ({ command, environment: { OPERATION, PARAM_VALUE } }) =>
      command[0] === 'journalctl'
        ? { output: '{"MESSAGE":"Error: hunter22 is wrong"}\n', ms }
        : {
            output: command[0] === 'systemctl' ? 'InvocationID=old' : '',
            exitCode: Number(OPERATION === 'confirm' && PARAM_VALUE === 'bad' && shop.clock.now() >= diesMs),
          };
    await run('set release bad --try-on shop-1 --bake 5m');
    node.grove.advance(livesMs * 10);
    const text = await run('trial --timeout 1', false);
    expect(text).toContain('was aborted');
    expect(text.includes('| Error: [secret] is wrong'), text).toBe(isTold);
    expect(Buffer.from(shop.store.image()).includes('is wrong')).toBe(false);
  },
);

// g[verify report.service-log]
it('only a try that has read the invocation id shows a log, which keeps the head of a shortened stack', async () => {
  const [shop] = shops;
  await install(shop, { tell_leader: true, diagnose: true, restart: { unit: 'menu' } });
  const lines = [
    'Error: too deep',
    'Error: half a secr',
    '[… 9 bytes left out …]',
    '    at walk (tree.js:1)',
  ];
  const printed: { [program: string]: string } = {
    journalctl: lines.map((MESSAGE) => `${JSON.stringify({ MESSAGE })}\n`).join(''),
    systemctl: 'InvocationID=old',
  };
  shop.hooks.manner = ({ command: [name = ''], environment: { PARAM_VALUE } }) => ({
    exitCode: Number(name === 'check' && PARAM_VALUE === '2'),
    output: printed[name] ?? '',
  });
  await run('set release 2');
  expect((await run('apps fleet menu', false)).match(/too deep|half|no room/g)).toEqual(['too deep']);
  Object.assign(printed, { systemctl: '', check: 'no room' });
  await run('retry menu --on shop-1');
  expect((await run('apps fleet menu', false)).match(/too deep|half|no room/g)).toEqual(['no room']);
});

// g[verify report.failed-undo]
it("the output of a failed undo hides the secrets of the member's other apps", async () => {
  const [shop] = shops;
  const definition = appDefinitionSchema.parse({ app: 'till', params: [{ name: 'key', kind: 'password' }] });
  await shop.askApp('till', { what: 'apply', definition });
  await shop.askApp('till', { what: 'set', name: 'key', value: 'kereru33' });
  await install(shop, { tell_leader: true });
  shop.hooks.manner = ({ environment: { PARAM_VALUE } }) => ({
    exitCode: 1,
    output: PARAM_VALUE === '2' ? 'no room' : 'login with kereru33',
  });
  await run('set release 2');
  expect(await run('apps fleet menu', false)).toContain('the undo failed too: login with [secret]');
});

// g[verify report.failed-undo]
it.each([true, false])(
  'a wait prints the error of the change, then of its undo, on stderr (terminal: %s)',
  async (terminal) => {
    await install(shops[0], { tell_leader: true });
    shops[0].hooks.manner = ({ environment: { PARAM_VALUE } }) => ({
      exitCode: 1,
      output: PARAM_VALUE === '2' ? 'no room' : 'TypeError: too late\n'.repeat(30),
    });
    await run('set release 2');
    const words = ['--data-dir', node.directory, ...'set release 2 --timeout 1'.split(' ')];
    const { exitCode, stdout, stderr } = await ctl(words, { terminal });
    expect(stderr).toContain(
      'menu on shop-1:\n    | no room\n    | the undo failed too: TypeError: too late\n',
    );
    expect([exitCode, stdout.includes('no room')]).toEqual([4, false]);
  },
);

it('a revoked machine is not taken for its successor with the same label', async () => {
  await run('revoke shop-2');
  expect(await run('rollout', false)).toContain('shop-2: revoked');
  await node.addMember('successor');
  await run('rename successor shop-2');
  const text = await run('rollout', false);
  expect(text).not.toContain('shop-2: revoked');
  expect(text).toContain('(an earlier machine, replaced by the present shop-2)');
});

it('counts surplus words and shows none, because an unquoted password falls into several', async () => {
  const { exitCode, stdout, stderr } = await ctl([
    'set',
    'db-password',
    'correct',
    'horse',
    '--kind',
    'password',
  ]);
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining('Expected 2 arguments but got 3.')]);
  expect(stdout + stderr).not.toMatch(/correct|horse/);
});
