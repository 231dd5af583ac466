/**
 * Starts the inspector for a node or a simulation: the socket, the token and the flight recorder.
 */

import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { inspectorUrlFileName, packageVersion } from '../node/operator/index.ts';
import type { Clock } from '../node/ports/index.ts';
import { hashOf, ownHostname, replaceFileDurably } from '../support/files/index.ts';
import { collectBundle } from './collect-bundle.ts';
import { type Door, type DoorOptions, openDoor, openMetricsDoor } from './door.ts';
import { FeedBroadcaster } from './feed/feed-broadcaster.ts';
import type { InspectedNode, InspectorLog } from './inspected-node.ts';
import { createMetrics } from './metrics.ts';
import type { PublishTimes } from './publish-times.ts';
import type { MetricsParts } from './registry.ts';
import { loadToken } from './token.ts';

export interface InspectorOptions extends DoorOptions {
  readonly readOnly: boolean;
  readonly dataDirectory: string;
  readonly node: InspectedNode;
  readonly clock: Clock;
  /** How long publishes took; whoever measures them notes them here. */
  readonly publishTimes: PublishTimes;
}

export interface Inspector {
  /** URL of the page without the token. */
  readonly url: string;
  /** The same with the token. */
  readonly signInUrl: string;
  readonly broadcaster: FeedBroadcaster;
  /** Ends every feed and connection. Idempotent. */
  close(): Promise<void>;
}

/** Throws `InspectorError` with a message that says what the operator can do. */
export async function serveInspector(options: InspectorOptions): Promise<Inspector> {
  const { node, clock, dataDirectory } = options;
  const { fingerprint, version } = node;
  await loadMonitoring();
  const token = loadToken(dataDirectory);
  using starting = new DisposableStack();
  const broadcaster = new FeedBroadcaster(options, options.readOnly ? 'read' : 'admin');
  starting.defer(() => broadcaster.close());
  const metrics = createMetrics({ node, clock, feeds: broadcaster, publishTimes: options.publishTimes });
  starting.defer(() => metrics.close());
  const identity = { mode: 'node' as const, version, hostname: node.hostname, fingerprint };
  const answer: InspectedNode['answer'] = (bytes, actor, role) => node.answer(bytes, actor, role);
  const bundle = () => collectBundle(node, clock);
  const subject = { identity, answer, methods: node.methods, bundle, broadcaster, metrics };
  const door = await openDoor({ ...options, subject, token, cookieOwner: fingerprint });
  const watching = starting.move();
  const signInUrl = `${door.url}?token=${token}`;
  const urlFile = join(dataDirectory, inspectorUrlFileName);
  writeUrlFile(urlFile, `${signInUrl}\n`, options.log);

  let closed: Promise<void> | null = null;
  async function close(): Promise<void> {
    rmSync(urlFile, { force: true });
    await door.close();
    watching.dispose();
  }
  return {
    url: door.url,
    signInUrl,
    broadcaster,
    close: () => {
      closed ??= close();
      return closed;
    },
  };
}

/** Serves `/metrics`, `/healthz` and `/readyz` at an address of their own. Throws `InspectorError`. */
export async function serveMetrics(
  options: MetricsParts & Pick<DoorOptions, 'address' | 'log'>,
): Promise<Door> {
  const { answerMetrics } = await loadMonitoring();
  const metrics = createMetrics(options);
  try {
    const door = await openMetricsDoor(options, () => answerMetrics(metrics, options.log));
    return { url: `${door.url}metrics`, close: () => door.close().finally(() => metrics.close()) };
  } catch (error) {
    metrics.close();
    throw error;
  }
}

/** Loads the metrics when the server starts, because no file descriptor may be free at the first request. */
async function loadMonitoring() {
  await import('./registry.ts');
  return import('./http-server.ts');
}

export interface TraceOptions extends DoorOptions {
  /** JSON lines, as the simulation writes them. */
  readonly traceFile: string;
  readonly clock: Clock;
}

/** The same page over a simulation's trace, with a token of this call. Throws `InspectorError`. */
export async function serveTrace(
  options: TraceOptions,
): Promise<{ readonly signInUrl: string; close(): Promise<void> }> {
  const { traceFile } = options;
  const version = packageVersion();
  const token = randomBytes(32).toString('base64url');
  const identity = { mode: 'trace' as const, version, hostname: ownHostname(), fingerprint: '' };
  const subject = { identity, traceFile };
  // Where no node runs, the token stands for one, so that the cookie is nobody else's either.
  const cookieOwner = hashOf(token);
  const { url, close } = await openDoor({ ...options, subject, token, cookieOwner, readOnly: true });
  return { signInUrl: `${url}?token=${token}`, close };
}

function writeUrlFile(path: string, text: string, log: InspectorLog): void {
  try {
    replaceFileDurably(path, Buffer.from(text), 0o600);
  } catch (error) {
    log.warn(
      { err: error, path },
      'cannot write the address of the page: seedling-ctl inspect will not find it',
    );
  }
}
