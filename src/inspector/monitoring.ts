/** `/metrics`, `/healthz` and `/readyz`: their answers, and a server that has these paths and no others. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { InspectorLog } from './inspected-node.ts';
import type { Metrics } from './metrics.ts';
import { answerWithText, refuseHttpRequest, setSecurityHeaders } from './responses.ts';

export const monitoringPaths: ReadonlySet<string> = new Set(['/metrics', '/healthz', '/readyz']);

/** `path` is one of `monitoringPaths`. */
export async function answerMonitoring(
  metrics: Metrics,
  path: string,
  response: ServerResponse,
): Promise<void> {
  const { method } = response.req;
  if (method !== 'GET' && method !== 'HEAD') {
    return refuseHttpRequest(response, 405, 'this path is only read');
  }
  if (path === '/metrics') {
    const { text, type } = await metrics.render();
    return answerWithText(response, 200, text, type);
  }
  const { ok, state } = path === '/healthz' ? metrics.health() : metrics.readiness();
  answerWithText(response, ok ? 200 : 503, `${state}\n`, 'text/plain; charset=utf-8');
}

/**
 * The routes of `--metrics`. They ask for no token: the answers hold counts, codes and names, and change
 * nothing.
 */
export function monitoringRoutes(metrics: Metrics, log: InspectorLog) {
  return (request: IncomingMessage, response: ServerResponse): void => {
    const [path = '/'] = (request.url ?? '/').split('?', 1);
    setSecurityHeaders(response);
    if (!monitoringPaths.has(path)) {
      refuseHttpRequest(response, 404, `this address has only ${[...monitoringPaths].join(', ')}`);
      return;
    }
    answerMonitoring(metrics, path, response).catch((error: unknown) => {
      log.error({ err: error, path }, 'a request for metrics failed');
      refuseHttpRequest(response, 500, 'the node could not do this: its log says why');
    });
  };
}
