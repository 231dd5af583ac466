/** Opens the node's one endpoint, and says what is missing from it. */

import { ipv4Problems } from '../../monitoring/problems/ipv4-problem.ts';
import type { Problem } from '../../node/operator/index.ts';
import type { NodeLog } from '../../node/ports/index.ts';
import { parseAddress, problemOf } from '../../node/protocol/index.ts';
import type { NodeStore } from '../../node/store/index.ts';
import {
  createEndpoint,
  createNodeSigner,
  type Endpoint,
  loadLibsodium,
} from '../../node/transport/index.ts';
import { DefaultListening } from '../default-listening.ts';
import { readToken } from '../enrol-node.ts';
import type { NodeOptions } from '../node-options.ts';
import type { OpenParts } from '../open-parts.ts';
import { listenUnset } from '../settings-table.ts';
import type { OpenedDisk } from './open-disk.ts';

export type Network = Awaited<ReturnType<typeof openNetwork>>;

export async function openNetwork(
  options: NodeOptions,
  { store, identity, wasEverywhere }: OpenedDisk,
  log: NodeLog,
  opened: OpenParts,
) {
  const { listen = listenUnset, advertise = [], quic = true, tcp = true, proxy } = options;
  const limits = options.limits === undefined ? {} : { limits: options.limits };
  const endpoint = opened.add(await createEndpoint({ identity, listen, log, quic, tcp, proxy, ...limits }));
  const byDefault =
    listen === listenUnset ? await listenByDefault(options, store, endpoint, wasEverywhere) : null;
  reportMissing(endpoint, log);
  const libsodium = loadLibsodium();
  if (!libsodium.ok)
    log.debug({ detail: libsodium.reason }, 'no libsodium on this machine: signatures use OpenSSL');
  const withoutIpv4 = ipv4Problems(endpoint.listening);
  return {
    endpoint,
    signer: createNodeSigner(identity),
    /** Null when an option says where the node listens. */
    byDefault,
    /** Whether the node listens on loopback now, and whether it listens on loopback only. */
    reach: () => reachOf(endpoint.listening, advertise),
    problems: () => [...withoutIpv4, ...portProblems(endpoint)],
  };
}

async function listenByDefault(
  { dataDir, join }: NodeOptions,
  store: NodeStore,
  endpoint: Endpoint,
  wasEverywhere: boolean,
): Promise<DefaultListening> {
  const listening = new DefaultListening(dataDir, endpoint);
  await listening.resume(wasEverywhere);
  const token = join === undefined || store.membership() !== null ? null : readToken(join);
  // The actor that joins reports a token that cannot be read.
  if (token?.ok) await listening.keepReaching(token.value.invite);
  return listening;
}

// t[impl carrier.told]
/**
 * On a machine without QUIC nothing is wrong: one line says what is used. A port that another program has is
 * a problem.
 */
function reportMissing({ missing }: Endpoint, log: NodeLog): void {
  for (const { kind, detail } of missing) {
    if (kind === 'unavailable') log.info({ detail }, 'no QUIC on this machine: links use TLS over TCP');
    else log.warn({ detail }, 'links use QUIC alone');
  }
}

/** A port that cannot be used stays a problem until the next start, because the node does not retry. */
function portProblems({ missing }: Endpoint): readonly Problem[] {
  return missing
    .filter(({ kind }) => kind === 'port_taken')
    .map(({ detail }) => problemOf('tcp-port-taken', detail));
}

function reachOf(listening: readonly string[], advertise: readonly string[]) {
  const kinds = listening.map((address) => parseAddress(address)?.kind ?? 'other');
  return {
    loopbackOnly: kinds.every((kind) => kind === 'loopback') && advertise.length === 0,
    onLoopback: kinds.includes('loopback'),
  };
}
