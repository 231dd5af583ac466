/**
 * `debug bundle`: writes one archive for a bug report, with the state of the node and no values of params.
 */

import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { bundleEventsMax, bundleName, packBundle, type RawEventLine } from '../../node/operator/index.ts';
import type { Json } from '../../node/protocol/types.ts';
import { expandHome } from '../../support/files/index.ts';
import { type CommandContext, ifAnswered } from '../context.ts';
import { CtlError, exitCodes } from '../exit.ts';
import type { CtlCommand, Run } from '../help.ts';
import { count, safe } from '../output.ts';
import { wholeNumber } from './grove.ts';

const secondsDefault = 2;

export function addDebugCommands(program: CtlCommand, run: Run): void {
  const debug = program.command('debug').description('collect data for a bug report');
  debug
    .command('bundle')
    .description('write one archive for a bug report: state, events, transitions; no values of params')
    .argument('[file]', 'the file to write (default: seedling-debug-….tar.gz in this directory)')
    .option('--seconds <n>', 'how many seconds to record, at most 30', wholeNumber, secondsDefault)
    .examples('', 'report.tar.gz --seconds 10')
    .action(run(bundle));
}

async function bundle(
  context: CommandContext,
  file: string | undefined,
  { seconds }: { readonly seconds: number },
): Promise<void> {
  const { output } = context;
  const { bytes, files, now } = await requestBundle(context, seconds);
  const path = resolve(expandHome(file ?? bundleName(new Date(now)), context.io.env));
  writeNew(path, bytes);
  output.result({ file: path, bytes: bytes.length });
  output.line(`${safe(path, 512)}: ${bytes.length} bytes, ${count(files, 'file')}`);
  output.note(
    'It names members, addresses and events, and contains no values of params: look at it before you share it.',
  );
}

/** Asks the node for the content of the archive, and packs it. `now` is the node's time. */
export async function requestBundle(context: CommandContext, seconds = secondsDefault) {
  const askedAt = Date.now();
  const ping = await context.request('/server/ping');
  const answeredAt = Date.now();
  const debug = await context.request('/server/debug', { seconds });
  const { now } = debug;
  const clock = {
    round_trip_ms: answeredAt - askedAt,
    // The node collected data for that long before it read its clock.
    node_minus_this_machine_ms: now - Date.now(),
  };
  const { bytes, files } = await packBundle({
    debug,
    ping,
    status: await context.request('/server/status'),
    // A node without a grove refuses these requests, and the bundle then contains null.
    peers: await ifAnswered(context.request('/grove/peers')),
    members: await ifAnswered(context.request('/grove/members')),
    params: await ifAnswered(context.request('/grove/params')),
    history: await ifAnswered(context.request('/grove/history')),
    clock,
    events: (await recentEvents(context)) as unknown as readonly Json[],
  });
  return { bytes, files, now };
}

/** Only its owner may read it. An existing file is never replaced. Throws `CtlError`. */
function writeNew(path: string, bytes: Uint8Array): void {
  try {
    writeFileSync(path, bytes, { flag: 'wx', mode: 0o600 });
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    const why = code === 'EEXIST' ? 'there is a file of that name already: name another one' : message;
    throw new CtlError(exitCodes.usage, 'not_written', `${path} cannot be written: ${why}`, { cause });
  }
}

async function recentEvents(context: CommandContext): Promise<readonly RawEventLine[]> {
  const events: RawEventLine[] = [];
  const client = await context.client();
  const subscribed = await client.subscribe(
    '',
    (event) => {
      events.push(event);
      if (events.length > bundleEventsMax) events.shift();
    },
    { follow: false },
  );
  if (!subscribed.ok) return [];
  await Promise.race([subscribed.value.ended, client.closed]);
  return events;
}
