/** Actions of a plan that change the grove: its values, its members and its leader. */
import * as z from 'zod';
import {
  type Change,
  nameRule,
  nextRecovery,
  type SuccessionChange,
  signRecovery,
} from '../../node/protocol/index.ts';
import { expectReports } from '../checks/reports-come-in-time.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import type { World } from '../world/world.ts';
import { name, node, nodes, ofNode, ofWorld, type StepFields, word } from './step-kind.ts';

/** The grove itself refuses a name that breaks its other rules. */
const publishedName = z.string().max(63, `is no name of a param: ${nameRule}`);

const publishFields = {
  value: word.optional(),
  name: publishedName.optional(),
  /** Several params in one version, in place of `name` and `value`. */
  values: z.record(publishedName, word).optional(),
  /** Publishes the values as this member's own values. */
  on: node.optional(),
  /** Another node than the newest leader, which may believe that it leads. */
  node: node.optional(),
  /** After this time the leader must know from reports that every member it can reach has the payload. */
  heardWithinMs: z.number().positive().optional(),
};

/** The leader sets a param. */
const publishing = ofWorld('publish', publishFields, publish);

export const groveSteps = [
  {
    ...publishing,
    schema: publishing.schema.refine(
      ({ name, value, values }) =>
        values === undefined
          ? value !== undefined
          : name === undefined && value === undefined && Object.keys(values).length > 0,
      'needs either a `value` with an optional `name`, or `values` with at least one param',
    ),
  },
  ofWorld('unset', { name, on: node.optional() }, (world, { name, on }) =>
    world.leader.change(
      on === undefined
        ? { kind: 'params', set: [], unset: [name] }
        : { kind: 'settings', unset: [{ name, on: fingerprintOf(world, on) }] },
    ),
  ),
  ofNode('invite', {}, ({ fingerprint: fp, name: label }, _fields, { leader }) =>
    leader.change({ kind: 'invite', member: { fp, label } }),
  ),
  /** `by`: another node than the newest leader, which may believe that it leads. */
  ofNode('revoke', { by: node.optional() }, ({ fingerprint: fp }, { by }, world) =>
    world.nodes[by ?? world.leader.number]?.change({ kind: 'revoke', fp }),
  ),
  ofNode('join', { through: nodes }, (node, { through }, world) => {
    const inviters = through.flatMap((number) => world.nodes[number] ?? []);
    node.join(inviters, world.leader);
  }),
  ofNode('leave', {}, (node) => node.leave()),
  /** The leader names the node as a standby, or takes that back. */
  ofNode('standby', { off: z.boolean().optional(), by: node.optional() }, (node, { off, by }, world) =>
    world.nodes[by ?? world.leader.number]?.change({ kind: 'standby', add: !off, fp: node.fingerprint }),
  ),
  /** The leader gives the grove to the node. */
  ofNode('hand-over', {}, ({ fingerprint: fp }, _fields, { leader }) =>
    leader.change({ kind: 'hand-over', fp }),
  ),
  /** The node takes the grove over, with its grant or with the recovery key. */
  ofNode('take-over', { recovery: z.boolean().optional() }, (node, { recovery }, world) =>
    node.change(takeOver(world, node, recovery === true), () => {}, true),
  ),
  /** The leader names the recovery key. */
  ofWorld('recovery-key', {}, ({ leader, recovery }) =>
    leader.change({ kind: 'recovery-key', key: recovery.publicKey }),
  ),
];

function publish(world: World, action: StepFields<typeof publishFields>): void {
  const { name = 'greeting', value = '', values = { [name]: value }, on, node } = action;
  const set = Object.entries(values).map(([name, value]) => ({ name, kind: 'text', value }) as const);
  const change: Change =
    on === undefined
      ? { kind: 'params', set, unset: [] }
      : { kind: 'settings', set: set.map((param) => ({ ...param, on: fingerprintOf(world, on) })) };
  if (node === undefined) world.publishChange(change);
  else world.nodes[node]?.change(change);
  if (action.heardWithinMs !== undefined) expectReports(world, action.heardWithinMs);
}

/** The grove refuses a value for a node that the world does not have. */
function fingerprintOf(world: World, number: number): string {
  return world.nodes[number]?.fingerprint ?? '0'.repeat(64);
}

function takeOver(world: World, node: SimulatedNode, isRecovery: boolean): SuccessionChange {
  const { version, process } = node;
  const current = version === null ? null : process?.system.cache.get(version);
  if (!isRecovery || current === null || current === undefined) return { kind: 'take-over' };
  const number = nextRecovery(current.payload);
  const wanted = { groveId: world.groveId, recovery: number, leaderFingerprint: node.fingerprint };
  return { kind: 'take-over', recovery: { number, grant: signRecovery(wanted, world.recovery) } };
}
