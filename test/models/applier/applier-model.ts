/** A member, and a node that joins, offered payloads of every kind, with a store that may fail. */
import { assign } from 'xstate';
import { applierMachine } from '../../../machines/index.ts';
import { operator, own, pinOf, second } from '../../machines/grove-fixtures.ts';
import { redefined, state } from '../mistakes.ts';
import type { Model, Moment, Possible } from '../model.ts';
import { mayAnswer } from '../surroundings.ts';
import { held, later, nameOf, nameOfHash, offerOf, offers } from './applier-offers.ts';
import { type ApplierEvent, type ApplierMemory, beginApplier, judgeApplier } from './applier-oracle.ts';

type ApplierMachine = typeof applierMachine;

function possible(label: string, event: ApplierEvent): Possible<ApplierMachine> {
  return { label, event };
}

/** What a provided action answers. */
function answer(label: string, event: ApplierEvent): Possible<ApplierMachine> {
  return { label, event, answers: true };
}

/** The payloads each start is about; a walk has them all. */
const casts: { readonly [start: string]: readonly string[] } = {
  'a member of a forked grove': ['smaller', 'larger'],
  'a member told nonsense': ['second', 'forged', 'broken', 'foreign', 'usurper'],
  'a member with payloads to park': ['future', 'jump'],
  'a member whose operator wants a number': ['leap'],
  'a member that is removed': ['removes us', 'next'],
  joining: ['next', 'removes us', 'usurper'],
  // The largest last: mistakes show in the others.
  'a member': ['next', 'second', 'old', 'same', 'signed again'],
};

const waitingMax = { graph: 2, walk: 6 };

type ApplierMoment = Moment<ApplierMachine, ApplierMemory>;

function alphabet({
  start,
  memory,
  surroundings,
  reach,
}: ApplierMoment): readonly Possible<ApplierMachine>[] {
  // The grove was lost during a verification or a write. Its answer arrives before any other event.
  if (memory.current === null && surroundings.unanswered.length > 0)
    return answers(memory, surroundings, start.name);
  const names = reach === 'walk' ? offers.map(({ name }) => name) : (casts[start.name] ?? []);
  const open = memory.queue.length + (memory.current === null ? 0 : 1);
  const may: Possible<ApplierMachine>[] = [
    possible('the clock moved', { type: 'clock.moved' }),
    possible('the grove is lost', { type: 'membership.lost' }),
  ];
  if (open < waitingMax[reach]) {
    // Without a grove pinned, that of a foreign payload is as good as any, and so is any signature.
    const odd = memory.held === null ? ['foreign', 'signed again'] : [];
    for (const name of names.filter((one) => !odd.includes(one))) {
      const { message } = offerOf(name);
      may.push(
        possible(`offered ${name}`, {
          type: 'candidate',
          linkId: '7',
          fingerprint: second,
          boot: '41',
          message,
        }),
      );
    }
  }
  const joins = reach === 'walk' || start.name === 'joining';
  if (joins && memory.held === null && memory.current === null) {
    may.push(possible('joins', { type: 'join.began', pin: pinOf() }));
  }
  const isWanting =
    [memory.current, ...memory.queue].some((one) => one?.wanted === true) || memory.wish !== null;
  // One wish at a time.
  if (!isWanting && (reach === 'walk' || start.name.includes('operator'))) {
    for (const name of ['jump', 'leap']) {
      const wish = {
        type: 'jump.accept' as const,
        requestId: 'wish',
        seq: offerOf(name).seq,
        actor: operator,
      };
      may.push(possible(`the ${name} is wanted`, wish));
    }
  }
  const publishes = reach === 'walk' || /^a member( of| that|$)/.test(start.name);
  if (memory.held !== null && publishes) {
    const { membership, seq } = offerOf('next');
    // The store takes one payload at a time.
    const rises = seq > memory.held.seq && memory.current?.stage !== 'storing';
    if (rises) may.push(possible('published next', { type: 'membership.changed', membership }));
    // Late word names a payload that was stored earlier, and no node changes to the larger payload of a fork.
    if (memory.held.hash !== offerOf('larger').hash)
      may.push(possible('late word', { type: 'membership.changed', membership: held }));
  }
  return [...may, ...answers(memory, surroundings, start.name)];
}

/** What the applier's actors and provided actions may say now. */
function answers(
  memory: ApplierMemory,
  surroundings: ApplierMoment['surroundings'],
  start: string,
): readonly Possible<ApplierMachine>[] {
  const may: Possible<ApplierMachine>[] = [];
  const offered = offerOf(memory.current?.name ?? 'next');
  const [acting] = surroundings.unanswered;
  if (acting === 'verifyCandidate') {
    may.push(answer('verified', offered.verified));
    if (offered.dated === 'future' || offered.broken !== null)
      may.push(answer('verified later', { ...offered.verified, now: later }));
    if (start === 'joining') may.push(answer('verified below floor', { ...offered.verified, floorSeq: 50 }));
  }
  if (acting === 'storePayload') {
    may.push(answer('not stored', { type: 'store.failed', detail: 'the disk is full' }));
    const seq = memory.held?.seq ?? 0;
    const isFork = memory.current?.fork === true && offered.seq === seq;
    // The store takes a higher number only, and the other payload of a fork.
    if (offered.seq > seq || isFork) {
      const more = { membersAdded: [], membersRemoved: [], paramsChanged: [] };
      may.push(answer('stored', { type: 'payload.stored', membership: offered.membership, ...more }));
    }
  }
  if (mayAnswer(surroundings, 'keepAside')) {
    may.push(possible('kept', { type: 'kept' }), possible('not kept', { type: 'keep.failed', detail: '' }));
  }
  if (mayAnswer(surroundings, 'readParked')) {
    const kept = memory.parked
      .map(({ name }) => name)
      .filter((name) => offerOf(name).seq > (memory.held?.seq ?? 0));
    const read = (names: readonly string[]) => {
      const candidates = names.map((name) => ({
        linkId: null,
        fingerprint: second,
        boot: null,
        message: offerOf(name).message,
      }));
      return possible(`read ${names}`, { type: 'parked.read', candidates });
    };
    may.push(read(kept));
    const isFirst = memory.parked.length === 0 && memory.queue.length === 0 && memory.held?.seq === 42;
    // Parked before this process started.
    if (isFirst && start === 'a member with payloads to park') may.push(read(['future']));
  }
  return may;
}

const member = { ownFingerprint: own, membership: held, refused: [], strictTimestampWindow: true };

export const applierModel: Model<ApplierMachine, ApplierMemory> = {
  machine: applierMachine,
  starts: Object.keys(casts).map((name) => ({
    name,
    input: name === 'joining' ? { ...member, membership: null } : member,
  })),
  alphabet,
  view: ({ context }) => ({
    held: context.membership?.version ?? null,
    joins: context.pin !== null,
    queue: context.queue.map(({ message, linkId, acceptedBy }) => {
      return { name: nameOf(message), parked: linkId === null, wanted: acceptedBy !== undefined };
    }),
    current: context.candidate === null ? null : nameOf(context.candidate.message),
    refused: context.refused.map(({ hash, untilMs }) => ({ name: nameOfHash(hash), until: untilMs })),
    parked: context.parked.map((key) => {
      const [why = '', hash = ''] = key.split(' ');
      return { name: nameOfHash(hash), why };
    }),
    wish: context.accepting?.seq ?? null,
    forks: context.forks.map(nameOfHash),
    degraded: context.degraded,
  }),
  matters: () => null,
  oracle: {
    begin: ({ input }, { rows }) => beginApplier(input.membership, rows),
    judge: judgeApplier,
    view: ({ held, joins, queue, current, refused, parked, wish, forks, degraded }) => ({
      held,
      joins,
      queue: queue.map(({ name, parked: isParked, wanted }) => ({ name, parked: isParked, wanted })),
      current: current?.name ?? null,
      refused,
      parked,
      wish,
      forks,
      degraded,
    }),
  },
  statesMax: 30_000,
  endings: /the grove is lost/,
  unreachable: {},
  mutants: [
    {
      mistake: 'a payload is refused and its hash forgotten',
      machine: applierMachine.provide({ guards: { isRefusedContent: () => false } }),
      complaint: /should/,
    },
    {
      mistake: 'a payload is stored before it is sent on',
      machine: redefined(applierMachine, (root) => {
        const storing = state(root, 'storing');
        storing.entry = (storing.entry as object[]).toReversed();
      }),
      complaint: /sent on before it is stored/,
    },
    {
      mistake: 'a payload is stored and not sent on',
      machine: redefined(applierMachine, (root) => {
        const storing = state(root, 'storing');
        storing.entry = (storing.entry as object[]).slice(1);
      }),
      complaint: /should say "verified/,
    },
    {
      mistake: 'late word takes the number in force back',
      machine: applierMachine.provide({
        actions: {
          takeMembership: assign(({ event }) =>
            event.type === 'membership.changed' ? { membership: event.membership } : {},
          ),
        },
      }),
      complaint: /should know/,
    },
    {
      mistake: 'a payload that could not be stored is forgotten',
      machine: redefined(applierMachine, (root) => {
        state(root, 'storing').on['store.failed'] = {
          target: 'idle',
          actions: ['noteDegraded', 'reportFork'],
        };
      }),
      complaint: /should know|tried again/,
    },
    {
      mistake: 'a known refusal is judged anew',
      machine: applierMachine.provide({ guards: { isKnownRefusal: () => false } }),
      complaint: /should/,
    },
    {
      mistake: 'a parked payload is told of again',
      machine: applierMachine.provide({
        guards: { isNewlyParked: ({ context }) => context.verdict?.kind === 'park' },
      }),
      complaint: /should/,
    },
    {
      mistake: 'the larger payload of a fork is taken',
      machine: applierMachine.provide({ guards: { keepsTheirs: () => true } }),
      complaint: /should say "fork, judged forked"/,
    },
    {
      mistake: 'a payload judged by what was in force before goes on when the leader published',
      machine: applierMachine.provide({ guards: { overtakes: () => false } }),
      complaint: /published next: .*should/,
    },
    {
      mistake: 'what was under way goes on when the grove is lost',
      machine: redefined(applierMachine, (root) => {
        root.on['membership.lost'] = { actions: ['forgetGrove', 'cancelParked'] };
      }),
      complaint: /should (know|start)/,
    },
  ],
};
