/** The first files of a new app. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ctl } from '../cli/ctl.ts';
import { temporaryDirectory } from '../deploy/apps/fixture.ts';
import { groveOf, type OperatedNode } from './secret-nodes.ts';

// g[verify apps.defaults]
it('a new app whose first value equals its default writes its file for that value', async () => {
  const target = join(temporaryDirectory(), 'web.conf');
  const [leader] = (await groveOf()) as [OperatedNode];
  await leader.run('set', 'port', '80');
  const stdin = JSON.stringify({
    app: 'web',
    params: [{ name: 'port', default_value: '80' }],
    follow: { port: 'port' },
    render: [{ target, template: 'port {{port}}' }],
  });
  await ctl(['--data-dir', leader.dataDir, 'apps', 'apply', '-'], { stdin });
  await expect
    .poll(() => leader.json('apps', 'show', 'web'))
    .toMatchObject({ operations: [{ state: 'succeeded', changes: [{ name: 'port' }] }] });
  expect(readFileSync(target, 'utf8')).toBe('port 80');
});
