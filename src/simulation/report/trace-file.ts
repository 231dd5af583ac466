/** Writes traces as JSON lines, with a description of the run in the first line, and prints them as text. */
import { writeFileSync } from 'node:fs';
import type { Played } from '../plan/index.ts';
import type { TraceRecord } from '../world/trace.ts';

const traceFormat = 'grove-trace/1';

type TraceHead = ReturnType<typeof traceHeadOf>;

/** Number of records joined into one write. The text of a whole long trace exceeds V8's string limit. */
const chunk = 10_000;

export function writeTrace(path: string, head: TraceHead, records: readonly TraceRecord[]): void {
  writeFileSync(path, '');
  for (const part of traceParts(head, records)) writeFileSync(path, part, { flag: 'a' });
}

export function* traceParts(head: TraceHead, records: readonly TraceRecord[]): Generator<string> {
  yield `${JSON.stringify(head)}\n`;
  for (let from = 0; from < records.length; from += chunk)
    yield records
      .slice(from, from + chunk)
      .map((record) => `${JSON.stringify(record)}\n`)
      .join('');
}

export function traceHeadOf({ world, hash }: Played, scenario: string | null) {
  const { nodes, seed, trace } = world;
  return {
    format: traceFormat,
    nodes: nodes.length,
    seed,
    scenario,
    trace_hash: hash,
    records: trace.records.length,
    /** Number of older records that the trace dropped. */
    dropped: trace.dropped,
  };
}

/** One record as a line: `12.345s n7 peer.o3(n1) greeting → linked (hello)`. */
export function traceLine({ at, node, event, detail, peer, actor, before, after }: TraceRecord): string {
  const time = `${(at / 1_000).toFixed(3)}s`.padStart(10);
  if (event === 'state') return `${time} ${node} ${actor} ${before || '·'} → ${after} (${detail})`;
  const way = peer === undefined ? '' : event === 'sent' ? ` → ${peer}` : ` ← ${peer}`;
  return `${time} ${node}${way} ${event === 'sent' ? '' : `${event} `}${detail}`.trimEnd();
}
