/**
 * Chooses the host of each request, for a client that knows several nodes of one grove. It asks who leads before each request about the
 * grove, because a former leader still answers most reads, with a member's view.
 */
import type { AnswerOf, MethodName } from '../../daemon/methods/index.ts';
import { OperatorError, unlessAborted } from '../../operator/index.ts';
import { plainFingerprint } from '../../text/index.ts';
import { type ClientTarget, type Dial, dialOf } from './dial-target.ts';
import { SharedLine } from './shared-line.ts';

/** The nodes that may lead. Each must have authorised the key. */
export interface ClientHosts {
  readonly hosts: readonly { readonly host: string; readonly fingerprint: string }[];
  readonly key?: ClientTarget['key'];
}

export interface Route extends Pick<SharedLine, 'connect' | 'request' | 'renew' | 'close'> {
  /** Dials the one node whose events the client reads. Ids of events mean nothing on another node. */
  readonly dialFirst: Dial;
}

interface Host {
  readonly fingerprint: string;
  readonly dial: Dial;
  readonly line: SharedLine;
}

interface Found {
  readonly host: Host;
  /** As that host knows it. Null for a node that is in no grove. */
  readonly leader: string | null;
}

/** The methods below `/grove` that concern the node that is asked, and not its grove. */
const methodsOfOneMember: readonly string[] = [
  '/grove/init',
  '/grove/join',
  '/grove/leave',
  '/grove/accept-jump',
  '/grove/take-over',
  '/grove/found-again',
  '/grove/peers',
  '/grove/peers/add',
  '/grove/map',
  '/grove/unmap',
  '/grove/mappings',
  '/grove/recovery-key/read',
  '/grove/recovery-key/forget',
] satisfies MethodName[];

export function routeOf(target: ClientTarget | ClientHosts): Route {
  if (!('hosts' in Object(target))) {
    const dialFirst = dialOf(target as ClientTarget);
    return Object.assign(new SharedLine(dialFirst), { dialFirst });
  }
  const hosts = hostsOf(target as ClientHosts);
  const [first] = hosts;
  /** The host that the last search chose. It is asked first, so that a host that is off delays only one request. */
  let chosen = first;
  let finding: Promise<Found> | null = null;
  const find = () => {
    finding ??= findLeader([...new Set([chosen, ...hosts])]).finally(() => {
      finding = null;
    });
    return finding.then((found) => {
      chosen = found.host;
      return found;
    });
  };
  return {
    dialFirst: first.dial,
    connect: async () => void (await find()),
    renew: () => chosen.line.renew(),
    async close() {
      await Promise.allSettled([finding]);
      await Promise.all(hosts.map(({ line }) => line.close()));
    },
    async request(...asked) {
      const [method, , , signal] = asked;
      if (isAboutOneNode(method)) return first.line.request(...asked);
      const listed = (named: unknown) => hosts.find(({ fingerprint }) => fingerprint === named);
      const { host, leader } = await unlessAborted(signal, 'unreachable', find);
      // Only the leader knows the tokens: a member would answer with an empty list.
      const asking = (method === '/grove/token/list' && listed(leader)) || host;
      const answer = await asking.line.request(...asked);
      // A refusal or a read has changed nothing, so it is safe to repeat on the leader. Redirect only once: two nodes may name each other as leader.
      const named = listed(
        answer.ok ? leaderMissedBy(method, answer.value) : answer.reason.details?.leader_fp,
      );
      return named?.line.request(...asked) ?? answer;
    },
  };
}

/** A wait needs the leader's view of a rollout, also when the leader restarts, or has changed a moment ago. */
function leaderMissedBy(method: string, value: unknown): string | undefined {
  const rollout = method === '/grove/rollout' ? (value as AnswerOf<'/grove/rollout'>) : null;
  if (rollout?.is_complete !== false) return undefined;
  return rollout.members.find(({ is_leader }) => is_leader)?.fingerprint;
}

function isAboutOneNode(method: string): boolean {
  const isOfGrove = `${method}`.startsWith('/grove/') || method === '/server/ping';
  return !isOfGrove || methodsOfOneMember.includes(method);
}

function hostsOf({ hosts, ...shared }: ClientHosts): readonly [Host, ...Host[]] {
  const isListed = (one: ClientHosts['hosts'][number]) => one?.host && one.fingerprint;
  if (!Array.isArray(hosts) || !hosts.every(isListed) || Object.keys(shared).some((name) => name !== 'key'))
    throw new TypeError('connect takes { hosts: [{ host, fingerprint }, …], key }');
  const [first, ...others] = hosts.map((one): Host => {
    const dial = dialOf({ ...shared, ...one });
    return { fingerprint: plainFingerprint(one.fingerprint), dial, line: new SharedLine(dial) };
  });
  if (first === undefined) throw new TypeError('hosts is empty');
  return [first, ...others];
}

/** Finds the leader if it is listed and answers. Otherwise it settles for a member. */
async function findLeader(hosts: readonly Host[]): Promise<Found> {
  let untried = hosts;
  let found: Found | undefined;
  const errors: OperatorError[] = [];
  for (let host = untried[0]; host !== undefined; host = untried[0]) {
    untried = untried.slice(1);
    try {
      const answer = await host.line.request('/grove/standby/list');
      const leader = answer.ok ? (answer.value as AnswerOf<'/grove/standby/list'>).leader.fingerprint : null;
      if (leader === host.fingerprint) return { host, leader };
      if (!found?.leader) found = { host, leader };
      if (leader !== null) untried = untried.filter(({ fingerprint }) => fingerprint === leader);
    } catch (error) {
      if (!(error instanceof OperatorError)) throw error;
      errors.push(error);
    }
  }
  if (found !== undefined) return found;
  // Prefer the error of a refused key or a changed host key, which is more useful than "unreachable". The program's own request was not sent.
  const telling = errors.find(({ failure }) => !['unreachable', 'lost', 'bad_answer'].includes(failure));
  throw telling ?? new OperatorError('unreachable', errors.map(({ message }) => message).join('; '));
}
