/** Links to a member, to the leader, to the node itself, and to the inviter of a joining node. */

import { peerMachine } from '../../../machines/index.ts';
import type { PeerInput } from '../../../machines/peer/peer-context.ts';
import type { CandidateOutcome } from '../../../machines/peer/peer-events.ts';
import type { AbortReason, HelloMessage } from '../../../src/node/protocol/types.ts';
import { redefined, state } from '../mistakes.ts';
import type { Model, Possible } from '../model.ts';
import { beginPeer, judgePeer, nilGrove, type PeerEvent, type PeerMemory } from './peer-oracle.ts';

type PeerMachine = typeof peerMachine;

const grove = '0b0f6c1e-6a3e-4f0e-9f53-1d2c3b4a5968';
const otherGrove = '00000000-0000-4000-8000-000000000001';
const at = '2026-05-07T12:34:56Z';

function inputOf(changes: Partial<PeerInput> = {}): PeerInput {
  return {
    linkId: '1',
    direction: 'inbound',
    fingerprint: 'them',
    address: '192.0.2.7:7891',
    ownFingerprint: 'us',
    boot: '7',
    groveId: grove,
    leaderFingerprint: 'leader',
    joins: false,
    ...changes,
  };
}

function possible(label: string, event: PeerEvent): Possible<PeerMachine> {
  return { label, event };
}

/** Payloads are called by a letter and their number; a joining node has none. */
function hello(name: string, changes: Partial<HelloMessage> = {}): Extract<PeerEvent, { type: 'hello' }> {
  return {
    type: 'hello',
    grove_id: name === '' ? nilGrove : grove,
    our_seq: Number(name.slice(1)),
    our_payload_hash: name,
    our_role: 'follower',
    our_fingerprint: 'them',
    protocol_version: 2,
    large: true,
    nonce: '41',
    push: 'version',
    ...changes,
    at,
  };
}

const reasons: readonly AbortReason[] = ['grove_mismatch', { other: 'created_in_future' }];
const version = { seq: 6, hash: 'e6' };
const outcomes: readonly CandidateOutcome[] = [
  { kind: 'ignored' },
  { kind: 'stale', seq: 4 },
  { kind: 'parked', version, why: 'created_in_future' },
  { kind: 'parked', version, why: 'seq_jump' },
  { kind: 'unfit', why: 'not-listed', detail: '' },
  { kind: 'refused', reason: 'signature_invalid', detail: '' },
];

const events: readonly Possible<PeerMachine>[] = [
  ...['', 'e5', 'e6'].map((name) => possible(`hello ${name}`, hello(name))),
  possible('hello of another grove', hello('e5', { grove_id: otherGrove })),
  possible('hello under another name', hello('e5', { our_fingerprint: 'mallory' })),
  possible('hello of no version', hello('e5', { protocol_version: 0 })),
  possible('hello of process 7', hello('e5', { nonce: '7' })),
  possible('hello as leader', hello('e5', { our_role: 'leader' })),
  possible('version', { type: 'version', payload: {}, signature: '' }),
  possible('patch', { type: 'patch.unreadable' }),
  possible('peers', { type: 'peers', entries: [] }),
  ...reasons.map((reason) => possible(`abort ${JSON.stringify(reason)}`, { type: 'abort', reason })),
  possible('malformed', { type: 'wire.malformed', detail: 'not JSON' }),
  possible('closed by them', { type: 'wire.closed', by: 'peer', code: 4, reason: 'seq=6', at }),
  possible('closed by time-out', { type: 'wire.closed', by: 'transport', code: null, reason: '', at }),
  ...outcomes.map((outcome, index) =>
    possible(`judged ${outcome.kind} ${index}`, { type: 'candidate.judged', linkId: '1', outcome }),
  ),
  possible('say hello', { type: 'peer.say', message: hello('e5') }),
  possible('say version', { type: 'peer.say', message: { type: 'version', ...version, base: null } }),
  possible('say peers', { type: 'peer.say', message: { type: 'peers', entries: [] } }),
  possible('introduce', { type: 'peer.introduce' }),
  possible('revoke', { type: 'peer.revoke', version }),
  possible('close', { type: 'peer.close', code: 0, reason: 'enough' }),
];

/** Twice is no different. */
const retire = possible('retire', { type: 'peer.retire', code: 5, reason: 'the other is kept' });

export const peerModel: Model<PeerMachine, PeerMemory> = {
  machine: peerMachine,
  starts: [
    { name: 'a member', input: inputOf() },
    { name: 'joining', input: inputOf({ groveId: null, joins: true }) },
    {
      name: 'one of two links',
      input: inputOf(),
      only: /^(hello e5|retire|planned|after|close|say version)/,
    },
    { name: 'the leader', input: inputOf({ leaderFingerprint: 'them' }), only: /^hello|^closed/ },
    { name: 'ourselves', input: inputOf({ ownFingerprint: 'them' }), only: /^hello|^after/ },
  ],
  alphabet: ({ memory, reach, start }) => {
    const mayRetire = !memory.retiring && (reach === 'walk' || start.name === 'one of two links');
    return mayRetire ? [...events, retire] : events;
  },
  // The oracle compares outputs only.
  view: () => null,
  matters: ({ context: { hello: said, joins, aborted, closing, end } }) => [
    said,
    joins,
    aborted,
    closing,
    end,
  ],
  oracle: { begin: beginPeer, judge: judgePeer, view: () => null },
  statesMax: 2_000,
  endings:
    /^(abort (?!.*created)|malformed|closed|revoke|close|retire|planned|after|hello (of|under|as)|judged refused|hello $)/,
  unreachable: {},
  mutants: [
    {
      mistake: 'a refused candidate leaves the link open',
      machine: peerMachine.provide({ guards: { candidateIsRefused: () => false } }),
      complaint: /should say "abort/,
    },
    {
      mistake: 'a hello of another grove is taken',
      machine: peerMachine.provide({ guards: { helloIsRefused: () => false } }),
      complaint: /should say/,
    },
    {
      mistake: 'the end is reported twice',
      machine: redefined(peerMachine, (root) => {
        state(root, 'closed').entry = ['reportClosed', 'reportClosed'];
      }),
      complaint: /should tell "peer.closed/,
    },
    {
      mistake: 'a silent peer is waited for',
      machine: redefined(peerMachine, (root) => {
        state(root, 'greeting').after = {};
      }),
      complaint: /five seconds/,
    },
    {
      mistake: 'advice ends the link',
      machine: peerMachine.provide({ guards: { abortIsAdvice: () => false } }),
      complaint: /should say ""/,
    },
    {
      mistake: 'candidates are not passed on',
      machine: peerMachine.provide({ actions: { submitCandidate: () => undefined } }),
      complaint: /should tell "(peer.answered, )?candidate"/,
    },
    {
      mistake: 'a revoked peer is closed without the number',
      machine: peerMachine.provide({ actions: { revoke: () => undefined } }),
      complaint: /should say "close 4"/,
    },
    {
      mistake: 'a closing link goes on talking',
      machine: redefined(peerMachine, (root) => {
        state(root, 'closing').on['peer.say'] = { actions: 'say' };
      }),
      complaint: /should say ""/,
    },
    {
      mistake: 'a surplus link stays',
      machine: redefined(peerMachine, (root) => {
        root.on['peer.retire'] = {};
      }),
      complaint: /a moment later/,
    },
    {
      mistake: 'the tree does not hear of later hellos',
      machine: peerMachine.provide({ actions: { hearAnnouncement: () => undefined } }),
      complaint: /should tell "link.heard/,
    },
  ],
};
