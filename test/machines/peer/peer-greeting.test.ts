/** The peer machine before the first hello of its peer. */
import { describe, expect, it } from 'vitest';
import { peerMachine } from '../../../machines/peer/peer-machine.ts';
import { closeCodes, nilUuid } from '../../../src/protocol/index.ts';
import { leader, otherGroveId } from '../../protocol/fixtures.ts';
import { begin, said, step } from '../transition-rows.ts';
import {
  abortsWith,
  at,
  type Case,
  checkCases,
  closes,
  closingCases,
  everyReason,
  greeting,
  hello,
  judged,
  linkId,
  other,
  own,
  passesOn,
  payload,
  peerInput,
  sends,
  tells,
  textOf,
  theirFingerprint,
} from './peer-fixture.ts';

const { protocolError, aborted, duplicate } = closeCodes;
const joining = begin(peerMachine, peerInput({ groveId: null, joins: true })).snapshot;
const toOurselves = begin(peerMachine, peerInput({ fingerprint: own })).snapshot;

it('a new link opens its wire and says nothing by itself: the tree greets', () => {
  const { rows } = begin(peerMachine, peerInput());
  expect(rows).toContainEqual({ spawn: 'wire', input: { linkId } });
  expect(said(rows)).toEqual([]);
});

function greets(seq: number, boot = '41') {
  return tells({ type: 'peer.greeted', linkId, fingerprint: theirFingerprint, boot, seq, at });
}

// g[verify gossip.hello]
const hellos: readonly Case[] = [
  {
    title: 'tells the tree of the hello, which answers with the payload, and then the supervisor',
    from: greeting,
    event: hello(5),
    says: [passesOn(hello(5)), greets(5)],
  },
  {
    title: 'takes the hello of a joining node, which names no grove',
    from: greeting,
    event: hello(0, { grove_id: nilUuid }),
    says: [passesOn(hello(0, { grove_id: nilUuid })), greets(0)],
  },
  {
    title: 'takes the hello of any grove while joining one whose id is not known',
    from: joining,
    event: hello(5, { grove_id: otherGroveId }),
    says: [passesOn(hello(5, { grove_id: otherGroveId })), greets(5)],
  },
  // g[verify gossip.abort]
  {
    title: 'refuses a peer of another grove',
    from: greeting,
    event: hello(5, { grove_id: otherGroveId }),
    says: abortsWith('grove_mismatch'),
  },
  {
    title: 'refuses a peer that claims to lead and does not',
    from: greeting,
    event: hello(5, { our_role: 'leader' }),
    says: abortsWith('leader_mismatch'),
  },
  {
    title: 'refuses a peer without a common protocol version',
    from: greeting,
    event: hello(5, { protocol_version: 0 }),
    says: abortsWith({ other: 'unsupported_protocol_version' }),
  },
  {
    title: 'ends with a peer that names another fingerprint than it proved',
    from: greeting,
    event: hello(5, { our_fingerprint: other }),
    says: [closes(protocolError, 'the hello names another fingerprint than the connection proved')],
  },
  {
    title: 'ends when it led back to the node itself',
    from: toOurselves,
    event: hello(5, { our_fingerprint: own, nonce: '7' }),
    says: [closes(duplicate, 'this is the node itself')],
  },
  // g[verify gossip.clone]
  {
    title: 'ends with, and reports, another process that has its own key',
    from: toOurselves,
    event: hello(5, { our_fingerprint: own, nonce: '4711' }),
    says: [
      tells({ type: 'peer.cloned', linkId, fingerprint: own, at }),
      closes(duplicate, 'this is the node itself'),
    ],
  },
];

// g[verify gossip.hello]
const unexpected: readonly Case[] = [
  {
    title: 'ends on a payload before the hello',
    from: greeting,
    event: payload,
    says: [closes(protocolError, 'version before hello')],
  },
  {
    title: 'ends on a patch before the hello',
    from: greeting,
    event: { type: 'patch.unreadable' },
    says: [closes(protocolError, 'patch.unreadable before hello')],
  },
  {
    title: 'ends on addresses before the hello',
    from: greeting,
    event: { type: 'peers', entries: [] },
    says: [closes(protocolError, 'peers before hello')],
  },
  {
    title: 'ends on a malformed line',
    from: greeting,
    event: { type: 'wire.malformed', detail: 'no object with a type' },
    says: [closes(protocolError, 'no object with a type')],
  },
  // g[verify gossip.abort]
  ...everyReason.map((reason) => ({
    title: `ends when the peer aborts with ${textOf(reason)}`,
    from: greeting,
    event: { type: 'abort' as const, reason },
    says: [closes(aborted, 'the peer aborted')],
  })),
];

const others: readonly Case[] = [
  {
    title: 'says what the tree tells it to: our hello',
    from: greeting,
    event: { type: 'peer.say', message: hello(5) },
    says: [sends(hello(5))],
  },
  {
    title: 'has nothing to tell a new tree',
    from: greeting,
    event: { type: 'peer.introduce' },
  },
  { title: 'waits for no verdict', from: greeting, event: judged({ kind: 'stale', seq: 4 }) },
  {
    title: 'says nothing when it is to be retired',
    from: greeting,
    event: { type: 'peer.retire', code: duplicate, reason: 'the other link is kept' },
  },
  {
    title: 'reports its end when its wire is closed',
    from: greeting,
    event: { type: 'wire.closed', by: 'transport', code: null, reason: 'timed out', at },
    says: [
      tells({
        type: 'peer.closed',
        linkId,
        fingerprint: theirFingerprint,
        greeted: false,
        aborted: null,
        by: 'transport',
        code: null,
        reason: 'timed out',
        at,
      }),
    ],
  },
];

checkCases('greeting', [...hellos, ...unexpected, ...others, ...closingCases(greeting)]);

describe('a link to the leader', () => {
  // g[verify message.leader-role]
  it('takes its hello', () => {
    const toLeader = begin(peerMachine, peerInput({ fingerprint: leader.fingerprint })).snapshot;
    const theirs = hello(5, { our_role: 'leader', our_fingerprint: leader.fingerprint });
    expect(step(peerMachine, toLeader, theirs).rows).toContainEqual(passesOn(theirs));
  });
});
