/**
 * The server of `seedling-ctl page`. It has the files, sessions and guards of `--inspect`, and passes each
 * request and each feed to a node over the operator interface. The node judges them by the operator's key, so
 * this server decides no rights.
 */
import { randomBytes } from 'node:crypto';
import type { MethodName, ResultOf } from '../daemon/methods/index.ts';
import { type MethodOutcome, parseRequest } from '../node/operator/index.ts';
import type { Clock } from '../node/ports/index.ts';
import type { Json } from '../node/protocol/types.ts';
import { openDoor } from './door.ts';
import type { InspectorLog } from './inspected-node.ts';
import { isPageMethod } from './read-only.ts';
import { NodeUnreachable, PageEnded, type RemoteNode, type Subject } from './subject.ts';

/** Each function rejects when the node cannot be reached. */
export interface OperatedNode extends Pick<RemoteNode, 'openFeed'> {
  request(method: string, params?: { readonly [name: string]: Json }): Promise<MethodOutcome>;
  /** The archive for a bug report. */
  bundle(): Promise<Uint8Array>;
  /** Why the node will never answer this page again; null while it may. */
  endedBy?(): string | null;
}

interface RemotePageOptions {
  readonly node: OperatedNode;
  /** Of 127.0.0.1; 0 for any free one. */
  readonly port: number;
  readonly clock: Clock;
  readonly log: InspectorLog;
}

/** The token and its sessions end with this server. Throws `InspectorError` when the port is taken. */
export async function serveRemotePage({ node, port, clock, log }: RemotePageOptions): Promise<{
  readonly signInUrl: string;
  close(): Promise<void>;
}> {
  // With 192 bits, the address and the name of a view fit a line of 80 columns.
  const token = randomBytes(24).toString('base64url');
  const cookieOwner = randomBytes(8).toString('hex');
  const subject: Subject = {
    identity: await describe(node),
    // Only the method and its params are passed on: the node would believe an actor that an admin's request
    // names.
    answer: async (bytes) => {
      const request = parseRequest(bytes);
      return request.ok
        ? node.request(request.value.method, request.value.params).catch(unreachable)
        : request;
    },
    bundle: () => node.bundle().catch(unreachable),
    remote: { describe: () => describe(node), openFeed: () => node.openFeed() },
  };
  const door = { address: `127.0.0.1:${port}`, hosts: [], tls: null, clock, log };
  const naming = { name: 'the page', flag: '--port PORT' };
  const { url, close } = await openDoor({ ...door, subject, token, cookieOwner, readOnly: false }, naming);
  return { signInUrl: `${url}?token=${token}`, close };
}

/** Asked anew each time, because the node may have been upgraded, or the key given another role. */
async function describe(node: OperatedNode): ReturnType<RemoteNode['describe']> {
  const ended = node.endedBy?.() ?? null;
  if (ended !== null) throw new PageEnded(ended);
  const [status, caller] = await Promise.all([read(node, '/server/status'), read(node, '/server/caller')]);
  const { version, hostname, spki_fingerprint: fingerprint } = status;
  const { role, actor, user, methods } = caller;
  return {
    ...{ mode: 'node', version, hostname, fingerprint, role },
    actor: user === null ? actor : { ...actor, user },
    read_only: role === 'read',
    methods: methods.filter(isPageMethod),
  };
}

async function read<Name extends MethodName>(node: OperatedNode, method: Name): Promise<ResultOf<Name>> {
  const answer = await node.request(method).catch(unreachable);
  if (!answer.ok) throw new NodeUnreachable(answer.reason.message);
  return answer.value as ResultOf<Name>;
}

function unreachable(cause: Error): never {
  throw new NodeUnreachable(cause.message, { cause });
}
