/**
 * One link as an actor, over real QUIC on loopback: the test holds the other end and writes lines by hand.
 */

import { describe, expect, it, vi } from 'vitest';
import { type AnyEventObject, createActor, sendTo, setup } from 'xstate';
import { noExtension } from '../../../actors/extension.ts';
import type { GroveCounters } from '../../../actors/grove-ports.ts';
import { WiredEnrolmentLines } from '../../../actors/links/enrolment-lines.ts';
import { wireActor } from '../../../actors/links/wire-actor.ts';
import type { NodeResources } from '../../../actors/node-resources.ts';
import { createPayloadCache } from '../../../actors/payloads/payload-cache.ts';
import { plainWork } from '../../../actors/payloads/payload-work.ts';
import type { PeerToWire } from '../../../machines/peer/peer-events.ts';
import { openDeployStore } from '../../../src/deploy/store/index.ts';
import type { Link, LinkClosed } from '../../../src/node/ports/index.ts';
import { closeCodes, digestPayload, parseMessage } from '../../../src/node/protocol/index.ts';
import { createGroveLinks } from '../../../src/node/transport/index.ts';
import { emptyDatabase } from '../../../src/simulation/world/genesis.ts';
import {
  exampleHello,
  examplePayload,
  noon,
  leader as signer,
  versionOf,
} from '../../node/protocol/fixtures.ts';
import { afterThisTest, firstAddress, Inbox, startEndpoint, text } from '../../node/transport/fixture.ts';

const at = '2026-05-07T12:00:00Z';

/** Two linked endpoints; the peer's end is in the test's hands. */
async function linkedPair() {
  const [near, far] = [await startEndpoint(), await startEndpoint()];
  const [nearLinks, farLinks] = [createGroveLinks(near), createGroveLinks(far)];
  for (const links of [nearLinks, farLinks]) links.setTrust(() => null);
  const accepted = new Inbox<Link>();
  farLinks.listen(accepted.put);
  const ours = await new Promise<Link>((resolve, reject) => {
    nearLinks.dial(
      { address: firstAddress(far), fingerprint: far.fingerprint },
      { connected: resolve, failed: ({ detail }) => reject(new Error(detail)) },
    );
  });
  return { ours, accepted };
}

/** The parts of a node that has no links, payloads or store. */
function emptyParts() {
  const clock = { now: () => noon, setTimeout, clearTimeout, monotonicMs: () => 0 };
  return {
    links: new Map(),
    extension: noExtension,
    enrolments: new WiredEnrolmentLines(() => null),
    ports: { clock, signer },
  };
}

/** What the wire needs of a node, and a supervisor-like parent that notes what it says. */
async function startWire() {
  const { ours, accepted } = await linkedPair();
  const store = openDeployStore({ directory: ':memory:', image: emptyDatabase() });
  afterThisTest(() => store.close());
  const links = new Map([[ours.id, ours]]);
  const counters: GroveCounters = { malformedLines: 0, unknownMessages: 0, forgedReports: 0 };
  const cache = createPayloadCache(store, { fingerprint: '', publicKey: '' }, plainWork);
  const work = { ...plainWork, encodeMessage: vi.fn(plainWork.encodeMessage) };
  const parts = { ...emptyParts(), links, cache, counters, work } as unknown as NodeResources;
  const events = new Inbox<AnyEventObject>();
  const peer = setup({
    types: { events: {} as AnyEventObject },
    actors: { wire: wireActor(parts) },
    actions: { note: ({ event }) => events.put(event) },
  }).createMachine({
    initial: 'linked',
    states: {
      linked: {
        invoke: { src: 'wire', id: 'wire', input: { linkId: ours.id } },
        on: {
          leave: 'left',
          'to.wire': { actions: sendTo('wire', ({ event }) => event.event) },
          '*': { actions: 'note' },
        },
      },
      left: {},
    },
  });
  const actor = createActor(peer);
  actor.start();
  afterThisTest(() => actor.stop());
  const say = (event: PeerToWire) => actor.send({ type: 'to.wire', event });
  // The server side learns of a QUIC stream only with the client's first line.
  say(exampleHello());
  const theirs = await accepted.next();
  const lines = new Inbox<string>();
  const closed = new Promise<LinkClosed>((resolve) => {
    theirs.open({
      line: (bytes) => lines.put(Buffer.from(bytes).toString('utf8')),
      malformed: () => undefined,
      closed: resolve,
    });
  });
  const first = await lines.next();
  const leave = () => actor.send({ type: 'leave' });
  return { ours, theirs, lines, closed, first, say, leave, events, links, counters, cache, work };
}

describe('a wire', () => {
  it('turns events into lines', async () => {
    const { first, say, lines } = await startWire();
    expect(parseMessage(text(first))).toEqual({
      ok: true,
      value: { ...exampleHello(), files: true, packs: true },
    });
    say({ type: 'abort', reason: { other: 'created_in_future' } });
    expect(await lines.next()).toBe('{"type":"abort","reason":{"other":"created_in_future"}}');
    say({ type: 'peers', entries: [] });
    expect(await lines.next()).toBe('{"type":"peers","entries":[]}');
  });

  it('sends a repeated hello without encoding it again', async () => {
    const { say, lines, work } = await startWire();
    // Only the first hello offers files.
    work.encodeMessage.mockClear();
    say(exampleHello());
    say(exampleHello());
    expect(await lines.next()).toBe(await lines.next());
    expect(work.encodeMessage).toHaveBeenCalledOnce();
  });

  it('turns lines into events, in order, and a hello gets the time it came', async () => {
    const { theirs, first, events } = await startWire();
    theirs.send(text(first));
    theirs.send(text('{"type":"abort","reason":"seq_regression"}'));
    expect(await events.next()).toEqual({ ...exampleHello(), files: true, packs: true, at });
    expect(await events.next()).toEqual({ type: 'abort', reason: 'seq_regression' });
  });

  // g[verify gossip.unknown-message]
  it('counts messages of unknown types and goes on', async () => {
    const { theirs, events, counters } = await startWire();
    theirs.send(text('{"type":"weather","sky":"blue"}'));
    theirs.send(text('{"type":"peers","entries":[]}'));
    expect(await events.next()).toEqual({ type: 'peers', entries: [] });
    expect(counters).toEqual({ malformedLines: 0, unknownMessages: 1, forgedReports: 0 });
    expect(events.waitingValues).toEqual([]);
  });

  // g[verify gossip.malformed]
  it('reports a line that is no message, and counts it', async () => {
    const { theirs, events, counters } = await startWire();
    theirs.send(text('{"type":"hello"}'));
    expect(await events.next()).toEqual({
      type: 'wire.malformed',
      detail: "the hello message's grove_id is missing or not as it must be",
    });
    expect(counters).toEqual({ malformedLines: 1, unknownMessages: 0, forgedReports: 0 });
  });

  // g[verify gossip.malformed]
  it('reports an overlong line before its end, and then the closed link', async () => {
    const { theirs, events, counters, closed } = await startWire();
    theirs.send(text(`{"type":"hello","x":"${'x'.repeat(5_000)}"}`));
    expect(await events.next()).toMatchObject({ type: 'wire.malformed' });
    expect(counters.malformedLines).toBe(1);
    expect(await events.next()).toMatchObject({
      type: 'wire.closed',
      by: 'us',
      code: closeCodes.protocolError,
      at,
    });
    expect(await closed).toMatchObject({ by: 'peer', code: closeCodes.protocolError });
  });

  // g[verify gossip.version-line]
  it('sends the line of a payload as it was made once, unknown fields and all', async () => {
    const { say, lines, cache } = await startWire();
    const payload = { ...examplePayload(), of_a_later_version: [1, 2] };
    const { signature, leader_key = '' } = versionOf(payload);
    const { hash, canonical } = digestPayload(payload);
    const putInCache = () => cache.put({ payload, signature, leader_key }, { hash, canonical });
    const { line } = putInCache();
    say({ type: 'version', seq: 42, hash, base: null });
    expect(await lines.next()).toBe(Buffer.from(line).toString('utf8'));
    expect(cache.get({ seq: 42, hash })?.line).toBe(line);
    expect(putInCache().line).toBe(line);
  });

  // g[verify gossip.one-queued]
  it('holds back one payload while the peer does not read, and replaces it by a newer one', async () => {
    const { ours, say, lines, cache } = await startWire();
    const cached = [42, 43, 44].map((seq) => {
      const value = String(seq).repeat(32_000);
      const payload = examplePayload({ seq, params: [{ name: 'motd', kind: 'text', value }] });
      const { signature, leader_key = '' } = versionOf(payload);
      const { hash, line } = cache.put({ payload, signature, leader_key }, digestPayload(payload));
      return { seq, hash, text: Buffer.from(line).toString('utf8') };
    });
    // Sent within one turn of the event loop, so the peer cannot read meanwhile.
    for (const { seq, hash } of cached) say({ type: 'version', seq, hash, base: null });
    say({ type: 'peers', entries: [] });
    expect(ours.waitingBytes).toBeGreaterThan(0);
    expect(await lines.next()).toBe(cached[0]?.text);
    expect(await lines.next()).toBe('{"type":"peers","entries":[]}');
    expect(await lines.next()).toBe(cached[2]?.text);
  });

  // g[verify gossip.one-copy]
  it('sends the patch that waited behind its base, and no second whole payload', async () => {
    const { ours, say, lines, cache } = await startWire();
    const putInCache = (seq: number) => {
      const payload = examplePayload({
        seq,
        params: [{ name: 'motd', kind: 'text', value: 'x'.repeat(64_000) }],
      });
      const { signature, leader_key = '' } = versionOf(payload);
      return cache.put({ payload, signature, leader_key }, digestPayload(payload));
    };
    const [base, next] = [putInCache(42), putInCache(43)];
    cache.patch(next, { seq: 42, hash: base.hash });
    say({ type: 'version', seq: 42, hash: base.hash, base: null });
    expect(ours.waitingBytes).toBeGreaterThan(0);
    say({ type: 'version', seq: 43, hash: next.hash, base: base.hash });
    const bases = [await lines.next(), await lines.next()].map((line) => JSON.parse(line).base);
    expect(bases).toEqual([undefined, base.hash]);
  });

  it('skips a payload that is no longer in memory, and continues', async () => {
    const { say, lines } = await startWire();
    say({ type: 'version', seq: 41, hash: 'ab'.repeat(32), base: null });
    say({ type: 'peers', entries: [] });
    expect(await lines.next()).toBe('{"type":"peers","entries":[]}');
  });

  it('closes the link on request and reports the close once', async () => {
    const { say, closed, events, links } = await startWire();
    say({ type: 'wire.close', code: closeCodes.revoked, reason: 'seq=43' });
    expect(await closed).toEqual({ by: 'peer', code: closeCodes.revoked, reason: 'seq=43' });
    const end = { by: 'us', code: closeCodes.revoked, reason: 'seq=43' };
    expect(await events.next()).toEqual({ type: 'wire.closed', ...end, at });
    expect(links.size).toBe(0);
    expect(events.waitingValues).toEqual([]);
  });

  it('reports that the peer closed', async () => {
    const { theirs, events } = await startWire();
    theirs.close(closeCodes.shuttingDown, 'this node stops');
    const end = { by: 'peer', code: closeCodes.shuttingDown, reason: 'this node stops' };
    expect(await events.next()).toEqual({ type: 'wire.closed', ...end, at });
  });

  // g[verify gossip.close]
  it('closes its link when nobody uses it any more', async () => {
    const { leave, closed, links, events } = await startWire();
    leave();
    expect(links.size).toBe(0);
    expect(await closed).toMatchObject({ by: 'peer', code: closeCodes.ok });
    expect(events.waitingValues).toEqual([]);
  });

  it('reports a link that was already closed when the actor started', () => {
    const sent: AnyEventObject[] = [];
    const peer = setup({
      types: { events: {} as AnyEventObject },
      actors: { wire: wireActor(emptyParts() as unknown as NodeResources) },
      actions: { note: ({ event }) => void sent.push(event) },
    }).createMachine({
      invoke: { src: 'wire', input: { linkId: 'gone' } },
      on: { '*': { actions: 'note' } },
    });
    createActor(peer).start().stop();
    expect(sent).toEqual([
      { type: 'wire.closed', by: 'transport', code: null, reason: 'the link is gone', at },
    ]);
  });
});
