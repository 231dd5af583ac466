/**
 * An operator's key that misuses the interface: invalid, unfinished and too many requests, and readers that
 * do not read.
 */

import { randomBytes } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import * as z from 'zod';
import { methods } from '../../src/daemon/methods/index.ts';
import {
  operatorAlpn,
  operatorLimits,
  packageVersion,
  readLocalOperatorKey,
} from '../../src/node/operator/index.ts';
import type { MethodEntry } from '../../src/node/operator/method.ts';
import type { Json } from '../../src/node/protocol/index.ts';
import type { Connection, Endpoint, Stream } from '../../src/node/transport/index.ts';
import { longRun } from '../long-run.ts';
import { sendRaw } from '../node/operator/fixture.ts';
import {
  expectService,
  growth,
  growthBytesMax,
  type HostileGrove,
  startGrove,
  statusOf,
} from './hostile-node.ts';
import { dialNode, hostileEndpoint } from './hostile-peer.ts';

type Params = { readonly [name: string]: Json };

/** Thousands of requests take seconds on an idle machine, and minutes on a busy one. */
const flood = { timeout: 600_000 };

let grove: HostileGrove;
let endpoint: Endpoint;
let connection: Connection;

beforeAll(async () => {
  grove = await startGrove(0);
  endpoint = await hostileEndpoint(readLocalOperatorKey(grove.leader.directory));
  connection = await connect();
});

afterAll(async () => {
  await endpoint.close();
  await grove.stop();
});

const connect = (): Promise<Connection> => dialNode(endpoint, grove.leader, operatorAlpn);

function ask(method: string, params: Params, over = connection): Promise<unknown> {
  return sendRaw(over, Buffer.from(JSON.stringify({ method, params })));
}

const refused = (code: string): object => ({ error: { code, message: expect.any(String) } });

describe('something else than a request', () => {
  const bodies: readonly (readonly [string, () => Buffer])[] = [
    ['nothing', () => Buffer.alloc(0)],
    ['half a request', () => Buffer.from('{"method":"/server/ping","par')],
    ['binary junk', () => randomBytes(100_000)],
    ['one byte more than a mebibyte', () => Buffer.alloc(operatorLimits.requestBytesMax + 1, ' ')],
    ['ten mebibytes', () => Buffer.alloc(10 * operatorLimits.requestBytesMax, '[')],
    ['deep nesting', () => Buffer.from(`{"method":"/server/ping","params":{"a":${'['.repeat(50_000)}`)],
    ['a list of requests', () => Buffer.from('[{"method":"/server/ping"}]')],
    ['two requests', () => Buffer.from('{"method":"/server/ping"}{"method":"/server/ping"}')],
    ['the key __proto__', () => Buffer.from('{"method":"/server/ping","__proto__":{"params":{}}}')],
    ['a byte order mark', () => Buffer.from('\ufeff{"method":"/server/ping"}')],
    ['bytes that are not UTF-8', () => Buffer.from([0x7b, 0x22, 0xff, 0x22, 0x7d])],
    ['a field nobody knows', () => Buffer.from('{"method":"/server/ping","sudo":true}')],
    [
      'the grove as actor',
      () => Buffer.from('{"method":"/server/ping","actor":{"kind":"grove","id":"x","display":"x"}}'),
    ],
  ];

  // i[verify request.strict] i[verify request.bounds]
  it.each(bodies)('is answered with invalid_request: %s', async (_name, make) => {
    expect(await sendRaw(connection, make())).toMatchObject(refused('invalid_request'));
  });

  // i[verify request.bounds]
  it("repeated attacks do not increase the node's memory", flood, async () => {
    const grown = await growth(grove.leader, 8, async () => {
      for (const [, make] of bodies) await sendRaw(connection, make());
    });
    expect(grown).toBeLessThan(growthBytesMax);
    await expectService(grove);
  });

  // i[verify request.unknown-method]
  it('is answered with unknown_method when it is no method', async () => {
    const names = ['/', '/grove', '/grove/status/', 'constructor', '__proto__', '\u001b[2J', 'x'.repeat(128)];
    for (const name of names) expect(await ask(name, {})).toMatchObject(refused('unknown_method'));
    expect(await ask('x'.repeat(129), {})).toMatchObject(refused('invalid_request'));
  });
});

describe('a method', () => {
  /** Each required parameter gets the first of these that its schema takes. */
  const examples: readonly Json[] = [
    'abc',
    'ab'.repeat(32),
    // A public key.
    `58${'66'.repeat(31)}`,
    '00000000-0000-4000-8000-000000000000',
    '127.0.0.1:1',
    1,
    2 ** 20,
    false,
    ['abc'],
    [],
    { sha256: 'ab'.repeat(32), size: 1 },
  ];
  const samples: readonly Json[] = [
    null,
    true,
    -1,
    1.5,
    2 ** 53,
    'no such thing!',
    '',
    [],
    ['x'],
    [{}],
    {},
    { a: 1 },
  ];
  const kindOf = (value: Json): string =>
    value === null ? 'null' : Array.isArray(value) ? 'array' : typeof value;

  /** The kinds of value that a schema may take. Null: any kind. */
  function kindsOf(schema: z.core.JSONSchema.JSONSchema): readonly string[] | null {
    const choices = schema.anyOf ?? schema.oneOf;
    if (choices === undefined)
      return schema.type === undefined
        ? null
        : [schema.type].flat().map((type) => type.replace('integer', 'number'));
    const kinds = choices.map(kindsOf);
    return kinds.includes(null) ? null : kinds.flatMap((some) => some ?? []);
  }

  /**
   * The parameters of a method in the contract, and valid values for the required ones. No test sends these
   * alone.
   */
  function paramsOf(entry: MethodEntry): { readonly fields: [string, z.ZodType][]; readonly valid: Params } {
    const schema = entry.params();
    // An app's definition is no plain object: it has a parser and tests of its own.
    if (!(schema instanceof z.ZodObject)) return { fields: [], valid: {} };
    const fields = Object.entries<z.ZodType>(schema.shape);
    const valid = fields
      .filter(([, field]) => !field.safeParse(undefined).success)
      .map(([name, field]) => [name, examples.find((example) => field.safeParse(example).success)]);
    expect(schema.safeParse(Object.fromEntries(valid)).error).toBeUndefined();
    return { fields, valid: Object.fromEntries(valid) };
  }

  // i[verify request.params]
  it('refuses every parameter of the wrong type, names it, and changes nothing', flood, async () => {
    const before = await statusOf(grove.leader);
    for (const [method, entry] of Object.entries(methods)) {
      const { fields, valid } = paramsOf(entry);
      for (const [name, field] of fields) {
        const kinds = kindsOf(z.toJSONSchema(field, { io: 'input', unrepresentable: 'any' }));
        const wrong = samples.filter((sample) => kinds !== null && !kinds.includes(kindOf(sample)));
        const answers = await Promise.all(wrong.map((sample) => ask(method, { ...valid, [name]: sample })));
        const errors = wrong.map((sample) => {
          // Strict JSON has no such number, so the node refuses the request before it knows of parameters.
          const isStrict = typeof sample !== 'number' || Number.isSafeInteger(sample);
          const message = expect.stringContaining(isStrict ? name : 'not strict JSON');
          return { error: { code: 'invalid_request', message } };
        });
        expect(answers, `${name} of ${method}`).toMatchObject(errors);
      }
    }
    expect(await statusOf(grove.leader)).toMatchObject({ current_seq: before.current_seq });
    await expectService(grove);
  });

  // i[verify request.params]
  it.each(Object.entries(methods))('refuses a parameter it does not have: %s', async (method, entry) => {
    const params = { ...paramsOf(entry).valid, surprise: true };
    expect(await ask(method, params)).toMatchObject(refused('invalid_request'));
    expect(await ask(method, ['surprise'] as unknown as Params)).toMatchObject(refused('invalid_request'));
  });
});

describe('more requests than a node works on', () => {
  it('may come as a thousand streams that are dropped at once, and cost no memory', flood, async () => {
    const drop = async (count: number): Promise<void> => {
      for (let done = 0; done < count; done += 1) {
        const stream = connection.openStream('bidirectional');
        if (stream === null) {
          // The node grants new streams when it learns that earlier ones are closed.
          await ask('/server/ping', {}, await sideConnection());
          continue;
        }
        stream.open({ data: () => {}, end: () => {}, aborted: () => {} });
        stream.write(Buffer.from('{'));
        stream.reset(0);
        if (done % 32 === 0) await expectService(grove);
      }
    };
    expect(await growth(grove.leader, 4, () => drop(250))).toBeLessThan(growthBytesMax);
    await expect.poll(() => ask('/server/ping', {})).toEqual({ result: {}, release: packageVersion() });
  });

  let side: Connection | null = null;
  async function sideConnection(): Promise<Connection> {
    side ??= await connect();
    return side;
  }

  it('of an unwanted kind are reset, and the connection goes on', async () => {
    connection.openStream('unidirectional')?.write(Buffer.from('x'));
    expect(await ask('/server/ping', {})).toEqual({ result: {}, release: packageVersion() });
  });
});

describe('a reader of events that does not read', () => {
  /** Takes its ten seconds while the other tests run. */
  let unfinished: Promise<unknown>;

  beforeAll(async () => {
    unfinished = sendRaw(await connect(), Buffer.from('{"method":"/server/ping"'), false);
    unfinished.catch(() => {});
  });

  interface EventLine {
    readonly type: string;
    readonly id?: string;
    readonly from?: string;
    readonly to?: string;
  }

  /** Subscribes to the events without reading, then reads up to the first line that contains `last`. */
  async function lazyReader(): Promise<{ read(last: string): Promise<readonly EventLine[]> }> {
    const own = await connect();
    let stream: Stream | null = null;
    let take: ((line: string) => void) | null = null;
    // The node has sent what the connection's buffers hold before anybody reads: those bytes are kept for
    // later.
    const decoder = new TextDecoder();
    let rest = '';
    const split = (): void => {
      const lines = rest.split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) take?.(line);
    };
    const opened = new Promise<void>((resolve) => {
      own.onStream((incoming) => {
        stream = incoming;
        incoming.open({
          data: (bytes) => {
            rest += decoder.decode(bytes, { stream: true });
            if (take !== null) split();
            return take !== null;
          },
          end: () => {},
          aborted: () => {},
        });
        resolve();
      });
    });
    expect(await ask('/events/subscribe', { since: '' }, own)).toEqual({
      result: { since: '' },
      release: packageVersion(),
    });
    await opened;
    return {
      read: (last) =>
        new Promise((resolve) => {
          const lines: EventLine[] = [];
          take = (line) => {
            lines.push(JSON.parse(line) as EventLine);
            if (line.includes(last)) resolve(lines);
          };
          split();
          stream?.resume();
        }),
    };
  }

  /** Causes events of about a kilobyte each, because they contain the long name of the actor. */
  async function makeEvents(count: number, name: string): Promise<void> {
    const actor = {
      kind: 'ctl',
      id: 'x'.repeat(256),
      display: name.padEnd(256, 'x'),
      session: 'x'.repeat(256),
    };
    const params = { set: [{ name: 'abc', kind: 'email', value: 'x' }] };
    const body = Buffer.from(JSON.stringify({ method: '/grove/params/apply', actor, params }));
    const own = await connect();
    let left = count;
    const worker = async (): Promise<void> => {
      while (left > 0) {
        left -= 1;
        expect(await sendRaw(own, body)).toMatchObject(refused('requirements_invalid'));
      }
    };
    await Promise.all(Array.from({ length: 32 }, worker));
    own.close(0, '');
  }

  // g[verify read.printable]
  it('finds nothing in them, nor in the log, that moves a cursor', async () => {
    const actor = { kind: 'ctl', id: 'x\u001b[2J', display: '\u009b31m\u202eroot', session: '\u0007' };
    const params = { set: [{ name: 'abc', kind: 'password', value: '\u001b[2J' }] };
    await sendRaw(connection, Buffer.from(JSON.stringify({ method: '/grove/params/apply', actor, params })));
    const line = await grove.leader.logged(({ actor: who }) => String(who).includes('root'));
    expect(line.actor).toBe('\\u{9b}31m\\u{202e}root');
  });

  // i[verify events.stream] i[verify events.gap]
  // In a short run, `operator/events.test.ts` shows this.
  longRun.it('costs a bounded amount of memory and is told which events it missed', flood, async () => {
    const reader = await lazyReader();
    const grown = await growth(grove.leader, 3, () => makeEvents(4_000, 'one of many'));
    expect(grown).toBeLessThan(growthBytesMax);
    await expectService(grove);
    const reading = reader.read('"display":"the last');
    await makeEvents(1, 'the last');
    const lines = await reading;
    const gaps = lines.filter(({ type }) => type === 'gap');
    expect(gaps).toHaveLength(1);
    const ids = lines.flatMap(({ id }) => (id === undefined ? [] : [id]));
    expect(ids).toEqual([...new Set(ids)].sort());
    const [gap] = gaps;
    const position = gap === undefined ? -1 : lines.indexOf(gap);
    expect(lines[position - 1]?.id).toBe(gap?.from);
    expect(lines[position + 1]?.id).toBe(gap?.to);
  });

  // i[verify request.bounds]
  it('an unfinished request is closed after ten seconds even if other requests continue', async () => {
    expect(await unfinished).toMatchObject(refused('invalid_request'));
    await expectService(grove);
  });
});
