/** Counts the lines and bytes that each node of a simulated network sends and receives. */
import type { Json, ReportsMessage } from '../../protocol/types.ts';
import type { WholeMessage } from './shared-payloads.ts';

/** Sent by all nodes together. */
export interface TrafficTotals {
  readonly lines: number;
  readonly versions: number;
  readonly bytes: number;
  readonly versionBytes: number;
  readonly reportLines: number;
  readonly reportBytes: number;
  readonly datagrams: number;
}

export class Traffic {
  readonly linesSent: Uint32Array;
  readonly versionsSent: Uint32Array;
  readonly bytesSent: Float64Array;
  /** Of these, in lines that carry a payload. */
  readonly versionBytesSent: Float64Array;
  /** Of these, in lines that carry reports. */
  readonly reportBytesSent: Float64Array;
  /** Lines that carry reports. */
  readonly reportLinesSent: Uint32Array;
  readonly bytesReceived: Float64Array;
  readonly datagramsSent: Float64Array;

  constructor(nodes: number) {
    this.linesSent = new Uint32Array(nodes);
    this.versionsSent = new Uint32Array(nodes);
    this.bytesSent = new Float64Array(nodes);
    this.versionBytesSent = new Float64Array(nodes);
    this.reportBytesSent = new Float64Array(nodes);
    this.reportLinesSent = new Uint32Array(nodes);
    this.bytesReceived = new Float64Array(nodes);
    this.datagramsSent = new Float64Array(nodes);
  }

  /** Sets all counts to zero, so that the warm-up is not measured. */
  reset(): void {
    for (const counts of [
      this.linesSent,
      this.versionsSent,
      this.bytesSent,
      this.versionBytesSent,
      this.reportBytesSent,
      this.reportLinesSent,
      this.bytesReceived,
      this.datagramsSent,
    ])
      counts.fill(0);
  }

  totals(): TrafficTotals {
    const sum = (counts: Iterable<number>) => [...counts].reduce((total, count) => total + count, 0);
    return {
      lines: sum(this.linesSent),
      versions: sum(this.versionsSent),
      bytes: sum(this.bytesSent),
      versionBytes: sum(this.versionBytesSent),
      reportLines: sum(this.reportLinesSent),
      reportBytes: sum(this.reportBytesSent),
      datagrams: sum(this.datagramsSent),
    };
  }

  datagrams(node: number, count: number): void {
    this.datagramsSent[node] = (this.datagramsSent[node] ?? 0) + count;
  }

  received(node: number, line: Uint8Array): void {
    this.bytesReceived[node] = (this.bytesReceived[node] ?? 0) + line.length + 1;
  }

  /** Counts a line and returns a short description of it for the trace. */
  sent(node: number, line: Uint8Array, message: WholeMessage): string {
    this.linesSent[node] = (this.linesSent[node] ?? 0) + 1;
    this.bytesSent[node] = (this.bytesSent[node] ?? 0) + line.length + 1;
    if (!message.ok) return `malformed bytes=${line.length}`;
    const { value } = message;
    switch (value.type) {
      case 'hello':
        return `hello seq=${value.our_seq} hash=${value.our_payload_hash.slice(0, 8)} push=${value.push ?? '-'}`;
      case 'version':
        this.versionsSent[node] = (this.versionsSent[node] ?? 0) + 1;
        this.versionBytesSent[node] = (this.versionBytesSent[node] ?? 0) + line.length + 1;
        return `version seq=${seqText(value.payload.seq)} bytes=${line.length}`;
      case 'peers':
        return `peers ${value.entries.length}`;
      case 'reports':
        this.reportBytesSent[node] = (this.reportBytesSent[node] ?? 0) + line.length + 1;
        this.reportLinesSent[node] = (this.reportLinesSent[node] ?? 0) + 1;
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
