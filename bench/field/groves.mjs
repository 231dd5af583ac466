/** What the parts of the field bench share: founding a grove, and counting its bytes. */
import { mean } from '../lib/statistics.mjs';
import { until } from '../lib/time.mjs';
import { FieldNode } from './field-node.mjs';

export const listening = ['seedlingd', '--listen', '[::]:7891'];
export const waitMsMax = 180_000;
export const paramCharacters = 2_000;
const dayMs = 86_400_000;

/** A leader and one public member for each list of flags. */
export async function setUpMesh(machine, flagsOfMembers) {
  const leader = new FieldNode(machine());
  await leader.start(listening);
  await leader.run('seedling-ctl', 'grove', 'init');
  const { token } = await leader.ask('grove', 'token', 'create', '--uses', `${flagsOfMembers.length}`);
  const members = flagsOfMembers.map(() => new FieldNode(machine()));
  for (const [index, node] of members.entries())
    await node.start([...listening, '--join', token, ...flagsOfMembers[index]]);
  await untilJoined(members);
  return { leader, members };
}

/** Every second member has no QUIC. */
export function mixedCarriers(count) {
  return Array.from({ length: count }, (_, index) => (index % 2 === 1 ? ['--no-quic'] : []));
}

export async function untilJoined(nodes) {
  const outside = () => nodes.filter(({ applied }) => applied.size === 0);
  await until(() => outside().length === 0, { limitMs: waitMsMax, what: 'all have joined' }).catch(
    (cause) => {
      throw new Error(`${outside().length} nodes did not join: ${outside()[0]?.complaint}`, { cause });
    },
  );
}

/** Returns a function that gives the mean megabytes a day of some of the nodes, from now until its call. */
export function countBytes(nodes) {
  const read = ({ machine: { bytes } }) => {
    const { received, sent } = bytes();
    return { total: received + sent, atMs: Date.now() };
  };
  const before = new Map(nodes.map((node) => [node, read(node)]));
  const rate = (node) => {
    const [from, to] = [before.get(node), read(node)];
    return ((to.total - from.total) * dayMs) / (to.atMs - from.atMs) / 1e6;
  };
  return (some) => mean(some.map(rate));
}
