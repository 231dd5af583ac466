#!/usr/bin/env node
/** The program `seedling-ctl`: the command line around this process's own streams. */
import { exitCodes } from './exit.ts';
import { copyingQuestions } from './hidden-questions.ts';
import { terminalColumns } from './output.ts';
import { runCtl } from './program.ts';

let noteUnanswered = (): void => {};

const interrupted = new AbortController();
for (const name of ['SIGINT', 'SIGTERM'] as const) {
  process.once(name, () => {
    interrupted.abort();
    // Ends the process even if a question on the terminal is still open.
    setTimeout(() => {
      noteUnanswered();
      process.exit(130);
    }, 1_000).unref();
  });
}
// When the reader closes the pipe early (`| head`), the command goes on, so that its exit code still says how a change ended.
// Any other write error of stdout is a failure.
const readerGone = new AbortController();
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code === 'EPIPE') return readerGone.abort();
  process.stderr.write(`error: the answer cannot be written: ${error.message}\n`);
  process.exit(exitCodes.unreachable);
});
// Nobody reads why it failed: the exit code still says that it did.
process.stderr.on('error', () => {});

const { stdout, stderr, stdin, env } = process;
process.exitCode = await runCtl(process.argv.slice(2), {
  ...(stdin.isTTY ? copyingQuestions({ stdout, stderr }) : { stdout, stderr }),
  stdin,
  env,
  columns: terminalColumns(env.COLUMNS, stdout.columns ?? stderr.columns),
  signal: interrupted.signal,
  onWithdrawal: (note) => {
    noteUnanswered = () => note('The change may still be published: see `seedling-ctl history`.');
  },
  readerGone: readerGone.signal,
  // Not at the start: once a flag has changed, V8 compiles Node's own modules anew.
  keepHeapSmall: () => process.getBuiltinModule('v8').setFlagsFromString('--semi-space-growth-factor=1'),
});
// Standard input may still be open, and would keep the process.
stdin.destroy();
