/**
 * A program that follows through the socket of a real `seedlingd`, with `settings.replicas` connections. The
 * publishing program embeds the leader, as in `grove`. In the system `socket` each program has a daemon of
 * its own, and in `shared-socket` all programs use the daemon of the first.
 */
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { connect } from '../../../dist/src/cli/library/index.js';
import { follow } from '../../../dist/src/library/follow/index.js';
import { helperThreadFlag } from '../../../dist/src/support/heap/index.js';
import { fileOf } from '../../lib/builds.mjs';
import { afterEveryReplica } from '../node-under-test.mjs';
import { createNode as createEmbedded } from './grove.mjs';
import { startServer } from './server.mjs';

const daemon = fileURLToPath(fileOf('grove', 'src/daemon/seedlingd.js'));
const anyText = { '~standard': { validate: (value) => ({ value }) } };

export function createNode(options) {
  return options.index === 0 ? createLeader(options) : createFollower(options);
}

async function createLeader(options) {
  const { encodeInvite } = await import('../../../src/node/protocol/joining/invite.ts');
  const leader = await createEmbedded({ ...options, system: 'grove' });
  let members = [];
  return {
    ...leader,
    async found(infos) {
      members = infos.filter((info) => info !== null);
      const invite = encodeInvite((await leader.found(members)).at(-1));
      return infos.map((_, index) => (index === 0 ? null : invite));
    },
    // Programs without a daemon count as linked.
    linkCount: () => leader.linkCount() + options.settings.programs - members.length,
  };
}

function createFollower({ system, index, directory, settings }) {
  const { address, programs, replicas = 1 } = settings;
  const owner = system === 'socket' ? index : 1;
  const socket = join(dirname(directory), `${owner}.socket`);
  let handler = () => {};
  let server;
  let configs = [];

  return {
    async start() {
      if (owner !== index) return null;
      const flags = ['--data-dir', directory, '--listen', `${address}:0`, '--follow-socket', socket];
      server = await startServer(process.execPath, [helperThreadFlag, daemon, ...flags], '"ready"');
      const [, fingerprint, listening] = /"fingerprint":"(\w+)","listen":\["(.*?)"/.exec(server.log());
      return { fingerprint, address: listening };
    },
    async join(invite) {
      if (owner === index) {
        await using client = await connect({ dataDir: directory });
        const answer = await client.request('/grove/join', { invite });
        if (!answer.ok) throw new Error(answer.reason.message);
      }
      const take = afterEveryReplica(replicas, (...applied) => handler(...applied));
      const apply = ({ document }) => document !== undefined && take(document);
      const open = () => follow({ socket }).config({ document: anyText }, apply, { name: 'bench' });
      configs = await Promise.all(Array.from({ length: replicas }, open));
    },
    linkCount: () => programs - 1,
    serverPid: () => server.pid,
    onApplied(next) {
      handler = next;
    },
    async stop() {
      await Promise.all(configs.map((config) => config.stop()));
      await server?.stop();
    },
  };
}
