/** Follows the events of one node and records when each applied version was reported. */
import { EventEmitter, once } from 'node:events';
import {
  connectOperator,
  type RawEventLine,
  readLocalOperatorKey,
  readNodeAddresses,
  readNodeFingerprint,
} from '../node/operator/index.ts';
import { DemoError } from './demo-error.ts';

/** Stands before every event that a node has kept. */
export const beforeAllEvents = '';
/** The demo runs its commands under this name, which tells its versions from the user's. */
export const demoPerson = 'npm start';

export interface Applied {
  readonly seq: number;
  readonly paramsChanged: readonly string[];
  /** Monotonic milliseconds. */
  readonly at: number;
  /** Only the node that published the version knows its author. */
  readonly author?: 'user' | 'demo' | 'node' | undefined;
}

export type EventWatch = Awaited<ReturnType<typeof watchEvents>>;

/** Reads the stored and the new events of the node after `since`. Throws `OperatorError`. */
export async function watchEvents(dataDir: string, since: string, onApplied: (applied: Applied) => void) {
  const [address = ''] = readNodeAddresses(dataDir);
  const fingerprint = readNodeFingerprint(dataDir);
  const client = await connectOperator({ address, fingerprint, identity: readLocalOperatorKey(dataDir) });
  let newest = { seq: 0, at: 0 };
  let lastId = since;
  let appliedSeq = 0;
  const greeted = new Set<string>();
  const events = new EventEmitter();

  function read(event: RawEventLine): void {
    const { type, id, seq, fp, params_changed: changed } = event;
    if (typeof id === 'string') lastId = id;
    if (type === 'grove.payload-applied' && typeof seq === 'number') {
      newest = { seq, at: performance.now() };
      const paramsChanged = Array.isArray(changed) ? changed.map(String) : [];
      onApplied({ ...newest, paramsChanged, author: authorOf(event) });
    }
    if (type === 'grove.param-applied' && typeof seq === 'number') appliedSeq = Math.max(appliedSeq, seq);
    if (type === 'grove.peer-connected' && typeof fp === 'string') greeted.add(fp);
    events.emit('read');
  }

  async function until(isOver: () => boolean): Promise<void> {
    while (!isOver()) await once(events, 'read');
  }

  const subscribed = await client.subscribe(since, read);
  if (!subscribed.ok) throw new DemoError(`the node does not tell its events: ${subscribed.reason.message}`);
  return {
    /** Resolves with the moment the node said that it holds `seq` or something newer. */
    applied: async (seq: number) => {
      await until(() => newest.seq >= seq);
      return newest.at;
    },
    /** Resolves when an app of the node has run with version `seq` or a later one. */
    told: (seq: number) => until(() => appliedSeq >= seq),
    /** Resolves when the node has had a link to each of `fingerprints`. */
    linked: (fingerprints: readonly string[]) => until(() => fingerprints.every((fp) => greeted.has(fp))),
    /** Asks the node something. Throws `DemoError` when it refuses. */
    ask: async (method: string) => {
      const answer = await client.request(method);
      if (answer.ok) return answer.value;
      throw new DemoError(`${method} was refused: ${answer.reason.message}`);
    },
    /** Of the newest event read. */
    lastId: () => lastId,
    close: () => client.dispose(),
  };
}

/** A node publishes by itself when it promotes or aborts a trial. */
function authorOf({ actor, user }: RawEventLine): Applied['author'] {
  if (typeof actor !== 'object' || actor === null) return undefined;
  if ('kind' in actor && actor.kind === 'node') return 'node';
  return typeof user === 'string' && user.startsWith(demoPerson) ? 'demo' : 'user';
}
