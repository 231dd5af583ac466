import { processClock } from '../../files/index.ts';
import { serveTrace } from '../../inspector/index.ts';

/** Prints the page's address and resolves when the program is interrupted. */
export async function showTrace(traceFile: string, address: string): Promise<void> {
  const fault = (fields: object, message: string): void => {
    process.stderr.write(`grove-sim: ${message} ${JSON.stringify(fields)}\n`);
  };
  const log = { warn: fault, error: fault };
  const page = await serveTrace({ traceFile, address, hosts: [], tls: null, clock: processClock, log });
  process.stderr.write(`The run is shown at ${page.signInUrl} until you interrupt this.\n`);
  await new Promise<void>((resolve) => {
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => resolve());
  });
  await page.close();
}
