/**
 * Carries out the calls of system apps, each as its app's user: in this process when that is its own user,
 * and else in a worker that has no other rights. The helper uses it, and so does a node that needs no helper.
 */

import { spawn } from 'node:child_process';
import { chmodSync, chownSync, mkdirSync } from 'node:fs';
import { Socket } from 'node:net';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import type { Clock } from '../../node/ports/index.ts';
import { assert } from '../../node/protocol/index.ts';
import { fileReason, userName } from '../../support/files/index.ts';
import { helperThreadFlag } from '../../support/heap/index.ts';
import type { Environment } from '../../support/text/index.ts';
import {
  createHookRunner,
  followPulse,
  hasPulse,
  KeptFiles,
  openAppChanges,
  proxyVariables,
  startPulse,
} from '../apps/index.ts';
import type { AppDefinition } from '../apps/rules/app-types.ts';
import type { FileSeals } from '../ports.ts';
import { type Account, accountOf, becomeUser, findAccount, groupsOfAccount, noAccount } from './accounts.ts';
import { createCaller, type StreamCaller, serveCalls } from './call-stream.ts';
import { type Call, type Perform, performOn, refuseCall, withoutLeftovers, withReader } from './calls.ts';
import { type NotedOwners, notesBeyond, ownersIn } from './noted-owners.ts';
import { systemCopiesAt } from './owners-copies.ts';
import { systemFilesAt } from './owners-files.ts';
import { type Occasion, untrustedPart, untrustedPath, withPossibleOwner } from './trusted-paths.ts';

export interface UserChangesOptions {
  /** For the apps of this process's own user. */
  readonly own: Perform;
  /** Each other user gets a directory in it. */
  readonly directory: string;
  /** The helper's program, which is also the worker. */
  readonly program: string;
  /** Marks the commands among those of other nodes on the machine. */
  readonly node: string;
  readonly environment: Environment;
  /**
   * The owners that each app has named before. Absent: each definition is judged by its own `owner` alone.
   */
  readonly owners?: NotedOwners;
  /** Ends idle workers. Without it, they run until `close`. */
  readonly clock?: Clock;
}

interface Worker {
  readonly caller: StreamCaller;
  /** The account and the groups that the process took at its start. */
  readonly identity: string;
  idleTimer?: unknown;
}

/**
 * Longer than the usual minute between health checks, because starting a process costs far more than a check.
 */
export const idleMsDefault = 90_000;
export const workerOption = '--worker';
const pulseOption = '--pulse';
export const workerDescriptor = 3;

export class UserChanges {
  readonly #options: UserChangesOptions;
  readonly #workers = new Map<string, Worker>();
  readonly #running = new Set<Promise<void>>();

  constructor(options: UserChangesOptions) {
    this.#options = options;
  }

  readonly perform: Perform = (call, hear) => {
    const { definition } = call.request;
    // Forgetting an app touches none of its paths.
    const judged = call.method === 'forget' ? { ...definition, ...nothingUsed } : definition;
    const { owners, environment, node } = this.#options;
    const unnoted = owners?.note(definition) ?? null;
    // A `chown` without its note could not be undone. Other tasks go on, as on a full disk, and each tries
    // the note again.
    if (unnoted !== null && call.method === 'prepare' && !call.request.isGoodPrepare)
      return refuseCall(hear, unnoted);
    const occasion = { is: occasionOf(call), noted: owners?.of(definition.name) ?? [] };
    const account = judgeSystemApp(judged, environment, occasion);
    if (typeof account === 'string') return refuseCall(hear, account);
    if (account.uid === process.getuid?.()) return this.#options.own(withNotes(call, occasion), hear);
    let worker: Worker;
    try {
      worker = this.#workerOf(account);
    } catch (error) {
      return refuseCall(hear, `${this.#options.directory} cannot be prepared: ${fileReason(error)}`);
    }
    this.#options.clock?.clearTimeout(worker.idleTimer);
    return worker.caller.call(call, withoutLeftovers(node, call, hear), call.request.readObject);
  };

  /** Resolves when the workers have put unchecked files back, and ended. */
  async close(): Promise<void> {
    for (const name of this.#workers.keys()) this.#endWorker(name);
    await Promise.all(this.#running);
  }

  /** A process cannot take on its user's new groups or home, so it is replaced as soon as it has no call. */
  #workerOf(account: Account): Worker {
    const identity = JSON.stringify([account, groupsOfAccount(account)]);
    const worker = this.#workers.get(account.name);
    if (worker?.identity === identity || worker?.caller.isBusy()) return worker;
    this.#endWorker(account.name);
    return this.#addWorker(account, identity);
  }

  #endWorker(name: string): void {
    const worker = this.#workers.get(name);
    this.#options.clock?.clearTimeout(worker?.idleTimer);
    worker?.caller.close();
    this.#workers.delete(name);
  }

  #addWorker(account: Account, identity: string): Worker {
    const { name, uid, gid } = account;
    const directory = join(this.#options.directory, name);
    const umask = process.umask(0o022);
    try {
      mkdirSync(directory, { recursive: true });
    } finally {
      process.umask(umask);
    }
    chmodSync(directory, 0o700);
    chownSync(directory, uid, gid);
    const caller = createCaller({
      open: () => this.#start(account, directory),
      closed: () => ({ type: 'lost', message: `the process that works as ${name} ended: the log says why` }),
      endsWhenIdle: false,
      idle: () => {
        this.#options.clock?.clearTimeout(worker.idleTimer);
        worker.idleTimer = this.#options.clock?.setTimeout(() => this.#endWorker(name), idleMsDefault);
      },
    });
    const worker: Worker = { caller, identity };
    this.#workers.set(name, worker);
    return worker;
  }

  #start({ name, uid, gid, home }: Account, directory: string): Duplex {
    const { program, node, environment } = this.#options;
    const { PATH, LANG, LC_ALL, TZ } = environment;
    const pulse = hasPulse() ? [pulseOption] : [];
    const child = spawn(
      process.execPath,
      [helperThreadFlag, program, workerOption, name, `${uid}`, `${gid}`, directory, node, ...pulse],
      {
        cwd: '/',
        env: {
          PATH,
          LANG,
          LC_ALL,
          TZ,
          HOME: home,
          USER: name,
          LOGNAME: name,
          ...proxyVariables(environment),
        },
        stdio: ['ignore', hasPulse() ? 'pipe' : 'ignore', 'inherit', 'pipe'],
      },
    );
    if (child.stdout !== null) followPulse(child.stdout);
    const stream = child.stdio[workerDescriptor] as Duplex;
    child.on('error', (error) => stream.destroy(error));
    const running = new Promise<void>((resolve) => child.once('close', () => resolve()));
    this.#running.add(running);
    void running.then(() => this.#running.delete(running));
    return stream;
  }
}

const nothingUsed = { install: null, on_change: null, render: [], signal: null } as const;

/**
 * The helper cannot verify the node's claim that a state was good. So the claim allows no more than an undo,
 * which the node may ask for at any time.
 */
function occasionOf(call: Call): Occasion['is'] {
  if (call.method === 'change') return call.request.isConfirmed ? 'back' : 'new';
  if (call.method === 'prepare') return call.request.isGoodPrepare ? 'back' : 'other';
  return call.method === 'undo' || call.method === 'recover' ? 'back' : 'other';
}

/** Tells the task what follows from the noted owners. */
function withNotes(call: Call, { is, noted }: Occasion): Call {
  if (noted.length === 0 || call.method === 'prepare') return call;
  const { definition } = call.request;
  const formerOwners = notesBeyond(noted, ownersIn(definition)).flatMap((note) => {
    const account = accountOf(note.owner);
    return account === null ? [] : { ...note, uid: account.uid };
  });
  const render = is === 'new' ? definition.render : definition.render.map(withPossibleOwner);
  return {
    ...call,
    request: { ...call.request, formerOwners, definition: { ...definition, render } },
  } as Call;
}

/** The user of a system app, or why this process cannot safely carry the app out. */
export function judgeSystemApp(
  definition: AppDefinition,
  environment: Environment,
  occasion?: Occasion,
): Account | string {
  const { name, user } = definition;
  assert(user !== undefined, 'a system app names its user');
  const account = findAccount(user);
  const uid = process.getuid?.() ?? -1;
  if (uid !== 0 && uid !== account?.uid) {
    const own = userName(uid);
    const asOwn =
      own === null
        ? ''
        : `write \`user: ${own}\` and leave out what needs root, such as packages and system units, or `;
    return `${name} has \`user: ${user}\`, and this node runs as another user and has no helper: ${asOwn}run the node as the service of the Debian package or of the archive`;
  }
  if (account === null) return noAccount(user);
  return untrustedPart(definition, account, environment.PATH, occasion) ?? account;
}

export interface OwnChangesOptions extends Pick<UserChangesOptions, 'directory' | 'node' | 'environment'> {
  /** The helper's program. A worker needs none: only root hands files to other users. */
  readonly program?: string;
  /** Further variables for every command. */
  readonly added?: { readonly [name: string]: string };
  /** Default: in `directory`. */
  readonly seals?: FileSeals;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

/** The same implementation of the port as inside a node, with its state in `directory`. */
export function openOwnChanges(
  options: OwnChangesOptions,
  warnOf: Parameters<typeof openAppChanges>[0]['warn'] = (message, details) =>
    options.warn(`${message}: ${JSON.stringify(details)}`),
) {
  const { directory, node, environment, program, added = {}, seals, clock } = options;
  const kept = new KeptFiles(directory, clock.now);
  const runner = createHookRunner({ clock, environment, node, added });
  const changes = openAppChanges({
    directory,
    ...(seals === undefined ? {} : { seals }),
    runner,
    kept,
    now: clock.now,
    path: environment.PATH,
    ...(program === undefined ? {} : { systemFilesAt: systemFilesAt(program) }),
    systemCopiesAt: systemCopiesAt(clock, program),
    untrustedPath,
    warn: warnOf,
  });
  return {
    runner,
    kept,
    changes,
    perform: performOn(changes),
    close: async () => {
      await new Promise<void>((resolve) => changes.close(resolve));
      await new Promise<void>((resolve) => runner.close(resolve));
    },
  };
}

/**
 * The worker: gives up the rights of root for good, and serves its parent until the parent closes the stream.
 */
export async function work(
  [name = '', uid = '', gid = '', directory = '', node = '', option]: readonly string[],
  parts: Pick<OwnChangesOptions, 'clock' | 'environment' | 'warn'>,
): Promise<void> {
  becomeUser({ name, uid: Number(uid), gid: Number(gid) });
  if (option === pulseOption) startPulse(parts.clock);
  const own = openOwnChanges({ ...parts, directory, node });
  await serveParent(own.perform, parts.warn);
  await own.close();
}

/** Performs the calls of a worker's parent, and resolves when the parent has closed the stream. */
export function serveParent(perform: Perform, warn: (message: string) => void): Promise<unknown> {
  const stream = new Socket({ fd: workerDescriptor });
  serveCalls(stream, (call, hear, readObject) => perform(withReader(call as Call, readObject), hear), warn);
  return new Promise((resolve) => stream.once('close', resolve));
}
