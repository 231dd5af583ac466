/**
 * The programs that run for long, and the signals that rules for rotating logs send. `owners-files.test.ts`
 * has the helper.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startNode } from '../../src/daemon/index.ts';
import { type Child, createPlace, ctlProgram, daemonProgram, startChild } from './support.ts';

const signals = ['SIGUSR1', 'SIGUSR2'] as const;
const env = { NODE_OPTIONS: '--inspect-port=127.0.0.1:0' };
const programAt = (path: string) => join(daemonProgram, '../..', path);

function placeOfTest() {
  const place = createPlace();
  onTestFinished(() => place.clear());
  return place;
}

/** Both programs serve a page, whose answer shows that they have had the time to act on the signals. */
async function expectPageAfterSignals(child: Child): Promise<void> {
  onTestFinished(() => void child.process.kill('SIGKILL'));
  const address = () => /http:\/\/[^/\s]+/.exec([...child.stdout, ...child.stderr].join('\n'))?.[0];
  await expect.poll(address).toBeDefined();
  for (const signal of signals) child.process.kill(signal);
  expect((await fetch(`${address()}`)).status).toBe(401);
  child.process.kill('SIGTERM');
  expect(await child.exited).toMatchObject({ signal: null });
  expect(child.stderr.join('\n')).not.toContain('Debugger');
}

it('the daemon and the command line open no debugger, and go on', async () => {
  const node = await placeOfTest().start('a', { env });
  for (const signal of signals) node.process.kill(signal);
  await expectPageAfterSignals(startChild(ctlProgram, ['--data-dir', node.dataDir, 'page'], env));
  expect(await node.stop()).toEqual({ code: 0, signal: null });
  expect(node.stderr.join('\n')).not.toContain('Debugger');
});

it('`grove-sim` opens no debugger, and goes on', async () => {
  const trace = placeOfTest().directory('run.jsonl');
  writeFileSync(trace, '{"at":0,"node":"n0","event":"started"}\n');
  const words = ['--open', trace, '--inspect', '127.0.0.1:0'];
  await expectPageAfterSignals(startChild(programAt('simulation/program/grove-sim.js'), words, env));
});

it("an embedded node leaves its host's signals alone", async () => {
  await using _node = await startNode({ dataDir: placeOfTest().directory('a'), listen: ['127.0.0.1:0'] });
  expect(signals.map((signal) => process.listenerCount(signal))).toEqual([0, 0]);
});
