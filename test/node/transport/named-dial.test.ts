/** Dials of host names, with the system's own look-up where there is a name that every machine has. */
import { describe, expect, it } from 'vitest';
import type { DialFailure } from '../../../src/node/ports/transport.ts';
import { parseAddress } from '../../../src/node/protocol/index.ts';
import { systemTimers } from '../../../src/node/transport/index.ts';
import { dialNamed } from '../../../src/node/transport/named-dial.ts';
import type { Connection, Endpoint } from '../../../src/node/transport/types.ts';
import { alpn, dial, firstAddress, serve, startEndpoint } from './fixture.ts';

const portOf = (endpoint: Endpoint) => parseAddress(firstAddress(endpoint))?.port;

/**
 * Dials `name` from `from`, where the name stands for these addresses; an error is what the look-up fails
 * with.
 */
function dialWith(from: Endpoint, to: Endpoint, found: readonly string[] | NodeJS.ErrnoException) {
  const lookUp = async () => {
    if (found instanceof Error) throw found;
    return found as readonly string[];
  };
  return new Promise<Connection | DialFailure>((resolve) => {
    dialNamed(
      { alpn, address: `clinic-7.example:${portOf(to)}`, fingerprint: to.fingerprint },
      { connected: resolve, failed: resolve },
      { dial: (...given) => from.dial(...given), timers: systemTimers, lookUp },
    );
  });
}

describe('a dial of a name', () => {
  // t[verify dial.names]
  it('reaches the node at the address that the system knows for it', async () => {
    const [client, server] = [await startEndpoint(), await startEndpoint()];
    const { connections } = serve(server);
    const connection = await dial(client, server, { address: `localhost:${portOf(server)}` });
    expect(connection.address).toBe(firstAddress(server));
    expect((await connections.next()).fingerprint).toBe(client.fingerprint);
  });

  // t[verify dial.names]
  it('dials the next address when the first one does not answer', async () => {
    const [client, server, other] = [await startEndpoint(), await startEndpoint(), '127.0.0.99'];
    serve(server);
    const connection = await dialWith(client, server, [other, '127.0.0.1']);
    expect(connection).toMatchObject({ address: firstAddress(server) });
    expect(client.stats().handshakes).toBe(0);
  });

  // t[verify dial.names]
  it('fails with what is wrong with the name', async () => {
    const [client, server] = [await startEndpoint(), await startEndpoint()];
    const error = (code: string) => Object.assign(new Error('no'), { code });
    expect(await dialWith(client, server, error('ENOTFOUND'))).toMatchObject({
      kind: 'unknown_name',
      detail: expect.stringContaining('this machine knows no address of clinic-7.example'),
    });
    expect(await dialWith(client, server, error('EAI_AGAIN'))).toMatchObject({
      kind: 'unknown_name',
      detail: expect.stringContaining('no name server says where clinic-7.example is'),
    });
    expect(await dialWith(client, server, ['0.0.0.0'])).toMatchObject({
      kind: 'unknown_name',
      detail: expect.stringContaining('stands for 0.0.0.0, where nobody can be dialled'),
    });
  });

  // t[verify dial.names]
  it('fails with what its addresses failed with', async () => {
    const [client, server, another] = [await startEndpoint(), await startEndpoint(), await startEndpoint()];
    serve(another);
    const failure = await new Promise<DialFailure>((resolve, reject) => {
      client.dial(
        { alpn, address: `localhost:${portOf(another)}`, fingerprint: server.fingerprint },
        { connected: () => reject(new Error('connected')), failed: resolve },
      );
    });
    expect(failure).toMatchObject({ kind: 'wrong_fingerprint' });
    expect(failure.detail).toContain(firstAddress(another));
  });

  // t[verify dial.names]
  it('a dial that is cancelled during the look-up dials no address', async () => {
    const [client, server] = [await startEndpoint(), await startEndpoint()];
    let answer: (addresses: readonly string[]) => void = () => {};
    const lookedUp = new Promise<readonly string[]>((resolve) => {
      answer = resolve;
    });
    const dials: string[] = [];
    const cancel = dialNamed(
      { alpn, address: 'clinic-7.example:7891', fingerprint: server.fingerprint },
      { connected: () => dials.push('connected'), failed: () => dials.push('failed') },
      {
        dial: ({ address }) => {
          dials.push(address);
          return () => undefined;
        },
        timers: systemTimers,
        lookUp: () => lookedUp,
      },
    );
    cancel();
    answer(['127.0.0.1']);
    await lookedUp;
    await new Promise<void>((resolve) => setImmediate(resolve));
    expect([dials, client.stats().timers]).toEqual([[], 0]);
  });
});
