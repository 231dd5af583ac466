/** What a command is told on a real member that has missed versions. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ctl } from '../../cli/ctl.ts';
import { groveOf, type OperatedNode, operatedNode } from '../../daemon/secret-nodes.ts';

it('a site that was off during several changes gets the values that it last ran with', async () => {
  const [leader, site] = (await groveOf('site')) as [OperatedNode, OperatedNode];
  const { dataDir, listening } = site;
  const reported = join(dataDir, 'told');
  const stdin = JSON.stringify({
    app: 'shop',
    params: [{ name: 'port' }, { name: 'db-host' }],
    follow: { port: 'port', 'db-host': 'db-host' },
    on_change: [
      'sh',
      '-c',
      `echo "$OLD_PARAM_PORT>$PARAM_PORT $OLD_PARAM_DB_HOST>$PARAM_DB_HOST" > ${reported}`,
    ],
  });
  await ctl(['--data-dir', dataDir, 'apps', 'apply', '-'], { stdin });
  await leader.run('set', 'port', '1');
  await leader.run('set', 'db-host', 'a', '--wait');
  await site.close();
  await leader.run('set', 'port', '2');
  await leader.run('set', 'db-host', 'b');
  await leader.run('set', 'port', '3');
  await operatedNode({ dataDir, listen: listening });
  await leader.run('rollout', '--wait', '--all');
  expect(readFileSync(reported, 'utf8')).toBe('1>3 a>b\n');
});
