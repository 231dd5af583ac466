/** Carries out the actions of a plan that concern enrolment tokens. */

import * as z from 'zod';
import { decodeEnrolmentToken, formatTimestamp, hashOfSecret } from '../../node/protocol/index.ts';
import { noteAdmission, tokensOf, whyTokenEnded } from '../checks/ended-tokens-stay-ended.ts';
import { worldBeganAt } from '../world/node-clock.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import { enrolmentServiceOf } from '../world/simulated-tokens.ts';
import type { World } from '../world/world.ts';
import { name, node, ofWorld, type StepFields } from './step-kind.ts';

const tokenFields = {
  token: name,
  uses: z.int().min(1).max(2_000).optional(),
  seconds: z.int().min(1).max(86_400).optional(),
};

/** What is done with an enrolment token. `token` is its name in the plan. */
export const tokenSteps = [
  /** The leader makes a token: by default for one machine and five minutes. */
  ofWorld('token', tokenFields, create),
  ofWorld('withdraw-token', { token: name }, (world, { token }) => withdraw(world, token)),
  /** The node, which is outside, asks the node that made the token, and joins if it is admitted. */
  ofWorld('enrol', { token: name, node }, (world, { token, node }) => enrol(world, token, world.nodes[node])),
];

function withdraw(world: World, name: string): void {
  const token = tokensOf(world).get(name);
  const service = token && enrolmentServiceOf(token.issuer, world.seed);
  if (!service) return;
  service.withdraw(hashOfSecret(token.secret));
  token.ended ??= { why: 'it was withdrawn', disk: token.issuer.store };
}

function enrol(world: World, name: string, machine: SimulatedNode | undefined): void {
  const token = tokensOf(world).get(name);
  const service = token && enrolmentServiceOf(token.issuer, world.seed);
  if (!service) return;
  const { issuer, secret } = token;
  // Only a node that is in no grove asks.
  if (machine === undefined || machine.process === null || machine.onDisk !== null) return;
  const { fingerprint, name: host } = machine;
  const isListed = issuer.context?.membership?.members.includes(fingerprint) === true;
  const end = whyTokenEnded(world, token);
  service.enrol(secret, { fingerprint, key: machine.signer.publicKey, host, machineId: host }, (answer) => {
    world.noted(machine, 'enrolled', answer.ok ? answer.value.label : answer.reason.message);
    if (!answer.ok) return;
    if (!isListed) noteAdmission(world, token, machine, end);
    world.later(0, () => machine.join([issuer], issuer), machine.number);
  });
}

function create(
  world: World,
  { token: name, uses = 1, seconds = 300 }: StepFields<typeof tokenFields>,
): void {
  const issuer = world.leader;
  const created = enrolmentServiceOf(issuer, world.seed)?.create({
    usesMax: uses,
    expiresSeconds: seconds,
    labelPrefix: null,
  });
  const read = created?.ok === true ? decodeEnrolmentToken(created.value.token) : null;
  if (read?.ok !== true) return;
  tokensOf(world).set(name, {
    issuer,
    secret: read.value.secret,
    usesMax: uses,
    endsAt: world.time.now + seconds * 1_000,
    starts: issuer.starts,
    admitted: new Set(),
    ended: null,
  });
}

/** What `seedling-ctl restore` does to the tokens of a disk that was just put back. */
export function endRestoredTokens(world: World, node: SimulatedNode): void {
  node.store.enrolments.withdrawRestored(formatTimestamp(worldBeganAt + node.skewMs + world.time.now));
  for (const token of tokensOf(world).values())
    if (token.issuer === node) token.ended = { why: 'its leader was restored', disk: null };
}
