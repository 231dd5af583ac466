/** Sends requests to the node. A refusal is returned as an answer, not thrown. */
import type {
  About,
  HttpRefusal,
  MethodName,
  OperatorAnswer,
  OperatorRefusal,
  RequestOf,
  ResultOf,
} from '../../contract.ts';

export type MethodAnswer<Result> =
  { readonly ok: true; readonly value: Result } | { readonly ok: false; readonly refusal: OperatorRefusal };

/** The page comes from the node that it asks, so results are those of this release. */
export async function request<Name extends MethodName>(
  method: Name,
  params?: RequestOf<Name>,
): Promise<MethodAnswer<ResultOf<Name>>> {
  // Without a time-out, because a change may wait inside the node.
  const answer = await fetchJson<OperatorAnswer>('/api/request', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ method, params }),
  });
  if (!answer.ok) return answer;
  return 'error' in answer.value
    ? { ok: false, refusal: answer.value.error }
    : { ok: true, value: answer.value.result as ResultOf<Name> };
}

export function askAbout(timeoutMs = 30_000): Promise<MethodAnswer<About>> {
  return withTimeout(timeoutMs, (signal) => fetchJson<About>('/api/about', { signal }));
}

export function fetchJson<Result>(path: string, options?: RequestInit): Promise<MethodAnswer<Result>> {
  return fetchAs<Result>(JSON.parse, path, options);
}

export async function fetchAs<Value>(parse: (text: string) => Value, path: string, options?: RequestInit) {
  try {
    const response = await fetch(path, { credentials: 'same-origin', ...options });
    const text = await response.text();
    if (!response.ok) return { ok: false, refusal: refusalOf(response.status, text) } as const;
    return { ok: true, value: parse(text) } as const;
  } catch {
    return unreachable;
  }
}

const unreachable = {
  ok: false,
  refusal: {
    code: 'unreachable',
    message: 'the node does not answer: is it running, and is this machine still connected to it?',
  },
} as const;

function refusalOf(status: number, text: string): OperatorRefusal {
  try {
    const { error } = JSON.parse(text) as HttpRefusal;
    if (typeof error?.message === 'string') return error;
  } catch {
    // The answer is not from the node, but for example from a proxy. Only its HTTP status is known.
  }
  // A proxy answers 502, 503 or 504 if it cannot reach the node.
  const isGone = status >= 502 && status <= 504;
  return {
    code: status === 401 ? 'unauthorized' : isGone ? 'unreachable' : 'internal',
    message: `the node answered with HTTP ${status}`,
  };
}

/** A pause of the page costs one step, however long it was. */
const stepMs = 250;

/**
 * A time-out that counts only the time in which the page ran. A page that stood still, on a sleeping laptop
 * or in a busy browser, could not have read an answer meanwhile. A hidden tab waits longer too, because
 * browsers slow its timers. Runs `work` with a signal that aborts once the page has waited for `waitMs`.
 */
async function withTimeout<Result>(
  waitMs: number,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const controller = new AbortController();
  let leftMs = waitMs;
  const timer = setInterval(() => {
    leftMs -= stepMs;
    if (leftMs <= 0) controller.abort();
  }, stepMs);
  try {
    return await work(controller.signal);
  } finally {
    clearInterval(timer);
  }
}
