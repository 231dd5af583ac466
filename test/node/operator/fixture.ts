/**
 * A real node with its operator interface over QUIC on loopback. Its database, its network of members and its
 * clock are in memory: time passes while a request waits for the actors, and when a test calls
 * `grove.advance`.
 */

import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, vi } from 'vitest';
import type { GroveEvent } from '../../../machines/grove-events.ts';
import { servedNodeOf } from '../../../src/daemon/control/node-control.ts';
import { methods } from '../../../src/daemon/methods/index.ts';
import type { DeployNode } from '../../../src/deploy/method.ts';
import type { BlockStore } from '../../../src/deploy/ports.ts';
import type { NodeControl } from '../../../src/library/checked-control.ts';
import { controlOf } from '../../../src/library/checked-control.ts';
import type { PeerStatus } from '../../../src/node/operator/index.ts';
import {
  AuthorisedKeys,
  type ClosableOperatorClient,
  connectOperator,
  ensureLocalOperatorKey,
  type OperatorLimits,
  type OperatorServer,
  readLocalOperatorKey,
  serveOperators,
  type Timers,
} from '../../../src/node/operator/index.ts';
import type { Method } from '../../../src/node/operator/method.ts';
import type { Json, RequestActor } from '../../../src/node/protocol/types.ts';
import {
  createEndpoint,
  createNodeSigner,
  type Identity,
  loadIdentity,
} from '../../../src/node/transport/index.ts';
import type { Connection, Endpoint } from '../../../src/node/transport/types.ts';
import { TestGrove, type TestNode, until } from '../../actors/test-grove.ts';
import { quickDirectory } from '../../support/quick-directory.ts';

export interface OperatorNode {
  readonly directory: string;
  readonly endpoint: Endpoint;
  readonly identity: Identity;
  readonly address: string;
  readonly control: NodeControl;
  readonly served: DeployNode;
  /** This node's own copy of the table, in which a test may replace a handler. */
  readonly methods: typeof methods;
  readonly grove: TestGrove;
  /** The actors, store and simulated commands of this node. */
  readonly own: TestNode;
  readonly keys: AuthorisedKeys;
  readonly server: OperatorServer;
  readonly reports: string[];
  readonly faults: { readonly method: string; readonly error: unknown }[];
  /** Open subscriptions to events. */
  subscribers(): number;
  /** Appends any event to the node's log, and returns its id. */
  emit(type: string, data: { readonly [key: string]: Json }, actor?: RequestActor): string;
  /** Starts another node, which joins the grove that this one leads. */
  addMember(label: string): Promise<TestNode>;
  /**
   * Starts another node, which founds a grove and invites this one. Its label is `node-` and its number, from
   * 2 on.
   */
  addLeader(): Promise<TestNode>;
  /** Connects with the node's own local key, or another. */
  connect(identity?: Identity): Promise<ClosableOperatorClient>;
  stop(): Promise<void>;
}

const reloaded = {
  ok: true as const,
  value: { applied: ['log_level'], after_restart: ['listen'], apps: [], refused: [], warnings: [] },
};

export interface NodeOptions {
  readonly limits?: Partial<OperatorLimits>;
  readonly timers?: Timers;
  /** Wall-clock time in milliseconds. Default: the epoch. */
  readonly now?: () => number;
  /** Default: the wall clock. */
  readonly elapsedMs?: () => number;
  readonly blocks?: BlockStore;
  readonly loopbackOnly?: boolean;
  readonly authorizedKeys?: string | Uint8Array;
}

export async function startNode(options: NodeOptions = {}): Promise<OperatorNode> {
  const directory = quickDirectory('operator-');
  if (options.authorizedKeys !== undefined)
    writeFileSync(join(directory, 'authorized_keys'), options.authorizedKeys);
  const identity = loadIdentity(directory);
  const endpoint = await createEndpoint({ identity, listen: ['127.0.0.1:0'] });
  const address = endpoint.listening[0] ?? '';
  writeFileSync(join(directory, 'oi.address'), `${address}\n`);
  const reports: string[] = [];
  const faults: { method: string; error: unknown }[] = [];
  const grove = new TestGrove();
  const own = grove.node(1, {
    signer: createNodeSigner(identity),
    ...(options.blocks && { blocks: options.blocks }),
  });
  let nodes = 1;
  const keys = new AuthorisedKeys({
    dataDirectory: directory,
    store: own.store.operatorKeys,
    localFingerprint: ensureLocalOperatorKey(directory),
    report: (problem) => reports.push(problem),
    settleMs: 5,
  });
  const subscriptions = countSubscriptions(own);
  const served = timedNodeOf(own, options);
  const table = timedMethods(grove);
  const server = serveOperators({
    debug: async (seconds) => ({ seconds }),
    reload: async () => reloaded,
    endpoint,
    node: served,
    methods: table,
    keys,
    version: '0.16.0',
    hostname: 'clinic-1',
    uptimeSeconds: () => 90_061,
    surroundings: () => ({ carriers: { quic: null, tcp: null }, leader_clock_ahead_secs: null }),
    dialableAddresses: () => endpoint.listening,
    enrolments: own.store.enrolments,
    now: () => options.now?.() ?? 0,
    reportFault: (method, error) => faults.push({ method, error }),
    ...(options.elapsedMs === undefined ? {} : { elapsedMs: options.elapsedMs }),
    ...(options.limits === undefined ? {} : { limits: options.limits }),
    ...(options.timers === undefined ? {} : { timers: options.timers }),
  });
  const clients: ClosableOperatorClient[] = [];
  return {
    directory,
    endpoint,
    identity,
    address,
    control: controlOf(served),
    served,
    methods: table,
    keys,
    grove,
    own,
    server,
    reports,
    faults,
    subscribers: () => subscriptions.size,
    emit: (type, data, actor) => own.system.events.append({ ...data, type, actor } as GroveEvent).id,
    addMember: async (label) => {
      const member = grove.node(++nodes);
      await own.change({ kind: 'invite', member: { fp: member.fingerprint, label } });
      expect(await member.join(own)).toMatchObject({ ok: true });
      grove.advance(5_000);
      return member;
    },
    addLeader: async () => {
      const leader = grove.node(++nodes);
      await leader.found();
      await leader.change({ kind: 'invite', member: own.member });
      return leader;
    },
    connect: async (as = readLocalOperatorKey(directory)) => {
      const client = await connectOperator({ address, fingerprint: identity.fingerprint, identity: as });
      clients.push(client);
      return client;
    },
    stop: async () => {
      await Promise.all(clients.map((client) => client.dispose()));
      server.close();
      keys.close();
      await endpoint.close();
      await grove.close();
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

/** The node as the daemon serves it. Calls that wait for actors or for the clock let the time pass. */
export function timedNodeOf(node: TestNode, { loopbackOnly = false }: NodeOptions = {}): DeployNode {
  const { grove, system, store, clock, startedMs, fingerprint: ownFingerprint } = node;
  const served = servedNodeOf({ system, store, clock, startedMs, ownFingerprint, loopbackOnly });
  return {
    ...served,
    clock: {
      now: () => clock.now(),
      monotonicMs: () => clock.monotonicMs(),
      setTimeout: (callback, delayMs) =>
        until(grove, new Promise<void>((resolve) => clock.setTimeout(() => resolve(), delayMs))).then(
          callback,
        ),
      clearTimeout: () => {},
    },
    execute: (command, actor) => until(grove, served.execute(command, actor)),
    hasOnlyDeadLinks: () => until(grove, served.hasOnlyDeadLinks()),
    stillAway: (fingerprints) => until(grove, served.stillAway(fingerprints)),
  };
}

/** The methods that ask an app wait for its actors. */
function timedMethods(grove: TestGrove): typeof methods {
  const copies = Object.entries<Method<DeployNode>>(methods).map(([name, method]) => {
    const timed: Method<DeployNode>['run'] = (call, params) =>
      until(grove, Promise.resolve(method.run(call, params)));
    return [
      name,
      { ...method, ...(/^\/apps\/|^\/grove\/(map|unmap|diagnose)\b/.test(name) && { run: timed }) },
    ];
  });
  return Object.fromEntries(copies);
}

function countSubscriptions({ system: { events } }: TestNode): ReadonlySet<unknown> {
  const subscriptions = new Set<unknown>();
  const subscribe = events.subscribe.bind(events);
  events.subscribe = (since, deliver) => {
    const subscription = subscribe(since, deliver);
    subscriptions.add(subscription);
    const close = () => {
      subscriptions.delete(subscription);
      subscription.close();
    };
    return { ...subscription, close };
  };
  return subscriptions;
}

/** Overwrites fields of the node's peers, for what no node of this release in memory would say or be. */
export function describePeers(
  { served }: OperatorNode,
  fields: (index: number) => Partial<PeerStatus>,
): void {
  const peers = served.peers();
  if (!peers.ok) throw new Error(peers.reason.message);
  const value = peers.value.map((peer, index) => ({ ...peer, ...fields(index) }));
  vi.spyOn(served, 'peers').mockReturnValue({ ok: true, value });
}

/**
 * Sends raw bytes on a new stream and resolves with the answer. With `end` false the request stays
 * unfinished.
 */
export function sendRaw(
  connection: Connection,
  bytes: Uint8Array,
  end = true,
  unpack = (answer: Buffer) => answer,
): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const stream = connection.openStream('bidirectional');
    if (stream === null) return reject(new Error('no stream'));
    const chunks: Uint8Array[] = [];
    let offset = 0;
    const push = (): void => {
      while (offset < bytes.length) {
        const chunk = bytes.subarray(offset, offset + 16_384);
        if (!stream.write(chunk)) return;
        offset += chunk.length;
      }
      if (end) stream.end();
    };
    stream.open({
      data: (data) => void chunks.push(data),
      end: () => resolve(JSON.parse(unpack(Buffer.concat(chunks)).toString('utf8'))),
      drain: push,
      aborted: (reason) => reject(new Error(reason)),
    });
    push();
  });
}

/** A connection without a client around it. */
export async function rawConnection(
  node: OperatorNode,
  identity: Identity,
): Promise<{ connection: Connection; close(): Promise<void> }> {
  const endpoint = await createEndpoint({ identity, listen: ['127.0.0.1:0'] });
  const connection = await new Promise<Connection>((resolve, reject) => {
    endpoint.dial(
      { alpn: 'bes.seedling/1', address: node.address, fingerprint: node.identity.fingerprint },
      { connected: resolve, failed: (failure) => reject(new Error(failure.detail)) },
    );
  });
  return { connection, close: () => endpoint.close() };
}

/** Timers that fire when told to. */
export class ManualTimers implements Timers {
  readonly #pending = new Map<number, { callback: () => void; delayMs: number }>();
  #next = 1;

  setTimeout(callback: () => void, delayMs: number): number {
    const id = this.#next++;
    this.#pending.set(id, { callback, delayMs });
    return id;
  }

  clearTimeout(handle: unknown): void {
    this.#pending.delete(handle as number);
  }

  /** Fires every timer set for exactly this delay. */
  fire(delayMs: number): number {
    const due = [...this.#pending].filter(([, timer]) => timer.delayMs === delayMs);
    for (const [id, timer] of due) {
      this.#pending.delete(id);
      timer.callback();
    }
    return due.length;
  }
}
