/**
 * How much of long data QUIC is given. On loopback acknowledgements come in batches and hide this, so the
 * window is scripted.
 */
import { expect, it } from 'vitest';
import { transportLimits } from '../../../src/node/transport/index.ts';
import { QuicWire, type QuicWireOptions } from '../../../src/node/transport/quic/quic-wire.ts';
import { systemTimers } from '../../../src/node/transport/timers.ts';

// t[verify flow.full-datagrams]
it.each([
  { room: 3_000, isUnderWay: true, length: 10_000, taken: 2_300 },
  { room: 500, isUnderWay: true, length: 10_000, taken: null },
  { room: 500, isUnderWay: false, length: 10_000, taken: 500 },
  { room: 3_000, isUnderWay: true, length: 2_900, taken: 2_900 },
])(
  'of $length bytes, $taken leave with room for $room (data under way: $isUnderWay)',
  ({ room, isUnderWay, length, taken }) => {
    const native = {
      timeout: () => (isUnderWay ? 100 : transportLimits.idleTimeoutMs),
      streamCapacity: () => room,
      streamSend: (_id: number, bytes: Uint8Array) => Math.min(room, bytes.length),
    };
    const remote = { host: '127.0.0.1', port: 7891 };
    const options = { native, remote, limits: transportLimits, timers: systemTimers };
    const wire = new QuicWire(options as unknown as QuicWireOptions);
    expect(wire.send(0, new Uint8Array(length), false)).toBe(taken);
  },
);
