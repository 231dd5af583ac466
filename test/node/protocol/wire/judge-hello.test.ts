/** How a node judges a hello: accept, abort, or close the connection. */
import { describe, expect, it } from 'vitest';
import {
  type HelloMessage,
  judgeHello,
  nilUuid,
  type OurMembership,
} from '../../../../src/node/protocol/index.ts';
import { exampleHello, fingerprints, groveId, leader, otherGroveId } from '../fixtures.ts';

const [theirFp = '', ourFp = ''] = fingerprints;

const membership = (change: Partial<OurMembership> = {}): OurMembership => ({
  fingerprint: ourFp,
  leaderFingerprint: leader.fingerprint,
  groveId,
  ...change,
});
const judge = (hello: Partial<HelloMessage>, ours: Partial<OurMembership> = {}, fingerprint = theirFp) =>
  judgeHello(membership(ours), fingerprint, exampleHello(hello), { our_seq: 0 });

describe('judgeHello', () => {
  it('accepts a hello whatever payload it claims', () => {
    for (const our_seq of [0, 41, 42, 43]) expect(judge({ our_seq })).toEqual({ kind: 'accept' });
  });

  it('gives the same answer to the same hello twice', () => {
    expect(judge({ push: 'hello' })).toEqual(judge({ push: 'hello' }));
  });

  // g[verify message.hello-identity]
  it('ends a connection whose hello names another fingerprint than TLS proved', () => {
    expect(judge({ our_fingerprint: ourFp })).toMatchObject({ kind: 'protocol-error' });
    expect(judge({}, {}, leader.fingerprint)).toMatchObject({ kind: 'protocol-error' });
  });

  it("recognises a peer with the node's own key", () => {
    expect(judge({ our_fingerprint: ourFp }, {}, ourFp)).toEqual({ kind: 'ourselves' });
  });

  // g[verify message.protocol-version]
  it('accepts a later protocol, and refuses one below 2, or a peer without `large`', () => {
    expect(judge({ protocol_version: 9 })).toEqual({ kind: 'accept' });
    const tooOld = { kind: 'too-old', reason: { other: 'unsupported_protocol_version' } };
    expect(judge({ protocol_version: 1 })).toEqual(tooOld);
    const { large: _large, ...small } = exampleHello();
    expect(judgeHello(membership(), theirFp, small, { our_seq: 0 })).toEqual(tooOld);
  });

  // g[verify message.grove-mismatch]
  it('aborts for another grove, before it looks at who is ahead', () => {
    const abort = { kind: 'abort', reason: 'grove_mismatch' };
    expect(judge({ grove_id: otherGroveId })).toEqual(abort);
    expect(judge({ grove_id: otherGroveId, our_seq: 99 })).toEqual(abort);
  });

  // g[verify message.seq-regression]
  it('aborts when a hello claims an older payload than an earlier hello on the same link', () => {
    const again = (our_seq: number) =>
      judgeHello(membership(), theirFp, exampleHello({ our_seq }), { our_seq: 42 });
    expect(again(41)).toEqual({ kind: 'abort', reason: 'seq_regression' });
    expect([again(42), again(43)]).toMatchObject([{ kind: 'accept' }, { kind: 'accept' }]);
  });

  // g[verify message.joining-hello]
  it('accepts a peer that joins, and any grove while joining, but for an invite that names one', () => {
    const joining = { grove_id: nilUuid, our_seq: 0, our_payload_hash: '' };
    expect(judge(joining)).toEqual({ kind: 'accept' });
    expect(judge(joining, { groveId: null })).toEqual({ kind: 'accept' });
    expect(judge({ grove_id: otherGroveId }, { groveId: null })).toEqual({ kind: 'accept' });
    expect(judge({ grove_id: otherGroveId }, { groveId })).toMatchObject({ reason: 'grove_mismatch' });
  });
});
