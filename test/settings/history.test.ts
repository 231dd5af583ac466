/** Finding an earlier commit in the history of a real leader, and going back to it. */
import { expect, it } from 'vitest';
import { ctl } from '../cli/ctl.ts';
import { groveOf, type OperatedNode, payloadOf } from '../daemon/secret-nodes.ts';

// i[verify settings.revert-trial]
it('a revert to the beginning of a promoted trial names the promotion before anything else', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  const { seq } = await leader.json('set', 'day', 'Monday');
  await leader.run('set', 'day', 'Tuesday', '--try-on', '1', '--bake', '0', '--promote', '--wait');
  const promotion = payloadOf(leader).seq;
  await leader.run('set', 'day', 'Wednesday');
  const printed: string[] = [];
  const print = (text: string) => void printed.push(text);
  await ctl(['--data-dir', leader.dataDir, 'revert', String(seq + 1)], { onStdout: print, onStderr: print });
  expect(printed[0]).toContain(`\`seedling-ctl revert ${promotion}\``);
  expect(await leader.json('revert', String(promotion))).not.toHaveProperty('promoted_seq');
  expect(await leader.json('get', 'day')).toMatchObject({ value: 'Tuesday' });
});

// i[verify ctl.history-sizes]
it('the history shows a long value by its size, and its lines for one param', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  await leader.run('set', 'banner', 'kia ora\n'.repeat(30));
  const shown = async (...words: string[]) =>
    (await ctl(['--data-dir', leader.dataDir, 'history', ...words], { terminal: true })).stdout;
  expect(await shown()).toContain('+ banner = (30 lines, 240 bytes)\n');
  expect(await shown('banner')).toContain('kia ora');
  expect(await leader.run('history')).not.toContain('kia ora');
});
