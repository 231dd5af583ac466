/** Counts the lines and bytes that each node of a simulated network sends and receives. */
import type { Json, ReportsMessage } from '../../node/protocol/types.ts';
import type { WholeMessage } from './shared-payloads.ts';

/** Sent by all nodes together. */
export type TrafficTotals = Readonly<typeof nothing>;

const nothing = {
  lines: 0,
  versions: 0,
  bytes: 0,
  /** Of these, in lines that carry a payload. */
  versionBytes: 0,
  /** Of these, in lines that carry reports. */
  reportBytes: 0,
  /** Lines that carry reports. */
  reportLines: 0,
  datagrams: 0,
};

export class Traffic {
  readonly versionsSent: Uint32Array;
  readonly bytesSent: Float64Array;
  readonly bytesReceived: Float64Array;
  #totals = { ...nothing };

  constructor(nodes: number) {
    this.versionsSent = new Uint32Array(nodes);
    this.bytesSent = new Float64Array(nodes);
    this.bytesReceived = new Float64Array(nodes);
  }

  /** Sets all counts to zero, so that the warm-up is not measured. */
  reset(): void {
    for (const counts of [this.versionsSent, this.bytesSent, this.bytesReceived]) counts.fill(0);
    this.#totals = { ...nothing };
  }

  totals(): TrafficTotals {
    return { ...this.#totals };
  }

  datagrams(count: number): void {
    this.#totals.datagrams += count;
  }

  received(node: number, bytes: number): void {
    this.bytesReceived[node] = (this.bytesReceived[node] ?? 0) + bytes;
  }

  /**
   * Counts a line by its `bytes` on the link, and returns a short description for the trace, which names its
   * plain length.
   */
  sent(node: number, line: Uint8Array, bytes: number, message: WholeMessage): string {
    this.#totals.lines += 1;
    this.#totals.bytes += bytes;
    this.bytesSent[node] = (this.bytesSent[node] ?? 0) + bytes;
    if (!message.ok) return `malformed bytes=${line.length}`;
    const { value } = message;
    switch (value.type) {
      case 'hello':
        return `hello seq=${value.our_seq} hash=${value.our_payload_hash.slice(0, 8)} push=${value.push ?? '-'}`;
      case 'version':
        this.versionsSent[node] = (this.versionsSent[node] ?? 0) + 1;
        this.#totals.versions += 1;
        this.#totals.versionBytes += bytes;
        return `version seq=${seqText(value.payload.seq)} bytes=${line.length}`;
      case 'peers':
        return `peers ${value.entries.length}`;
      case 'reports':
        this.#totals.reportBytes += bytes;
        this.#totals.reportLines += 1;
        return `reports ${value.entries.length} rank=${value.rank}${numbersOf(value)}`;
      case 'abort':
        return `abort ${JSON.stringify(value.reason)}`;
      case 'replaced':
        return `replaced ${value.step} seq=${value.seq} hash=${value.hash.slice(0, 8)} left_out=${value.left_out}`;
      case 'set-aside':
        return `set-aside seq=${seqText(value.payload.seq)} bytes=${line.length}`;
      case 'unknown':
        return `unknown ${value.name}`;
    }
  }
}

/** The payload is unchecked, and the conversion of an object can throw. */
function seqText(seq: Json | undefined): string {
  return typeof seq === 'object' ? JSON.stringify(seq) : String(seq);
}

function numbersOf({ batch, confirms, asks }: ReportsMessage): string {
  const named = (name: string, number: number | undefined) =>
    number === undefined ? '' : ` ${name}=${number}`;
  return named('batch', batch) + named('confirms', confirms) + named('asks', asks);
}
