/** Ctrl-C while a change still waits in the node. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { createPlace, ctlProgram, type Place, startChild, within } from './support.ts';

let place: Place;
beforeEach(() => {
  place = createPlace();
});
afterEach(() => place.clear());

it.each([
  ['prompt', 1, 'error: the change was withdrawn before it was published'],
  ['busy', 130, 'The change may still be published: see `seedling-ctl history`.'],
])('withdraws the change from a %s leader, so that it is never published', async (pace, code, lastLine) => {
  const first = await place.start('a');
  const member = await place.start('b');
  await first.ask('grove', 'init', '--label', 'a');
  const { invite } = (await first.ask('grove', 'invite', member.fingerprint, 'b')) as { invite: string };
  await member.ask('grove', 'join', invite);
  await Promise.all([first.stop(), member.stop()]);

  // A leader that starts waits until its members said what they hold.
  const leader = await place.start('a');
  const words = ['--data-dir', leader.dataDir, 'grove', 'param', 'set', 'greeting', 'kia ora'];
  const command = startChild(ctlProgram, words);
  await expect.poll(() => command.stderr.join('\n')).toContain('Ctrl-C withdraws the request');
  if (pace === 'busy') leader.process.kill('SIGSTOP');
  command.process.kill('SIGINT');
  const ended = await within(command.exited, 'its end').finally(() => leader.process.kill('SIGCONT'));
  expect([ended.code, command.stderr.at(-1)]).toEqual([code, lastLine]);
  await leader.ask('grove', 'param', 'set', 'motto', 'aroha', '--accept=holding');
  expect(await leader.ask('grove', 'params')).toMatchObject([{ name: 'motto' }]);
});
