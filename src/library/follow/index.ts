/** Follows values through a socket of this machine's node. A program gets this with `import … from 'grove-node/follow'`. */
/// <reference types="node" preserve="true" />
import { connect } from 'node:net';
import { schemaEntries } from '../config.ts';
import { messageOf, validated } from '../config-check.ts';
import type { Apply, ConfigOptions, ConfigSchemas, NodeConfig, Typed, ValueSchema } from '../config-types.ts';
import { type Line, matches, readLines, sendLine, type Texts } from './json-lines.ts';

export type { Config, ConfigOptions, ConfigValues } from '../config-types.ts';

const reconnectMs = 500;

/** `config` is that of an embedded node, but for `timeoutMs`. It waits for a node that is down, and rejects if the node refuses its names. */
export function follow({ socket }: { readonly socket: string }): { readonly config: NodeConfig } {
  const config = (schemas: ConfigSchemas, apply: Apply = () => {}, options: ConfigOptions = {}) =>
    new Promise((resolve, reject) => run(socket, { schemas, apply, ...options }, resolve, reject));
  return { config: config as NodeConfig };
}

function run(
  path: string,
  {
    schemas,
    apply,
    name = 'program',
    signal,
    healthy,
  }: ConfigOptions & { schemas: ConfigSchemas; apply: Apply },
  resolve: (config: unknown) => void,
  reject: (error: unknown) => void,
): void {
  signal?.throwIfAborted();
  const keys = schemaEntries(Object(schemas)).map(([key]) => key);
  const greeting = { name, follow: keys, health: healthy !== undefined, replica: `pid ${process.pid}` };
  const stopped = new AbortController();
  let accepted: { readonly text: string; readonly values: Typed; readonly cleanUp: unknown } | undefined;
  let [work, warned] = [Promise.resolve(), ''];
  let timer: NodeJS.Timeout | undefined;
  let socket = open();

  function open() {
    const own = connect(path, () => sendLine(own, greeting));
    own.on('error', ({ message }) => warn(message));
    own.on('close', () => {
      if (!stopped.signal.aborted) timer = setTimeout(() => (socket = open()), reconnectMs);
    });
    readLines(own, Number.POSITIVE_INFINITY, (line) => {
      if (line?.error !== undefined)
        return accepted ? warn(String(line.error)) : fail(new Error(String(line.error)));
      work = work.then(async () => {
        const error = await answer(line ?? {}).catch(messageOf);
        sendLine(own, { id: line?.id, error });
        if (error !== undefined && line?.values) warn('it has refused its values: see `seedling-ctl status`');
        if (accepted) resolve(config);
      });
    });
    return own;
  }

  async function answer({ values: texts }: Line): Promise<undefined> {
    if (texts === undefined && (await healthy?.()) !== true) throw new Error('its check did not return true');
    // A node that has restarted sends the same values again.
    const text = JSON.stringify(texts);
    if (texts === undefined || text === accepted?.text || stopped.signal.aborted) return;
    const values = Object.freeze(await check(schemas, texts as Texts));
    const earlier = accepted;
    accepted = { text, values, cleanUp: await apply(values, { signal: stopped.signal }) };
    void cleanUp(earlier);
  }

  async function cleanUp(ended: typeof accepted): Promise<void> {
    if (typeof ended?.cleanUp !== 'function') return;
    await Promise.try(ended.cleanUp as () => unknown).catch(() => warn('a clean-up has failed'));
  }

  function warn(message: string): void {
    if (message !== warned) process.emitWarning(`${name} at ${path}: ${message}`, 'GroveWarning');
    warned = message;
  }

  /** Tells the node that this end is no crash. */
  function sayBye(code = 0): void {
    if (code === 0 && socket.readyState === 'open') sendLine(socket, { bye: true });
  }

  async function stop(): Promise<void> {
    if (stopped.signal.aborted) return;
    stopped.abort(new Error('the config has stopped'));
    clearTimeout(timer);
    process.off('exit', sayBye);
    sayBye();
    socket.destroy();
    await work;
    await cleanUp(accepted);
  }

  function fail(error: unknown): void {
    reject(error);
    void stop();
  }

  const config = {
    get current() {
      return accepted?.values;
    },
    stop,
    [Symbol.asyncDispose]: stop,
  };
  process.on('exit', sayBye);
  signal?.addEventListener('abort', () => accepted ?? fail(signal.reason));
}

/** The schema of a pattern checks each of its matches. */
async function check(schemas: ConfigSchemas, texts: Texts): Promise<Typed> {
  const checked = async (schema: ValueSchema, input: unknown, key?: string) => {
    const result = await validated(schema, input);
    if (!result.issues) return result.value;
    const [step] = result.issues[0]?.path ?? [];
    const where = key ?? (typeof step === 'object' ? step.key : step);
    throw new Error([where, result.issues[0]?.message].filter(Boolean).join(': '));
  };
  const isOfObject = '~standard' in schemas;
  const values: Record<string, unknown> = isOfObject
    ? Object(await checked(schemas as ValueSchema, texts))
    : {};
  for (const [key, schema] of isOfObject ? [] : Object.entries(schemas))
    for (const name of key.endsWith('*') ? Object.keys(texts).filter((one) => matches(key, one)) : [key])
      values[name] = await checked(schema, texts[name], name);
  const blank = Object.keys(texts).find(
    (key) => texts[key]?.trim() === '' && [0, 0n].includes(values[key] as 0),
  );
  if (blank !== undefined) throw new Error(`${blank}: it is empty, which is no number`);
  return values;
}
