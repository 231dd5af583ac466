/**
 * The fields and words of what a link says after the first hello of its peer. When it says what is proved by
 * its model.
 */
import { peerMachine } from '../../../machines/peer/peer-machine.ts';
import { closeCodes } from '../../../src/node/protocol/index.ts';
import { begin, walk } from '../transition-rows.ts';
import {
  abortsWith,
  at,
  type Case,
  checkCases,
  closes,
  hello,
  judged,
  linked,
  linkId,
  other,
  payload,
  peerInput,
  sends,
  tells,
  theirFingerprint,
  version,
} from './peer-fixture.ts';

const { aborted } = closeCodes;
const joining = begin(peerMachine, peerInput({ groveId: null, joins: true })).snapshot;
const joined = walk(peerMachine, joining, hello(5));

const hellos: readonly Case[] = [
  // g[verify gossip.announcement]
  {
    title: 'passes a later hello on to the tree',
    from: linked,
    event: hello(6, { push: 'hello', patches: true }),
    says: [tells({ type: 'link.heard', linkId, hello: hello(6, { push: 'hello', patches: true }) })],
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
  // g[verify gossip.abort]
  {
    title: 'tells the peer why its payload is refused, and ends',
    from: linked,
    event: judged({ kind: 'refused', reason: { other: 'fork_detected' }, detail: 'the payload will not do' }),
    says: abortsWith({ other: 'fork_detected' }, 'the payload will not do'),
  },
  {
    title: 'ends when the peer aborts',
    from: linked,
    event: { type: 'abort', reason: { other: 'fork_detected' } },
    says: [closes(aborted, 'the peer aborted')],
  },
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

checkCases('linked', [...hellos, ...payloads, ...verdicts, ...others]);
