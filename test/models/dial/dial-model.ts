/**
 * A dial loop in a small grove, in one of seven and in a larger one, with all that happens to dials and
 * links.
 */
import { enqueueActions } from 'xstate';
import type { DialAttemptOutput } from '../../../machines/dial/dial-attempt-machine.ts';
import type { DialInput } from '../../../machines/dial/dial-context.ts';
import { dialMachine } from '../../../machines/index.ts';
import type { SavedRow } from '../../../src/node/protocol/dialling/book.ts';
import { emptyRow } from '../../../src/node/protocol/index.ts';
import { redefined, state } from '../mistakes.ts';
import type { Model, Moment, Possible } from '../model.ts';
import {
  addressesOf,
  addressOf,
  beginDial,
  type DialEvent,
  type DialMemory,
  dialledPeers,
  judgeDial,
  newcomer,
} from './dial-oracle.ts';

type DialMachine = typeof dialMachine;
type DialMoment = Moment<DialMachine, DialMemory>;

const at = '2026-05-07T12:00:00Z';
const letters = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i', 'j'];

function possible(label: string, event: DialEvent): Possible<DialMachine> {
  return { label, event };
}

function rowOf(fingerprint: string): SavedRow {
  const addresses = [{ address: addressOf(fingerprint), source: 'configured' as const }];
  return { fingerprint, addresses, lastConnectedAt: null, lastSeenAt: null };
}

function inputOf(count: number, { known = count, leads = false } = {}): DialInput {
  const peers = letters.slice(0, count);
  return {
    fingerprint: 'us',
    members: [...peers, 'us'],
    leads,
    rows: peers.slice(0, known).map(rowOf),
    ownAddresses: ['10.9.9.9:7891'],
    listensOnLoopback: false,
    seed: 1,
    at,
  };
}

/** In the graph a peer fails, and loses a link at once, so many times and no more. */
function timesOf({ start, reach }: DialMoment): number {
  if (reach === 'walk') return Infinity;
  return start.name === 'one member' ? 2 : 1;
}

function alphabet(moment: DialMoment): readonly Possible<DialMachine>[] {
  const { start, memory, surroundings, reach } = moment;
  const times = timesOf(moment);
  const free = reach === 'walk';
  const children = surroundings.children.map(({ id }) => id);
  // Each attempt ends once. A stopped dial attempt may have sent its result just before.
  const stopped = dialledPeers(surroundings.gone.map(({ id }) => id)).filter(
    (peer) => !(peer in memory.peers),
  );
  const attempts = [...dialledPeers(children), ...stopped];
  // With many members, the order in which dials and links end makes no difference.
  const isOrdered = Object.keys(memory.peers).length > 3 && !free;
  const heard = isOrdered ? attempts.slice(0, 1) : attempts;
  const settling = Object.keys(memory.peers).filter((peer) => memory.peers[peer]?.phase === 'settling');
  const linked = Object.keys(memory.peers).filter((peer) => (memory.peers[peer]?.links ?? 0) > 0);
  const apart =
    start.name === 'a hub' ? Object.keys(memory.peers).filter((peer) => !linked.includes(peer)) : [];
  const happens = isOrdered
    ? [...settling.slice(0, 1), ...linked.slice(0, 1), ...apart.slice(0, 1)]
    : Object.keys(memory.peers);
  return [
    ...heard.flatMap((peer) => endings(peer, (memory.peers[peer]?.failures ?? 0) < times)),
    ...happens.flatMap((peer) => linkEvents(memory, peer, times)),
    ...(children.includes('probe') ? [failedProbe] : []),
    ...(children.includes(`introduction.${addressOf('b')}`) ? [noIntroduction] : []),
    possible('linked to ourselves!', upOf('us')),
    possible('a tells of b and c', {
      type: 'hints',
      from: 'a',
      entries: ['b', 'c'].map((peer) => ({
        fingerprint: peer,
        addresses: [addressOf(peer, 1)],
        last_seen: at,
      })),
    }),
    possible('a stranger tells of b', {
      type: 'hints',
      from: 'mallory',
      entries: [{ fingerprint: 'b', addresses: [addressOf('b', 1)], last_seen: at }],
    }),
    ...['a', 'b'].map((peer) =>
      possible(`the operator says where ${peer} is`, { type: 'addresses.told', rows: [rowOf(peer)] }),
    ),
    possible('the leader is heard', { type: 'leader.heard' }),
    possible('wake', { type: 'wake' }),
    possible('suspected', { type: 'revocation.suspected', on: true }),
    possible('not suspected', { type: 'revocation.suspected', on: false }),
    possible('round', { type: 'round.wanted' }),
    possible('flush', { type: 'book.flush' }),
    possible('other addresses', {
      type: 'addresses.changed',
      ownAddresses: ['10.9.9.8:7891'],
      listensOnLoopback: false,
    }),
    ...memberships(start.input, memory),
  ];
}

const failedProbe = possible('the probe fails', {
  type: 'address.probed',
  fingerprint: 'a',
  address: addressOf('a'),
  isReached: false,
});

const noIntroduction = possible('nobody answers where b was', {
  type: 'introduction.ended',
  address: addressOf('b'),
  fingerprint: null,
  bytes: 0,
});

function memberships({ members, rows }: DialInput, { peers }: DialMemory): readonly Possible<DialMachine>[] {
  const without = members.filter((member) => member !== 'b');
  const all = { type: 'members.changed' as const, members, rows: rows.length === 0 ? [] : rows };
  return 'b' in peers
    ? [possible('b leaves', { type: 'members.changed', members: without })]
    : [possible('b is back', { ...all, rows: [rowOf('b')] })];
}

/** How the attempt to reach a peer may end. */
function endings(peer: string, fails: boolean): readonly Possible<DialMachine>[] {
  const id = `dial.${peer}` as const;
  const done = (output: DialAttemptOutput): DialEvent => {
    return { type: `xstate.done.actor.${id}`, actorId: id, output } as DialEvent;
  };
  const address = addressOf(peer);
  const failed = (kind: string) =>
    possible(
      `${peer} cannot be reached: ${kind}`,
      done({ outcome: 'failed', attempts: [{ address: addressOf(peer, 1), kind, code: null, detail: '' }] }),
    );
  const link = { linkId: `to ${peer}`, address, fingerprint: peer };
  // Who is reached may fail to accept.
  if (!fails) return [];
  return [
    possible(`${peer} is reached`, done({ outcome: 'connected', ...link })),
    failed('unreachable'),
    failed('wrong_fingerprint'),
    possible(`the attempt for ${peer} breaks`, {
      type: `xstate.error.actor.${id}`,
      actorId: id,
      error: new Error('a mistake'),
    } as DialEvent),
  ];
}

/** Links to one peer are numbered from 1, and the newest ends first. */
function upOf(fingerprint: string, direction: 'inbound' | 'outbound' = 'inbound', number = 1): DialEvent {
  return {
    type: 'link.up',
    linkId: `${fingerprint}${number}`,
    fingerprint,
    address: addressOf(fingerprint),
    direction,
    at: seenAt(fingerprint),
  };
}

/** A later letter is seen later, so that the oracle knows who was reached last. */
function seenAt(peer: string): string {
  return `2026-05-07T12:00:${11 + letters.indexOf(peer)}Z`;
}

function linkEvents(memory: DialMemory, peer: string, times: number): readonly Possible<DialMachine>[] {
  const known = memory.peers[peer];
  if (known === undefined) return [];
  const may: Possible<DialMachine>[] = [];
  const down = (what: string, error: boolean, greeted = true) =>
    possible(`${peer} ${what}`, {
      type: 'link.down',
      linkId: `${peer}${greeted ? known.links : 0}`,
      fingerprint: peer,
      error,
      greeted,
      reason: what,
      at: seenAt(peer),
    });
  if (known.links < (times === Infinity ? 2 : 1) && known.unsteady < times) {
    const direction = known.phase === 'settling' ? 'outbound' : 'inbound';
    may.push(possible(`${peer} is linked`, upOf(peer, direction, known.links + 1)));
  }
  if (known.links > 0) may.push(down('is lost', true), down('ends', false));
  for (const links of known.links > 0 ? [2, 6] : []) {
    const entries = [{ fingerprint: peer, addresses: [], last_seen: at, links }];
    may.push(possible(`${peer} has ${links} links`, { type: 'hints', from: peer, entries }));
  }
  if (known.phase === 'settling' && known.failures < times) {
    may.push(down('does not accept', false, false));
  }
  return may;
}

/** Links come up and rounds pass: what a larger grove is about. */
const large = /(reached|linked)$|^round$/;

export const dialModel: Model<DialMachine, DialMemory> = {
  machine: dialMachine,
  starts: [
    { name: 'one member', input: inputOf(1), only: /^(?!.*where b is)/ },
    {
      name: 'two members',
      input: inputOf(2),
      only: /^[ab] is|unreachable|^not|^susp|^after|planned rest/,
    },
    { name: 'a removed member', input: inputOf(2), only: /^b (is|leaves)|^after|^nobody/ },
    {
      name: 'unknown addresses',
      input: inputOf(3, { known: 1 }),
      only: /^a is (reached|linked)|^a ends|tells|leaves|back|wrong|planned rest/,
    },
    { name: 'seven members', input: inputOf(6), only: /^[a-f] is (reached|linked)|unreachable/ },
    { name: 'a larger grove', input: inputOf(10), only: large },
    { name: 'a hub', input: inputOf(10, { known: 0 }), only: /^[a-j] is linked$|^round$|^a has/ },
    { name: 'a small hub', input: inputOf(2, { known: 1 }), only: /^[ab] is linked$|^a tells|^the probe/ },
    {
      name: 'a larger grove that this node leads',
      input: inputOf(10, { leads: true }),
      only: /^[a-d] is reached$|^round$/,
    },
  ],
  alphabet,
  view: ({ context, value }) => ({
    suspected: value.members === 'suspected',
    more: context.more,
    advertising: context.unsent !== null,
    peers: Object.fromEntries(
      context.members
        .filter((member) => member !== 'us')
        .map((peer) => {
          const { phase, failures, unsteady, addresses, trading } = context.book[peer] ?? emptyRow;
          const links = context.linked[peer]?.length ?? 0;
          const hasEnough = context.members.length > 8 && context.book[peer]?.links === 6;
          return [
            peer,
            { phase, failures, unsteady, links, addresses: addresses.length, trading, hasEnough },
          ];
        }),
    ),
  }),
  matters: () => null,
  oracle: {
    begin: ({ input: { members, leads, rows } }, happening) => {
      const peers = members
        .filter((member) => member !== 'us')
        .map((peer) => [
          peer,
          { ...newcomer, configured: rows.some(({ fingerprint }) => fingerprint === peer) },
        ]);
      return beginDial({ size: members.length, leads, peers: Object.fromEntries(peers) }, happening);
    },
    judge: judgeDial,
    // The walks count rounds and failed dials.
    matters: ({ allowance }) => allowance > 0,
    view: ({ suspected, more, advertising, peers, size }) => ({
      suspected,
      more,
      advertising,
      peers: Object.fromEntries(
        Object.entries(peers).map(([peer, known]) => {
          const { phase, failures, unsteady, links, trading } = known;
          const hasEnough = size > 8 && known.says === 'enough';
          return [
            peer,
            { phase, failures, unsteady, links, addresses: addressesOf(known), trading, hasEnough },
          ];
        }),
      ),
    }),
  },
  statesMax: 6_000,
  unreachable: Object.fromEntries([
    ...['members.seek[0]', 'always[0]'].map((name) => [`dialLoop ${name}`, 'this model has no takeover']),
    [
      'dialLoop.members.inRound fetch.stranded[0]',
      'this model has no files; the scenario `files-lying-peer` takes it',
    ],
    ...['looking always[3]', 'savingTraffic', 'savingTraffic always[0]'].map((name) => [
      `dialLoop.members.inRound.${name}`,
      'only the walks fail often enough after a report of the leader',
    ]),
  ]),
  mutants: [
    {
      mistake: 'whoever wants a dial is dialled while we seem to be revoked',
      machine: redefined(dialMachine, (root) => {
        state(root, 'members.suspected').on['dial.wanted'] = { actions: 'dialWanted' };
      }),
      complaint: /may dial/,
    },
    {
      mistake: 'a failed attempt is never dialled again',
      machine: dialMachine.provide({ actions: { endRest: () => undefined } }),
      complaint: /should dial/,
    },
    {
      mistake: 'there is no next round',
      machine: redefined(dialMachine, (root) => {
        state(root, 'members.inRound').after = {};
      }),
      complaint: /next round/,
    },
    {
      mistake: 'the end of an attempt is not noticed',
      machine: dialMachine.provide({ actions: { endAttempt: () => undefined } }),
      complaint: /should say|attempts for|who failed/,
    },
    {
      mistake: 'waking starts a rest instead of ending all',
      machine: dialMachine.provide({
        actions: {
          endAllRests: enqueueActions(({ enqueue }) => {
            const event = { type: 'rest.over' as const, fingerprint: 'a', retry: true };
            enqueue.raise(event, { id: 'rest.a', delay: 1_000 });
          }),
        },
      }),
      complaint: /who failed rests/,
    },
    {
      mistake: 'a link that came up is dialled all the same',
      machine: dialMachine.provide({ actions: { noteLinkUp: () => undefined } }),
      complaint: /should know|moment/,
    },
  ],
};
