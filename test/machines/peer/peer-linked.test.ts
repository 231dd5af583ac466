/** The peer machine after the first hello of its peer. */
import { peerMachine } from '../../../machines/peer/peer-machine.ts';
import { closeCodes } from '../../../src/protocol/index.ts';
import type { AbortReason } from '../../../src/protocol/types.ts';
import { otherGroveId } from '../../protocol/fixtures.ts';
import { begin, walk } from '../transition-rows.ts';
import {
  abortsWith,
  at,
  type Case,
  checkCases,
  closes,
  closingCases,
  everyReason,
  hello,
  judged,
  linked,
  linkId,
  other,
  payload,
  peerInput,
  sends,
  tells,
  textOf,
  theirFingerprint,
  version,
} from './peer-fixture.ts';

const { protocolError, aborted, duplicate } = closeCodes;
const joining = begin(peerMachine, peerInput({ groveId: null, joins: true })).snapshot;
const joined = walk(peerMachine, joining, hello(5));

const refusals: readonly AbortReason[] = everyReason.filter(
  (reason) => textOf(reason) !== 'created_in_future',
);

const hellos: readonly Case[] = [
  // g[verify gossip.announcement]
  {
    title: 'passes a later hello on to the tree',
    from: linked,
    event: hello(6, { push: 'hello', patches: true }),
    says: [tells({ type: 'link.heard', linkId, hello: hello(6, { push: 'hello', patches: true }) })],
  },
  // g[verify message.seq-regression]
  {
    title: 'ends with a peer that claims less than it claimed before',
    from: linked,
    event: hello(4),
    says: abortsWith('seq_regression'),
  },
  {
    title: 'ends with a peer that changed its grove',
    from: linked,
    event: hello(6, { grove_id: otherGroveId }),
    says: abortsWith('grove_mismatch'),
  },
  {
    title: 'ends with a peer that changed its grove while this node joins it',
    from: joined,
    event: hello(6, { grove_id: otherGroveId }),
    says: abortsWith('grove_mismatch'),
  },
  {
    title: 'ends with a peer that names another fingerprint later',
    from: linked,
    event: hello(5, { our_fingerprint: other }),
    says: [closes(protocolError, 'the hello names another fingerprint than the connection proved')],
  },
];

const candidate = tells({
  type: 'candidate',
  linkId,
  fingerprint: theirFingerprint,
  boot: '41',
  message: payload,
});

const payloads: readonly Case[] = [
  { title: 'has a payload judged', from: linked, event: payload, says: [candidate] },
  // g[verify membership.join-silent]
  {
    title: 'tells a joining node that the peer answered, with the first payload',
    from: joined,
    event: payload,
    says: [tells({ type: 'peer.answered', linkId }), candidate],
  },
  {
    title: 'tells a joining node that once',
    from: walk(peerMachine, joined, payload),
    event: payload,
    says: [candidate],
  },
  // g[verify gossip.patch]
  {
    title: 'tells the tree of a patch that cannot be applied',
    from: linked,
    event: { type: 'patch.unreadable' },
    says: [tells({ type: 'patch.unreadable', linkId })],
  },
  {
    title: 'sends the payload that the tree names',
    from: linked,
    event: { type: 'peer.say', message: { type: 'version', ...version(6), base: version(5).hash } },
    says: [sends({ type: 'version', ...version(6), base: version(5).hash })],
  },
];

const verdicts: readonly Case[] = [
  // g[verify gossip.advice]
  {
    title: 'tells the peer when its payload is set aside for its date, and stays',
    from: linked,
    event: judged({ kind: 'parked', version: version(6), why: 'created_in_future' }),
    says: [sends({ type: 'abort', reason: { other: 'created_in_future' } })],
  },
  {
    title: 'says nothing of a payload that waits for the operator',
    from: linked,
    event: judged({ kind: 'parked', version: version(6), why: 'seq_jump' }),
  },
  // g[verify gossip.abort]
  ...refusals.map((reason) => ({
    title: `tells the peer that its payload is refused as ${textOf(reason)}, and ends`,
    from: linked,
    event: judged({ kind: 'refused', reason, detail: 'the payload will not do' }),
    says: abortsWith(reason, 'the payload will not do'),
  })),
  // g[verify gossip.advice]
  {
    title: 'stays when the peer set a payload aside for its date',
    from: linked,
    event: { type: 'abort', reason: { other: 'created_in_future' } },
  },
  // g[verify gossip.abort]
  ...refusals.map((reason) => ({
    title: `ends when the peer aborts with ${textOf(reason)}`,
    from: linked,
    event: { type: 'abort' as const, reason },
    says: [closes(aborted, 'the peer aborted')],
  })),
];

const entries = [{ fingerprint: other, addresses: ['192.0.2.9:7891'], last_seen: at }];

const others: readonly Case[] = [
  {
    title: 'passes on the addresses it hears',
    from: linked,
    event: { type: 'peers', entries },
    says: [tells({ type: 'peer.hints', fingerprint: theirFingerprint, entries })],
  },
  {
    title: 'tells a new tree what the peer said last',
    from: walk(peerMachine, linked, hello(6)),
    event: { type: 'peer.introduce' },
    says: [tells({ type: 'link.greeted', linkId, hello: hello(6) })],
  },
  {
    title: 'ends on a malformed line',
    from: linked,
    event: { type: 'wire.malformed', detail: 'no object with a type' },
    says: [closes(protocolError, 'no object with a type')],
  },
  // g[verify gossip.duplicate-links]
  {
    title: 'stays for a moment when the other link to its peer is kept',
    from: linked,
    event: { type: 'peer.retire', code: duplicate, reason: 'the other link is kept' },
  },
  {
    title: 'reports its end when its wire is closed',
    from: linked,
    event: { type: 'wire.closed', by: 'peer', code: 0, reason: 'enough other links', at },
    says: [
      tells({
        type: 'peer.closed',
        linkId,
        fingerprint: theirFingerprint,
        greeted: true,
        aborted: null,
        by: 'peer',
        code: 0,
        reason: 'enough other links',
        at,
      }),
    ],
  },
];

checkCases('linked', [...hellos, ...payloads, ...verdicts, ...others, ...closingCases(linked)]);
