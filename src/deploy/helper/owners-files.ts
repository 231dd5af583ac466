/**
 * The files of root's apps in directories of other users, such as Debian's /etc/postgresql.
 *
 * The directory's owner can put a link in place of any name below it, at any moment, so no look beforehand
 * makes it safe for root to work there. Each read, write and deletion is therefore done by a short process
 * that has become that user for good. Wherever a link leads it, it can do only what the user could do anyway.
 * The path decides and not the definition, because an undo or a dropped file has none. `seteuid` would not
 * do: it changes all threads, on which the files of other apps are being written.
 */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { errorText } from '../../node/protocol/index.ts';
import { groupName, isRoot } from '../../support/files/index.ts';
import {
  awaitFileAnswer,
  type Failed,
  failed,
  ownFiles,
  type TargetFiles,
  type WantedFile,
} from '../apps/index.ts';
import { type Account, accountOf, becomeUser, forkAs, groupsOfAccount } from './accounts.ts';
import { obstacleForRoot } from './trusted-paths.ts';

export const fileOption = '--file';
/** The user can suspend the process. */
const orderMsMax = 120_000;

type Keep = WantedFile['keep'];
type Order =
  | { readonly method: 'read'; readonly path: string }
  | ({ readonly method: 'remove' } & Pick<WantedFile, 'path' | 'knownSeal'>)
  | ({ readonly method: 'replace' } & Omit<WantedFile, 'keep' | 'discard'>);
type Result<Method extends Order['method']> = Awaited<ReturnType<TargetFiles[Method]>>;
/**
 * Copies lie in root's directory, so the process asks for one, and waits for its path before it overwrites
 * the file.
 */
type Reply = { readonly keep: Buffer } | { readonly result: unknown };

/** How this process reaches a target of a system app. `program` is the helper's. */
export function systemFilesAt(program: string): (target: string) => TargetFiles {
  return (target) => {
    const obstacle = isRoot() ? obstacleForRoot(target) : null;
    if (obstacle === null) return ownFiles;
    const account = obstacle.uid === undefined ? null : accountOf(String(obstacle.uid));
    return account === null ? closedFiles(failed('file', obstacle.problem)) : filesOf(account, program);
  };
}

/** File access for a path that several users control. No file is opened, and a missing file stays missing. */
function closedFiles(refusal: Failed): TargetFiles {
  const absent = { ok: true, result: { changed: false, seal: 'missing', kept: null } } as const;
  return {
    seal: async () => null,
    read: async (path) => (existsSync(path) ? refusal : null),
    replace: async () => refusal,
    remove: async ({ path }) => (existsSync(path) ? refusal : absent),
    groupRefusal: () => null,
  };
}

function filesOf(account: Account, program: string): TargetFiles {
  const { name } = account;
  return {
    // Taking a seal opens nothing, so it needs no process. After a failure the user's process reads the file,
    // and names the cause.
    seal: (path) => ownFiles.seal(path).catch(() => null),
    read: (path) => ask(account, program, { method: 'read', path }),
    remove: ({ keep, ...file }) => ask(account, program, { ...file, method: 'remove' }, keep),
    async replace({ keep, ...file }) {
      const copies: string[] = [];
      const outcome = await ask(account, program, { ...file, method: 'replace' }, async (bytes) => {
        const copy = await keep(bytes);
        copies.push(copy);
        return copy;
      });
      // The copy that guarded a write in place.
      if (outcome.ok && outcome.result.kept === null)
        for (const copy of copies) await rm(copy, { force: true });
      return outcome;
    },
    groupRefusal: (path, gid) =>
      groupsOfAccount(account).includes(gid)
        ? null
        : failed(
            'file',
            `${path} is written as ${name}, who is not in the group ${groupName(gid) ?? gid}: name another group, or add ${name} to it in \`prepare\``,
          ),
  };
}

/** Resolves when the process has ended, so that no write outlives its order. Never throws. */
function ask<Asked extends Order>(
  account: Account,
  program: string,
  order: Asked,
  keep?: Keep,
): Promise<Result<Asked['method']> | Failed> {
  const failure = (why: string) => failed('file', `${order.path} cannot be used as ${account.name}: ${why}`);
  return new Promise<Result<Asked['method']> | Failed>((resolve, reject) => {
    let result: Result<Asked['method']> | Failed = failure('the process was ended before it answered');
    const child = forkAs(account, program, fileOption, { timeout: orderMsMax, killSignal: 'SIGKILL' });
    const end = (last: typeof result) => {
      result = last;
      child.kill('SIGKILL');
    };
    child.on('message', (reply: Reply) => {
      if ('result' in reply) return end(reply.result as typeof result);
      keep?.(reply.keep).then(
        (copy) => child.send(copy),
        (error: unknown) => end(failure(`no copy of its content could be kept: ${errorText(error)}`)),
      );
    });
    child.on('error', reject);
    child.on('exit', () => resolve(result));
    child.send(order);
  })
    .catch((error: unknown) => failure(errorText(error)))
    .finally(awaitFileAnswer());
}

/** The child process: carries out one order as the user. The parent ends this process. */
export function serveFileOrder([name = '', uid = '', gid = '']: readonly string[]): void {
  const user = { name, uid: Number(uid), gid: Number(gid) };
  becomeUser(user);
  const send = (reply: Reply) => process.send?.(reply);
  const keep: Keep = async (bytes) => {
    send({ keep: bytes });
    return (await once(process, 'message'))[0];
  };
  process.on('disconnect', () => process.exit(1));
  process.once('message', async (order: Order) => {
    const result = await carryOut(order, user, keep);
    const hasFailed = result !== null && 'failure' in result;
    send({
      result: hasFailed ? failed(result.failure.kind, `as ${name}, ${result.failure.message}`) : result,
    });
  });
}

async function carryOut(order: Order, { uid, gid: ownGroup }: Omit<Account, 'home'>, keep: Keep) {
  if (order.method === 'remove') return ownFiles.remove({ ...order, keep });
  const held = await ownFiles.read(order.path);
  if (order.method === 'read' || (held !== null && 'ok' in held)) return held;
  // Only root can change a file's owner. A file that root left here becomes the user's, also when an undo
  // brings its content back.
  const gid = order.gid ?? held?.gid;
  const group = gid === undefined || process.getgroups?.().includes(gid) ? {} : { gid: ownGroup };
  return ownFiles.replace({ ...order, uid, ...group, keep, discard: async () => {} });
}
