/** The commands of apps and mappings against a real operator interface. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { appDefinitionSchema } from '../../src/deploy/apps/index.ts';
import { listApps, showApp } from '../../src/deploy/operate/local/app-views.ts';
import { type OperatorNode, startNode } from '../node/operator/fixture.ts';
import { ctl } from './ctl.ts';

let node: OperatorNode;
beforeEach(async () => {
  node = await startNode();
});
afterEach(() => node.stop());

const run = (argv: readonly string[], stdin?: string) =>
  ctl(['--data-dir', node.directory, ...argv], stdin === undefined ? {} : { stdin });

/** Runs a command that must succeed; returns what it printed. */
async function text(...argv: readonly string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await run(argv);
  expect({ argv, exitCode, stderr }).toEqual({ argv, exitCode: 0, stderr: '' });
  return stdout;
}

const apps = () => listApps(node.served).map(({ app }) => app);

/** Runs a command without quoted words, and lets the commands of the apps end. */
async function done(words: string): Promise<string> {
  const printed = await text(...words.split(' '));
  node.grove.advance(500);
  return printed;
}

describe('apps create', () => {
  it('takes params, kinds, defaults, secrets and commands from its options', async () => {
    const printed = await text(
      'apps',
      'create',
      'web',
      '--param',
      'greeting=kia ora=koe',
      '--param',
      'contact:email',
      '--secret-param',
      'api-key',
      '--require',
      'contact',
      '--on-change',
      `sh -c 'echo "$PARAM_GREETING"'`,
      '--install',
      '["/bin/install","web"]',
    );
    expect(printed).toBe('created web, generation 1\nnext: seedling-ctl apps install web\n');
    const definition = appDefinitionSchema.parse({
      app: 'web',
      params: [
        { name: 'greeting', default_value: 'kia ora=koe' },
        { name: 'contact', kind: 'email', required: true },
        { name: 'api-key', secret: true },
      ],
      on_change: ['sh', '-c', 'echo "$PARAM_GREETING"'],
      install: ['/bin/install', 'web'],
    });
    expect(showApp(node.served, 'web')).toMatchObject({ value: { definition } });
  });

  const yaml = `app: web
params:
  - name: greeting
    default_value: hello
on_change: [/usr/local/bin/changed]
`;

  it('creates an app from a file, with another name if one is given', async () => {
    const file = join(node.directory, 'web.yaml');
    writeFileSync(file, yaml);
    await text('apps', 'create', '--from', file);
    await text('apps', 'create', 'web-2', '--from', file);
    const piped = await run(['apps', 'create', '--from', '-'], JSON.stringify({ app: 'mail' }));
    expect(piped.exitCode).toBe(0);
    expect(apps()).toEqual(['mail', 'web', 'web-2']);
    expect(showApp(node.served, 'web-2')).toMatchObject({
      value: {
        definition: { name: 'web-2', on_change: { command: ['/usr/local/bin/changed'] } },
      },
    });
  });

  it.each([[[]], [['--accept=false-section']]])(
    'warns once of a doubt in a file, with %j',
    async (options) => {
      const file = join(node.directory, 'web.yaml');
      writeFileSync(file, yaml.replace('changed]', 'changed, "{{greeting}}"]'));
      const { stderr } = await run(['apps', 'create', 'web-2', '--from', file, ...options]);
      expect(stderr.match(/stays as it is written/g)).toHaveLength(1);
      expect(stderr).toContain(`${file}:5: `);
    },
  );

  it('reports every mistake of a file with its line and field, and sends nothing', async () => {
    const file = join(node.directory, 'web.yaml');
    writeFileSync(file, `${yaml.replace('hello', '[7]')}on_chnage: [x]\n`);
    const { exitCode, stderr } = await run(['apps', 'create', '--from', file]);
    expect(exitCode).toBe(2);
    expect(stderr).toContain(`${file}:4: params[0].default_value must be text`);
    expect(stderr).toContain(`${file}:6: on_chnage no such field`);
    expect(apps()).toEqual([]);
  });

  it.each([
    ['no name', ['apps', 'create'], /give the app a name/],
    ['an unknown kind', ['apps', 'create', 'web', '--param', 'port:number'], /kind must be one of/],
    ['a name that is none', ['apps', 'create', 'web', '--param', '9'], /is no name/],
    [
      'a required param that is not there',
      ['apps', 'create', 'web', '--require', 'port'],
      /there is no --param port/,
    ],
    ['a shell that is not there', ['apps', 'create', 'web', '--on-change', 'a > b'], /no shell reads this/],
    ['a file and options', ['apps', 'create', '--from', 'x', '--param', 'greeting'], /not both/],
  ])('is wrong usage with %s', async (_title, argv, message) => {
    const { exitCode, stderr } = await run(argv);
    expect([exitCode, stderr]).toEqual([2, expect.stringMatching(message)]);
  });
});

describe('a command of apps', () => {
  it('says what it did', async () => {
    await done('grove init');
    await done('set hail hello');
    await done('apps create web --param greeting --install /bin/install --on-change /bin/changed');
    for (const [words, line] of [
      ['apps install web', 'installing web: seedling-ctl apps show web'],
      ['apps param set web greeting hei', 'set greeting of web, generation 2; on_change runs'],
      ['apps param unset web greeting', 'unset greeting of web, generation 3; on_change runs'],
      ['grove map web greeting hail', 'greeting of web follows hail and has its value now; on_change runs'],
      ['grove unmap web greeting', 'greeting of web no longer follows the grove, and keeps its value'],
      ['apps remove web', 'removed web'],
    ] as const)
      expect(await done(words)).toBe(`${line}\n`);
    expect(apps()).toEqual([]);
  });

  // g[verify mapping.key-awaited]
  it('says that a mapped secret gets its value with the key of the leader', async () => {
    const leader = await node.addLeader();
    await leader.change(
      { kind: 'settings', secrets: [{ name: 'smtp-password', kind: 'password' }] },
      { secretValues: ['hunter2'] },
    );
    await node.own.join(leader);
    await done('apps create web --param key:password');
    expect(await text('grove', 'map', 'web', 'key', 'smtp-password')).toBe(
      'key of web follows smtp-password and gets its value as soon as the leader has sent this node the key\n',
    );
  });

  it('names the mistakes of every file of a directory, and sends none', async () => {
    const directory = join(node.directory, 'definitions');
    mkdirSync(directory);
    writeFileSync(join(directory, 'a.yaml'), 'app: web\n');
    writeFileSync(join(directory, 'b.yaml'), Buffer.from('app: Tür\n', 'latin1'));
    writeFileSync(join(directory, 'C.YAML'), 'app: x\n');
    const { exitCode, stderr } = await run(['apps', 'apply', directory]);
    expect([exitCode, stderr]).toEqual([
      2,
      expect.stringMatching(/C\.YAML:1: app must be[\s\S]*b\.yaml is not UTF-8/),
    ]);
    expect(apps()).toEqual([]);
  });

  it('shows apps and mappings as tables, with secrets hidden', async () => {
    await done('grove init');
    await done('set hail hello');
    await done(
      'apps create web --param greeting --secret-param key --param port --require port --install /bin/install',
    );
    await done('apps param set web key hunter2');
    await done('grove map web greeting hail');
    expect(await done('apps list')).toMatch(
      /^APP +STATE +GENERATION +PARAMS +REMARK\nweb +not-installed +3 +3 \(1 following\)/,
    );
    const shown = await done('apps show web');
    expect(shown).toMatch(/greeting +text +hello +follows hail/);
    expect(shown).toMatch(/key +text +\(secret\)/);
    expect(shown).toMatch(/port +text +- +required/);
    expect(await text('grove', 'mappings')).toBe(
      'APP  PARAM     FOLLOWS  STATE    VERSION  REMARK\nweb  greeting  hail     in-sync  2\n',
    );
  });
});

describe('apps hold', () => {
  it('asks for the hold with its time, and says how it ends', async () => {
    await done('apps create web --param greeting --on-change /bin/changed');
    await done('apps param set web greeting good');
    node.own.hooks.manner = () => ({ exitCode: 3 });
    await done('apps param set web greeting bad');
    expect(await done('apps list')).toMatch(/retrying .* exited with 3/);
    node.own.hooks.manner = () => ({});
    expect(await text('apps', 'hold', 'web', '--last-good', '--for', '6h')).toBe(
      'web goes back to its last good values\nweb is held for 6h, or until `apps resume web`\n',
    );
    expect(showApp(node.served, 'web')).toHaveProperty('value.hold.until', expect.stringContaining('T18:00'));
    node.grove.advance(500);
    await done('apps resume web');
    expect(showApp(node.served, 'web')).not.toHaveProperty('value.hold');
  });

  it.each(['6', '0', '400d'])('refuses --for %s before it asks the node', async (time) => {
    const { exitCode, stderr } = await run(['apps', 'hold', 'web', '--for', time]);
    expect(exitCode).toBe(2);
    expect(stderr).toContain('give a time with its unit');
  });
});
