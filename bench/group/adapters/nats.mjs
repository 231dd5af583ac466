/**
 * A program that uses a key-value bucket of NATS. The one server stores in files, and runs beside the
 * publishing program. Needs a network namespace, because the port is fixed.
 */
import { Kvm } from '@nats-io/kv';
import { connect } from '@nats-io/transport-node';
import { nowNs } from '../../lib/time.mjs';
import { createDocument, markerOf } from '../node-under-test.mjs';
import { startServer } from './server.mjs';

const key = 'document';
const port = 24_222;

export function createNode({ index, directory, settings }) {
  let handler = () => {};
  let connection;
  let bucket;
  let server;

  async function open(host) {
    connection = await connect({ servers: `${host}:${port}` });
    bucket = await new Kvm(connection).create('settings');
  }

  async function follow(entries) {
    for await (const entry of entries) handler(markerOf(entry.string()), nowNs());
  }

  return {
    async start() {
      const args = ['--jetstream', '--store_dir', directory, '--port', `${port}`];
      if (index === 0) server = await startServer('nats-server', args, 'Server is ready');
      return {};
    },
    async found(infos) {
      await open('127.0.0.1');
      return infos.map((_, other) => (other === 0 ? null : {}));
    },
    async join() {
      await open(settings.address);
      void follow(await bucket.watch({ key }));
    },
    linkCount: () => settings.programs - 1,
    publish: (marker) => bucket.put(key, createDocument(marker, settings.documentBytes)),
    onApplied(next) {
      handler = next;
    },
    async stop() {
      await connection?.close();
      await server?.stop();
    },
  };
}
