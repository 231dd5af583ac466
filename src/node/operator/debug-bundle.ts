/**
 * Builds the archive for a bug report from a node's answers. It describes the node's state, and contains no
 * values of params. `seedling-ctl debug bundle` and the page write the same archive.
 */

import { gzipSync } from 'node:zlib';
import type { Json } from '../protocol/types.ts';
import type { DebugReport, HistoryEntry, ParamStatus, Plain } from './results.ts';

/**
 * The results of the methods that are called to collect a bundle. A result is null if the node refused the
 * method, for example because it is in no grove.
 */
export interface BundleAnswers {
  readonly debug: { readonly [field: string]: Json };
  readonly ping: Json;
  readonly status: Json;
  readonly peers: Json;
  readonly members: Json;
  readonly params: Json;
  readonly history: Json;
  /** Clock readings of the process that collects the bundle. */
  readonly clock: { readonly [field: string]: Json };
  /** The node's newest events, oldest first. */
  readonly events: readonly Json[];
}

/** How many of the newest events a bundle contains. */
export const bundleEventsMax = 500;

interface ArchiveFile {
  readonly name: string;
  readonly content: string;
}

export async function packBundle(
  answers: BundleAnswers,
): Promise<{ readonly bytes: Uint8Array; readonly files: number }> {
  const { debug, ping, status, peers, members, params, history, clock, events } = answers;
  const { actors = null, records = [], now: _now, ...rest } = debug as Partial<DebugReport>;
  const files = [
    { name: 'README.txt', content: about },
    json('state.json', { ping, ...rest }),
    json('status.json', status),
    json('peers.json', peers),
    json('members.json', members),
    json('params.json', params === null ? null : listOf<Param>(params).map(withoutValue)),
    json('history.json', history === null ? null : listOf<Version>(history).map(withoutValues)),
    json('clock.json', { ...clock, ...(history === null ? {} : leaderClock(listOf<Version>(history))) }),
    json('actors.json', actors),
    lines('transitions.ndjson', listOf(records)),
    lines('events.ndjson', events),
  ];
  return { bytes: await archive(files), files: files.length };
}

export function bundleName(at: Date): string {
  return `seedling-debug-${at.toISOString().slice(0, 19).replaceAll(':', '')}.tar.gz`;
}

async function archive(files: readonly ArchiveFile[]): Promise<Uint8Array> {
  const { pack } = await import('tar-stream');
  const packed = pack();
  for (const { name, content } of files) packed.entry({ name, mode: 0o600 }, content);
  packed.finalize();
  const chunks: Uint8Array[] = [];
  for await (const chunk of packed) chunks.push(chunk as Uint8Array);
  return gzipSync(Buffer.concat(chunks));
}

type Fields = { readonly [field: string]: Json };
type Param = Plain<ParamStatus>;
type Version = Plain<HistoryEntry>;

function listOf<Row>(value: Json): readonly Row[] {
  return Array.isArray(value) ? (value as readonly Row[]) : [];
}

function withoutValue({ value, ...param }: Param): Json {
  return { ...param, value_bytes: Buffer.byteLength(value) };
}

/**
 * Removes the params' values from a history entry. Of the version's author (`actor`), only the display name
 * is kept, because the author's other fields identify a key or a session.
 */
function withoutValues({ seq, created_at, received_at, actor = null, changes }: Version): Json {
  const by = actor === null ? null : { display: actor.display };
  const named = changes.map((change) => {
    if (!('name' in change)) return change;
    const {
      old_value: _old,
      new_value: _new,
      old_release: _from,
      new_release: _to,
      ...rest
    }: Fields = change;
    return rest;
  });
  return { seq, created_at, received_at, actor: by, changes: named };
}

/**
 * Estimates the offset between this node's clock and the leader's: a payload's arrival time minus its date.
 * The smallest difference is the best estimate, because every difference also contains the payload's travel
 * time.
 */
function leaderClock(history: readonly Version[]): Fields {
  const seconds = history.map(
    ({ created_at, received_at }) => (Date.parse(received_at) - Date.parse(created_at)) / 1_000,
  );
  return { received_after_dated_s: seconds, least_s: seconds.length === 0 ? null : Math.min(...seconds) };
}

const about = `A bundle of seedling-ctl debug bundle.

state.json          versions, configuration, counters, what the transport and the process use
status.json         the node and its grove, with problems
peers.json          links to members: direction, number, addresses, last error
members.json        who is in the grove
params.json         names and sizes of the params, no values
history.json        what was changed when, no values
clock.json          differences of clocks
actors.json         every actor: state, context as far as it may be shown, armed delays
transitions.ndjson  what the actors did last
events.ndjson       the node's newest events
`;

function json(name: string, value: unknown): ArchiveFile {
  return { name, content: `${JSON.stringify(value, null, 2)}\n` };
}

function lines(name: string, values: readonly unknown[]): ArchiveFile {
  return { name, content: values.map((value) => `${JSON.stringify(value)}\n`).join('') };
}
