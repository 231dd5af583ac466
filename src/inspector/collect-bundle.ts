/** Asks the node itself for what the archive for a bug report holds. */
import { bundleEventsMax, packBundle } from '../node/operator/index.ts';
import type { Clock } from '../node/ports/index.ts';
import type { Json, RequestActor } from '../node/protocol/types.ts';
import type { InspectedNode } from './inspected-node.ts';

/** How long the node records events for the bundle. */
const seconds = 2;
const actor: RequestActor = { kind: 'web', id: 'web-bundle', display: 'web page' };

export async function collectBundle(node: InspectedNode, clock: Clock): Promise<Uint8Array> {
  async function ask(method: string, params: { readonly [name: string]: Json } = {}): Promise<Json> {
    const outcome = await node.answer(Buffer.from(JSON.stringify({ method, params })), actor);
    // A node outside a grove refuses some of these requests.
    return outcome.ok ? outcome.value : null;
  }
  const before = clock.monotonicMs();
  const ping = await ask('/server/ping');
  const tookMs = clock.monotonicMs() - before;
  const { bytes } = await packBundle({
    ping,
    debug: ((await ask('/server/debug', { seconds })) ?? {}) as { readonly [field: string]: Json },
    status: await ask('/server/status'),
    peers: await ask('/grove/peers'),
    members: await ask('/grove/members'),
    params: await ask('/grove/params'),
    history: await ask('/grove/history'),
    clock: { round_trip_ms: tookMs },
    events: recentEvents(node),
  });
  return bytes;
}

/** The log delivers its stored events before `subscribe` returns. */
function recentEvents({ served }: InspectedNode): readonly Json[] {
  const events: Json[] = [];
  const subscription = served.system.events.subscribe('', (delivery) => {
    if (delivery.kind === 'event') events.push(delivery.event as unknown as Json);
    if (events.length > bundleEventsMax) events.shift();
    return true;
  });
  subscription.close();
  return events;
}
