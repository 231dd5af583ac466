/** Connections without traffic: keep-alives and the idle time-out. */
import { expect, it } from 'vitest';
import { transportLimits } from '../../../src/node/transport/index.ts';
import { systemTimers, type TransportTimers } from '../../../src/node/transport/timers.ts';
import {
  closed,
  dial,
  echoWorks,
  firstAddress,
  nextStream,
  onBothCarriers,
  openStream,
  serve,
  startEndpoint,
  text,
} from './fixture.ts';
import { startRelayOfCarrier } from './relay.ts';

/**
 * The QUIC library reads the real clock. A connection with these limits outlives a process that stands still
 * for a second.
 */
const limits = { idleTimeoutMs: 1_500, keepAliveMs: 500 };

async function relayedPair(serverLimits = limits, clientLimits = limits) {
  const server = await startEndpoint({ limits: serverLimits });
  const client = await startEndpoint({ limits: clientLimits });
  const { connections } = serve(server);
  const relay = await startRelayOfCarrier(firstAddress(server));
  const outbound = await dial(client, server, { address: relay.address });
  return { server, client, relay, outbound, inbound: await connections.next() };
}

onBothCarriers('a quiet connection', () => {
  // t[verify idle.timeout]
  it('closes on both sides when the network drops all packets', async () => {
    const { relay, outbound, inbound, server, client } = await relayedPair();
    relay.swallow();
    const end = { by: 'transport', code: null, reason: expect.stringContaining('idle time-out') };
    expect(await Promise.all([closed(outbound), closed(inbound)])).toEqual([end, end]);
    for (const endpoint of [server, client])
      expect(endpoint.stats()).toMatchObject({ connections: 0, timers: 0 });
  });

  // t[verify idle.keep-alive]
  it('is kept by asking for signs of life, far beyond the idle time-out', async () => {
    const { relay, outbound, inbound } = await relayedPair();
    // Each sign of life is a question and an answer; twelve datagrams take longer than two idle time-outs.
    for (let count = relay.passed.waitingValues.length; count > 0; count -= 1) await relay.passed.next();
    const since = performance.now();
    for (let count = 0; count < 12; count += 1) await relay.passed.next();
    expect(performance.now() - since).toBeGreaterThan(limits.idleTimeoutMs);
    expect(await echoWorks(outbound, inbound)).toBe(true);
  });

  // t[verify idle.keep-alive]
  it('one side sends a keep-alive packet once an interval, and the other side only answers', async () => {
    const { relay } = await relayedPair();
    for (let count = relay.passed.waitingValues.length; count > 0; count -= 1) await relay.passed.next();
    // The dialler sends and the server answers, in turn. Packets of the handshake come before, and a busy
    // machine may repeat a packet. If both sides sent keep-alives, they would not alternate three times in a
    // row.
    const inTurn = ['to-server', 'to-client', 'to-server', 'to-client', 'to-server', 'to-client'];
    const directions: string[] = [];
    while (directions.length < 60 && directions.slice(-6).join() !== inTurn.join())
      directions.push(await relay.passed.next());
    expect(directions.slice(-6)).toEqual(inTurn);
  });

  it('does not wake the side that sent the last word once that arrived', async () => {
    const { timers, fired, earliest } = watchedTimers();
    const server = await startEndpoint({ timers });
    const client = await startEndpoint();
    const { connections } = serve(server);
    const outbound = await dial(client, server);
    const inbound = await connections.next();
    // The server sends its answer again when no acknowledgement comes within some 60 ms. A busy client may
    // need longer, so one prompt acknowledgement among 20 exchanges is enough.
    const wakeUps: number[] = [];
    for (let count = 0; count < 20 && !wakeUps.includes(0); count += 1) {
      expect(await echoWorks(outbound, inbound)).toBe(true);
      const before = fired();
      await expect.poll(() => earliest() - timers.monotonicMs(), { interval: 1 }).toBeGreaterThan(2_000);
      wakeUps.push(fired() - before);
    }
    expect(wakeUps).toContain(0);
  });

  // t[verify idle.timeout]
  it('is never without a time-out, whatever the peer allows', async () => {
    const { relay, inbound } = await relayedPair(limits, {
      idleTimeoutMs: 3_600_000,
      keepAliveMs: 1_800_000,
    });
    relay.swallow();
    expect(await closed(inbound)).toMatchObject({ by: 'transport', code: null });
  });
});

onBothCarriers('a connection with the usual limits', (carrier) => {
  async function pairOnMovedClock() {
    const [near, far] = [movedTimers(), movedTimers()];
    const server = await startEndpoint({ timers: far.timers });
    const client = await startEndpoint({ timers: near.timers });
    const { connections } = serve(server);
    const relay = await startRelayOfCarrier(firstAddress(server));
    const outbound = await dial(client, server, { address: relay.address });
    return { near, far, relay, outbound, inbound: await connections.next() };
  }

  // t[verify idle.keep-alive]
  it('asks after 15 s as the dialler and a quarter later as the acceptor, within a NAT mapping of 20 s', async () => {
    const { near, far } = await pairOnMovedClock();
    // Rounded down by up to a second, and a busy machine needs some time until it looks.
    await expect.poll(near.nextInMs).toSatisfy((ms: number) => ms > 12_000 && ms <= 15_000);
    await expect.poll(far.nextInMs).toSatisfy((ms: number) => ms > 15_000 && ms <= 18_750);
  });

  // t[verify idle.timeout]
  it('ends 30 s after the last packet, although it has asked for a sign of life since', async () => {
    const { far, relay, inbound } = await pairOnMovedClock();
    await expect.poll(far.nextInMs).toBeGreaterThan(15_000);
    relay.swallow();
    far.skip(19_000);
    await expect.poll(far.nextInMs).toBeLessThan(12_000);
    far.skip(transportLimits.idleTimeoutMs - 19_000 + 500);
    expect(await closed(inbound)).toMatchObject({ reason: expect.stringContaining('idle time-out') });
  });

  // t[verify idle.slow-reader]
  if (carrier === 'tcp')
    it('gives a sign of life unasked when it has only received for 15 s', async () => {
      const { far, relay, outbound, inbound } = await pairOnMovedClock();
      const stream = openStream(outbound);
      stream.write(text('the beginning'));
      await nextStream(inbound);
      for (let count = relay.passed.waitingValues.length; count > 0; count -= 1) await relay.passed.next();
      far.skip(transportLimits.keepAliveMs);
      stream.write(text('the rest'));
      await expect.poll(() => relay.passed.waitingValues).toEqual(['to-server', 'to-client']);
    });
});

/** The system's timers on a clock that can skip time. */
function movedTimers() {
  const armed = new Map<unknown, { readonly dueMs: number; readonly fire: () => void }>();
  let skippedMs = 0;
  const timers: TransportTimers = {
    monotonicMs: () => systemTimers.monotonicMs() + skippedMs,
    setTimeout: (callback, delayMs) => {
      const fire = () => {
        timers.clearTimeout(handle);
        callback();
      };
      const handle = systemTimers.setTimeout(fire, delayMs);
      armed.set(handle, { dueMs: timers.monotonicMs() + delayMs, fire });
      return handle;
    },
    clearTimeout: (handle) => {
      armed.delete(handle);
      systemTimers.clearTimeout(handle);
    },
  };
  const skip = (ms: number) => {
    skippedMs += ms;
    for (const { dueMs, fire } of [...armed.values()]) if (dueMs <= timers.monotonicMs()) fire();
  };
  const nextInMs = () => Math.min(...[...armed.values()].map(({ dueMs }) => dueMs)) - timers.monotonicMs();
  return { timers, skip, nextInMs };
}

/** The system's timers: how many fired, and when the next one is due. */
function watchedTimers() {
  const dues = new Map<unknown, number>();
  let fired = 0;
  const timers: TransportTimers = {
    ...systemTimers,
    setTimeout: (callback, delayMs) => {
      const handle = systemTimers.setTimeout(() => {
        dues.delete(handle);
        fired += 1;
        callback();
      }, delayMs);
      dues.set(handle, systemTimers.monotonicMs() + delayMs);
      return handle;
    },
    clearTimeout: (handle) => {
      dues.delete(handle);
      systemTimers.clearTimeout(handle);
    },
  };
  return { timers, fired: () => fired, earliest: () => Math.min(...dues.values()) };
}
