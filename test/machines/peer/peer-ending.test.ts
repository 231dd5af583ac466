/** A closing link, event by event; and a running peer actor with clock, wire, supervisor, tree and applier. */
import { describe, expect, it } from 'vitest';
import { type AnyEventObject, createActor, fromCallback, setup } from 'xstate';
import { applierName, treeName } from '../../../machines/actor-of-node.ts';
import type { PeerToWire } from '../../../machines/peer/peer-events.ts';
import { peerMachine } from '../../../machines/peer/peer-machine.ts';
import { closeCodes } from '../../../src/protocol/index.ts';
import { ManualClock } from '../manual-clock.ts';
import { walk } from '../transition-rows.ts';
import {
  type Case,
  checkCases,
  closing,
  everyReason,
  hello,
  judged,
  linkId,
  type PeerEvent,
  payload,
  peerInput,
  tells,
  textOf,
  theirFingerprint,
  version,
} from './peer-fixture.ts';

const end = { by: 'us' as const, code: 0, reason: 'enough other links', at: '2026-05-07T12:34:56Z' };

function closed(fields: object) {
  return { type: 'peer.closed', linkId, fingerprint: theirFingerprint, ...fields };
}

/** Nothing of this matters to a link that closes. */
const ignored: readonly PeerEvent[] = [
  hello(9),
  payload,
  { type: 'patch.unreadable' },
  { type: 'peers', entries: [] },
  { type: 'wire.malformed', detail: 'no object with a type' },
  { type: 'peer.say', message: hello(9) },
  { type: 'peer.introduce' },
  { type: 'peer.close', code: 7, reason: 'this node stops' },
  { type: 'peer.revoke', version: version(6) },
  { type: 'peer.retire', code: 5, reason: 'the other link is kept' },
  { type: 'retire.due', code: 5, reason: 'the other link is kept' },
  judged({ kind: 'refused', reason: 'signature_invalid', detail: 'refused' }),
];

// g[verify gossip.close]
const cases: readonly Case[] = [
  ...ignored.map((event) => ({ title: `pays no attention to ${event.type}`, from: closing, event })),
  {
    title: 'reports its end when its wire is closed',
    from: closing,
    event: { type: 'wire.closed', ...end },
    says: [tells(closed({ greeted: true, aborted: null, ...end }))],
  },
  // g[verify gossip.abort]
  {
    title: 'does not answer an abort',
    from: closing,
    event: { type: 'abort', reason: { other: 'fork_detected' } },
  },
  ...everyReason.map((reason) => ({
    title: `reports with its end that the peer aborted with ${textOf(reason)}`,
    from: walk(peerMachine, closing, { type: 'abort', reason }),
    event: { type: 'wire.closed' as const, ...end },
    says: [tells(closed({ greeted: true, aborted: reason, ...end }))],
  })),
];

checkCases('closing', cases);

/** A link of a node whose supervisor, tree and applier note what they hear, with a manual clock. */
function startLink() {
  const clock = new ManualClock();
  const heard: { readonly by: string; readonly event: AnyEventObject }[] = [];
  const lines: PeerToWire[] = [];
  let wires = 0;
  const wire = fromCallback<PeerToWire, { linkId: string }>(({ receive }) => {
    wires += 1;
    receive((event) => void lines.push(event));
    return () => {
      wires -= 1;
    };
  });
  const listener = (by: string) =>
    fromCallback<AnyEventObject>(({ receive }) => receive((event) => void heard.push({ by, event })));
  const node = setup({
    types: { events: {} as AnyEventObject },
    actors: {
      peer: peerMachine.provide({ actors: { wire } }),
      tree: listener('tree'),
      applier: listener('applier'),
    },
    actions: { note: ({ event }) => void heard.push({ by: 'supervisor', event }) },
    guards: { isTold: ({ event }) => !event.type.startsWith('xstate.') },
  }).createMachine({
    invoke: [
      { src: 'tree', systemId: treeName },
      { src: 'applier', systemId: applierName },
      { src: 'peer', systemId: 'peer', input: peerInput() },
    ],
    on: { '*': { guard: 'isTold', actions: 'note' } },
  });
  const actor = createActor(node, { clock });
  actor.start();
  return {
    clock,
    heard,
    lines,
    wires: () => wires,
    send: (event: PeerEvent) => actor.system.get('peer')?.send(event),
  };
}

describe('a running link', () => {
  it('tells supervisor, tree and applier what concerns each of them', () => {
    const { heard, send } = startLink();
    for (const event of [hello(5), payload, hello(6), { type: 'patch.unreadable' } as const]) send(event);
    expect(heard.map(({ by, event }) => `${by} ${event.type}`)).toEqual([
      'tree link.greeted',
      'supervisor peer.greeted',
      'applier candidate',
      'tree link.heard',
      'tree patch.unreadable',
    ]);
  });

  // g[verify gossip.hello]
  it('ends when its peer says no hello for five seconds', () => {
    const { clock, lines, wires, heard } = startLink();
    clock.advance(4_999);
    expect(lines).toEqual([]);
    clock.advance(1);
    const why = { code: closeCodes.protocolError, reason: 'no hello in time' };
    expect(lines).toEqual([{ type: 'wire.close', ...why }]);

    clock.advance(2_999);
    expect([heard, wires()]).toEqual([[], 1]);
    clock.advance(1);
    const event = closed({ greeted: false, aborted: null, by: 'us', at: null, ...why });
    expect([heard[0], wires(), clock.pending]).toEqual([{ by: 'supervisor', event }, 0, 0]);
  });

  it('has no time-out once the peer has greeted', () => {
    const { clock, send, lines } = startLink();
    send(hello(5));
    expect(clock.pending).toBe(0);
    clock.advance(24 * 60 * 60_000);
    expect(lines).toEqual([]);
  });

  // g[verify gossip.duplicate-links]
  it('closes one second after its retirement, and still sends payloads until then', () => {
    const { clock, send, lines } = startLink();
    const last = { type: 'version', ...version(6), base: null } as const;
    const why = { code: closeCodes.duplicate, reason: 'the other link is kept' };
    send(hello(5));
    send({ type: 'peer.retire', ...why });
    clock.advance(999);
    send({ type: 'peer.say', message: last });
    clock.advance(1);
    expect(lines).toEqual([last, { type: 'wire.close', ...why }]);
  });

  // g[verify gossip.close]
  it('closes after three seconds when the wire does not report its end', () => {
    const { clock, send, heard, wires } = startLink();
    const why = { code: 0, reason: 'enough other links' };
    send(hello(5));
    send({ type: 'peer.close', ...why });
    clock.advance(2_999);
    expect(wires()).toBe(1);
    clock.advance(1);
    const event = closed({ greeted: true, aborted: null, by: 'us', at: null, ...why });
    expect([heard.at(-1), wires()]).toEqual([{ by: 'supervisor', event }, 0]);
  });

  it('leaves no timer behind when its wire is closed', () => {
    const { clock, send, wires } = startLink();
    send({ type: 'peer.retire', code: 5, reason: 'the other link is kept' });
    send({ type: 'wire.closed', by: 'transport', code: null, reason: 'timed out', at: end.at });
    expect([wires(), clock.pending]).toEqual([0, 0]);
  });
});
