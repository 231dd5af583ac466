/** Runs a dial loop with a recording parent, a scripted network and a manual clock. */
import { type ActorRefFrom, type AnyEventObject, createActor, fromCallback, sendTo, setup } from 'xstate';
import { dialAttemptMachine } from '../../../machines/dial/dial-attempt-machine.ts';
import type { DialContext, DialInput } from '../../../machines/dial/dial-context.ts';
import type {
  AddressToAttempt,
  DialAddressInput,
  FromDialLoop,
  LinkUp,
} from '../../../machines/dial/dial-events.ts';
import { dialMachine } from '../../../machines/dial/dial-machine.ts';
import type { DialEvent } from '../../../machines/dial/dial-setup.ts';
import type { PeerTarget } from '../../../src/node/protocol/index.ts';
import { ManualClock } from '../manual-clock.ts';

/** How an address answers a dial; `null` for never. */
export type Answer = { readonly afterMs: number; readonly failure?: string } | null;

export interface FakeNetwork {
  /** By address; those not listed never answer. */
  readonly answers: Map<string, Answer>;
  /** Every dial in order. */
  readonly dials: { readonly at: number; readonly address: string; readonly fingerprint: string }[];
  /** Addresses of dials under way. */
  readonly open: Set<string>;
  readonly cancelled: string[];
  /** Addresses of all probes, in order. */
  readonly probes: string[];
  /** Every request for an introduction, and by address who answers one. */
  readonly asked: { readonly at: number; readonly address: string }[];
  readonly strangers: Map<string, { readonly fingerprint: string; readonly bytes: number }>;
}

export function fakeNetwork(): FakeNetwork {
  return {
    answers: new Map(),
    dials: [],
    open: new Set(),
    cancelled: [],
    probes: [],
    asked: [],
    strangers: new Map(),
  };
}

export function fakeDialAddress(network: FakeNetwork, clock: ManualClock) {
  return fromCallback<AnyEventObject, DialAddressInput>(({ input, sendBack }) => {
    const { address, fingerprint } = input;
    network.dials.push({ at: clock.now(), address, fingerprint });
    network.open.add(address);
    const answer = network.answers.get(address) ?? null;
    let answered = false;
    const reply = (event: AddressToAttempt) => {
      answered = true;
      sendBack(event);
    };
    const timer =
      answer === null
        ? null
        : clock.setTimeout(() => {
            reply(
              answer.failure === undefined
                ? { type: 'address.connected', linkId: `link to ${address}`, address }
                : {
                    type: 'address.failed',
                    address,
                    kind: answer.failure,
                    code: null,
                    detail: answer.failure,
                  },
            );
          }, answer.afterMs);
    return () => {
      clock.clearTimeout(timer);
      network.open.delete(address);
      if (!answered) network.cancelled.push(address);
    };
  });
}

function fakeProbeAddress(network: FakeNetwork, clock: ManualClock) {
  return fromCallback<AnyEventObject, PeerTarget>(({ input, sendBack }) => {
    network.probes.push(input.address);
    const isReached = network.answers.has(input.address);
    clock.setTimeout(() => sendBack({ type: 'address.probed', ...input, isReached }), 100);
  });
}

function fakeIntroduction({ asked, strangers }: FakeNetwork, clock: ManualClock) {
  return fromCallback<AnyEventObject, { readonly address: string }>(({ input: { address }, sendBack }) => {
    asked.push({ at: clock.now(), address });
    const answer = strangers.get(address) ?? { fingerprint: null, bytes: 0 };
    const timer = clock.setTimeout(() => sendBack({ type: 'introduction.ended', address, ...answer }), 100);
    return () => clock.clearTimeout(timer);
  });
}

export function fingerprintOf(index: number): string {
  return index.toString(16).padStart(64, '0');
}

export const own = fingerprintOf(0);

export function addressOf(index: number): string {
  return `10.${index >> 16}.${(index >> 8) & 255}.${index & 255}:7891`;
}

/** Rows for peers 1 … count, each with one proven address. */
export function rowsFor(count: number): DialInput['rows'] {
  return Array.from({ length: count }, (_, index) => ({
    fingerprint: fingerprintOf(index + 1),
    addresses: [{ address: addressOf(index + 1), source: 'verified' as const }],
    lastConnectedAt: null,
    lastSeenAt: null,
  }));
}

export function membersUpTo(count: number): readonly string[] {
  return Array.from({ length: count + 1 }, (_, index) => fingerprintOf(index));
}

export function inputFor(peers: number, changes: Partial<DialInput> = {}): DialInput {
  return {
    fingerprint: own,
    members: membersUpTo(peers),
    leads: false,
    rows: rowsFor(peers),
    ownAddresses: ['10.255.0.1:7891'],
    listensOnLoopback: false,
    seed: 1,
    at: '2026-05-07T12:00:00Z',
    ...changes,
  };
}

export function startLoop(
  input: DialInput,
  prepare: (network: FakeNetwork) => void = () => undefined,
  clock = new ManualClock(),
) {
  const network = fakeNetwork();
  prepare(network);
  const sent: FromDialLoop[] = [];
  const dialAttempt = dialAttemptMachine.provide({
    actors: { dialAddress: fakeDialAddress(network, clock) },
  });
  const parent = setup({
    types: { events: {} as AnyEventObject },
    actors: {
      links: fromCallback(({ receive, sendBack }) => receive(sendBack)),
      dialLoop: dialMachine.provide({
        actors: {
          dialAttempt,
          probeAddress: fakeProbeAddress(network, clock),
          introduction: fakeIntroduction(network, clock),
        },
      }),
    },
    actions: {
      note: ({ event }) => {
        sent.push(event as FromDialLoop);
      },
    },
  }).createMachine({
    invoke: [
      { src: 'links', systemId: 'links' },
      { src: 'dialLoop', id: 'dialLoop', input },
    ],
    on: {
      'to.loop': { actions: sendTo('dialLoop', ({ event }) => event.event) },
      '*': { actions: 'note' },
    },
  });
  const actor = createActor(parent, { systemId: 'supervisor', clock });
  actor.start();
  const loop = () => {
    const child = actor.getSnapshot().children.dialLoop as ActorRefFrom<typeof dialMachine> | undefined;
    if (child === undefined) throw new Error('the dial loop is gone');
    return child;
  };
  const context = (): DialContext => loop().getSnapshot().context;
  let linksMade = 0;
  return {
    clock,
    network,
    sent,
    context,
    state: () => loop().getSnapshot().value.members,
    children: () => Object.keys(loop().getSnapshot().children),
    row: (index: number) => context().book[fingerprintOf(index)],
    send: (event: DialEvent) => actor.send({ type: 'to.loop', event }),
    /** The events of one type that the loop sent to its parent since the last call. */
    take<Type extends FromDialLoop['type']>(type: Type) {
      const isOfType = (event: FromDialLoop): event is Extract<FromDialLoop, { type: Type }> =>
        event.type === type;
      const taken = sent.filter(isOfType);
      sent.splice(0, sent.length, ...sent.filter((event) => !isOfType(event)));
      return taken;
    },
    /** Returns the id of the link. */
    linkUp(
      index: number,
      direction: LinkUp['direction'] = 'inbound',
      address = addressOf(index),
      isAhead = false,
    ): string {
      linksMade += 1;
      const linkId = `link ${linksMade}`;
      const [fingerprint, at] = [fingerprintOf(index), '2026-05-07T12:34:56Z'];
      actor.send({
        type: 'to.loop',
        event: { type: 'link.up', linkId, fingerprint, address, direction, at, isAhead },
      });
      return linkId;
    },
    /** Ends the oldest link to the peer, or a link that it never accepted. */
    linkDown(index: number, error: boolean, extra: { greeted?: boolean; linkId?: string } = {}): void {
      const fingerprint = fingerprintOf(index);
      const oldest = extra.greeted === false ? undefined : context().linked[fingerprint]?.[0];
      const link = { linkId: oldest ?? 'not accepted', greeted: oldest !== undefined, ...extra };
      actor.send({
        type: 'to.loop',
        event: { type: 'link.down', fingerprint, error, reason: 'gone', ...link },
      });
    },
    stop: () => actor.stop(),
  };
}

export const refused: Answer = { afterMs: 100, failure: 'refused' };

/** A loop with one peer besides us, whose dial answers as given. */
export function pair(answer: Answer) {
  return startLoop(inputFor(1), ({ answers }) => answers.set(addressOf(1), answer));
}

/** Times at which the only peer was dialled. */
export function dialTimes({ network }: ReturnType<typeof startLoop>): readonly number[] {
  return network.dials.map(({ at }) => at);
}
