/** `page`: serves the page of any node that the user's key may operate, on this machine. */
import { setTimeout as delay } from 'node:timers/promises';
import { InvalidArgumentError } from 'commander';
import { packageVersion } from '../../node/operator/index.ts';
import { processClock } from '../../support/files/index.ts';
import { type CommandContext, endingWithReader } from '../context.ts';
import { usageError } from '../exit.ts';
import type { CtlCommand, Run } from '../help.ts';
import { safe } from '../output.ts';
import { PageConnection } from '../page-connection.ts';
import { requestBundle } from './debug.ts';

export function addPageCommand(program: CtlCommand, run: Run): void {
  program
    .command('page')
    .description("serve the node's page on this machine, with the rights of your key, until Ctrl-C")
    .option('--port <port>', 'listen on this port of 127.0.0.1 (default: any free one)', portNumber)
    .examples('', 'seedling-ctl --host 192.0.2.7:7891 page')
    .action(run((context: CommandContext, options: PageOptions) => page(endingWithReader(context), options)));
}

interface PageOptions {
  readonly port?: number;
}

/** An open page asks within this time why its feed has ended, and so learns that its key was revoked. */
const lastWordsMs = 3_000;

async function page(context: CommandContext, { port = 0 }: PageOptions): Promise<void> {
  const { io, output } = context;
  const { promise: ended, resolve: end } = Promise.withResolvers<Error | null>();
  if (io.signal?.aborted === true) return;
  io.signal?.addEventListener('abort', () => end(null), { once: true });
  using opened = new DisposableStack();
  const connection = opened.adopt(new PageConnection(context, end), (one) => one.close());
  await connection.client();
  const { hostname, version } = await context.request('/server/status');
  const { role, actor, user } = await context.request('/server/caller');
  const { signInUrl: url, close } = await serve(context, connection, port);
  output.result({ url, role });
  output.line(url);
  output.note(
    `This is the page of ${safe(hostname)}, for ${safe(user ?? actor.display)} (role ${safe(role)}).`,
  );
  output.note('Keep the address private: it acts with your key. Ctrl-C ends the page.');
  if (version !== packageVersion())
    output.note(`The node runs Grove ${safe(version)}, and the page is that of ${packageVersion()}.`);
  const failure = await ended;
  if (failure !== null) await delay(lastWordsMs);
  await close();
  if (failure !== null) throw failure;
}

async function serve(context: CommandContext, connection: PageConnection, port: number) {
  const { InspectorError, serveRemotePage } = await import('../../inspector/index.ts');
  const note = (fields: object, message: string): void =>
    context.output.note('err' in fields ? `${message}: ${safe(String(fields.err))}` : message);
  try {
    return await serveRemotePage({
      port,
      clock: processClock,
      log: { warn: note, error: note },
      node: {
        request: async (method, params) => (await connection.client()).request(method, params),
        openFeed: async () => (await connection.client()).openFeed(),
        endedBy: () => connection.endedBy,
        bundle: async () => {
          await connection.client();
          return (await requestBundle(context)).bytes;
        },
      },
    });
  } catch (cause) {
    throw cause instanceof InspectorError ? usageError(cause.message, { cause }) : cause;
  }
}

function portNumber(text: string): number {
  if (/^\d{1,5}$/.test(text) && Number(text) <= 65_535) return Number(text);
  throw new InvalidArgumentError('It must be a number from 0 to 65535.');
}
