/**
 * Looks names up as the system does (`/etc/hosts`, DNS, mDNS), in a child process. The system's call cannot
 * be cancelled, and where name servers are silent it hangs for up to minutes. In this process two such calls
 * would make all other names wait, and one would delay the exit. The child lives only while an answer is
 * awaited, or a request is about to be repeated.
 */
import type { ChildProcess } from 'node:child_process';
import type { LookupFunction } from 'node:net';

type Answer = { readonly name: string } & ({ readonly addresses: string[] } | { readonly code: string });

/**
 * A name that hangs takes one thread, however often it is asked for. The child kills itself when its parent
 * is gone, because an orderly exit would wait for such threads. A signal for the whole service reaches the
 * child too, so it ignores those for logs.
 */
const program = `// Looks up host names for Grove.
const running = new Set();
process.on('SIGUSR2', () => {});
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
process.on('message', (name) => {
  if (running.has(name)) return;
  running.add(name);
  require('node:dns').lookup(name, { all: true }, (error, found) => {
    running.delete(name);
    process.send(error ? { name, code: String(error.code) } : { name, addresses: found.map((one) => one.address) });
  });
});`;

/** The system asks its second name server after five seconds, and gives up much later when none answers. */
export const lookUpMsMax = 10_000;
/**
 * Node drops the attempt at each address but the last after this time. Its own 250 ms are too short for a
 * satellite line.
 */
const attemptMs = 2_000;

/**
 * Half of them may look names up. Node starts all at once, and aborts where a limit such as
 * `--pids-limit 100` forbids one.
 */
const threads = 32;

const waiting = new Set<{ readonly name: string; settle(answer: Answer): void }>();
let child: ChildProcess | null = null;
let keptUntil: AbortSignal | undefined;

// t[impl dial.look-up]
/**
 * The IP addresses of a name. Rejects with an error that has a `code`: the system's, or `ETIMEOUT` once
 * `signal` aborts.
 */
export function lookUpName(
  name: string,
  signal: AbortSignal,
  keepUntil?: AbortSignal,
): Promise<readonly string[]> {
  return new Promise((resolve, reject) => {
    const giveUp = () => asker.settle({ name, code: 'ETIMEOUT' });
    const asker = {
      name,
      settle: (answer: Answer) => {
        signal.removeEventListener('abort', giveUp);
        waiting.delete(asker);
        if (waiting.size === 0 && 'addresses' in answer && keepUntil?.aborted === false) keepChild(keepUntil);
        else if (waiting.size === 0) endChild();
        if ('addresses' in answer) resolve(answer.addresses);
        else reject(Object.assign(new Error(`no address of ${name} was found`), { code: answer.code }));
      },
    };
    if (signal.aborted) return giveUp();
    keptUntil = undefined;
    child ??= startChild();
    child.ref();
    child.channel?.ref();
    waiting.add(asker);
    signal.addEventListener('abort', giveUp);
    // A child that could not start has no channel, and reports why.
    if (child.connected) child.send(name);
  });
}

// t[impl dial.by-name]
/**
 * The options for a TCP connection or an HTTP request to `host`. The look-up ends when `signal` aborts. After
 * an answer, its process waits for further names until `keepUntil` aborts.
 */
export function byName(host: string, signal: AbortSignal, keepUntil?: AbortSignal) {
  const lookup: LookupFunction = (name, _options, found) => {
    lookUpName(name, signal, keepUntil).then(
      (ips) =>
        found(
          null,
          ips.map((address) => ({ address, family: address.includes(':') ? 6 : 4 })),
        ),
      (error) => found(error, []),
    );
  };
  // The system knows `localhost` without a name server, and a health check that asks every few seconds should
  // start no process.
  return {
    autoSelectFamily: true,
    autoSelectFamilyAttemptTimeout: attemptMs,
    ...(host !== 'localhost' && { lookup }),
  };
}

function startChild(): ChildProcess {
  const { spawn } = process.getBuiltinModule('node:child_process');
  const started = spawn(process.execPath, ['--disable-sigusr1', '--input-type=commonjs', '--eval', program], {
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    // What a program preloads is not meant for the child, and may take a port.
    env: { ...process.env, NODE_OPTIONS: '', UV_THREADPOOL_SIZE: String(threads) },
  });
  const failAll = (code: string) => {
    if (child !== started) return;
    endChild();
    for (const { name, settle } of [...waiting]) settle({ name, code });
  };
  started.on('message', (answer: Answer) => {
    for (const { name, settle } of [...waiting]) if (name === answer.name) settle(answer);
  });
  started.on('error', ({ message }) => failAll(`the process for look-ups failed: ${message}`));
  started.on('exit', (code, signal) => failAll(`the process for look-ups ended with ${signal ?? code}`));
  return started;
}

/** Meanwhile the child does not keep this process from ending. */
function keepChild(until: AbortSignal): void {
  child?.unref();
  child?.channel?.unref();
  keptUntil = until;
  until.addEventListener('abort', () => keptUntil === until && endChild(), { once: true });
}

function endChild(): void {
  if (child?.pid !== undefined) child.kill('SIGKILL');
  child = null;
}
