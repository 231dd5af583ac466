/** Chooses the host of each request, for a client that knows several nodes of one grove. */
import type { AnswerOf, MethodName } from '../../daemon/methods/index.ts';
import { type ClosableOperatorClient, OperatorError } from '../../operator/index.ts';
import { plainFingerprint } from '../../text/index.ts';
import { type ClientTarget, type Dial, dialOf } from './dial-target.ts';
import { SharedLine } from './shared-line.ts';

/** The nodes that may lead. Each must have authorised the key. */
export interface ClientHosts {
  readonly hosts: readonly { readonly host: string; readonly fingerprint: string }[];
  readonly key?: ClientTarget['key'];
}

export interface Route extends Pick<SharedLine, 'connect' | 'request' | 'renew' | 'close' | 'fingerprint'> {
  /** Dials the one node whose events the client reads. Ids of events mean nothing on another node. */
  readonly dialFirst: Dial;
}

interface Host {
  readonly fingerprint: string;
  readonly dial: Dial;
  readonly line: SharedLine;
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
  const ofGrove = new SharedLine(leaderDial(hosts));
  return {
    dialFirst: first.dial,
    get fingerprint() {
      return ofGrove.fingerprint;
    },
    connect: () => ofGrove.connect(),
    renew: () => ofGrove.renew(),
    async close() {
      await Promise.all([ofGrove, ...hosts.map(({ line }) => line)].map((line) => line.close()));
    },
    async request(...asked) {
      if (isAboutOneNode(asked[0])) return first.line.request(...asked);
      const answer = await ofGrove.request(...asked);
      const named = answer.ok ? undefined : answer.reason.details?.leader_fp;
      const leader = hosts.find(({ fingerprint }) => fingerprint === named);
      if (leader === undefined) return answer;
      // A refusal has changed nothing, so the leader may be asked. Only once, because two nodes may name each other.
      ofGrove.renew();
      return leader.line.request(...asked);
    },
  };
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

/** Reaches the leader if it is listed and answers, because a member's view may be behind. Otherwise it settles for a member. */
function leaderDial(hosts: readonly Host[]): Dial {
  /** The host that was chosen last comes first, so that one that is off delays only one dial. */
  let order = hosts;
  return async () => {
    let untried = order;
    const reached: ClosableOperatorClient[] = [];
    const errors: OperatorError[] = [];
    for (let host = untried[0]; host !== undefined; host = untried[0]) {
      untried = untried.slice(1);
      try {
        const client = await host.dial();
        reached.push(client);
        const leader = await leaderOf(client);
        if (leader === client.fingerprint) reached.unshift(...reached.splice(-1));
        if (leader !== null) untried = untried.filter(({ fingerprint }) => fingerprint === leader);
      } catch (error) {
        if (!(error instanceof OperatorError)) throw error;
        errors.push(error);
      }
    }
    const [chosen, ...others] = reached;
    await Promise.all(others.map(({ dispose }) => dispose()));
    if (chosen === undefined) throw errorOfAll(errors);
    const isChosen = ({ fingerprint }: Host) => fingerprint === chosen.fingerprint;
    order = [...order.filter(isChosen), ...order.filter((host) => !isChosen(host))];
    return chosen;
  };
}

/** Null for a node that is in no grove. */
async function leaderOf(client: ClosableOperatorClient): Promise<string | null> {
  const answer = await client.request('/grove/standby/list');
  return answer.ok ? (answer.value as AnswerOf<'/grove/standby/list'>).leader.fingerprint : null;
}

/** A host that refuses the key or has another one says more than those that are off. */
function errorOfAll(errors: readonly OperatorError[]): OperatorError {
  const telling = errors.find(({ failure }) => failure !== 'unreachable');
  return telling ?? new OperatorError('unreachable', errors.map(({ message }) => message).join('; '));
}
