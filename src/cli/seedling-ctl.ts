#!/usr/bin/env node
/** The program `seedling-ctl`: the command line around this process's own streams. */
import { exitCodes } from './exit.ts';
import { terminalColumns } from './output.ts';
import { runCtl } from './program.ts';

/** A large grove's leader may check a published change for 20 seconds before it answers. */
const withdrawalMs = 30_000;
const giveUp = (): void => process.exit(130);
let afterGrace = giveUp;

const interrupted = new AbortController();
for (const name of ['SIGINT', 'SIGTERM'] as const) {
  process.once(name, () => {
    interrupted.abort();
    // Ends the process even if a question on the terminal is still open.
    setTimeout(() => afterGrace(), 1_000).unref();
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
  stdout,
  stderr,
  stdin,
  env,
  columns: terminalColumns(env.COLUMNS, stdout.columns ?? stderr.columns),
  signal: interrupted.signal,
  onWithdrawal: (note) => {
    afterGrace = () => {
      note(
        'The change may still be published. Wait for the answer, or press Ctrl-C again and see `history`.',
      );
      setTimeout(giveUp, withdrawalMs).unref();
    };
  },
  readerGone: readerGone.signal,
  // Not at the start: once a flag has changed, V8 compiles Node's own modules anew.
  keepHeapSmall: () => process.getBuiltinModule('v8').setFlagsFromString('--semi-space-growth-factor=1'),
});
// Standard input may still be open, and would keep the process.
stdin.destroy();
