/**
 * A closing link, event by event; and a running peer actor with clock, wire, links actor, tree and applier.
 */
import { describe, expect, it } from 'vitest';
import { type AnyEventObject, createActor, fromCallback, setup } from 'xstate';
import { applierName, treeName } from '../../../machines/actor-of-node.ts';
import type { PeerToWire } from '../../../machines/peer/peer-events.ts';
import { peerMachine } from '../../../machines/peer/peer-machine.ts';
import { closeCodes } from '../../../src/node/protocol/index.ts';
import { ManualClock } from '../manual-clock.ts';
import { walk } from '../transition-rows.ts';
import {
  type Case,
  checkCases,
  closing,
  hello,
  linkId,
  type PeerEvent,
  payload,
  peerInput,
  tells,
  theirFingerprint,
  version,
} from './peer-fixture.ts';

const end = { by: 'us' as const, code: 0, reason: 'enough other links', at: '2026-05-07T12:34:56Z' };

function closed(fields: object) {
  return { type: 'peer.closed', linkId, fingerprint: theirFingerprint, ...fields };
}

// g[verify gossip.close]
const cases: readonly Case[] = [
  {
    title: 'reports its end when its wire is closed',
    from: closing,
    event: { type: 'wire.closed', ...end },
    says: [tells(closed({ greeted: true, aborted: null, ...end }))],
  },
  {
    title: 'reports with its end why the peer aborted',
    from: walk(peerMachine, closing, { type: 'abort', reason: { other: 'fork_detected' } }),
    event: { type: 'wire.closed', ...end },
    says: [tells(closed({ greeted: true, aborted: { other: 'fork_detected' }, ...end }))],
  },
];

checkCases('closing', cases);

/** A link of a node whose links actor, tree and applier note what they hear, with a manual clock. */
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
    actions: { note: ({ event }) => void heard.push({ by: 'links', event }) },
    guards: { isTold: ({ event }) => !event.type.startsWith('xstate.') },
  }).createMachine({
    invoke: [
      { src: 'tree', systemId: treeName },
      { src: 'applier', systemId: applierName },
      { src: 'peer', systemId: 'peer', input: peerInput() },
    ],
    on: { '*': { guard: 'isTold', actions: 'note' } },
  });
  const actor = createActor(node, { systemId: 'links', clock });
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
  it('tells tree, applier and the links actor what concerns each of them', () => {
    const { heard, send } = startLink();
    for (const event of [hello(5), payload, hello(6), { type: 'patch.unreadable' } as const]) send(event);
    expect(heard.map(({ by, event }) => `${by} ${event.type}`)).toEqual([
      'tree link.greeted',
      'links peer.greeted',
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
    expect([heard[0], wires(), clock.pending]).toEqual([{ by: 'links', event }, 0, 0]);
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
    expect([heard.at(-1), wires()]).toEqual([{ by: 'links', event }, 0]);
  });

  it('leaves no timer behind when its wire is closed, also after two orders to retire', () => {
    const { clock, send, wires } = startLink();
    send({ type: 'peer.retire', code: 5, reason: 'the other link is kept' });
    send({ type: 'peer.retire', code: closeCodes.revoked, reason: 'no member' });
    send({ type: 'wire.closed', by: 'transport', code: null, reason: 'timed out', at: end.at });
    expect([wires(), clock.pending]).toEqual([0, 0]);
  });
});
