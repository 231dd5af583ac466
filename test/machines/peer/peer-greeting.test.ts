/**
 * The fields and words of what a link says before the first hello of its peer. When it says what is proved by
 * its model.
 */
import { expect, it } from 'vitest';
import { peerMachine } from '../../../machines/peer/peer-machine.ts';
import { closeCodes } from '../../../src/node/protocol/index.ts';
import { otherGroveId } from '../../node/protocol/fixtures.ts';
import { begin, said } from '../transition-rows.ts';
import {
  abortsWith,
  at,
  type Case,
  checkCases,
  closes,
  closingCases,
  greeting,
  hello,
  linkId,
  other,
  own,
  passesOn,
  payload,
  peerInput,
  sends,
  tells,
  theirFingerprint,
} from './peer-fixture.ts';

const { protocolError, duplicate } = closeCodes;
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
    title: 'tells the tree of the hello, which answers with the payload, and then the links actor',
    from: greeting,
    event: hello(5),
    says: [passesOn(hello(5)), greets(5)],
  },
  // g[verify gossip.abort]
  {
    title: 'refuses a peer of another grove',
    from: greeting,
    event: hello(5, { grove_id: otherGroveId }),
    says: abortsWith('grove_mismatch'),
  },
  {
    title: 'ends with a peer that names another fingerprint than it proved',
    from: greeting,
    event: hello(5, { our_fingerprint: other }),
    says: [closes(protocolError, 'the hello names another fingerprint than the connection proved')],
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
    title: 'ends on a malformed line',
    from: greeting,
    event: { type: 'wire.malformed', detail: 'no object with a type' },
    says: [closes(protocolError, 'no object with a type')],
  },
];

const others: readonly Case[] = [
  {
    title: 'says what the tree tells it to: our hello',
    from: greeting,
    event: { type: 'peer.say', message: hello(5) },
    says: [sends(hello(5))],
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
