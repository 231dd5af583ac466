/** The broadcast tree as an actor: its timers and its messages to links. */
import { describe, expect, it } from 'vitest';
import { type AnyEventObject, createActor, fromCallback, setup } from 'xstate';
import { noExtension } from '../../../actors/extension.ts';
import { treeActor } from '../../../actors/gossip/tree-actor.ts';
import type { NodeResources } from '../../../actors/node-resources.ts';
import { bindResources } from '../../../actors/per-node.ts';
import { peerName, treeName } from '../../../machines/actor-of-node.ts';
import type { SupervisorToTree } from '../../../machines/gossip-events.ts';
import type { TreeToPeer, TreeToWire } from '../../../machines/peer/peer-events.ts';
import { type TreeEvent, treeTimes } from '../../../src/node/protocol/gossip/tree-state.ts';
import { arrivalBytesMax, arrivalBytesPerSecondMin, closeCodes } from '../../../src/node/protocol/index.ts';
import { membershipOf } from '../../machines/grove-fixtures.ts';
import { ManualClock } from '../../machines/manual-clock.ts';
import { brings, greets, opens, says, stores } from '../../node/protocol/gossip/tree-fixture.ts';

/** Milliseconds until every announcement of the first payload is sent. */
const settlingMs = 10_000;

/**
 * A tree actor with links `a` and `b`, whose peer actors record each event with its time. Both ends hold
 * `p5`, which link `a` brought.
 */
function startTree() {
  const manual = new ManualClock();
  const clock = Object.assign(manual, { monotonicMs: () => manual.now() });
  const sent: string[] = [];
  const note = (linkId: string, event: AnyEventObject) =>
    void sent.push(`${clock.now() - settlingMs} ${linkId}: ${wordOf(event as TreeToPeer | TreeToWire)}`);
  const wire = fromCallback<AnyEventObject, string>(({ receive, input }) =>
    receive((event) => note(input, event)),
  );
  const peer = setup({
    types: { input: '' as string, context: {} as { linkId: string } },
    actors: { wire },
  }).createMachine({
    context: ({ input }) => ({ linkId: input }),
    invoke: { src: 'wire', id: 'wire', input: ({ context }) => context.linkId },
    on: { 'peer.close': { actions: ({ context, event }) => note(context.linkId, event) } },
  });
  const membership = membershipOf({}, { version: { seq: 4, hash: 'p4' } });
  const node = setup({
    types: { events: {} as AnyEventObject },
    actors: { tree: treeActor, peer },
  }).createMachine({
    invoke: [
      { src: 'tree', systemId: treeName, input: { ownFingerprint: 'us', boot: '7', membership } },
      ...['a', 'b'].map((linkId) => ({
        src: 'peer' as const,
        systemId: peerName(linkId),
        input: linkId,
      })),
    ],
  });
  const actor = createActor(node, { clock });
  const bytes = { a: { arrivingBytes: 0, receivedBytes: 0 }, b: { arrivingBytes: 0, receivedBytes: 0 } };
  const links = new Map(Object.entries(bytes));
  /** Part of a line arrives over the link in each of so many seconds. */
  const trickle = (linkId: 'a' | 'b', bytesPerSecond: number, seconds: number) => {
    for (let second = 0; second < seconds; second += 1) {
      bytes[linkId].arrivingBytes += bytesPerSecond;
      bytes[linkId].receivedBytes += bytesPerSecond;
      clock.advance(1_000);
    }
  };
  bindResources(actor.system, {
    links: { get: (id: string) => links.get(id) ?? null },
    ports: { clock },
    extension: noExtension,
  } as unknown as NodeResources);
  actor.start();
  const send = (...events: readonly (SupervisorToTree | TreeEvent)[]) => {
    for (const event of events) actor.system.get(treeName)?.send(event);
  };
  for (const linkId of ['a', 'b']) send(opens(linkId), greets(linkId, 'p4'));
  send(brings('a', 'p5'), stores('p5'), says('b', 'p5', { push: 'hello' }));
  clock.advance(settlingMs);
  sent.splice(0);
  return { clock, sent, send, trickle };
}

/** A hello as its claim and wish, a payload as its hash, a close as its code. */
function wordOf(event: TreeToPeer | TreeToWire): string {
  if (event.type === 'peer.close') return `close ${event.code}`;
  return event.type === 'version' ? event.hash : `hello ${event.our_payload_hash} ${event.push}`;
}

const wantsPayloads = 'hello p5 version';

describe('the tree of a running node', () => {
  it('sends hellos, payloads and closes to their link', () => {
    const { sent, send } = startTree();
    send(says('b', 'p5'), brings('a', 'p6'), { type: 'link.surplus', fingerprint: 'b' });
    expect(sent).toEqual(['0 b: p6', `0 b: close ${closeCodes.ok}`]);
  });

  it('skips a link whose peer actor has stopped', () => {
    const { sent, send } = startTree();
    send(opens('c'), greets('c', 'p4'));
    expect(sent).toEqual([]);
  });

  // g[verify gossip.announcement]
  it('announces what is stored a moment later', () => {
    const { clock, sent, send } = startTree();
    send(brings('a', 'p6'), stores('p6'));
    clock.advance(treeTimes.announceMin - 1);
    expect(sent).toEqual([]);
    clock.advance(1);
    expect(sent).toEqual([`${treeTimes.announceMin} b: hello p6 version`]);
  });

  // g[verify gossip.ask-one] g[verify gossip.pull]
  it('grafts one announcer after the other for a missing payload, and leaves no timer behind', () => {
    const { clock, sent, send } = startTree();
    send(says('b', 'p6'));
    clock.advance(treeTimes.search);
    // Another announcement does not prolong the patience with the one that was asked.
    send(says('a', 'p6'));
    clock.advance(60_000);
    expect(sent).toEqual([
      `${treeTimes.search} b: ${wantsPayloads}`,
      `${treeTimes.search + treeTimes.answer} a: ${wantsPayloads}`,
    ]);
    expect(clock.pending).toBe(0);
  });

  // g[verify gossip.ask-one] g[verify gossip.least-rate]
  it.each([
    ['waits while bytes arrive at the least rate, and seven seconds more', arrivalBytesPerSecondMin, 67_000],
    ['turns to the next announcer below the least rate', arrivalBytesPerSecondMin - 1, 2_000],
    ['turns to the next announcer when more arrives than a payload has', arrivalBytesMax / 4, 5_000],
  ])('%s', (_title, bytesPerSecond, turnsAfterMs) => {
    const { clock, sent, send, trickle } = startTree();
    send(says('a', 'p6'), says('b', 'p6'));
    trickle('a', bytesPerSecond, 60);
    clock.advance(60_000);
    expect(sent).toEqual([`0 a: ${wantsPayloads}`, `${turnsAfterMs} b: ${wantsPayloads}`]);
  });

  // g[verify gossip.pull] g[verify gossip.one-copy]
  it('grafts no announcer while the eager link is in the middle of a line, and does when that line stalls', () => {
    const { clock, sent, send, trickle } = startTree();
    send(says('b', 'p6'));
    trickle('a', 8_000, 20);
    expect(sent).toEqual([]);
    clock.advance(9_000);
    expect(sent).toEqual([expect.stringContaining(`b: ${wantsPayloads}`)]);
  });

  // g[verify gossip.ask-one]
  it('grafts no link when the payload arrives before the search begins', () => {
    const { clock, sent, send } = startTree();
    send(says('b', 'p6'));
    clock.advance(treeTimes.search - 1);
    send(brings('a', 'p6'));
    clock.advance(60_000);
    expect([sent, clock.pending]).toEqual([[], 0]);
  });
});

describe('a payload that was refused', () => {
  const hour = 3_600_000;
  const refused = (forMs: number | null): SupervisorToTree => ({
    type: 'payload.refused',
    hash: 'p6',
    forMs,
  });

  // g[verify gossip.refused]
  it('is asked for again an hour after the last time it was refused', () => {
    const { clock, sent, send } = startTree();
    send(refused(hour));
    clock.advance(hour / 2);
    send(refused(hour));
    clock.advance(hour - 1);
    send(says('b', 'p6'));
    clock.advance(treeTimes.search);
    send(says('b', 'p6'));
    clock.advance(treeTimes.search);
    expect(sent).toEqual([`${1.5 * hour - 1 + 2 * treeTimes.search} b: ${wantsPayloads}`]);
  });

  // g[verify gossip.refused]
  it('stays set aside when the hour is over for which it was refused in a grove left since', () => {
    const { clock, sent, send } = startTree();
    send(refused(hour), { type: 'grove.left' }, refused(null));
    clock.advance(hour);
    send(says('b', 'p6'));
    clock.advance(60_000);
    expect([sent, clock.pending]).toEqual([[], 0]);
  });
});
