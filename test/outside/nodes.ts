/**
 * Five real nodes, each a process with an address and a small disk of its own. All requests and answers are
 * recorded.
 */
import { type ChildProcess, execFile, execFileSync, fork } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { MethodName, RequestOf, Result, ResultOf } from '../../src/daemon/index.ts';
import { isOlder, orderOf } from './checker/versions.ts';
import type { Entry, Observation, Operation, Purpose, Request, Signed } from './history.ts';
import { nowMs } from './time.ts';

export const diskBytes = 96 * 2 ** 20;
/** Longer than any wait of a leader. A request without an answer by then has the outcome `unknown`. */
const answerWithinMs = 75_000;
const stderrCharactersMax = 2_000;
const nodeProgram = join(import.meta.dirname, 'node-program.mjs');
const ctlProgram = join(import.meta.dirname, '../../dist/src/cli/seedling-ctl.cjs');

export type ToNode =
  | { readonly kind: 'skew'; readonly skewMs: number }
  | { readonly kind: 'request'; readonly id: number; readonly method: MethodName; readonly params: never };
export type FromNode = Observation | Answer;

interface Answer {
  readonly kind: 'answer';
  readonly id: number;
  readonly answer: Result<unknown, { readonly message: string }>;
}
type Timed<Message> = Message & { readonly atMs: number };

export class Grove {
  readonly entries: Entry[] = [];
  readonly nodes: readonly [RealNode, RealNode, RealNode, RealNode, RealNode];
  readonly recoveryKey: string;
  #invites = 0;

  /** Mounts disks and adds addresses, so the process must have a mount and a network namespace of its own. */
  constructor(directory: string) {
    execFileSync('mount', ['-t', 'tmpfs', 'none', directory]);
    execFileSync('ip', ['link', 'set', 'lo', 'up']);
    const node = (index: number) => new RealNode(index, directory, this.entries);
    this.nodes = [node(0), node(1), node(2), node(3), node(4)];
    this.recoveryKey = join(directory, 'recovery.key');
  }

  /** The running nodes that believe that they lead. */
  leaders(): RealNode[] {
    return this.nodes.filter((node) => node.isUp && node.signed?.payload.leader_fp === node.fingerprint);
  }

  newestLeader(): RealNode | undefined {
    const leaders = this.leaders();
    return leaders.find((node) => !leaders.some((other) => node.isBehind(other)));
  }

  /** The other nodes that the version of `leader` lists. */
  membersOf(leader: RealNode): RealNode[] {
    return this.nodes.filter((node) => node !== leader && leader.lists(node));
  }

  /** Invites `node` under a new label, and lets it join. */
  async admit(leader: RealNode, node: RealNode): Promise<boolean> {
    this.#invites += 1;
    const label = leader.lists(node) ? {} : { label: `n${node.index}-${this.#invites}` };
    const invited = await leader.ask('/grove/invite', { fingerprint: node.fingerprint, ...label });
    const invite = invited?.invite;
    return typeof invite === 'string' && (await node.ask('/grove/join', { invite })) !== null;
  }
}

export class RealNode {
  readonly index: number;
  readonly ip: string;
  readonly disk: string;
  readonly dataDir: string;
  readonly backup: string;
  fingerprint = '';
  isUp = false;
  /** The version that the node read last. */
  signed: Signed | null = null;
  readonly #entries: Entry[];
  readonly #waiting = new Map<number, (answer: Timed<Answer> | null) => void>();
  #process: ChildProcess | null = null;
  #ended = Promise.resolve();
  #skewMs = 0;
  #requests = 0;

  constructor(index: number, directory: string, entries: Entry[]) {
    this.index = index;
    this.ip = `10.9.0.${index + 1}`;
    this.disk = join(directory, `n${index}`);
    this.dataDir = join(this.disk, 'data');
    this.backup = `${this.disk}.backup`;
    this.#entries = entries;
    mkdirSync(this.disk);
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${diskBytes}`, 'none', this.disk]);
    execFileSync('ip', ['address', 'add', `${this.ip}/32`, 'dev', 'lo']);
  }

  get openRequests(): number {
    return this.#waiting.size;
  }

  lists({ fingerprint }: RealNode): boolean {
    return this.signed?.payload.members.some(({ fp }) => fp === fingerprint) === true;
  }

  hasStandby({ fingerprint }: RealNode): boolean {
    return this.signed?.payload.standby?.some(({ leader_fp }) => leader_fp === fingerprint) === true;
  }

  isBehind({ signed }: RealNode): boolean {
    return signed !== null && (this.signed === null || isOlder(orderOf(this.signed), orderOf(signed)));
  }

  record(what: Observation | Operation, atMs = nowMs()): void {
    this.#entries.push({ atMs, node: this.index, ...what });
  }

  /** Resolves when the node answers requests, or has died. */
  start(): Promise<void> {
    const child = fork(nodeProgram, [this.dataDir, `${this.ip}:7891`, `${this.#skewMs}`], {
      execArgv: ['--v8-pool-size=1'],
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    this.#process = child;
    let stderr = '';
    child.stderr?.on('data', (text) => {
      stderr = `${stderr}${text}`.slice(-stderrCharactersMax);
    });
    this.#ended = new Promise((resolve) =>
      child.once('close', (code, signal) => {
        if (signal !== 'SIGKILL')
          this.record({ kind: 'died', stderr: `${signal ?? `exit code ${code}`} ${stderr}` });
        this.isUp = false;
        for (const answer of this.#waiting.values()) answer(null);
        resolve();
      }),
    );
    const started = new Promise<void>((resolve) =>
      child.on('message', (message: Timed<FromNode>) => {
        this.#hear(message);
        if (message.kind === 'started') resolve();
      }),
    );
    return Promise.race([started, this.#ended]);
  }

  kill(): Promise<void> {
    this.signal('SIGKILL');
    return this.#ended;
  }

  signal(signal: NodeJS.Signals): void {
    this.#process?.kill(signal);
  }

  /** Sets the node's wall clock off by so much, also after a restart. */
  skewClock(skewMs: number): void {
    this.#skewMs = skewMs;
    this.#send({ kind: 'skew', skewMs });
  }

  /** Resolves with null unless the answer is `ok`. A node that is down is not asked. */
  async ask<Name extends MethodName>(
    method: Name,
    params: RequestOf<Name>,
    purpose: Purpose = {},
  ): Promise<ResultOf<Name> | null> {
    if (!this.isUp) return null;
    const [id, beganMs] = [this.#requests++, nowMs()];
    const answered = new Promise<Timed<Answer> | null>((resolve) => this.#waiting.set(id, resolve));
    this.#send({ kind: 'request', id, method, params: params as never });
    const line = await Promise.race([answered, sleep(answerWithinMs, null, { ref: false })]);
    this.#waiting.delete(id);
    this.record({ kind: 'request', method, beganMs, ...outcomeOf(line), ...purpose }, line?.atMs);
    return line?.answer.ok ? (line.answer.value as ResultOf<Name>) : null;
  }

  /** Runs `seedling-ctl` on the node's directory, and resolves with whether it succeeded. */
  ctl(command: string, ...words: readonly string[]): Promise<boolean> {
    const beganMs = nowMs();
    const argv = [ctlProgram, '--data-dir', this.dataDir, command, ...words];
    return new Promise((resolve) =>
      execFile(process.execPath, argv, { timeout: answerWithinMs }, (error, _stdout, message) => {
        this.record({
          kind: 'request',
          method: command,
          beganMs,
          outcome: error ? 'unknown' : 'ok',
          message,
        });
        resolve(error === null);
      }),
    );
  }

  #hear(message: Timed<FromNode>): void {
    if (message.kind === 'answer') {
      this.#waiting.get(message.id)?.(message);
      return;
    }
    this.record(message);
    if (message.kind === 'read') this.signed = message.signed ?? this.signed;
    if (message.kind !== 'started') return;
    this.fingerprint = message.fingerprint;
    this.isUp = true;
  }

  #send(message: ToNode): void {
    // Sending fails only if the process has ended, and its end answers the open requests.
    this.#process?.send(message, () => {});
  }
}

function outcomeOf(line: Answer | null): Pick<Request, 'outcome' | 'seq' | 'message'> {
  if (line === null) return { outcome: 'unknown' };
  const { answer } = line;
  if (!answer.ok) return { outcome: 'refused', message: answer.reason.message };
  return { outcome: 'ok', seq: (answer.value as { readonly seq?: number } | null)?.seq };
}
