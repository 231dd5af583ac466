/**
 * Chooses the host of each request, for a client that knows several nodes of one grove. It asks who leads
 * before each request about the grove, because a former leader still answers most reads, with a member's
 * view.
 */
import type { AnswerOf, MethodName } from '../../daemon/methods/index.ts';
import { pause, unlessAborted } from '../../node/operator/index.ts';
import { handOverMs } from '../../node/protocol/index.ts';
import { plainFingerprint } from '../../support/text/index.ts';
import { type ClientTarget, dialOf } from './dial-target.ts';
import { type EventSource, eventsOfLeader, eventsOfNode } from './event-source.ts';
import { type ClientHost, LeaderSearch } from './leader-search.ts';
import { SharedLine } from './shared-line.ts';

/** The nodes that may lead. Each must have authorised the key. */
export interface ClientHosts {
  readonly hosts: readonly { readonly host: string; readonly fingerprint: string }[];
  readonly key?: ClientTarget['key'];
}

export interface ClientRoute extends Pick<SharedLine, 'connect' | 'request' | 'renew' | 'close'> {
  /** Each stream of events has a source of its own. */
  eventSource(): EventSource;
}

type Asked = Parameters<SharedLine['request']>;
type Answer = Awaited<ReturnType<SharedLine['request']>>;

/** A hand-over that takes longer has failed, and the former leader may then take it back. */
const resendMsMax = handOverMs;
const resendPauseMsMax = 1_000;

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

export function routeOf(target: ClientTarget | ClientHosts): ClientRoute {
  if (!('hosts' in Object(target))) {
    const dial = dialOf(target as ClientTarget);
    return Object.assign(new SharedLine(dial), { eventSource: () => eventsOfNode(dial) });
  }
  const hosts = hostsOf(target as ClientHosts);
  const search = new LeaderSearch(hosts);
  const listed = (named: unknown) => hosts.find(({ fingerprint }) => fingerprint === named);

  async function askLeader(...asked: Asked): Promise<Answer> {
    const [method, , , signal] = asked;
    const ask = async (host: ClientHost) => {
      const answer = await host.line.request(...asked);
      search.noteAnswer(host);
      return answer;
    };
    const { host, leader } = await unlessAborted(signal, 'unreachable', () => search.find());
    // Only the leader knows the tokens: a member would answer with an empty list.
    let answer = await ask((method === '/grove/token/list' && listed(leader)) || host);
    // A refusal or a read has changed nothing, so it is safe to repeat on the leader. The leader may change
    // once more meanwhile. After that the answer stands, because two nodes may name each other as leader.
    for (let redirects = 0; redirects < 2; redirects += 1) {
      const named = listed(
        answer.ok ? leaderMissedBy(method, answer.value) : answer.reason.details?.leader_fp,
      );
      if (named === undefined) break;
      answer = await ask(named);
    }
    return answer;
  }

  return {
    eventSource: () => eventsOfLeader(hosts, search),
    connect: async () => void (await search.find()),
    renew: () => search.chosen.line.renew(),
    async close() {
      await search.ended();
      await Promise.all(hosts.map(({ line }) => line.close()));
    },
    request: (...asked) =>
      isAboutOneNode(asked[0])
        ? hosts[0].line.request(...asked)
        : outlastHandOver(() => askLeader(...asked), asked[3]),
  };
}

// i[impl client.hand-over]
/**
 * Sends a request again for as long as it is refused because the leader is changing. Such a request has
 * published nothing.
 */
async function outlastHandOver(send: () => Promise<Answer>, signal?: AbortSignal): Promise<Answer> {
  const deadline = performance.now() + resendMsMax;
  for (let pauseMs = 20; ; pauseMs = Math.min(2 * pauseMs, resendPauseMsMax)) {
    const answer = await send();
    if (answer.ok || answer.reason.details?.is_leader_changing !== true) return answer;
    await pause(pauseMs, signal);
    if (signal?.aborted || performance.now() > deadline) return answer;
  }
}

/**
 * A wait needs the leader's view of a rollout, also when the leader restarts, or has changed a moment ago.
 */
function leaderMissedBy(method: string, value: unknown): string | undefined {
  const rollout = method === '/grove/rollout' ? (value as AnswerOf<'/grove/rollout'>) : null;
  if (rollout?.is_complete !== false) return undefined;
  return rollout.members.find(({ is_leader }) => is_leader)?.fingerprint;
}

function isAboutOneNode(method: string): boolean {
  const isOfGrove = `${method}`.startsWith('/grove/') || method === '/server/ping';
  return !isOfGrove || methodsOfOneMember.includes(method);
}

function hostsOf({ hosts, ...shared }: ClientHosts): readonly [ClientHost, ...ClientHost[]] {
  const isListed = (one: ClientHosts['hosts'][number]) => one?.host && one.fingerprint;
  if (!Array.isArray(hosts) || !hosts.every(isListed) || Object.keys(shared).some((name) => name !== 'key'))
    throw new TypeError('connect takes { hosts: [{ host, fingerprint }, …], key }');
  const [first, ...others] = hosts.map((one): ClientHost => {
    const dial = dialOf({ ...shared, ...one });
    return { fingerprint: plainFingerprint(one.fingerprint), dial, line: new SharedLine(dial) };
  });
  if (first === undefined) throw new TypeError('hosts is empty');
  return [first, ...others];
}
