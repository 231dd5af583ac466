/** One of the three nodes of the demo: starts and stops its process, runs commands and reads its state. */
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { runCtl } from '../cli/index.ts';
import type { MethodName, ResultOf } from '../daemon/methods/index.ts';
import type { Json } from '../node/protocol/types.ts';
import { DemoError } from './demo-error.ts';
import { type Applied, beforeAllEvents, demoPerson, type EventWatch, watchEvents } from './event-watch.ts';
import { logTail, type NodeProcess, nodeEnvironment, startNodeProcess } from './node-process.ts';
import { waitFor } from './waiting.ts';

/** The three nodes of the demo. */
export interface Cast {
  readonly leader: DemoNode;
  readonly second: DemoNode;
  readonly third: DemoNode;
}

const askEveryMs = 50;

interface DemoNodeOptions {
  readonly name: string;
  /** Holds the node's data directory and its log. */
  readonly directory: string;
  /** Time-out of each request to the node. */
  readonly stepMsMax: number;
  /** Ends every wait. */
  readonly signal: AbortSignal;
  readonly died: (failure: DemoError) => void;
  readonly onApplied: (node: DemoNode, applied: Applied) => void;
}

export class DemoNode {
  readonly name: string;
  readonly dataDir: string;
  fingerprint = '';
  /** Keeps its port after a restart, as on a real machine. */
  address = '127.0.0.1:0';
  readonly #options: DemoNodeOptions;
  readonly #logFile: string;
  #process: Promise<NodeProcess> | null = null;
  #watch: EventWatch | null = null;
  #lastEventId = beforeAllEvents;

  constructor(options: DemoNodeOptions) {
    this.name = options.name;
    this.dataDir = join(options.directory, options.name);
    this.#logFile = join(options.directory, `${options.name}.log`);
    this.#options = options;
  }

  /** Resolves when the process is ready and its events are read. */
  async start(): Promise<void> {
    const { onApplied, ...options } = this.#options;
    const own = { dataDir: this.dataDir, logFile: this.#logFile, listen: this.address };
    this.#process = startNodeProcess({ ...options, ...own });
    const { address, fingerprint } = await this.#process;
    this.address = address;
    this.fingerprint = fingerprint;
    const watch = watchEvents(this.dataDir, this.#lastEventId, (applied) => onApplied(this, applied));
    this.#watch = await this.#inTime(watch, 'has not answered');
  }

  /** Resolves when the process has ended. Never rejects, because a failed demo also ends this way. */
  async stop(): Promise<void> {
    const [watch, starting] = [this.#watch, this.#process];
    this.#watch = null;
    this.#process = null;
    if (watch !== null) {
      this.#lastEventId = watch.lastId();
      watch.close().catch(() => {});
    }
    // A process that failed to start has ended already.
    const nodeProcess = await starting?.catch(() => null);
    await nodeProcess?.stop();
  }

  /** A machine with this node's key and none of its data, as after a new installation. It is not started. */
  reinstalled(): DemoNode {
    const copy = new DemoNode({ ...this.#options, name: `${this.name}-reinstalled`, onApplied: () => {} });
    mkdirSync(copy.dataDir, { recursive: true, mode: 0o700 });
    cpSync(join(this.dataDir, 'oi.key'), join(copy.dataDir, 'oi.key'));
    return copy;
  }

  /** Stops the node, and deletes its data and its log. */
  async remove(): Promise<void> {
    await this.stop();
    for (const path of [this.dataDir, this.#logFile]) rmSync(path, { recursive: true, force: true });
  }

  /** Resolves with the moment this node had `seq` or something newer, in monotonic milliseconds. */
  applied(seq: number): Promise<number> {
    return this.#inTime(this.#watched().applied(seq), `has not applied version ${seq}`);
  }

  /** Resolves with what the command of the node's app wrote last, once the app has run with version `seq`. */
  async told(seq: number): Promise<string> {
    await this.#inTime(this.#watched().told(seq), `has not run its app with version ${seq}`);
    return this.signLines.at(-1) ?? '';
  }

  /** What the command of the node's app has written: a line each time it ran. */
  get signLines(): readonly string[] {
    return existsSync(this.signFile) ? readFileSync(this.signFile, 'utf8').split('\n').slice(0, -1) : [];
  }

  get signFile(): string {
    return resolve(this.dataDir, 'sign.txt');
  }

  linked(others: readonly DemoNode[]): Promise<void> {
    const names = others.map(({ name }) => name).join(' and ');
    const fingerprints = others.map(({ fingerprint }) => fingerprint);
    return this.#inTime(this.#watched().linked(fingerprints), `has no link to ${names}`);
  }

  ask(method: string): Promise<Json> {
    return this.#inTime(this.#watched().ask(method), `has not answered ${method}`);
  }

  /**
   * Waits for a state that no event announces. `failing` follows the node's name in the message of a
   * time-out.
   */
  askUntil<Name extends MethodName>(
    method: Name,
    failing: string,
    fits: (answer: ResultOf<Name>) => boolean,
  ): Promise<void> {
    const poll = async (): Promise<void> => {
      while (!fits((await this.ask(method)) as ResultOf<Name>)) await delay(askEveryMs);
    };
    return this.#inTime(poll(), failing);
  }

  /**
   * Runs `seedling-ctl --data-dir … WORDS` in this process and resolves with the node's answer. Another exit
   * code than `expected` throws.
   */
  async run<Answer = Json>(words: readonly string[], expected = 0): Promise<Answer> {
    let answer = '';
    let refusal = '';
    const { signal } = this.#options;
    const running = runCtl(['--data-dir', this.dataDir, '--json', ...words], {
      stdout: { write: (text) => (answer += text) },
      stderr: { write: (text) => (refusal += text) },
      stdin: noInput(),
      // The cache of uploads lies in the demo's directory, so that the clean-up removes it.
      env: {
        ...nodeEnvironment(this.dataDir),
        SUDO_USER: demoPerson,
        XDG_CACHE_HOME: resolve(this.dataDir, 'cache'),
      },
      signal,
    });
    const exitCode = await this.#inTime(running, `has not done ${words.slice(0, 3).join(' ')}`);
    if (exitCode === expected) return JSON.parse(answer);
    throw new DemoError(`seedling-ctl ${words.join(' ')} failed on ${this.name}: ${refusal.trim()}`);
  }

  /** Runs `seedling-ctl page` in this process until the demo ends, and resolves with the page's address. */
  servePage(): Promise<string> {
    const served = new Promise<string>((resolve, reject) => {
      let said = '';
      void runCtl(['--data-dir', this.dataDir, 'page'], {
        stdout: { write: (address) => resolve(address.trim()) },
        stderr: { write: (text) => (said = text) },
        stdin: noInput(),
        env: {},
        signal: this.#options.signal,
      }).then(() => reject(new DemoError(`seedling-ctl page failed on ${this.name}: ${said.trim()}`)));
    });
    return this.#inTime(served, 'has not served its page');
  }

  #watched(): EventWatch {
    if (this.#watch === null) throw new Error(`${this.name} does not run`);
    return this.#watch;
  }

  #inTime<Result>(wanted: Promise<Result>, failing: string): Promise<Result> {
    const { stepMsMax: msMax, signal } = this.#options;
    const late = () => `${this.name} ${failing} within ${msMax / 1_000} s.\n${logTail(this.#logFile)}`;
    return waitFor(wanted, { msMax, signal, late });
  }
}

async function* noInput(): AsyncGenerator<string> {}
