/**
 * One link between two members of a grove, the events that happen on it, and how a table of them is checked.
 */
import { describe, expect, it } from 'vitest';
import type { EventFrom, SnapshotFrom } from 'xstate';
import type { PeerInput } from '../../../machines/peer/peer-context.ts';
import type { HelloEvent, VersionEvent } from '../../../machines/peer/peer-events.ts';
import { peerMachine } from '../../../machines/peer/peer-machine.ts';
import { closeCodes } from '../../../src/node/protocol/index.ts';
import type { AbortReason, HelloMessage, VersionId } from '../../../src/node/protocol/types.ts';
import { exampleHello, fingerprints, groveId, leader } from '../../node/protocol/fixtures.ts';
import { begin, type Row, said, step, walk } from '../transition-rows.ts';

export type PeerSnapshot = SnapshotFrom<typeof peerMachine>;
export type PeerEvent = EventFrom<typeof peerMachine>;

export const [own = '', theirFingerprint = '', other = ''] = fingerprints;
export const at = '2026-05-07T12:34:56Z';
export const linkId = 'link-1';
const boot = '7';

/** The payload of a number; another letter is another payload under the same number. */
export function version(seq: number, letter = 'e'): VersionId {
  return seq === 0 ? { seq, hash: '' } : { seq, hash: `${letter}${seq.toString(16).padStart(63, '0')}` };
}

export function peerInput(changes: Partial<PeerInput> = {}): PeerInput {
  return {
    linkId,
    direction: 'inbound',
    fingerprint: theirFingerprint,
    address: '192.0.2.7:7891',
    ownFingerprint: own,
    boot,
    groveId,
    leaderFingerprint: leader.fingerprint,
    joins: false,
    ...changes,
  };
}

/** The peer says hello, claiming the payload of this number. */
export function hello(seq: number, changes: Partial<HelloMessage> = {}): HelloEvent {
  const { hash } = version(seq);
  const claim = { our_seq: seq, our_payload_hash: hash, our_fingerprint: theirFingerprint, nonce: '41' };
  return { ...exampleHello({ ...claim, push: 'version', ...changes }), at };
}

/** The peer sends a payload. */
export const payload: VersionEvent = { type: 'version', payload: { seq: 6 }, signature: '5e'.repeat(64) };

/** How the payload this link brought was judged. */
export function judged(outcome: Extract<PeerEvent, { type: 'candidate.judged' }>['outcome']): PeerEvent {
  return { type: 'candidate.judged', linkId, outcome };
}

/** The peer has not said hello. */
export const greeting = begin(peerMachine, peerInput()).snapshot;
/** The peer said hello and claims number 5. */
export const linked = walk(peerMachine, greeting, hello(5));
/** The wire was asked to close. */
export const closing = walk(peerMachine, linked, {
  type: 'peer.close',
  code: 0,
  reason: 'enough other links',
});

function textOf(reason: AbortReason): string {
  return typeof reason === 'string' ? reason : reason.other;
}

export interface Case {
  readonly title: string;
  readonly from: PeerSnapshot;
  readonly event: PeerEvent;
  /** All events to other actors, in order; absent means none. */
  readonly says?: readonly Row[];
}

// g[verify gossip.revocation]
/** The links actor closes the link. */
export function closingCases(from: PeerSnapshot): readonly Case[] {
  const kept = { code: closeCodes.duplicate, reason: 'the other link is kept' };
  return [
    {
      title: 'closes when it is told to',
      from,
      event: { type: 'peer.close', code: 7, reason: 'this node stops' },
      says: [closes(7, 'this node stops')],
    },
    {
      title: 'closes when its retirement is due',
      from,
      event: { type: 'retire.due', ...kept },
      says: [closes(kept.code, kept.reason)],
    },
    {
      title: 'tells a removed peer the number of the payload that removes it',
      from,
      event: { type: 'peer.revoke', version: version(6) },
      says: [closes(closeCodes.revoked, 'seq=6')],
    },
  ];
}

/** Checks what is said in each case. */
export function checkCases(state: string, cases: readonly Case[]): void {
  describe(`a link that is ${state}`, () => {
    it.each(cases)('$title', ({ from, event, says = [] }) => {
      expect(said(step(peerMachine, from, event).rows)).toEqual(says);
    });
  });
}

/** What goes over the wire. */
export function sends(event: object): Row {
  return { to: 'wire', event };
}

/**
 * What the links actor, the tree or the applier hears. Without a running system, XState addresses all three
 * as the parent.
 */
export function tells(event: object): Row {
  return { to: 'parent', event };
}

/** The event that carries a hello to the tree. */
export function passesOn({ at: _at, ...message }: HelloEvent): Row {
  return tells({ type: 'link.greeted', linkId, hello: message });
}

export function closes(code: number, reason: string): Row {
  return sends({ type: 'wire.close', code, reason });
}

/** The peer is told why, then the link closes. */
export function abortsWith(reason: AbortReason, detail = textOf(reason)): readonly Row[] {
  return [sends({ type: 'abort', reason }), closes(closeCodes.aborted, detail)];
}
