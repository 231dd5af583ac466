/** `/grove/run`: the leader's part in `seedling-ctl run`. It finds routes and carries turns, and can order nothing itself. */
import * as z from 'zod';
import { namingTheLeader } from '../../../operator/change.ts';
import { countSchema, findMember, nameSchema, recordAudit, result } from '../../../operator/index.ts';
import {
  detailsOf,
  fingerprintOfKey,
  isRoute,
  memoized,
  publicKeyRefusal,
  type RunMessage,
  refusalOf,
  refuse,
  runAnswerMsMax,
  runBodyCharactersMax,
  runTurns,
} from '../../../protocol/index.ts';
import { routeTo } from '../../apps/methods/diagnose.ts';
import { type DeployCall, method } from '../../method.ts';
import { verdictsOf } from '../../rollouts/actors/member-verdicts.ts';
import { awaitFirstReports } from '../../rollouts/methods/first-reports.ts';
import type { JudgedMember } from '../../rules.ts';
import { orderCharactersMax, readRunOrder } from '../rules/order.ts';

export type RunRoute = {
  readonly grove: string;
  readonly label: string;
  /** The member's public key. */
  readonly key: string;
  /** Fingerprints, from the leader to the member. */
  readonly route: readonly string[];
};
export type PassedTurn = Pick<RunMessage, 'body' | 'key' | 'signature'>;

const refused = (cause: string, message: string) => refuse('requirements_invalid', message, { cause });
const turnParams = () => ({ id: z.uuid(), wait_ms: countSchema(1, runAnswerMsMax) });
const routeSchema = () => z.array(z.string()).refine(isRoute);

/** The digests of the last orders. An order comes once for each member, and again after a loss, but gets one line in the audit log. */
const auditedOrders = memoized((_store: object): string[] => []);
const auditedOrdersMax = 64;

export const runMethods = {
  /** On the leader: finds a route to a member, and tries it. */
  '/grove/run/route': method({
    role: 'admin',
    storesNothing: true,
    params: () => z.strictObject({ ...turnParams(), on: nameSchema }),
    result: result<RunRoute>(),
    run: async (call, { on, id, wait_ms }) => {
      const { system, clock, ownFingerprint } = call.node;
      const { membership } = system;
      if (membership === null) return refusalOf('no-grove');
      if (membership.role === 'follower')
        return namingTheLeader(call, refusalOf('not-leader', membership.leaderFingerprint));
      const found = findMember(call.node, on);
      if (!found.ok) return found;
      await awaitFirstReports(call.node);
      const members = verdictsOf(system, clock)?.members ?? [];
      const member = members.find(({ fp }) => fp === found.value.fingerprint);
      if (member === undefined || member.verdict.state === 'off') return refused('off', 'it is off');
      const hops = member.fp === ownFingerprint ? [] : routeTo(member, members);
      if (hops === null) return refused('silent', 'it is off, or the leader knows no route to it');
      const old = hops.find(isTooOld);
      if (old !== undefined)
        return refused('too-old', `${old.label} has Grove ${programOf(old)}, which is too old: upgrade it`);
      const route = [ownFingerprint, ...hops.map(({ fp }) => fp)];
      const answer = await system.passRun({ id, turn: runTurns.route, route }, '', { waitMs: wait_ms });
      const way = hops.map(({ label }) => label).join(' or ');
      if (answer === null) return refused('silent', `no answer: ${way} is off, or has Grove 0.14.0 or older`);
      return { ok: true, value: { grove: membership.groveId, label: member.label, key: answer.key, route } };
    },
  }),
  /** On the leader: writes a signed order into the audit log, and sends it to the member with this key. */
  '/grove/run/order': method({
    role: 'admin',
    params: () =>
      z.strictObject({
        ...turnParams(),
        route: routeSchema(),
        key: z.string().refine((key) => publicKeyRefusal(key) === null),
        order: z.string().max(orderCharactersMax),
      }),
    result: result<PassedTurn>(),
    run: (call, { order, key, ...turn }) => {
      const { node, actor } = call;
      const read = readRunOrder(order);
      const member = fingerprintOfKey(key);
      if (read?.members[member] === undefined || turn.route.at(-1) !== member)
        return refused('order', 'this is no signed order for the member at the end of the route');
      const audited = auditedOrders(node.store);
      // g[impl run.recorded]
      if (!audited.includes(read.digest)) {
        const labels = Object.keys(read.members).map((fingerprint) => {
          const found = findMember(node, fingerprint);
          return found.ok ? found.value.label : fingerprint;
        });
        recordAudit(node, { method: 'run', summary: `${read.summary}, on ${labels.join(', ')}`, actor });
        if (audited.push(read.digest) > auditedOrdersMax) audited.shift();
      }
      return pass(call, { ...turn, turn: runTurns.order, body: order }, key);
    },
  }),
  /** On the leader: carries any other turn to the member's root helper, and returns the answer with the member's signature. */
  '/grove/run/pass': method({
    role: 'admin',
    storesNothing: true,
    params: () =>
      z.strictObject({
        ...turnParams(),
        route: routeSchema(),
        turn: countSchema(runTurns.challenge, runTurns.stop).refine((turn) => turn !== runTurns.order),
        body: z
          .string()
          .max(runBodyCharactersMax)
          .regex(/^[\w-]*$/),
      }),
    result: result<PassedTurn>(),
    run: (call, turn) => pass(call, turn),
  }),
};

type Passed = Pick<RunMessage, 'id' | 'turn' | 'route' | 'body'> & { readonly wait_ms: number };

async function pass({ node }: DeployCall, { body, wait_ms, ...turn }: Passed, sealedFor?: string) {
  if (node.system.membership?.role !== 'leader' || turn.route[0] !== node.ownFingerprint)
    return refused('route', 'this node is not the leader of this route');
  const answer = await node.system.passRun(turn, body, { waitMs: wait_ms, sealedFor });
  if (answer === null) return refused('silent', 'it does not answer');
  if (answer.step === 'refusal') return refused('refused', answer.body);
  return { ok: true, value: { body: answer.body, key: answer.key, signature: answer.signature } } as const;
}

function programOf({ evidence }: JudgedMember): string {
  return (evidence.heard && detailsOf(evidence.heard.report).program) ?? '';
}

// g[impl run.too-old]
function isTooOld(member: JudgedMember): boolean {
  return Number(/^0\.(\d+)\./.exec(programOf(member))?.[1]) < 15;
}
