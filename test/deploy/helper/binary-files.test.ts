/** A binary file of a system app, with a node and its helper in this process. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { operatedNode } from '../../daemon/secret-nodes.ts';
import { helperPlace, ownUser } from './helper-fixture.ts';

it('a binary file is refused as a value, and through base64 is written, put back and repaired', async () => {
  const place = helperPlace();
  const [target, source] = [join(place.work, 'logo'), join(place.work, 'source')];
  const bytes = Buffer.from([0x89, 0, 1, 0xff, 13, 10, 0xfe]);
  writeFileSync(source, bytes);
  place.install({
    app: 'logo',
    user: ownUser,
    params: [{ name: 'data', required: true }],
    render: [{ target, template: '{{data | from-base64}}\n' }],
    on_change: ['cmp', source, target],
    confirm: { command: ['true'], for: '0', within: '1h' },
  });
  const node = await operatedNode({ helper: place.start() });
  const shown = () => expect.poll(() => node.json('apps', 'show', 'logo'));
  await shown().toMatchObject({ app: 'logo' });
  const set = ['apps', 'param', 'set', 'logo', 'data'];
  expect((await node.attempt(...set, '--file', source)).stderr).toMatch(/64 KiB.*from-base64/);
  await node.run(...set, bytes.toString('base64'));
  await shown().toMatchObject({ state: 'idle', operations: [{ state: 'succeeded' }] });
  await node.run(...set, '/v8A');
  await shown().toMatchObject({ state: 'rolled-back' });
  expect(readFileSync(target)).toEqual(bytes);
  expect(await node.run('apps', 'diff', 'logo')).not.toContain('\ufffd');
  writeFileSync(target, bytes.with(0, 0x88));
  await expect.poll(() => readFileSync(target)).toEqual(bytes);
});
