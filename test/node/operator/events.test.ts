/** Subscriptions to a node's events. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type RawEventLine, readLocalOperatorKey } from '../../../src/node/operator/index.ts';
import type { Stream } from '../../../src/node/transport/types.ts';
import { type OperatorNode, rawConnection, sendRaw, startNode } from './fixture.ts';

let node: OperatorNode;
const closers: (() => Promise<void>)[] = [];

beforeEach(async () => {
  node = await startNode();
});
afterEach(async () => {
  await Promise.all(closers.splice(0).map((close) => close()));
  await node.stop();
});

describe('an event stream', () => {
  // i[verify events.subscribe]
  it('starts with the next event when no id is given, and carries data beside the fixed fields', async () => {
    node.emit('grove.member-revoked', { fp: 'old' });
    const client = await node.connect();
    const seen = collector();
    expect(await client.subscribe(null, seen.take)).toMatchObject({ ok: true });
    await expect.poll(() => node.subscribers()).toBe(1);
    const actor = { kind: 'ctl', id: 'x', display: 'Ana' };
    const first = node.emit('grove.member-revoked', { fp: 'abc', id: 'forged', timestamp: 'forged' }, actor);
    const second = node.emit('grove.peer-connected', { fp: 'def' });
    expect(await seen.until(2)).toEqual([
      { id: first, type: 'grove.member-revoked', timestamp: '2026-05-07T12:00:00Z', actor, fp: 'abc' },
      { id: second, type: 'grove.peer-connected', timestamp: '2026-05-07T12:00:00Z', fp: 'def' },
    ]);
  });

  // i[verify events.position] i[verify events.resume]
  it('returns its start id, so that a reader without any event can resume from that id', async () => {
    const since = node.emit('grove.payload-applied', { seq: 1 });
    const subscribed = await (await node.connect()).subscribe(null, () => {});
    expect(subscribed).toMatchObject({ ok: true, value: { since } });
    node.emit('grove.payload-applied', { seq: 2 });
    const seen = collector();
    await (await node.connect()).subscribe(since, seen.take);
    expect((await seen.until(1)).map(({ seq }) => seq)).toEqual([2]);
  });

  // i[verify events.subscribe]
  it('is one for each connection', async () => {
    const client = await node.connect();
    await client.subscribe(null, () => {});
    await expect.poll(() => node.subscribers()).toBe(1);
    expect(await client.request('/events/subscribe')).toMatchObject({
      ok: false,
      reason: { code: 'requirements_invalid' },
    });
    expect(await (await node.connect()).subscribe(null, () => {})).toMatchObject({ ok: true });
  });

  // i[verify events.kept] i[verify events.resume]
  it('ends after the stored events when the reader does not follow new ones', async () => {
    for (let seq = 1; seq <= 3; seq += 1) node.emit('grove.payload-applied', { seq });
    const client = await node.connect();
    const seen = collector();
    const subscribed = await client.subscribe('', seen.take, { follow: false });
    if (!subscribed.ok) throw new Error(subscribed.reason.message);
    await subscribed.value.ended;
    expect(seen.lines.map(({ seq }) => seq)).toEqual([1, 2, 3]);
    expect(node.subscribers()).toBe(0);
  });

  // i[verify events.stream] i[verify events.gap]
  it('waits for a reader that stops, loses nothing that is kept, and gives a gap for the rest', async () => {
    const { connection, close } = await rawConnection(node, readLocalOperatorKey(node.directory));
    closers.push(close);
    const stream = new Promise<Stream>((resolve) => connection.onStream(resolve));
    expect(await sendRaw(connection, new TextEncoder().encode('{"method":"/events/subscribe"}'))).toEqual({
      result: { since: '' },
      release: '0.16.0',
    });
    const padding = 'x'.repeat(60_000);
    await expect.poll(() => node.subscribers()).toBe(1);
    // Four times what stream and windows hold: most of it has to wait on the node's side.
    for (let seq = 1; seq <= 160; seq += 1) node.emit('grove.payload-applied', { seq, padding });
    // These push the waiting ones out of the store.
    const last = 12_000;
    for (let seq = 161; seq <= last; seq += 1) node.emit('grove.payload-applied', { seq });
    node.own.system.events.flush();

    const chunks: Uint8Array[] = [];
    const opened = await stream;
    const seen = (): RawEventLine[] =>
      Buffer.concat(chunks)
        .toString('utf8')
        .split('\n')
        .filter((line) => line.endsWith('}'))
        .map((line) => JSON.parse(line) as RawEventLine);
    opened.open({ data: (bytes) => void chunks.push(bytes), end: () => {}, aborted: () => {} });
    await expect.poll(() => Buffer.concat(chunks).includes(`"seq":${last}}`)).toBe(true);
    const lines = seen();
    const gap = lines.findIndex(({ type }) => type === 'gap');
    const before = lines.slice(0, gap).map(({ seq }) => seq);
    expect(gap).toBeGreaterThan(0);
    expect(before).toEqual(before.map((_, index) => index + 1));
    expect(lines[gap]).toEqual({ type: 'gap', from: lines[gap - 1]?.id, to: lines[gap + 1]?.id });
    expect(lines[gap + 1]?.id).toBe(node.own.store.eventBounds()?.oldest);
    const after = lines.slice(gap + 1).map(({ seq }) => seq);
    expect(after.toReversed()).toEqual(after.map((_, index) => last - index));
  });

  // i[verify events.stream]
  it('ends with its connection', async () => {
    const client = await node.connect();
    await client.subscribe(null, () => {});
    await expect.poll(() => node.subscribers()).toBe(1);
    client.close();
    await expect.poll(() => node.subscribers()).toBe(0);
  });
});

function collector(): {
  lines: RawEventLine[];
  take(line: RawEventLine): void;
  until(count: number): Promise<RawEventLine[]>;
} {
  const lines: RawEventLine[] = [];
  let wake = (): void => {};
  return {
    lines,
    take: (line) => {
      lines.push(line);
      wake();
    },
    until: async (count) => {
      while (lines.length < count) await new Promise<void>((resolve) => (wake = resolve));
      return lines;
    },
  };
}
