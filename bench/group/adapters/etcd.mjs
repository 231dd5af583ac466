/**
 * A member of etcd, and a program that speaks to it over loopback. The member of the publishing program
 * leads. Needs a network namespace, because the ports are fixed.
 */
import { Etcd3 } from 'etcd3';
import { afterEveryReplica, createDocument } from '../node-under-test.mjs';
import { startServer } from './server.mjs';

const key = 'document';

export function createNode({ index, directory, settings }) {
  const { address, programs, link } = settings;
  const peerUrl = (member) => `http://${address}:${23_800 + member}`;
  const clientUrl = (member) => `http://127.0.0.1:${23_790 + member}`;
  // Each client has a connection of its own, as separate processes would.
  const grpcOptions = { 'grpc.enable_http_proxy': 0, 'grpc.use_local_subchannel_pool': 1 };
  const connect = (member) => new Etcd3({ hosts: clientUrl(member), grpcOptions });
  const members = Array.from({ length: programs }, (_, member) => member);
  // As etcd's guide to tuning says: a heartbeat in each round trip, and an election after ten.
  const heartbeatMs = Math.max(100, 2 * (link?.delayMs ?? 0));
  const flags = {
    name: `node-${index}`,
    'data-dir': directory,
    'listen-peer-urls': peerUrl(index),
    'initial-advertise-peer-urls': peerUrl(index),
    'listen-client-urls': clientUrl(index),
    'advertise-client-urls': clientUrl(index),
    'initial-cluster': members.map((member) => `node-${member}=${peerUrl(member)}`).join(),
    'heartbeat-interval': heartbeatMs,
    'election-timeout': 10 * heartbeatMs,
  };
  let handler = () => {};
  let client;
  let replicas = [];
  let server;

  return {
    async start() {
      const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
      server = await startServer('etcd', args, 'ready to serve client requests');
      client = connect(index);
      return (await client.maintenance.status()).header.member_id;
    },
    async found(ids) {
      const leader = connect(ids.indexOf((await client.maintenance.status()).leader));
      await leader.maintenance.moveLeader({ targetID: ids[0] }).finally(() => leader.close());
      return ids.map((_, member) => (member === 0 ? null : {}));
    },
    async join() {
      replicas = Array.from({ length: settings.replicas ?? 1 }, () => connect(index));
      const take = afterEveryReplica(replicas.length, (...applied) => handler(...applied));
      for (const replica of replicas) {
        const watcher = await replica.watch().key(key).create();
        watcher.on('put', ({ value }) => take(value.toString()));
      }
    },
    linkCount: () => programs - 1,
    serverPid: () => server.pid,
    publish: (marker) => client.put(key).value(createDocument(marker, settings.documentBytes)).exec(),
    onApplied(next) {
      handler = next;
    },
    async stop() {
      for (const one of [client, ...replicas]) one?.close();
      await server?.stop();
    },
  };
}
