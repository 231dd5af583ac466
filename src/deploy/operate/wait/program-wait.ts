/**
 * `wait` of a client and of a node: `awaitChange` with a program's arguments, and its verdict as a `Result`.
 */
import type { RequestOf, RequestWith } from '../../../daemon/methods/index.ts';
import { OperatorError } from '../../../node/operator/operator-error.ts';
import type { Result } from '../../../node/protocol/index.ts';
import type { RolloutAnswer, TrialAnswer, WaitFailure } from '../contract/wait-types.ts';
import { askedValues } from '../fleet/asked-values.ts';
import type { AskedLeader } from './ask-leader.ts';
import {
  type AwaitedAnswer,
  awaitAnswer,
  targetOf,
  type WaitOptions,
  type WaitTarget,
} from './await-change.ts';
import { waitWarnings } from './wait-failures.ts';

/** What `--wait --json` adds to an answer. */
export interface Waited {
  readonly rollout?: RolloutAnswer;
  readonly trial_status?: TrialAnswer;
  readonly warnings?: readonly string[];
}

type Version = { readonly seq: number };

/**
 * Takes an answer of `request`, whose refusal it passes on, or else the number of a version or a trial. `ok`
 * is exit code 0.
 */
export type ProgramWait = (
  awaited: Result<Version, WaitFailure> | Version | { readonly trial: number },
  options?: {
    /** As `--timeout`. */
    readonly timeoutMs?: number | undefined;
    /** As `--all`. */
    readonly all?: boolean | undefined;
    /** Ends the wait as Ctrl-C does. */
    readonly signal?: AbortSignal | undefined;
  },
) => Promise<Result<Waited, WaitFailure & Waited>>;

type Send = (method: string, params?: object, ...rest: unknown[]) => Promise<Result<unknown, WaitFailure>>;

/** What an answer does not repeat of its request. */
interface Asked extends Pick<WaitOptions, 'values' | 'promote' | 'prune'> {
  readonly isDryRun?: boolean;
  readonly isAbort?: boolean;
}

interface ProgramLine {
  /** Of a client: gives up its connection, so that the next request makes a new one. */
  readonly reconnect?: () => void;
  /** Of a client: the codes that say that a request got no answer. */
  readonly noAnswerCodes?: readonly string[];
  readonly closed: AbortSignal;
}

class WaitRefused extends Error {}

const errorOf = (failure: WaitFailure) => Object.assign(new WaitRefused(), failure);

/** `request` and `wait` come as a pair, because a wait must know the request that an answer belongs to. */
export function withWait<Request extends RequestWith<WaitFailure>>(given: Request, line: ProgramLine) {
  const send = given as Send;
  const requests = new WeakMap<object, Asked>();
  const request: Send = async (method, params, ...rest) => {
    const answer = await send(method, params, ...rest);
    if (answer.ok && Object.hasOwn(Object(answer.value), 'seq'))
      requests.set(answer.value as object, askedBy(method, params ?? {}, answer.value as AwaitedAnswer));
    return answer;
  };
  const ask = async (method: string, params?: object) => {
    const answer = await send(method, params);
    if (answer.ok) return answer.value;
    const { code, message } = answer.reason;
    if (!line.noAnswerCodes?.includes(code)) throw errorOf(answer.reason);
    throw new OperatorError(code as OperatorError['failure'], message);
  };
  const wait: ProgramWait = async (awaited, { timeoutMs, all, signal = line.closed } = {}) => {
    const { ok, value: answer = awaited } = Object(awaited);
    if (ok === false) return awaited as Result<never, WaitFailure>;
    const asked = requests.get(answer);
    if (asked?.isDryRun || !Number.isSafeInteger(answer?.seq ?? answer?.trial))
      throw new TypeError('wait takes the answer to a change that is no dry run, { seq } or { trial }');
    if (timeoutMs !== undefined && !(typeof timeoutMs === 'number' && timeoutMs >= 0))
      throw new TypeError('timeoutMs is a number from 0');
    const leader = {
      request: ask as AskedLeader['request'],
      reconnect: async () => line.reconnect?.(),
      errorOf,
      signal: AbortSignal.any([signal, line.closed]),
    };
    const options = { ...asked, timeout: timeoutMs && timeoutMs / 1_000, ...(all === true && { all }) };
    return verdictOn(leader, answer, targetIn(answer, asked, options), options).catch((error: unknown) => {
      if (error instanceof OperatorError)
        return { ok: false, reason: { code: error.failure, message: error.message } };
      if (!(error instanceof WaitRefused)) throw error;
      const { code, message, details } = error as WaitRefused & WaitFailure;
      return { ok: false, reason: { code, message, ...(details && { details }) } };
    });
  };
  return { request: request as Request, wait };
}

function askedBy(method: string, params: object, answer: AwaitedAnswer): Asked {
  const { promote, prune, dry_run } = params as Partial<RequestOf<'/grove/params/apply'>>;
  return {
    values: askedValues(method, params, answer),
    prune,
    isDryRun: dry_run === true,
    isAbort: method === '/grove/trial/abort',
    ...(promote === true && { promote }),
  };
}

function targetIn(answer: AwaitedAnswer, asked: Asked | undefined, options: WaitOptions): WaitTarget {
  const { seq, changes, trial } = answer;
  if (seq === undefined) return { trial };
  if (asked === undefined && changes === undefined && trial === undefined && seq > 0)
    return { numbered: seq };
  // The copy of an answer without changes does not tell which values were meant, so all of them count.
  if (asked === undefined && changes?.length === 0 && trial === undefined)
    return { version: { seq, change: null } };
  return targetOf(answer, options, asked?.isAbort ? undefined : trial);
}

async function verdictOn(
  leader: AskedLeader,
  answer: AwaitedAnswer,
  target: WaitTarget,
  options: WaitOptions,
): ReturnType<ProgramWait> {
  const { version, tried, promotion, failure } = await awaitAnswer(leader, answer, target, options);
  const rollout = (promotion ?? version)?.rollout;
  const warnings = [...waitWarnings(version, 'this version'), ...waitWarnings(promotion, 'the promotion')];
  const waited = {
    ...(rollout && { rollout }),
    ...(tried && { trial_status: tried.trial }),
    ...(warnings.length > 0 && { warnings }),
  };
  if (failure === null) return { ok: true, value: waited };
  // A command prints the causes above its error, and a program has only the message.
  const causes = (rollout?.brief?.failures ?? []).map(({ text, cause }) => `${text}: ${cause}`);
  return { ok: false, reason: { ...failure, message: [failure.message, ...causes].join('\n'), ...waited } };
}
