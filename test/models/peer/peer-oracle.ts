/**
 * What one link says and passes on, from the rules `gossip.*` and `message.*`: for each event exactly what
 * goes to the wire, and what the supervisor, the tree and the applier hear.
 */

import type { EventFrom } from 'xstate';
import type { peerMachine } from '../../../machines/index.ts';
import type { AbortReason, HelloMessage } from '../../../src/node/protocol/types.ts';
import type { Start } from '../model.ts';
import { demand, type Happening, to } from '../model.ts';

export type PeerEvent = EventFrom<typeof peerMachine>;
export type PeerStart = Start<typeof peerMachine>;

export const nilGrove = '00000000-0000-0000-0000-000000000000';

export interface PeerMemory {
  readonly phase: 'greeting' | 'linked' | 'closing' | 'closed';
  /** The peer's last hello. */
  readonly hello: Pick<HelloMessage, 'our_seq' | 'our_payload_hash' | 'grove_id'> | null;
  readonly greeted: boolean;
  /** This node joins over the link and awaits its first payload. */
  readonly joins: boolean;
  readonly aborted: AbortReason | null;
  /** It closes in a moment, for another link to the same peer. */
  readonly retiring: boolean;
}

/** What a step leads to, in words: `version`, `abort grove_mismatch`, `close 3`. */
interface Outcome {
  readonly memory: PeerMemory;
  readonly wire: readonly string[];
  readonly others: readonly string[];
}

const protocolError = 2;
const aborted = 3;
const revoked = 4;
const duplicate = 5;

export function beginPeer(
  start: PeerStart,
  happening: Omit<Happening<never>, 'event' | 'planned'>,
): PeerMemory {
  const { joins } = start.input;
  const memory: PeerMemory = {
    phase: 'greeting',
    hello: null,
    greeted: false,
    joins,
    aborted: null,
    retiring: false,
  };
  compare(quiet(memory), happening);
  return memory;
}

export function judgePeer(before: PeerMemory, happening: Happening<PeerEvent>, start: PeerStart): PeerMemory {
  const outcome = happens(before, happening.event, start);
  compare(outcome, happening);
  return outcome.memory;
}

function compare(
  { memory, wire, others }: Outcome,
  { rows, after }: Pick<Happening<never>, 'rows' | 'after'>,
): void {
  const said = to(rows, 'wire').map(wordOf).join(', ');
  demand(said === wire.join(', '), `says "${said}" to the wire, should say "${wire.join(', ')}"`);
  const sent = to(rows, 'parent').map(wordOf).join(', ');
  demand(sent === others.join(', '), `tells "${sent}", should tell "${others.join(', ')}"`);
  const { phase, retiring } = memory;
  if (phase === 'closed') return;
  const waits = (name: string) => after.planned.some(({ event }) => event.type.includes(name));
  demand(waits('.helloTimeout.') === (phase === 'greeting'), 'a peer has five seconds to say hello');
  demand(waits('.closeTimeout.') === (phase === 'closing'), 'a wire that does not end is given up on');
  if (phase !== 'closing') demand(waits('retire.due') === retiring, 'a surplus link closes a moment later');
}

function happens(memory: PeerMemory, event: PeerEvent, start: PeerStart): Outcome {
  const { phase } = memory;
  if (event.type === 'wire.closed' || event.type.startsWith('xstate.after.closeTimeout')) {
    const by = event.type === 'wire.closed' ? event.by : 'us';
    const greeted = memory.greeted ? 'greeted' : 'ungreeted';
    const why = memory.aborted === null ? '-' : nameOf(memory.aborted);
    return {
      memory: { ...memory, phase: 'closed' },
      wire: [],
      others: [`peer.closed ${greeted} ${why} by ${by}`],
    };
  }
  if (phase === 'closing')
    return quiet(event.type === 'abort' ? { ...memory, aborted: event.reason } : memory);
  switch (event.type) {
    case 'hello':
      return hears(memory, event, start);
    case 'wire.malformed':
      return closes(memory, protocolError);
    case 'peer.close':
    case 'retire.due':
      return closes(memory, event.code);
    case 'peer.revoke':
      return closes(memory, revoked);
    case 'peer.retire':
      return quiet({ ...memory, retiring: true });
    case 'peer.say':
      return { memory, wire: [event.message.type], others: [] };
    case 'abort':
      if (phase === 'linked' && nameOf(event.reason) === 'created_in_future') return quiet(memory);
      return closes({ ...memory, aborted: event.reason }, aborted);
    default:
      return phase === 'greeting' ? beforeHello(memory, event) : linked(memory, event);
  }
}

/** A payload, a patch or addresses before the hello are protocol errors. */
function beforeHello(memory: PeerMemory, { type }: PeerEvent): Outcome {
  const isWrong = ['version', 'patch.unreadable', 'peers'].includes(type) || type.includes('helloTimeout');
  return isWrong ? closes(memory, protocolError) : quiet(memory);
}

function linked(memory: PeerMemory, event: PeerEvent): Outcome {
  switch (event.type) {
    case 'version': {
      const others = memory.joins ? ['peer.answered', 'candidate'] : ['candidate'];
      return { memory: { ...memory, joins: false }, wire: [], others };
    }
    case 'patch.unreadable':
      return { memory, wire: [], others: ['patch.unreadable'] };
    case 'peers':
      return { memory, wire: [], others: ['peer.hints'] };
    case 'peer.introduce':
      return { memory, wire: [], others: [`link.greeted ${memory.hello?.our_payload_hash}`] };
    case 'candidate.judged':
      if (event.outcome.kind === 'refused') return aborts(memory, event.outcome.reason);
      if (event.outcome.kind !== 'parked' || event.outcome.why !== 'created_in_future') return quiet(memory);
      return { memory, wire: ['abort created_in_future'], others: [] };
    default:
      return quiet(memory);
  }
}

function hears(
  memory: PeerMemory,
  hello: Extract<PeerEvent, { type: 'hello' }>,
  { input }: PeerStart,
): Outcome {
  const { grove_id, our_seq, our_payload_hash, our_fingerprint, nonce, protocol_version } = hello;
  if (input.fingerprint === input.ownFingerprint) {
    const cloned = nonce === input.boot ? [] : ['peer.cloned'];
    return { ...closes(memory, duplicate), others: cloned };
  }
  if (our_fingerprint !== input.fingerprint) return closes(memory, protocolError);
  if (protocol_version < 2)
    return { ...aborts(memory, { other: 'unsupported_protocol_version' }), others: ['peer.too-old'] };
  const groves = [input.groveId, memory.hello?.grove_id ?? null, grove_id].filter(
    (grove) => grove !== null && grove !== nilGrove,
  );
  if (new Set(groves).size > 1) return aborts(memory, 'grove_mismatch');
  if (our_seq < (memory.hello?.our_seq ?? 0)) return aborts(memory, 'seq_regression');
  const known = {
    ...memory,
    phase: 'linked' as const,
    greeted: true,
    hello: { grove_id, our_seq, our_payload_hash },
  };
  const others =
    memory.phase === 'greeting'
      ? [`link.greeted ${our_payload_hash}`, `peer.greeted ${our_seq}`]
      : [`link.heard ${our_payload_hash}`];
  return { memory: known, wire: [], others };
}

function aborts(memory: PeerMemory, reason: AbortReason): Outcome {
  const ended = closes({ ...memory, aborted: reason }, aborted);
  return { ...ended, wire: [`abort ${nameOf(reason)}`, ...ended.wire] };
}

function closes(memory: PeerMemory, code: number): Outcome {
  // A closing link forgets its peer's hello.
  const known = { ...memory, phase: 'closing' as const, hello: null, joins: false };
  return { memory: known, wire: [`close ${code}`], others: [] };
}

function quiet(memory: PeerMemory): Outcome {
  return { memory, wire: [], others: [] };
}

type Said = { readonly type: string } & { readonly [field: string]: unknown };

/** An event of the machine in the oracle's words. */
function wordOf(said: { readonly type: string }): string {
  const event = said as Said;
  switch (event.type) {
    case 'abort':
      return `abort ${nameOf(event.reason as AbortReason)}`;
    case 'wire.close':
      return `close ${event.code}`;
    case 'peer.greeted':
      return `peer.greeted ${event.seq}`;
    case 'link.greeted':
    case 'link.heard':
      return `${event.type} ${(event.hello as HelloMessage).our_payload_hash}`;
    case 'peer.closed': {
      const why = event.aborted === null ? '-' : nameOf(event.aborted as AbortReason);
      return `peer.closed ${event.greeted ? 'greeted' : 'ungreeted'} ${why} by ${event.by}`;
    }
    default:
      return event.type;
  }
}

function nameOf(reason: AbortReason): string {
  return typeof reason === 'string' ? reason : reason.other;
}
