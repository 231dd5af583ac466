/**
 * What the leader's publisher may do, from the rules `leader.*`: it waits for members, publishes one change
 * after another, each made on top of what is stored, answers every request once, and never takes a number
 * twice.
 */
import type { EventFrom } from 'xstate';
import type { Membership } from '../../machines/events.ts';
import type { publisherMachine } from '../../machines/index.ts';
import type { PublishInput } from '../../machines/publisher/publisher-events.ts';
import type { VersionId } from '../../src/node/protocol/types.ts';
import type { Row } from '../machines/transition-rows.ts';
import { demand, type Happening, to } from './model.ts';

export type PublisherEvent = EventFrom<typeof publisherMachine>;

interface Waiting {
  readonly id: string;
  readonly forced: boolean;
}

export interface PublisherMemory {
  readonly held: VersionId | null;
  readonly members: readonly string[];
  /** The wait after the start has ended. */
  readonly settled: boolean;
  /** Fingerprints of members that reported, ascending. The publisher needs two at most. */
  readonly heard: readonly string[];
  /** Members that reported after a crash during the wait after the start, ascending. */
  readonly recovering: readonly string[];
  /** The highest number a member spoke of. */
  readonly spoken: number;
  readonly queue: readonly Waiting[];
  /** The request that is being published. */
  readonly current: Waiting | null;
  /** A draft has paused, and the event loop has not had its turn yet. */
  readonly yields: boolean;
}

type PublisherHappening = Happening<PublisherEvent>;

const hearingsMin = 2;
const queueMax = 64;

export function beginPublisher(membership: Membership | null, own: string, after: Happening<never>['after']) {
  const memory: PublisherMemory = {
    held: membership?.version ?? null,
    members: membership?.members ?? [own],
    settled: false,
    heard: [],
    recovering: [],
    spoken: 0,
    queue: [],
    current: null,
    yields: false,
  };
  const next = settle(memory, false);
  judgeHold(next, after);
  return next;
}

export function judgePublisher(before: PublisherMemory, happening: PublisherHappening): PublisherMemory {
  const { event, rows, planned, after } = happening;
  const heard = hear(before, event);
  judgeAnswers(before, heard, happening);
  const next = takeNext(
    planned ? settle({ ...heard, yields: false }, !heard.yields) : settle(heard, false),
    rows,
  );
  judgeHold(next, after);
  return next;
}

function hear(memory: PublisherMemory, event: PublisherEvent): PublisherMemory {
  const { queue, held, heard, members } = memory;
  switch (event.type) {
    case 'publish':
    case 'found': {
      if (queue.length >= queueMax) return memory;
      const forced =
        event.type === 'found' || (event.term === undefined ? event.force : event.term === 'at-once');
      return { ...memory, queue: [...queue, { id: event.requestId, forced }] };
    }
    case 'request.withdraw':
      return { ...memory, queue: queue.filter(({ id }) => id !== event.requestId) };
    case 'member.heard': {
      // Reports of non-members and of members without a payload do not count.
      if (!members.includes(event.fingerprint) || event.seq === 0) return memory;
      const spoken = Math.max(memory.spoken, event.seq);
      if (event.recovering && memory.settled) return { ...memory, spoken };
      const listed = (list: readonly string[], isIn: boolean) =>
        [
          ...list.filter((known) => known !== event.fingerprint),
          ...(isIn ? [event.fingerprint] : []),
        ].toSorted();
      const isRecovering = event.recovering === true;
      return {
        ...memory,
        heard: listed(heard, !isRecovering),
        recovering: listed(memory.recovering, isRecovering),
        spoken,
      };
    }
    case 'membership.changed':
      return event.membership.version.seq < seqOf(held) ? memory : take(memory, event.membership);
    case 'publish.stored':
      demand(event.membership.version.seq > seqOf(held), 'no number is published twice');
      return { ...take(memory, event.membership), current: null };
    case 'members.sought':
      return isIdle(memory) && holds(memory) ? { ...memory, settled: true, recovering: [] } : memory;
    case 'draft.unchanged':
      return { ...memory, current: null };
    case 'draft.paused':
      return { ...memory, current: null, yields: true, queue: [memory.current ?? [], queue].flat() };
    case 'draft.refused':
      // A node whose takeover failed does not lead, and must sign nothing.
      return { ...memory, current: null, queue: memory.current?.id === 'take-over' ? [] : queue };
    default:
      return memory;
  }
}

/**
 * Whether the publisher may continue: enough members reported and no newer payload is expected, or the wait
 * has ended.
 */
function settle(memory: PublisherMemory, waited: boolean): PublisherMemory {
  if (!isIdle(memory)) return memory;
  const others = Math.max(memory.members.length - 1, 0);
  const reported = memory.members.filter((member) =>
    [...memory.heard, ...memory.recovering].includes(member),
  );
  const hasAll = reported.length >= others;
  const enough = memory.settled || memory.heard.length >= hearingsMin || hasAll;
  if (enough && !isBehind(memory)) return { ...memory, settled: true, recovering: [] };
  const over = waited || memory.queue.some(({ forced }) => forced);
  // No change waits for a second time-out.
  const queue = memory.queue.map(({ id, forced }) => ({ id, forced: forced || waited }));
  return over ? { ...memory, queue, settled: true, recovering: [], spoken: 0 } : memory;
}

function takeNext(memory: PublisherMemory, rows: readonly Row[]): PublisherMemory {
  const [first, ...queue] = memory.queue;
  const published = rows.flatMap((row) => ('act' in row ? [row.with as PublishInput] : []));
  const isNext = isIdle(memory) && !holds(memory) && first !== undefined;
  demand(
    published.length <= 1 && (isNext || published.length === 0),
    'changes are published one after another',
  );
  if (!isNext) return memory;
  const [change] = published;
  demand(change !== undefined, 'a change that may be published is published');
  const { request, current } = change;
  demand(request.requestId === first.id, 'changes are published in the order they came');
  demand(isSame(current, memory.held), 'a change is made to the payload that is held');
  return { ...memory, queue, current: first };
}

/** Every request has one answer, of the kind that its end calls for. */
function judgeAnswers(
  before: PublisherMemory,
  after: PublisherMemory,
  { event, rows }: PublisherHappening,
): void {
  const sent = to(rows, 'parent');
  const isOffered = sent[0]?.type === 'payload.verified';
  demand(isOffered === (event.type === 'publish.stored'), 'only a stored payload is offered, and first');
  const said = sent
    .slice(Number(isOffered))
    .map((answer) => `${answer.type} ${(answer as { requestId?: string }).requestId}`);
  const id = before.current?.id;
  const expected: { readonly [type: string]: string } = {
    'publish.stored': `payload.published ${id}`,
    'draft.refused': `publish.refused ${id}`,
    'draft.unchanged': `publish.unchanged ${id}`,
  };
  const full =
    (event.type === 'publish' || event.type === 'found') && after.queue.length === before.queue.length;
  const withdrawn = event.type === 'request.withdraw';
  const answer = full || withdrawn ? `publish.refused ${event.requestId}` : expected[event.type];
  demand(isSame(said, answer === undefined ? [] : [answer]), `answers ${said}, should answer ${answer}`);
}

function judgeHold(memory: PublisherMemory, after: Happening<never>['after']): void {
  const waits = after.planned.some(({ event }) => event.type.startsWith('xstate.after.holdTimeout'));
  demand(waits === (isIdle(memory) && holds(memory)), 'a wait for members has an end');
  const resumes = after.planned.some(({ event }) => event.type.startsWith('xstate.after.nextTurn'));
  demand(resumes === memory.yields, 'a paused draft goes on in the next turn');
}

function isIdle({ current, yields }: PublisherMemory): boolean {
  return current === null && !yields;
}

function take(memory: PublisherMemory, { version, members }: Membership): PublisherMemory {
  return { ...memory, held: version, members };
}

function holds(memory: PublisherMemory): boolean {
  return !memory.settled || isBehind(memory);
}

function isBehind({ spoken, held }: PublisherMemory): boolean {
  return spoken > seqOf(held);
}

function seqOf(version: VersionId | null): number {
  return version?.seq ?? 0;
}

function isSame(left: unknown, right: unknown): boolean {
  return JSON.stringify(left) === JSON.stringify(right);
}
