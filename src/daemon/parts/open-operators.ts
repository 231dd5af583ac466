/** Serves operators and new machines on the endpoint: their keys, the methods, and the feeds of the page. */

import { whenStoreFails } from '../../../actors/index.ts';
import type { DeployNode } from '../../deploy/method.ts';
import type { DefinitionsDirectory } from '../../deploy/operate/local/definitions-directory.ts';
import type { DeployNodeStore } from '../../deploy/store/index.ts';
import type { FeedBroadcaster } from '../../inspector/index.ts';
import { leaderClockAhead } from '../../monitoring/problems/clocks.ts';
import { keysProblems } from '../../monitoring/problems/operator-keys.ts';
import {
  AuthorisedKeys,
  type OperatorServer,
  type Problem,
  packageVersion,
  refuse,
  serveOperators,
} from '../../node/operator/index.ts';
import type { NodeLog } from '../../node/ports/index.ts';
import type { Endpoint } from '../../node/transport/index.ts';
import { ownHostname } from '../../support/files/index.ts';
import { debugState } from '../control/debug-state.ts';
import { suspendOutdatedCopy } from '../copy-mark.ts';
import { methods } from '../methods/index.ts';
import { offerFeeds } from '../node-inspector.ts';
import { keepLocalKey } from '../node-keys.ts';
import type { NodeOptions } from '../node-options.ts';
import type { OpenParts } from '../open-parts.ts';
import { describeSettings } from '../settings-table.ts';
import { systemClock, uptimeMs } from '../system-ports.ts';
import type { Network } from './open-network.ts';
import type { RunningSystem } from './start-system.ts';

interface OperatorParts {
  readonly store: DeployNodeStore;
  readonly network: Network;
  readonly running: RunningSystem;
  readonly served: DeployNode;
  readonly definitions: DefinitionsDirectory;
  readonly log: NodeLog;
  uptimeSeconds(): number;
  /** Null without the inspector, and until it is served. */
  broadcaster(): FeedBroadcaster | null;
}

export interface Operators {
  readonly server: OperatorServer;
  problems(): readonly Problem[];
}

export function openOperators(options: NodeOptions, parts: OperatorParts, opened: OpenParts): Operators {
  const { dataDir } = options;
  const { store, network, running, served, definitions, log, uptimeSeconds, broadcaster } = parts;
  const { endpoint, signer } = network;
  const { system, transport, apps } = running;
  const keys = opened.add(
    new AuthorisedKeys({
      dataDirectory: dataDir,
      store: store.operatorKeys,
      localFingerprint: keepLocalKey(dataDir, store.care, log),
      report: (problem) => log.warn({ problem }, 'authorized_keys'),
    }),
  );
  opened.add(suspendOutdatedCopy(system, store, keys, log));
  const feeds = offerFeeds(
    () => ({ dataDir, log, endpoint, system, served, operators: server, uptimeSeconds }),
    broadcaster,
  );
  const server: OperatorServer = serveOperators({
    openFeed: feeds.open,
    endpoint,
    node: served,
    methods,
    keys,
    version: packageVersion(),
    hostname: ownHostname(),
    uptimeSeconds,
    surroundings: () => surroundingsOf(options, parts),
    dialableAddresses: () => transport.addresses(),
    enrolments: store.enrolments,
    passing: { lines: system.enrolments, signer, elapsedMs: uptimeMs },
    now: () => systemClock.now(),
    elapsedMs: uptimeMs,
    // A bug report describes all options, also those that this part does not read.
    debug: (seconds) =>
      debugState({ system, endpoint, configuration: describeSettings(options), broadcaster }, seconds),
    reload: () =>
      options.reload?.({
        applyDefinitions: (directory) => {
          apps.system.appsDir = directory;
          return definitions.apply(directory, served);
        },
      }) ?? Promise.resolve(noConfiguration),
    reportFault: (method, error) => log.error({ method, err: error }, 'a request failed inside the node'),
  });
  opened.add(server);
  opened.add(feeds);
  return { server, problems: () => keysProblems(keys, server.revokedKeys()) };
}

const noConfiguration = refuse(
  'requirements_invalid',
  'this node runs inside another program, which gives it its options: there is no config file to read again. To change them, call `close` and then `startNode`',
);

function surroundingsOf(options: NodeOptions, { store, network: { endpoint }, running }: OperatorParts) {
  const { system, apps } = running;
  const paths = (endpoint.narrowPaths ?? []).map(({ address, isCertain }) => ({
    address,
    is_certain: isCertain,
  }));
  return {
    carriers: unusedCarriers(options, endpoint),
    ...(paths.length > 0 && { narrow_paths: paths }),
    ...(options.helper !== undefined && {
      helper: { socket: options.helper, is_silent: apps.system.helperState() === 'silent' },
    }),
    leader_clock_ahead_secs: whenStoreFails(
      () => leaderClockAhead({ system, store, clock: systemClock }),
      () => null,
    ),
  };
}

/** Why a carrier is not used; null for one that is. */
function unusedCarriers({ quic = true, tcp = true }: NodeOptions, { missing }: Endpoint) {
  const why = (name: 'quic' | 'tcp', isOn: boolean) =>
    isOn ? (missing.find(({ carrier }) => carrier === name)?.detail ?? null) : 'switched off';
  return { quic: why('quic', quic), tcp: why('tcp', tcp) };
}
