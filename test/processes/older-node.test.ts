/** Every way in refuses a Node that is too old, before it loads compiled code or writes a file. */
import { spawnSync } from 'node:child_process';
import { globSync, readdirSync, readFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { createPlace, deadlineMs } from './support.ts';

const built = (path: string) => new URL(`../../dist/src/${path}`, import.meta.url);
const calling = (path: string, call: string) => [
  '--eval',
  `import('${built(path)}').then((grove) => grove.${call})`,
];

it.each([
  [
    'seedlingd',
    '26.0.0',
    [built('daemon/seedlingd.js').pathname, '--data-dir', 'node', '--listen', '127.0.0.1:0'],
  ],
  ['seedling-ctl', '24.22.0', [built('cli/seedling-ctl.cjs').pathname, '--data-dir', 'node', 'history']],
  ['grove-sim', '22.20.0', [built('simulation/program/grove-sim.js').pathname, '--nodes', '3']],
  [
    'startNode',
    '20.19.0',
    calling('daemon/index.js', "startNode({ dataDir: 'node', listen: ['127.0.0.1:0'] })"),
  ],
  ['connect', '20.19.0', calling('cli/library/index.js', "connect({ dataDir: 'node' })")],
])('%s refuses Node %s', (_way, version, argv) => {
  const place = createPlace();
  onTestFinished(() => place.clear());
  const cwd = place.directory('.');
  const older = `Object.defineProperty(process.versions, 'node', { value: '${version}' }); process.dlopen = process.abort;`;
  const options = { cwd, encoding: 'utf8', timeout: deadlineMs } as const;
  const { status, stderr } = spawnSync(
    process.execPath,
    ['--import', `data:text/javascript,${older}`, ...argv],
    options,
  );
  expect(stderr).toContain(`Grove needs Node.js 26.1 or newer, and this is ${version}`);
  expect(status).toBeGreaterThan(0);
  expect(readdirSync(cwd)).toEqual([]);
});

it('no bundle has `using`, at which an older Node would stop before the refusal', () => {
  const bundles = globSync(`${built('').pathname}**/*.{js,cjs}`);
  expect(bundles.length).toBeGreaterThan(20);
  expect(bundles.filter((file) => /^\s*(await )?using \w+ =/m.test(readFileSync(file, 'utf8')))).toEqual([]);
});
