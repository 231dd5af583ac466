/** Actions of a plan that trouble the processes, the disks, the clocks and the network. */
import * as z from 'zod';
import { recoveryStateOf } from '../../node/store/index.ts';
import { oneWay, partition } from '../world/conditions.ts';
import { storeDamages } from '../world/damaged-store.ts';
import { crashPoints } from '../world/simulated-disk.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import type { World } from '../world/world.ts';
import { restoreSimulatedApps } from './app-instructions.ts';
import { type Lie, lyings } from './lies.ts';
import { actionsMax, nodeMax, nodes, ofNode, ofWorld, type StepFields, timeMax } from './step-kind.ts';
import { endRestoredTokens } from './token-instructions.ts';

const share = z.number().min(0).max(1);

const disjointParts = z
  .array(nodes)
  .max(nodeMax)
  .refine((parts) => {
    const listed = parts.flatMap((part) => [...new Set(part)]);
    return new Set(listed).size === listed.length;
  }, 'overlap: a node can be in only one part');

const crashFields = {
  point: z.enum(crashPoints).optional(),
  after: z.int().min(0).max(actionsMax).optional(),
};

const conditionFields = {
  latencyMs: z.number().positive().max(60_000).optional(),
  loss: z.number().min(0).max(0.9).optional(),
  duplication: share.optional(),
  jitter: z.number().min(0).max(100).optional(),
  bytesPerMs: z.number().positive().nullable().optional(),
};

const restoreFields = {
  recovers: z.boolean().optional(),
  /** With `runsApps`: the disk still has the node's recovery file. */
  keepsRecord: z.boolean().optional(),
  runsApps: z.boolean().optional(),
};

/** The last backup of each node's disk. */
const backups = new WeakMap<SimulatedNode, Uint8Array>();

export const faultSteps = [
  /** Kills the process now, or when it reaches `point` after passing it `after` times. */
  ofNode('crash', crashFields, crash),
  ofNode('stop', {}, (node, _fields, { refusals }) => {
    if (!node.staysUp) refusals.asked(`${node.name} is down`);
    node.stop();
  }),
  ofNode('start', {}, (node, _fields, { refusals }) => {
    if (node.staysUp) refusals.asked(`${node.name} is running`);
    node.start();
  }),
  /** These machines are off at once: processes die, and disks lose what was not flushed yet. */
  ofWorld('power-cut', { nodes }, (world, { nodes }) => {
    for (const node of nodes) world.nodes[node]?.losePower();
  }),
  /**
   * Splits the network. Nodes in different parts cannot reach each other; unlisted nodes form one more part.
   */
  ofWorld('partition', { parts: disjointParts }, ({ network }, { parts }) =>
    network.cut(partition(partOf(parts))),
  ),
  /** Drops what `from` sends to `to`; the opposite direction works. */
  ofWorld('cut-one-way', { from: nodes, to: nodes }, ({ network }, { from, to }) =>
    network.cut(oneWay(new Set(from), new Set(to))),
  ),
  ofWorld('mend', {}, ({ network }) => network.mendAll()),
  /** Breaks this share of the open links at once. Both ends notice. */
  ofWorld('break-links', { share }, ({ network, random, refusals }, { share }) => {
    const links = network.links();
    if (links.length === 0) refusals.asked('no link is open');
    for (const link of random.sample(links, Math.ceil(links.length * share))) link.breakOff('the path broke');
  }),
  ofWorld('conditions', conditionFields, ({ network }, changes) => {
    network.conditions = { ...network.conditions, ...changes };
  }),
  ofNode('clock', { skewMs: z.number().min(-timeMax).max(timeMax) }, (node, { skewMs }) =>
    node.setClock(skewMs),
  ),
  ofNode('slow-disk', { commitMs: z.number().min(0).max(3_600_000) }, (node, { commitMs }) => {
    node.commitMs = commitMs;
  }),
  ofNode('full-disk', { full: z.boolean() }, (node, { full }) => {
    node.diskIsFull = full;
  }),
  /** Copies the node's disk. `restore` writes the copy back while the node is down. */
  ofNode('backup', {}, (node) => backups.set(node, node.store.image())),
  /**
   * The machine goes off, and its database is damaged. Nothing happens to the leader, which does not heal.
   */
  ofNode('damage-store', { how: z.enum(storeDamages) }, (node, { how }) =>
    node.damageStore(how, backups.get(node)),
  ),
  /**
   * `recovers`, for the leader: members that hold its newest payload reach it before it publishes, so that it
   * must not use a number twice. `runsApps`: the apps are prepared as by `seedling-ctl restore`.
   */
  ofNode('restore', restoreFields, restore),
  ofNode('lie', { how: z.enum(Object.keys(lyings) as Lie[]) }, (node, { how }, world) =>
    node.lie(how, { spoil: (line) => [line], ...lyings[how](world, node) }),
  ),
  ofNode('strict-window', { on: z.boolean() }, (node, { on }) => {
    node.strictTimestampWindow = on;
  }),
];

/** Kills the process at once, or when it reaches the point for the `after + 1`th time. */
function crash(
  node: SimulatedNode,
  { point, after = 0 }: StepFields<typeof crashFields>,
  world: World,
): void {
  if (point === undefined) {
    if (node.process === null) world.refusals.asked(`${node.name} is down`);
    node.crash();
    return;
  }
  let passed = 0;
  node.diesAt = (reached) => {
    if (reached !== point) return false;
    passed += 1;
    return passed > after;
  };
}

function restore(node: SimulatedNode, action: StepFields<typeof restoreFields>, world: World): void {
  // A restored leader may sign numbers again that it used before, which makes a fork.
  if (node === world.leader && action.recovers !== true) world.expectsForks = true;
  const record = action.keepsRecord ? recoveryStateOf(node.store) : null;
  node.restore(backups.get(node));
  if (!backups.has(node) || node.process !== null) return;
  endRestoredTokens(world, node);
  if (action.runsApps) restoreSimulatedApps(node, world, record);
}

function partOf(parts: readonly (readonly number[])[]): (node: number) => number {
  const found = new Map(parts.flatMap((nodes, part) => nodes.map((node): [number, number] => [node, part])));
  return (node) => found.get(node) ?? parts.length;
}
