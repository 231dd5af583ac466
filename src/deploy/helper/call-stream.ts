/**
 * Calls and their answers as lines of JSON on one stream, which keeps their order: between the node and the
 * helper, and between a process of root and its worker for another user.
 *
 * A task may ask its caller for the objects of sources, one at a time. Their bytes follow a line that gives
 * their size.
 */
import type { Duplex } from 'node:stream';
import * as z from 'zod';
import { isHex, jsonValuesMax, parseStrictJson } from '../../node/protocol/index.ts';
import { appValuesBytesMax } from '../apps/rules/index.ts';
import { manifestBytesMax } from '../files/rules/manifest.ts';
import type { ReadObject, RunningTask } from '../ports.ts';
import { type Hear, type HelperAnswer, refuseCall } from './calls.ts';

/**
 * Bounds a single line, and the sum of a stream's open calls. A change has each value three times: as
 * present, old and new.
 */
export const callBytesMax = 4 * appValuesBytesMax;
/** After a crash every app of a node may have a call. */
const callsMax = 2_048;

const orderSchema = () =>
  z.discriminatedUnion('type', [
    z.strictObject({ type: z.literal('call'), task: z.int(), call: z.unknown() }),
    z.strictObject({ type: z.enum(['stop', 'cancel']), task: z.int() }),
    // The size 0 says that the caller lacks the object.
    z.strictObject({ type: z.literal('object'), task: z.int(), size: z.int().min(0).max(manifestBytesMax) }),
  ]);
type Order = z.infer<ReturnType<typeof orderSchema>>;

interface Reply {
  readonly task: number;
  /** Null: the task is cancelled. */
  readonly answer: HelperAnswer | null;
}

interface ObjectRequest {
  readonly task: number;
  /** The hash of the object. */
  readonly wants: string;
}

export type PerformOnStream = (call: unknown, hear: Hear, readObject?: ReadObject) => RunningTask;

interface ServedTask {
  running: RunningTask | null;
  readonly bytes: number;
  awaitsObject: Parameters<ReadObject>[1] | null;
}

/** The end of the stream cancels its tasks. A line that is no order ends the stream. */
export function serveCalls(
  stream: Duplex,
  perform: PerformOnStream,
  warn: (message: string) => void,
  parse: ParseLine = parseOwnLine,
): void {
  const schema = orderSchema();
  const tasks = new Map<number, ServedTask>();
  const reply = (line: Reply | ObjectRequest) => {
    if (stream.writableLength > callBytesMax) stream.destroy(new Error('the caller reads no answers'));
    else if (stream.writable) stream.write(`${JSON.stringify(line)}\n`);
  };

  function begin(task: number, call: unknown, bytes: number): void {
    if (tasks.has(task)) throw new Error('two calls have one number');
    const held = [...tasks.values()].reduce((sum, other) => sum + other.bytes, bytes);
    const hear: Hear = (answer) => {
      if (answer.type !== 'begins') tasks.delete(task);
      reply({ task, answer });
      return null;
    };
    const isBusy = tasks.size >= callsMax || held > callBytesMax;
    const entry: ServedTask = { running: null, bytes, awaitsObject: null };
    const readObject: ReadObject = (wants, done) => {
      entry.awaitsObject = done;
      reply({ task, wants });
    };
    tasks.set(task, entry);
    entry.running = isBusy
      ? refuseCall(hear, 'the helper has too many calls at once')
      : perform(call, hear, readObject);
  }

  /** A task may have been cancelled since it asked. */
  function deliver(task: number, bytes: Buffer): void {
    const entry = tasks.get(task);
    const done = entry?.awaitsObject;
    if (entry !== undefined) entry.awaitsObject = null;
    done?.(bytes.length === 0 ? null : bytes);
  }

  readLines(stream, (line, expect) => {
    const parsed = schema.safeParse(parse(line));
    if (!parsed.success) throw new Error('a line is no order');
    const order = parsed.data;
    if (order.type === 'call') return begin(order.task, order.call, line.length);
    if (order.type === 'object') return expect(order.size, (bytes) => deliver(order.task, bytes));
    tasks.get(order.task)?.running?.[order.type]();
    if (order.type === 'cancel' && tasks.delete(order.task)) reply({ task: order.task, answer: null });
  });
  stream.on('error', ({ message }) => warn(`a connection was closed: ${message}`));
  stream.on('close', () => {
    for (const { running } of [...tasks.values()].reverse()) running?.cancel();
  });
}

interface CallerOptions {
  readonly open: () => Duplex;
  /** The last answer of the calls that were under way when the stream closed. */
  readonly closed: (error: Error | null, hasAnswered: boolean) => HelperAnswer;
  /** End the stream whenever no call is under way, so that the other side can end too. */
  readonly endsWhenIdle: boolean;
  /** The other side had answered, and then closed the stream during calls. Called before those calls fail. */
  readonly lost?: () => void;
  /** Called when the last open call has ended. */
  readonly idle?: () => void;
}

export interface StreamCaller {
  readonly call: PerformOnStream;
  isBusy(): boolean;
  /** Ends the stream, which cancels its tasks. */
  close(): void;
}

interface Connection {
  readonly stream: Duplex;
  /**
   * Null: cancelled. It stays until the other side agrees, so that no later call overtakes it on a new
   * stream.
   */
  readonly tasks: Map<number, Hear | null>;
  readonly readers: Map<number, ReadObject>;
}

export function createCaller(options: CallerOptions): StreamCaller {
  const { open, closed, endsWhenIdle, lost, idle } = options;
  let current: Connection | null = null;
  let count = 0;

  function connect(): Connection {
    const connection: Connection = { stream: open(), tasks: new Map(), readers: new Map() };
    const { stream, tasks, readers } = connection;
    let failure: Error | null = null;
    let hasAnswered = false;
    readLines(stream, (line) => {
      hasAnswered = true;
      const reply = parseOwnLine(line) as Reply | ObjectRequest;
      if ('wants' in reply) return sendObject(connection, reply);
      const { task, answer } = reply;
      const hear = tasks.get(task);
      if (answer?.type !== 'begins') for (const table of [tasks, readers]) table.delete(task);
      if (answer !== null) hear?.(answer);
      if (tasks.size > 0 || current !== connection) return;
      idle?.();
      if (!endsWhenIdle) return;
      current = null;
      stream.end();
    });
    stream.on('error', (error) => {
      failure = error;
    });
    stream.on('close', () => {
      if (current === connection) current = null;
      if (hasAnswered && tasks.size > 0) lost?.();
      for (const [task, hear] of tasks) if (tasks.delete(task)) hear?.(closed(failure, hasAnswered));
    });
    return connection;
  }

  return {
    isBusy: () => (current?.tasks.size ?? 0) > 0,
    call(call, hear, readObject) {
      current ??= connect();
      const { stream, tasks } = current;
      count += 1;
      const task = count;
      if (readObject !== undefined) current.readers.set(task, readObject);
      const send = (order: Order) => {
        if (tasks.has(task) && stream.writable) stream.write(`${JSON.stringify(order)}\n`);
      };
      let objection: string | null = null;
      // The other side does not wait for the caller's consent to a step, so an objection stops the step.
      tasks.set(task, (answer) => {
        if (answer.type === 'begins') {
          objection ??= hear(answer);
          if (objection !== null) send({ type: 'stop', task });
          return null;
        }
        return hear(objection === null ? answer : { type: 'lost', message: objection });
      });
      send({ type: 'call', task, call });
      return {
        stop: () => send({ type: 'stop', task }),
        cancel: () => {
          if (tasks.has(task)) tasks.set(task, null);
          send({ type: 'cancel', task });
        },
      };
    },
    close() {
      current?.tasks.clear();
      current?.stream.end();
      current = null;
    },
  };
}

function sendObject({ stream, readers }: Connection, { task, wants }: ObjectRequest): void {
  const send = (bytes: Uint8Array | null) => {
    if (!stream.writable) return;
    stream.write(`${JSON.stringify({ type: 'object', task, size: bytes?.length ?? 0 } satisfies Order)}\n`);
    if (bytes !== null) stream.write(bytes);
  };
  const read = readers.get(task);
  // The hash becomes the name of a file, and a worker has fewer rights than the node.
  if (read !== undefined && isHex(wants, 32)) read(wants, send);
  else send(null);
}

/** Passes the next `size` bytes of the stream to `take` as raw data, instead of reading them as lines. */
type Expect = (size: number, take: (bytes: Buffer) => void) => void;

/** A line that is too long, or that `take` throws at, destroys the stream with that error. */
function readLines(stream: Duplex, take: (line: Buffer, expect: Expect) => void): void {
  let parts: Buffer[] = [];
  let bytes = 0;
  let raw: { readonly room: Buffer; filled: number; readonly take: (bytes: Buffer) => void } | null = null;
  const expect: Expect = (size, takeRaw) => {
    if (size === 0) takeRaw(Buffer.alloc(0));
    else raw = { room: Buffer.allocUnsafe(size), filled: 0, take: takeRaw };
  };
  stream.on('data', (chunk: Buffer) => {
    try {
      for (let from = 0; from < chunk.length && !stream.destroyed;) {
        if (raw !== null) {
          const open = raw;
          const copied = chunk.copy(open.room, open.filled, from);
          from += copied;
          open.filled += copied;
          if (open.filled < open.room.length) return;
          raw = null;
          open.take(open.room);
          continue;
        }
        const end = chunk.indexOf('\n', from);
        const part = chunk.subarray(from, end === -1 ? chunk.length : end);
        from += part.length + 1;
        parts.push(part);
        bytes += part.length;
        if (bytes > callBytesMax) throw new Error(`a line is longer than ${callBytesMax} bytes`);
        if (end === -1) return;
        const line = Buffer.concat(parts);
        parts = [];
        bytes = 0;
        take(line, expect);
      }
    } catch (error) {
      stream.destroy(error as Error);
    }
  });
}

/** Throws for a line that it refuses, with a message that quotes no value. */
type ParseLine = (line: Buffer) => unknown;

/** The helper does not trust the node, so it reads the node's lines with the strict reader. */
export function parseNodeLine(line: Buffer): unknown {
  const read = parseStrictJson(line, { jsonValuesMax, hasNamesAsKeys: true });
  if (!read.ok) throw new Error(`a line is no strict JSON: ${read.reason.message}`);
  return read.value;
}

/**
 * For lines that the helper or its worker wrote. They hold whole definitions and output of commands, which
 * have other limits.
 */
function parseOwnLine(line: Buffer): unknown {
  try {
    return JSON.parse(line.toString());
  } catch {
    // The parser's own message quotes the line, which may hold a secret.
    throw new Error('a line is no JSON');
  }
}
