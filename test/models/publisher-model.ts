/**
 * A leader with three members, with one, or about to found its grove, and what its operator and its members
 * do.
 */
import { assign } from 'xstate';
import type { Membership, Publish } from '../../machines/events.ts';
import { publisherMachine } from '../../machines/index.ts';
import { publishQueueMax } from '../../src/node/protocol/index.ts';
import type { VersionId } from '../../src/node/protocol/types.ts';
import { operator } from '../machines/grove-fixtures.ts';
import { redefined, state } from './mistakes.ts';
import type { Model, Moment, Possible } from './model.ts';
import {
  beginPublisher,
  judgePublisher,
  type PublisherEvent,
  type PublisherMemory,
} from './publisher-oracle.ts';

type PublisherMachine = typeof publisherMachine;

const own = 'leader';

function possible(label: string, event: PublisherEvent): Possible<PublisherMachine> {
  return { label, event };
}

function membership(version: VersionId, members: readonly string[] = [own, 'a', 'b', 'c']): Membership {
  return {
    groveId: 'grove',
    leaderFingerprint: own,
    leaderKey: null,
    role: 'leader',
    version,
    signature: '',
    createdAt: '',
    lineBytes: 900,
    members,
  };
}

const before: VersionId = { seq: 5, hash: 'before' };

function publish(requestId: string, force = false): Publish {
  return {
    type: 'publish',
    requestId,
    change: { kind: 'republish' },
    expectSeq: null,
    force,
    actor: operator,
  };
}

function alphabet({ start, memory, surroundings, reach }: Moment<PublisherMachine, PublisherMemory>) {
  const { held, members, queue, current } = memory;
  const seq = held?.seq ?? 0;
  const open = queue.length + (current === null ? 0 : 1);
  const id =
    ['p', 'q', 'r', 's'].find((name) => [...queue, current].every((other) => other?.id !== name)) ?? 'more';
  const may: Possible<PublisherMachine>[] = [];
  if (open < (reach === 'graph' ? 2 : 4)) {
    may.push(possible('publish', publish(id)), possible('publish by force', publish(id, true)));
    const found = { type: 'found' as const, requestId: id, label: 'clinic', actor: operator };
    if (held === null) may.push(possible('found', found));
  }
  for (const { id: requestId } of queue) {
    may.push(possible(`${requestId} is withdrawn`, { type: 'request.withdraw', requestId }));
  }
  const grows = reach === 'walk' || seq <= (start.input.membership?.version.seq ?? 0);
  for (const fingerprint of ['a', 'b', 'stranger']) {
    for (const said of grows ? [0, seq, seq + 1] : [0, seq]) {
      may.push(possible(`${fingerprint} holds ${said}`, { type: 'member.heard', fingerprint, seq: said }));
    }
  }
  for (const fingerprint of memory.settled ? ['a'] : ['a', 'b', 'c']) {
    const event = { type: 'member.heard', fingerprint, seq, recovering: true } as const;
    may.push(possible(`${fingerprint} holds ${seq} after a crash`, event));
  }
  if (start.name.startsWith('a takeover')) may.push(possible('all are linked', { type: 'members.sought' }));
  if (held !== null) {
    may.push(possible('word of what is held', { type: 'membership.changed', membership: membership(held) }));
    const late = membership({ seq: seq - 1, hash: 'late' });
    may.push(possible('late word', { type: 'membership.changed', membership: late }));
  }
  if (grows) {
    const version = { seq: seq + 1, hash: `theirs${seq + 1}` };
    may.push(possible('recovered', { type: 'membership.changed', membership: membership(version) }));
    const alone = membership(version, [own]);
    if (members.length < 4)
      may.push(possible('recovered, alone', { type: 'membership.changed', membership: alone }));
  }
  return [...may, ...answers({ memory, surroundings }, grows)];
}

/** Answers of `signAndStore`: stored, refused, paused, or nothing changed. */
function answers(
  { memory, surroundings }: Pick<Moment<PublisherMachine, PublisherMemory>, 'memory' | 'surroundings'>,
  grows: boolean,
): readonly Possible<PublisherMachine>[] {
  if (surroundings.unanswered.length === 0) return [];
  const refusal = { code: 'internal', message: 'no' } as const;
  const may: Possible<PublisherMachine>[] = [
    { label: 'nothing changes', event: { type: 'draft.unchanged' }, answers: true },
    { label: 'paused', event: { type: 'draft.paused' }, answers: true },
    { label: 'refused', event: { type: 'draft.refused', refusal }, answers: true },
  ];
  if (!grows) return may;
  const seq = (memory.held?.seq ?? 0) + 1;
  const more = { patch: null, membersAdded: [], membersRemoved: [], paramsChanged: [] };
  const stored = membership({ seq, hash: `ours${seq}` });
  return [
    ...may,
    { label: 'stored', event: { type: 'publish.stored', membership: stored, ...more }, answers: true },
  ];
}

/** As many changes as may wait. */
const full = Array.from({ length: publishQueueMax }, (_, index) => possible(`${index}`, publish(`${index}`)));

const starts = [
  { name: 'three members', input: { ownFingerprint: own, membership: membership(before) } },
  { name: 'one member', input: { ownFingerprint: own, membership: membership(before, [own, 'a']) } },
  { name: 'no grove yet', input: { ownFingerprint: own, membership: null } },
];

export const publisherModel: Model<PublisherMachine, PublisherMemory> = {
  machine: publisherMachine,
  starts: [
    {
      name: 'many changes wait',
      input: { ownFingerprint: own, membership: membership(before) },
      before: full.slice(0, -1),
    },
    ...(['at-once', 'after-listening'] as const).map((term) => ({
      name: `a takeover ${term}`,
      input: { ownFingerprint: own, membership: membership(before) },
      before: [possible('take over', { ...publish('take-over', term !== 'at-once'), term })],
      only: /^(publish|a holds [56]$|all are linked|recovered$|refused|paused|stored|after)/,
    })),
    ...starts,
  ],
  alphabet: (moment) =>
    moment.start.name === 'many changes wait'
      ? [
          possible('publish', publish('64')),
          possible('found', { type: 'found', requestId: '65', label: 'clinic', actor: operator }),
        ]
      : alphabet(moment),
  view: ({ context }) => ({
    held: context.current,
    members: context.members,
    heard: context.heard.toSorted(),
    recovering: context.recovering.toSorted(),
    spoken: context.heardNewest?.seq ?? 0,
    queue: context.queue.map(({ requestId, force, term, isOverdue }) => ({
      id: requestId,
      forced: isOverdue ?? (term === undefined ? force : term === 'at-once'),
    })),
  }),
  matters: ({ context }) => context.settled,
  oracle: {
    begin: ({ input }, { after }) => beginPublisher(input.membership, input.ownFingerprint, after),
    judge: judgePublisher,
    view: ({ held, members, heard, recovering, spoken, queue }) => ({
      held,
      members,
      heard,
      recovering,
      spoken,
      queue,
    }),
  },
  statesMax: 5_000,
  unreachable: {},
  mutants: [
    {
      mistake: 'nothing is waited for after a start',
      machine: publisherMachine.provide({ guards: { heardEnough: () => true } }),
      complaint: /wait for members has an end|should/,
    },
    {
      mistake: 'a newer payload that a member speaks of is not waited for',
      machine: publisherMachine.provide({ guards: { isBehind: () => false } }),
      complaint: /wait for members/,
    },
    {
      mistake: 'late word of an older payload takes the leader back',
      machine: publisherMachine.provide({
        actions: {
          takeMembership: assign(({ event }) =>
            event.type === 'membership.changed' || event.type === 'publish.stored'
              ? { current: event.membership.version, members: event.membership.members }
              : {},
          ),
        },
      }),
      complaint: /late word: knows/,
    },
    {
      mistake: 'the next change does not wait for the one before it',
      machine: redefined(publisherMachine, (root) => {
        state(root, 'publishing').on.publish = { target: 'ready', actions: 'enqueue' };
      }),
      complaint: /one after another|should know/,
    },
    {
      mistake: 'a failure to store is not answered',
      machine: publisherMachine.provide({ actions: { reportRefused: () => undefined } }),
      complaint: /should answer publish.refused/,
    },
    {
      mistake: 'a full queue takes another change',
      machine: publisherMachine.provide({ guards: { isFull: () => false } }),
      complaint: /should answer publish.refused 64/,
    },
    {
      mistake: 'the change under way is given up when a member is ahead',
      machine: redefined(publisherMachine, (root) => {
        state(root, 'publishing').always = { guard: 'isBehind', target: 'holding' };
      }),
      complaint: /has an end|should know/,
    },
  ],
};
