/**
 * A real node with a real follow socket, and processes that speak its protocol. Time passes only when a test
 * lets it.
 */
import { connect } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setImmediate as turn } from 'node:timers/promises';
import { expect, onTestFinished, vi } from 'vitest';
import type { RequestOf } from '../../../src/daemon/index.ts';
import type { NodeLog } from '../../../src/node/ports/index.ts';
import { ctl, temporaryDirectory } from '../../cli/ctl.ts';
import { operatedNode, restarted } from '../../daemon/secret-nodes.ts';

export type Values = { readonly [name: string]: string };
export type Process = ReturnType<typeof processAt>;
export type FollowedNode = Awaited<ReturnType<typeof followedNode>>;
type Change = Partial<RequestOf<'/grove/params/set'>>;

/**
 * Returns an error to refuse, and a promise to answer later. Without `values`, the question is a health
 * check.
 */
export type Judge = (
  values: Values | undefined,
  own: Process,
) => string | undefined | Promise<string | undefined>;

export const secret = { kind: 'password', for_all: true } as const;
export const never = () => new Promise<never>(() => {});
export const refusing =
  (bad: string): Judge =>
  (values = {}) =>
    Object.values(values).includes(bad) ? `${bad} is no good` : undefined;

export function socketPath(): string {
  const { path, remove } = temporaryDirectory();
  onTestFinished(remove);
  return join(path, 'socket');
}

/**
 * By default a replica of `shop` that follows `mode`. To the node, `crash` is the same as a SIGTERM without a
 * handler.
 */
export function processAt(path: string, greeting: object = {}, judge: Judge = () => undefined) {
  const socket = connect(path);
  const say = (line: object) => socket.write(`${JSON.stringify(line)}\n`);
  const own = {
    socket,
    say,
    offered: [] as Values[],
    runs: null as Values | null,
    errors: [] as string[],
    crash: () => void socket.destroy(),
    stop: () => {
      say({ bye: true });
      socket.destroy();
    },
  };
  // The node may close the connection first, which the test sees in `errors` and `socket.destroyed`.
  const lines = createInterface(socket).on('error', () => socket.destroy());
  lines.on('line', async (text) => {
    const { id, values, error } = JSON.parse(text);
    if (error !== undefined) return void own.errors.push(error);
    if (values !== undefined) own.offered.push(values);
    const reason = await judge(values, own);
    if (socket.destroyed) return;
    if (values !== undefined && reason === undefined) own.runs = values;
    if (!('answer' in greeting)) say({ id, error: reason });
  });
  say({ name: 'shop', follow: ['mode'], ...greeting });
  onTestFinished(own.crash);
  return own;
}

/** A leader that is its own canary, with `mode` set to `one`. */
export async function followedNode(secrets: readonly string[] = []) {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const path = socketPath();
  const warnings: string[] = [];
  const log: NodeLog = {
    debug() {},
    info() {},
    error() {},
    warn: (_fields, said) => void warnings.push(said),
  };
  const optionsOf = (granted: readonly string[]) => ({ log, followSockets: [[path, ...granted].join(':')] });
  let node = await operatedNode(optionsOf(secrets));
  await node.request('/grove/init', { label: 'office' });

  async function publish(name: string, value: string, more: Change = {}) {
    const answer = await node.request('/grove/params/set', {
      name,
      value,
      accept: ['failed-value'],
      ...more,
    });
    expect(answer.ok || answer.reason.message).toBe(true);
    await pass(0);
  }

  async function trial() {
    const answer = await node.request('/grove/trial', {});
    if (!answer.ok) throw new Error(answer.reason.message);
    return answer.value.trial;
  }

  const world = {
    path,
    warnings,
    publish,
    trial,
    get node() {
      return node;
    },
    async start(greeting?: object, judge?: Judge) {
      const started = processAt(path, greeting, judge);
      await pass(0);
      return started;
    },
    tryOut: (name: string, value: string, seconds: number, more: Change = {}) =>
      publish(name, value, { try_on: ['office'], bake_secs: seconds, promote: true, ...more }),
    /** Lets time pass until the trial is over or paused, or `seconds` have passed. */
    async trialAfter(seconds: number) {
      for (let left = seconds; left > 0 && node.system.membership?.trial !== undefined; left -= 1)
        await pass(1_000);
      return trial();
    },
    problems: () =>
      node.control
        .status()
        .problems.flatMap(({ code, message }) => (/^(config|app)-/.test(code) ? message : [])),
    status: (name = 'shop') => node.system.reporter.configs.get(name)?.(),
    async restart(granted = secrets) {
      node = await restarted(node, optionsOf(granted));
      await pass(0);
    },
    env: (...words: readonly string[]) => ctl(['env', '--socket', path, ...words]),
  };
  await publish('mode', 'one');
  return world;
}

/**
 * Enough turns of the event loop for a connection, a question to one replica, one to the others, and the way
 * back after a refusal.
 */
const turnsToRest = 16;

/** Lets the node's time pass in steps, after each of which the sockets deliver their lines. */
export async function pass(ms: number, stepMs = 500): Promise<void> {
  let leftMs = ms;
  do {
    for (let count = 0; count < turnsToRest; count += 1) await turn();
    await vi.advanceTimersByTimeAsync(Math.min(stepMs, leftMs));
    leftMs -= stepMs;
  } while (leftMs > 0);
  for (let count = 0; count < turnsToRest; count += 1) await turn();
}
