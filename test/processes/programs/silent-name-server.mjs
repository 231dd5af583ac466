/**
 * Runs in a network of its own, as its silent name server. Dials eight names that hang, then one of
 * `/etc/hosts`, prints what became of the dials, and ends when nothing keeps it.
 */
import { createSocket } from 'node:dgram';
import { createEndpoint, createEphemeralIdentity } from '../../../src/node/transport/index.ts';

const endpoint = await createEndpoint({
  identity: createEphemeralIdentity(),
  listen: ['127.0.0.1:0'],
  quic: false,
});
const nameServer = createSocket('udp4').bind(53, '127.0.0.1');
const asked = new Promise((resolve) => nameServer.once('message', resolve));

/** @param {string} address */
const dial = (address) =>
  new Promise((resolve) => {
    const failed = (/** @type {{ kind: string }} */ { kind }) => resolve(kind);
    endpoint.dial(
      { alpn: 'test/1', address, fingerprint: null },
      { connected: () => resolve('connected'), failed },
    );
  });

const hanging = Array.from({ length: 8 }, (_, index) => dial(`site-${index}.example:7891`));
await asked;
const known = await dial('localhost:1');
await endpoint.close();
nameServer.close();
process.stdout.write(JSON.stringify({ known, hanging: [...new Set(await Promise.all(hanging))] }));
