/** When received datagrams are acknowledged over QUIC. */
import { describe, expect, it } from 'vitest';
import { Acknowledgement } from '../../../src/node/transport/quic/acknowledgement.ts';
import {
  dial,
  firstAddress,
  nextStream,
  openStream,
  readPieces,
  serve,
  startEndpoint,
  text,
} from './fixture.ts';
import { startRelay } from './relay.ts';

/** An acknowledgement at this time, and its running timers with their delays. */
function acknowledgementAt(now: number, due = () => {}) {
  const timers = new Map<unknown, { fire: () => void; delayMs: number }>();
  const acknowledgement = new Acknowledgement(
    {
      monotonicMs: () => now,
      setTimeout: (fire, delayMs) => {
        const handle = {};
        timers.set(handle, { fire, delayMs });
        return handle;
      },
      clearTimeout: (handle) => void timers.delete(handle),
    },
    due,
  );
  return { acknowledgement, timers };
}

function withDatagrams(count: number, now = 1_000, due = () => {}) {
  const made = acknowledgementAt(now, due);
  made.acknowledgement.received();
  made.acknowledgement.sent();
  for (let each = 0; each < count; each += 1) made.acknowledgement.received();
  return made;
}

describe('the acknowledgement of a datagram with data', () => {
  // t[verify flow.acknowledged]
  it('waits between 10 and 20 ms, until a moment that all connections share', () => {
    for (const at of [1_000, 1_004, 1_009.9]) {
      const mayWaitWhenDue: boolean[] = [];
      const { acknowledgement, timers } = withDatagrams(
        1,
        at,
        (): void => void mayWaitWhenDue.push(acknowledgement.mayWait),
      );
      expect(acknowledgement.mayWait).toBe(true);
      acknowledgement.wait();
      acknowledgement.wait();
      expect([...timers.values()].map(({ delayMs }) => Math.floor(at + delayMs))).toEqual([1_020]);
      for (const { fire } of timers.values()) fire();
      expect(mayWaitWhenDue).toEqual([false]);
    }
  });

  // t[verify flow.acknowledged]
  it('is sent at once together with other data, and after a second datagram', () => {
    const { acknowledgement: answered, timers } = withDatagrams(1);
    answered.wait();
    answered.hasWords();
    expect([answered.mayWait, withDatagrams(2).acknowledgement.mayWait]).toEqual([false, false]);
    answered.sent();
    expect([answered.mayWait, timers.size]).toEqual([false, 0]);
  });

  // t[verify flow.acknowledged]
  it('leaves at once after the first data of a connection, because the same packet ends the TLS handshake', () => {
    const { acknowledgement: first } = acknowledgementAt(1_000);
    first.received();
    expect(first.mayWait).toBe(false);
  });

  // t[verify flow.acknowledged]
  it('is sent in one datagram with an answer that is written in a later turn of the event loop', async () => {
    const server = await startEndpoint();
    const { connections } = serve(server);
    const relay = await startRelay(firstAddress(server));
    const outbound = await dial(await startEndpoint(), server, { address: relay.address });
    const arriving = nextStream(await connections.next());
    const stream = openStream(outbound);
    const answers = readPieces(stream);
    stream.write(text('first'));
    const arrived = await arriving;
    arrived.open({
      data: (bytes) => void setImmediate(() => arrived.write(bytes)),
      end: () => {},
      aborted: () => {},
    });
    await answers.next();
    const before = toClient(relay.passed.waitingValues);
    for (let each = 0; each < 20; each += 1) {
      stream.write(text('again'));
      await answers.next();
    }
    // Without the delay each message is acknowledged and then answered: forty datagrams.
    expect(toClient(relay.passed.waitingValues) - before).toBeLessThan(30);
  });
});

function toClient(passed: readonly string[]): number {
  return passed.filter((direction) => direction === 'to-client').length;
}
