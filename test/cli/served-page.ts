/** Runs `seedling-ctl page` in this process until the test ends. */

import { onTestFinished } from 'vitest';
import { runCtl } from '../../src/cli/index.ts';
import type { Environment } from '../../src/support/text/index.ts';

/** Rejects with the exit code and the message when the command ends before it has printed an address. */
export async function servePage(argv: readonly string[], env: Environment = {}) {
  const interrupt = new AbortController();
  let stderr = '';
  let print: (text: string) => void = () => {};
  const printed = new Promise<string>((resolve) => {
    print = resolve;
  });
  const exited = runCtl(['page', ...argv], {
    stdout: { write: print },
    stderr: { write: (text) => (stderr += text) },
    stdin: (async function* () {})(),
    env,
    signal: interrupt.signal,
  });
  const stop = () => {
    interrupt.abort();
    return exited;
  };
  onTestFinished(async () => void (await stop()));
  const first = await Promise.race([printed, exited]);
  if (typeof first === 'number') throw new Error(`exit code ${first}: ${stderr}`);
  const { href, origin, host, searchParams } = new URL(first);
  return { href, origin, host, token: searchParams.get('token') ?? '', exited, stop };
}
