/**
 * Composes one node: identity, store, endpoint, actor system and operator interface. The daemon runs one; the demo,
 * the tests and the benchmarks run several.
 */

import { type InspectionEvent, type Observer, toObserver } from 'xstate';
import {
  createGroveSystem,
  type GrovePorts,
  type GroveSystem,
  type NodeSystem,
  shareKeys,
  whenStoreFails,
} from '../../actors/index.ts';
import { closeToGroup, ownHostname, refuseUnsafeLinks } from '../files/index.ts';
import type { Inspector } from '../inspector/index.ts';
import {
  type AuthorisedKeys,
  type GroveSettings,
  type MethodOutcome,
  type NodeControl,
  type OperatorServer,
  openAuthorisedKeys,
  type Problem,
  packageVersion,
  type RefusedMachine,
  refuse,
  serveOperators,
  settingsOf,
} from '../operator/index.ts';
import type { HelperState, SelfDiagnosis } from '../ports/index.ts';
import { inboundLinksMaxFor, parseAddress, problemOf } from '../protocol/index.ts';
import { HealingStore, type NodeStore, openBlockFiles, shippedMigrations } from '../store/index.ts';
import {
  brotli,
  createEndpoint,
  createGroveLinks,
  createNodeSigner,
  createVerifier,
  type Endpoint,
  hasIdentity,
  loadLibsodium,
  type TransportLimits,
} from '../transport/index.ts';
import { writeAddressFile } from './address-file.ts';
import { type AppPorts, createAppPorts } from './app-ports.ts';
import { AppsKey } from './apps-key.ts';
import { debugState } from './control/debug-state.ts';
import { InvitedDials } from './control/invited-dials.ts';
import { noteEarlierKeyPlace } from './control/kept-recovery-key.ts';
import { createNodeControl } from './control/node-control.ts';
import { preparingJoins } from './control/prepare-joins.ts';
import { DefaultListening, restoreListening } from './default-listening.ts';
import { DefinitionsDirectory, type DefinitionsOutcome } from './definitions-directory.ts';
import { mayGoBack } from './downgrade-window.ts';
import { enrolNode, readToken } from './enrol-node.ts';
import { apart, logApart } from './library/apart.ts';
import { asAuthor, checkedControl } from './library/checked-control.ts';
import { readOptions } from './library/read-options.ts';
import { type NodeRequest, requestOf } from './library/request.ts';
import { programWarner, type WarnProgram } from './library/warn-program.ts';
import { type NodeWatch, watchOf } from './library/watch-value.ts';
import { yielding } from './library/yielding.ts';
import { type NodeLog, silentNodeLog } from './log.ts';
import { logEvents } from './log-events.ts';
import {
  type GivenInspectorSettings,
  type InspectorInstruments,
  loadInspector,
  offerFeeds,
} from './node-inspector.ts';
import { checkKeyFiles, keepLocalKey, loadNodeIdentity, machineRecordOf, ownRecord } from './node-keys.ts';
import { OpenParts } from './open-parts.ts';
import { ipv4Problems } from './problems/ipv4-problem.ts';
import { leaderClockAhead } from './problems/leader-clock.ts';
import { networkDiskProblems } from './problems/network-disk.ts';
import { keysProblems } from './problems/operator-keys.ts';
import { UnlistedMembers } from './problems/unlisted-members.ts';
import { diagnoseSelf, RecentWarnings } from './self-diagnosis.ts';
import { describeSettings, listenDefault, listenUnset } from './settings-table.ts';
import { systemClock, systemHost, systemRandom, uptimeMs } from './system-ports.ts';

export { listenDefault };

/** What a running node can change. */
export interface ReloadableNode {
  /** Applies the definitions in a directory. Null when the option was removed: the apps stay. */
  applyDefinitions(directory: string | null): Promise<DefinitionsOutcome>;
}

export interface NodeOptions {
  readonly dataDir: string;
  /** `ip:port` or `[ip]:port`, port 0 for any. Default: loopback, until the node is told to join another machine. */
  readonly listen?: readonly string[];
  /** Addresses at which others reach this node through a router or proxy. */
  readonly advertise?: readonly string[];
  /** False: links do not use that carrier. */
  readonly quic?: boolean;
  readonly tcp?: boolean;
  /** `http://HOST:PORT`: dials over TCP go through this HTTP proxy. */
  readonly proxy?: string;
  readonly strictTimestampWindow?: boolean;
  /** Payloads whose line has more bytes are announced before they are sent. */
  readonly announceFirstBytes?: number;
  /** The node is on a metered line: it keeps one link. */
  readonly metered?: boolean;
  /** Lowers the bound on inbound links, which otherwise follows the number of members. */
  readonly inboundLinksMax?: number;
  /** In bytes. Above this size of the block store, blocks that nothing needs are removed. Default: 2 GiB. */
  readonly filesMax?: number;
  /** In bytes a second. Caps the files that the node fetches, and those that it serves. */
  readonly filesRate?: number;
  /** @deprecated Has no effect: a leader always sends a payload before it answers. */
  readonly answersFirst?: boolean;
  /** Definitions of apps, applied at the start. */
  readonly appsDir?: string;
  /** The socket of the helper that carries out system apps. */
  readonly helper?: string;
  /** An enrolment token, or the full path of a file with one: makes a node that is in no grove a member. */
  readonly join?: string;
  /** Called when `join` is no token. A node whose token the leader refuses asks again. */
  readonly joinRefused?: (message: string) => void;
  /** Answers `seedling-ctl reload`. Absent: the options are a program's, and the request is refused. */
  readonly reload?: (node: ReloadableNode) => Promise<MethodOutcome>;
  readonly log?: NodeLog;
  readonly limits?: Partial<TransportLimits>;
  /** Sees every event of every actor. It runs in the middle of a step, and must make no request. Its error is an uncaught exception. */
  readonly inspect?: ((event: InspectionEvent) => void) | Observer<InspectionEvent>;
  /** Serve the inspector's page. */
  readonly inspector?: GivenInspectorSettings;
  /** `ip:port` at which `/metrics`, `/healthz` and `/readyz` are served without the page. */
  readonly metrics?: string;
  /** Called when the supervisor gives up. The node then stays failed, and its creator has to close it. Without this callback, the node begins again from its database. */
  readonly failed?: (detail: string) => void;
}

export interface GroveNode {
  readonly fingerprint: string;
  /** Bound addresses with real ports, at the start. */
  readonly listening: readonly string[];
  readonly control: NodeControl;
  /** Groups, and values on their three levels. */
  readonly settings: GroveSettings;
  readonly endpoint: Endpoint;
  readonly system: GroveSystem;
  /** Null when the inspector is switched off. */
  readonly inspector: Inspector | null;
  /** Null without the option `metrics`. */
  readonly metricsUrl: string | null;
  /** Closes links and sockets in an orderly way, then the store. Idempotent. */
  close(): Promise<void>;
}

// i[impl daemon.restart]
/** A real node has all functions of `GroveSettings`, also those that a stand-in written for 0.2.0 lacks. */
export interface StartedNode extends GroveNode {
  readonly settings: Required<GroveSettings>;
  /** Calls an operator method with the role `admin`, as `seedling-ctl` does. Never rejects. */
  readonly request: NodeRequest;
  /** Follows this node's values of a list of params and secrets, or its value of one. */
  readonly watch: NodeWatch;
}

/** Throws `IdentityError`, `StoreError`, `ListenError` or `InspectorError`, each with a message that says what the operator can do, and `TypeError` for a wrong option. */
export async function startNode(given: NodeOptions): Promise<StartedNode> {
  const options = readOptions(given);
  // A bundled node has none, and must refuse before it touches the directory.
  shippedMigrations();
  const opened = new OpenParts();
  try {
    const node = await openNode(options, opened);
    const { control, settings, request } = node;
    return { ...node, ...yielding({ control, settings, request, close: () => opened.close() }) };
  } catch (error) {
    // The reason for the refusal matters more than an error while closing.
    const log = logApart(options.log ?? silentNodeLog);
    await opened.close().catch((err: unknown) => log.warn({ err }, 'the node did not stop cleanly'));
    throw error;
  }
}

async function openNode(options: NodeOptions, opened: OpenParts): Promise<Omit<StartedNode, 'close'>> {
  const { dataDir, listen = listenUnset, quic = true, tcp = true } = options;
  const warnings = new RecentWarnings();
  const log = warnings.recording(logApart(options.log ?? silentNodeLog));
  refuseUnsafeLinks(dataDir);
  closeToGroup(dataDir);
  const record = ownRecord(dataDir);
  const keeping = new HealingStore({
    directory: dataDir,
    record,
    log: (message, details) => log.info(details, message),
    warn: (message, details) => log.warn(details, message),
    clock: systemClock,
    verify: createVerifier(),
    isUsed: hasIdentity(dataDir),
    hasToken: options.join !== undefined,
  });
  opened.add(keeping);
  const identity = loadNodeIdentity(dataDir, record, log);
  const wasEverywhere = restoreListening(dataDir, record, keeping, log);
  const appsKey = new AppsKey(dataDir, record, keeping.store.apps, log);
  await keeping.keepRecord(machineRecordOf(dataDir, identity, appsKey));
  keeping.watch((news) => {
    if (news === 'checked') checkKeyFiles(dataDir, identity, log);
  });
  const limits = options.limits === undefined ? {} : { limits: options.limits };
  const endpoint = opened.add(
    await createEndpoint({ identity, listen, log, quic, tcp, proxy: options.proxy, ...limits }),
  );
  const byDefault =
    listen === listenUnset ? await listenByDefault(options, keeping.store, endpoint, wasEverywhere) : null;
  reportMissing(endpoint, log);
  const libsodium = loadLibsodium();
  if (!libsodium.ok)
    log.debug({ detail: libsodium.reason }, 'no libsodium on this machine: signatures use OpenSSL');
  const instruments = await loadInspector(options);
  const isUnheard = options.log?.error == null && typeof options.failed !== 'function';
  const { operators, uptimeSeconds, inspectedBy, ...node } = assemble(
    { ...options, log, byDefault, appsKey, warnings, opened, isUnheard, warn: programWarner(options, log) },
    keeping,
    endpoint,
    createNodeSigner(identity),
    instruments,
  );
  if (instruments === null) return { ...node, inspector: null, metricsUrl: null };
  const { inspector, metricsUrl } = opened.add(
    await instruments.serve({ dataDir, log, operators, uptimeSeconds, ...node }),
  );
  if (inspector !== null) inspectedBy(inspector);
  return { ...node, inspector, metricsUrl };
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
  // `enrolNode` reports a token that cannot be read.
  if (token?.ok) await listening.keepReaching(token.value.invite);
  return listening;
}

// t[impl carrier.told]
/** On a machine without QUIC nothing is wrong: one line says what is used. A port that another program has is a problem. */
function reportMissing({ missing }: Endpoint, log: NodeLog): void {
  for (const { kind, detail } of missing) {
    if (kind === 'unavailable') log.info({ detail }, 'no QUIC on this machine: links use TLS over TCP');
    else log.warn({ detail }, 'links use QUIC alone');
  }
}

/** Why a carrier is not used; null for one that is. */
function unusedCarriers({ quic = true, tcp = true }: NodeOptions, { missing }: Endpoint) {
  const why = (name: 'quic' | 'tcp', isOn: boolean) =>
    isOn ? (missing.find(({ carrier }) => carrier === name)?.detail ?? null) : 'switched off';
  return { quic: why('quic', quic), tcp: why('tcp', tcp) };
}

function narrowPathsOf({ narrowPaths = [] }: Endpoint) {
  const paths = narrowPaths.map(({ address, isCertain }) => ({ address, is_certain: isCertain }));
  return paths.length === 0 ? {} : { narrow_paths: paths };
}

/** A port that cannot be used stays a problem until the next start, because the node does not retry. */
function portProblems({ missing }: Endpoint): readonly Problem[] {
  return missing
    .filter(({ kind }) => kind === 'port_taken')
    .map(({ detail }) => problemOf('tcp-port-taken', detail));
}

interface AssembledNode extends Omit<StartedNode, 'inspector' | 'metricsUrl' | 'close'> {
  inspectedBy(inspector: Inspector): void;
  readonly operators: OperatorServer;
  readonly uptimeSeconds: () => number;
}

function assemble(
  options: NodeOptions & {
    readonly log: NodeLog;
    readonly byDefault: DefaultListening | null;
    readonly appsKey: AppsKey;
    readonly warnings: RecentWarnings;
    readonly opened: OpenParts;
    readonly warn: WarnProgram;
    /** The program has given neither a `log` for errors nor `failed`. */
    readonly isUnheard: boolean;
  },
  keeping: HealingStore,
  endpoint: Endpoint,
  signer: ReturnType<typeof createNodeSigner>,
  instruments: InspectorInstruments | null,
): AssembledNode {
  const { store } = keeping;
  let inspector: Inspector | null = null;
  const hub = () => inspector?.hub ?? null;
  const { dataDir, log, opened, advertise = [] } = options;
  const uptimeSeconds = countSeconds();
  const unlisted = new UnlistedMembers(store, systemClock);
  const transport = unlisted.watching(
    createGroveLinks(endpoint, {
      advertise,
      connectionsMaxFor: (peer): number => inboundLinksMaxFor(peer, system.standing, options.inboundLinksMax),
    }),
  );
  // To the actors, a move of the endpoint is a change of the network: they tell the members the new addresses.
  const host = {
    ...systemHost,
    name: ownHostname,
    addresses: () => transport.addresses(),
    helperState: (): HelperState => apps.system.helperState(),
    brokenPackages: (): readonly string[] => apps.system.dpkg.broken,
    diagnoseSelf: (): SelfDiagnosis =>
      diagnoseSelf({
        ...options,
        uptimeSeconds: uptimeSeconds(),
        timeZone: host.timeZone(),
        problems: () => control.status().problems,
      }),
    networkState: () => `${systemHost.networkState()}\n${endpoint.listening}`,
  };
  const apps = createAppPorts(dataDir, signer.fingerprint, log, store.apps, options.helper);
  const addressFile = writeAddressFile({
    dataDir,
    listening: endpoint.listening,
    clock: systemClock,
    log,
    keepsSpare: true,
  });
  opened.add({ close: addressFile.remove });
  opened.add({ close: () => closeEnds(apps, transport, endpoint) });
  // Some happen while it starts.
  const newestEvent = store.eventBounds()?.newest ?? '';
  const system = createSystem(
    options,
    instruments?.inspect,
    {
      ...systemPorts,
      host,
      transport,
      store,
      signer,
      compressor: brotli,
      blocks: openBlockFiles({
        dataDirectory: dataDir,
        warn: (message, details) => log.warn(details, message),
        isPinned: () => mayGoBack(dataDir),
      }),
      ...apps.ports,
      secrets: options.appsKey.guarding(apps.ports.secrets),
    },
    reachOf(endpoint.listening, advertise).onLoopback,
  );
  opened.add({ close: () => system.awaitCommands().then(system.stop) });
  apps.system.appsDir = options.appsDir ?? null;
  const isHelperSilent = () => host.helperState() === 'silent';
  const definitions = new DefinitionsDirectory(
    signer.fingerprint,
    log,
    () => apps.system.installed(),
    system.reportRefusedFiles,
  );
  const withoutIpv4 = ipv4Problems(endpoint.listening);
  const networkDisk = networkDiskProblems(dataDir, log);
  const partProblems = () => [
    ...withoutIpv4,
    ...networkDisk,
    ...(isHelperSilent() ? [problemOf('helper-silent', null)] : []),
    ...(host.brokenPackages().length > 0
      ? [problemOf('dpkg-broken', { packages: host.brokenPackages() })]
      : []),
    ...portProblems(endpoint),
    ...addressFile.problems(),
    ...definitions.problems(),
    ...(enrolment?.problems() ?? []),
    ...keysProblems(keys, operators.revokedKeys?.()),
    ...repairProblems(store, system),
    ...unlisted.problems({ system, ownFingerprint: signer.fingerprint }),
  ];
  const carrierOf = (linkId: string) => endpoint.carrierOf(linkId);
  const sources = {
    system,
    store,
    clock: systemClock,
    ownFingerprint: signer.fingerprint,
    startedMs: systemClock.now(),
    dataDir,
    get loopbackOnly() {
      return reachOf(endpoint.listening, advertise).loopbackOnly;
    },
    partProblems,
    refusedMachines: (): readonly RefusedMachine[] => operators.refusedMachines(),
    carrierOf,
    dial: transport.dial,
    kept: apps.kept,
    invitedDials: opened.add(new InvitedDials(system, systemClock)),
  };
  const plainControl = preparingJoins(apps.system.guard(createNodeControl(sources)), {
    endpoint,
    signer,
    store,
    random: systemRandom,
    listening: options.byDefault,
  });
  const control = checkedControl(instruments?.measure(plainControl) ?? plainControl);
  const keys = opened.add(openKeys(dataDir, store, log));
  const feeds = offerFeeds(
    () => ({ dataDir, log, endpoint, system, control, operators, uptimeSeconds }),
    hub,
  );
  const operators: OperatorServer = serveOperators({
    openFeed: feeds.open,
    endpoint,
    control,
    keys,
    version: packageVersion(),
    hostname: ownHostname(),
    uptimeSeconds,
    surroundings: () => ({
      carriers: unusedCarriers(options, endpoint),
      ...narrowPathsOf(endpoint),
      ...(options.helper !== undefined && {
        helper: { socket: options.helper, is_silent: isHelperSilent() },
      }),
      leader_clock_ahead_secs: whenStoreFails(
        () => leaderClockAhead({ system, store, clock: systemClock }),
        () => null,
      ),
    }),
    dialableAddresses: () => transport.addresses(),
    enrolments: store.enrolments,
    passing: { lines: system.enrolments, signer, elapsedMs: uptimeMs },
    wasRevoked: (fingerprint) => store.formerMembers().some((former) => former.fingerprint === fingerprint),
    now: () => systemClock.now(),
    elapsedMs: uptimeMs,
    debug: (seconds) =>
      debugState({ system, endpoint, configuration: describeSettings(options), hub }, seconds),
    reload: () =>
      options.reload?.({
        applyDefinitions: (directory) => {
          apps.system.appsDir = directory;
          return definitions.apply(directory, control.apps);
        },
      }) ?? Promise.resolve(noConfiguration),
    reportFault: (method, error) => log.error({ method, err: error }, 'a request failed inside the node'),
  });
  opened.add(operators);
  opened.add(feeds);
  noteEarlierKeyPlace(sources, log);
  logEvents(control, log, newestEvent);
  const { repaired } = store;
  if (repaired !== null) {
    const { parts, seq, lostSeq } = repaired;
    system.events.append({ type: 'grove.store-repaired', parts, seq, lost_seq: lostSeq });
  }
  opened.add(definitions);
  whenAppsStart(system, () => void definitions.apply(apps.system.appsDir, control.apps));
  system.supervisor.on('grove.retry-asked', ({ param }) => {
    if (param === null) definitions.retry(control.apps);
  });
  if (options.helper !== undefined) apps.system.dpkg.start(() => system.reportFacts());
  apps.system.helperChanged = () => {
    system.reportFacts();
    if (!isHelperSilent()) definitions.retry(control.apps);
  };
  opened.add(shareKeys({ system, clock: systemClock, ownFingerprint: signer.fingerprint }));
  const { join, joinRefused } = options;
  const refused = typeof joinRefused === 'function' ? apart(joinRefused) : () => {};
  const enrolment =
    // A healed member is still listed, and finds its grove by itself.
    join === undefined || store.notes().wayBack != null
      ? null
      : enrolNode({ ...systemPorts, join, endpoint, signer, control, store, log, refused });
  if (enrolment !== null) opened.add(enrolment);

  return {
    fingerprint: signer.fingerprint,
    listening: endpoint.listening,
    control,
    settings: settingsOf(control, asAuthor),
    request: requestOf(operators, opened),
    watch: watchOf(sources, options.warn),
    endpoint,
    system,
    operators,
    uptimeSeconds,
    inspectedBy: (served) => {
      inspector = served;
    },
  };
}

/** Calls `begin` when the apps run for the first time, and whenever they have waited for the store or for a new beginning. */
function whenAppsStart({ supervisor }: NodeSystem, begin: () => void): void {
  let isDue = true;
  const look = ({ context }: ReturnType<typeof supervisor.getSnapshot>) => {
    const waits = context.appsWait === true || context.failure !== null;
    const begins = isDue && !waits;
    isDue = waits;
    if (begins) begin();
  };
  // `createGroveSystem` reports a failure of the supervisor.
  supervisor.subscribe({ next: look, error: () => {} });
  look(supervisor.getSnapshot());
}

/** The store stays open until no command of an app runs. */
async function closeEnds(apps: AppPorts, transport: ReturnType<typeof createGroveLinks>, endpoint: Endpoint) {
  const appsClosed = apps.close();
  transport.unregister();
  await Promise.all([appsClosed, endpoint.close()]);
}

const noConfiguration = refuse(
  'requirements_invalid',
  'this node runs inside another program, which gives it its options: there is no config file to read again. To change them, call `close` and then `startNode`',
);

function countSeconds(): () => number {
  const startedMs = performance.now();
  return () => Math.floor((performance.now() - startedMs) / 1000);
}

/** Whether the node listens on loopback, and whether it listens on loopback only. */
function reachOf(listening: readonly string[], advertise: readonly string[]) {
  const kinds = listening.map((address) => parseAddress(address)?.kind ?? 'other');
  return {
    loopbackOnly: kinds.every((kind) => kind === 'loopback') && advertise.length === 0,
    onLoopback: kinds.includes('loopback'),
  };
}

const systemPorts = { clock: systemClock, random: systemRandom, host: systemHost };

function openKeys(dataDir: string, store: NodeStore, log: NodeLog): AuthorisedKeys {
  return openAuthorisedKeys({
    dataDirectory: dataDir,
    store: store.operatorKeys,
    localFingerprint: keepLocalKey(dataDir, store.care, log),
    report: (problem) => log.warn({ problem }, 'authorized_keys'),
  });
}

// i[impl daemon.repaired]
/** Until the next start, because only the operator can look at the disk. */
function repairProblems(store: NodeStore, { supervisor }: GroveSystem): readonly Problem[] {
  if (store.repaired === null) return [];
  const { parts, seq, lostSeq } = store.repaired;
  const current = supervisor.getSnapshot().context.standing?.version.seq ?? 0;
  if (lostSeq !== null && current < lostSeq) return [problemOf('store-repaired', parts, { seq, lostSeq })];
  // Earlier versions have no second copy: they stay damaged, which is a problem of its own.
  const isHistoryDamaged = store.damaged().some(({ table }) => table === 'grove_versions');
  const repaired = parts.filter((part) => part !== 'history' || !isHistoryDamaged);
  return repaired.length === 0 ? [] : [problemOf('store-repaired', repaired, null)];
}

function createSystem(
  options: NodeOptions & { readonly log: NodeLog; readonly isUnheard: boolean },
  ownObserver: ((event: InspectionEvent) => void) | undefined,
  ports: GrovePorts,
  listensOnLoopback: boolean,
): NodeSystem {
  const { log, failed } = options;
  const given = toObserver(options.inspect).next;
  const observers = [given && apart(given), ownObserver].filter((observer) => observer !== undefined);
  const inspect = (event: InspectionEvent) => {
    for (const observe of observers) observe(event);
  };
  return createGroveSystem({
    ports,
    program: packageVersion(),
    log: { warn: (message, details) => log.warn(details, message) },
    listensOnLoopback,
    strictTimestampWindow: options.strictTimestampWindow ?? false,
    ...(options.announceFirstBytes === undefined ? {} : { announceFirstBytes: options.announceFirstBytes }),
    metered: options.metered,
    inboundLinksMax: options.inboundLinksMax,
    files: { storeBytesMax: options.filesMax, bytesPerSecond: options.filesRate },
    ...(observers.length === 0 ? {} : { inspect }),
    beginsAgain: typeof failed !== 'function',
    // i[impl library.gives-up]
    failed: (detail, isRepeated) => {
      log.error({ detail }, 'the node cannot go on');
      if (options.isUnheard && !isRepeated)
        process.emitWarning(`the Grove node in ${options.dataDir} has given up: ${detail}`, 'GroveWarning');
      if (typeof failed === 'function') failed(detail);
    },
  });
}
