/**
 * Our node, of today or of the release, as a node under test: the daemon's own bundles and settings of V8, in
 * this process. With `settings.withApps` each member has an app that follows the document, and holds the
 * document when that app has it. With `settings.asPrograms` the node is that of an ordinary program, which
 * calls `node.request` and `node.watch`.
 */
import { execFileSync } from 'node:child_process';
import { setFlagsFromString } from 'node:v8';
import { fileOf } from '../../lib/builds.mjs';
import { nowNs } from '../../lib/time.mjs';
import { createBulk, createDocument, markerOf } from '../node-under-test.mjs';

const actor = { kind: 'bench', id: 'bench', display: 'bench' };
const param = 'document';
const bulkParamBytesMax = 50_000;

/** A process runs nodes of one build. */
let loaded;

async function load(build, { asPrograms }) {
  const daemon = fileOf(build, 'src/daemon/index.js');
  if (asPrograms) return import(daemon);
  (await import(fileOf(build, 'src/support/heap/index.js'))).keepHeapSmall();
  // Imported after the limits of the heap are set, as in the daemon: loading these modules would enlarge the
  // heap.
  return { ...(await import(daemon)), firstRunFlags: readFirstRunFlags(build) };
}

/**
 * The flags that the daemon sets once it has started. Only a `.ts` file exports them, so another process
 * reads it.
 */
function readFirstRunFlags(build) {
  const url = fileOf(build, 'src/daemon/program/first-runs.js');
  const script = `const { firstRunFlag, optimiserFlag } = await import(process.argv[1]);
    console.log(JSON.stringify([firstRunFlag, optimiserFlag]));`;
  return JSON.parse(execFileSync(process.execPath, ['--input-type=module', '--eval', script, url.href]));
}

export async function createNode({ system, index, directory, settings }) {
  loaded ??= load(system, settings);
  const { startNode, firstRunFlags } = await loaded;
  const arrival = settings.withApps ? 'ParamSet' : 'grove.payload-applied';
  let handler = () => {};
  let dropped = () => {};
  let node;
  let events;

  const execute = async (command) => {
    const outcome = await node.served.execute(command, actor);
    if (!outcome.ok) throw new Error(`${command.type}: ${outcome.reason.message}`);
    return outcome.value;
  };
  const tell = (atNs) => {
    const params = node.control.params();
    const document = params.ok ? params.value.find(({ name }) => name === param) : undefined;
    if (document !== undefined) handler(markerOf(document.value), atNs);
  };

  return {
    async start() {
      const listen = [`${settings.address ?? '127.0.0.1'}:0`];
      const { carrier } = settings;
      node = await startNode({
        dataDir: directory,
        listen,
        quic: carrier !== 'tcp',
        tcp: carrier !== 'quic',
      });
      const info = { fingerprint: node.endpoint.fingerprint, address: node.endpoint.listening[0] };
      if (settings.asPrograms) {
        if (index > 0) node.watch(param, (value) => value !== undefined && handler(markerOf(value), nowNs()));
        return info;
      }
      for (const flag of firstRunFlags) setFlagsFromString(flag);
      events = node.control.subscribe(null, (delivery) => {
        const atNs = nowNs();
        const event = delivery.kind === 'event' ? delivery.event : {};
        if (event.type === arrival) tell(atNs);
        if (event.type === 'grove.peer-disconnected') dropped(event.reason);
        return true;
      });
      tell(nowNs()); // what it held from before
      return info;
    },
    async found(infos) {
      const { grove_id: groveId, leader_fp: leaderFingerprint } = await execute({
        type: 'init',
        label: 'node-0',
      });
      for (const [other, { fingerprint }] of infos.entries()) {
        if (other === index) continue;
        await execute({
          type: 'change',
          change: { kind: 'invite', member: { fp: fingerprint, label: `node-${other}` } },
        });
      }
      const invite = {
        inviters: [infos[0]],
        leader_fp: leaderFingerprint,
        leader_key: null,
        grove_id: groveId,
      };
      return infos.map((_, other) => (other === index ? null : invite));
    },
    async join(invite) {
      await execute({ type: 'join', invite });
      if (settings.withApps) await declareApp(system, node, directory);
    },
    rejoin: async () => {}, // its data directory says what it belongs to
    linkCount() {
      const status = node.control.status();
      return status.is_member ? status.connected_peers : 0;
    },
    async publish(marker, bulkBytes = 0) {
      const value = createDocument(marker, settings.documentBytes);
      if (settings.asPrograms) {
        const answer = await node.request('/grove/params/set', { name: param, value });
        if (!answer.ok) throw new Error(answer.reason.message);
        return;
      }
      await execute({
        type: 'change',
        change: {
          kind: 'params',
          set: [{ name: param, kind: 'text', value }, ...bulkParams(bulkBytes)],
          unset: [],
        },
      });
    },
    onApplied(next) {
      handler = next;
    },
    onDropped(next) {
      dropped = next;
    },
    async stop() {
      events?.close();
      await node?.close();
    },
  };
}

/** Each size has params of its own, so that a short change leaves a long one in the payload. */
function bulkParams(bytes) {
  const count = Math.ceil(bytes / bulkParamBytesMax);
  return Array.from({ length: count }, (_, index) => ({
    name: `bulk-${bytes}-${index}`,
    kind: 'text',
    value: createBulk(Math.floor(bytes / count)),
  }));
}

/**
 * The app has no command: fifteen members that start one each would measure how they share this machine's
 * processors.
 */
async function declareApp(build, node, directory) {
  const { connectOperator, readLocalOperatorKey } = await import(fileOf(build, 'src/node/operator/index.js'));
  const client = await connectOperator({
    address: node.endpoint.listening[0],
    fingerprint: node.endpoint.fingerprint,
    identity: readLocalOperatorKey(directory),
  });
  try {
    const text = JSON.stringify({ app: 'reader', params: [{ name: param }], follow: { [param]: param } });
    const answer = await client.request('/apps/apply', { text });
    if (!answer.ok) throw new Error(`/apps/apply: ${answer.reason.message}`);
  } finally {
    await client.dispose();
  }
}
