/**
 * What the applier may do, from the rules `membership.*`, `message.stale`, `message.fork` and
 * `gossip.relay-before-store`: one candidate at a time; verified, then sent on, then stored, then said; and
 * every candidate answered once.
 */
import type { EventFrom } from 'xstate';
import type { Membership } from '../../../machines/events.ts';
import type { applierMachine } from '../../../machines/index.ts';
import type { Offer } from '../../../src/node/protocol/gossip/tree-state.ts';
import type { VersionId } from '../../../src/node/protocol/types.ts';
import type { Row } from '../../machines/transition-rows.ts';
import { demand, type Happening, to } from '../model.ts';
import { later, nameOf, nameOfHash, type Offered, offerOf } from './applier-offers.ts';

export type ApplierEvent = EventFrom<typeof applierMachine>;

/** A candidate by name; one that was parked has no link that waits for an answer. */
export interface Waiting {
  readonly name: string;
  readonly parked: boolean;
  /** The operator accepts this payload with any number. */
  readonly wanted: boolean;
  /** The disk was full, and operators already received the event about this payload. */
  readonly isReceiptReported: boolean;
}

const refusedMs = 3_600_000;

type Stage = 'verifying' | 'storing' | 'degraded' | 'evidence' | 'parking' | 'refusing';

export interface ApplierMemory {
  readonly held: VersionId | null;
  readonly joins: boolean;
  /** The parked payloads are being read back. */
  readonly reads: boolean;
  readonly queue: readonly Waiting[];
  readonly current:
    | (Waiting & { readonly stage: Stage; readonly fork: boolean; readonly why: string })
    | null;
  /** When the payload that is being refused was verified. */
  readonly now: number;
  /** For an hour each. */
  readonly refused: readonly { readonly name: string; readonly until: number }[];
  /** A payload is parked for one reason at a time. */
  readonly parked: readonly { readonly name: string; readonly why: string }[];
  /** The number that the operator wants, until what is parked was read. */
  readonly wish: number | null;
  /** Payloads whose fork was reported. */
  readonly forks: readonly string[];
  readonly degraded: boolean;
}

/** The state within one step: the new memory, the demanded messages, and the demanded actor or action. */
interface Expectation {
  readonly memory: ApplierMemory;
  readonly says: readonly string[];
  readonly starts: readonly string[];
}

export function beginApplier(membership: Membership | null, rows: readonly Row[]): ApplierMemory {
  const memory = { ...empty, held: membership?.version ?? null, reads: true };
  compare({ memory, says: [], starts: ['read'] }, rows);
  return memory;
}

export function judgeApplier(before: ApplierMemory, happening: Happening<ApplierEvent>): ApplierMemory {
  const expected = goOn(happens({ memory: before, says: [], starts: [] }, happening));
  const isRetry = happening.event.type.startsWith('xstate.after.');
  compare(expected, happening.rows, isRetry);
  const { held, parked, reads } = expected.memory;
  const dates = happening.after.planned.filter(({ event }) => event.type === 'parked.due').length;
  demand(dates <= 1, 'parked payloads have one date');
  const wait = parked.some(({ name }) => held !== null && offerOf(name).seq > held.seq);
  demand(!wait || reads || dates === 1, 'what is parked is looked at again');
  const retries = happening.after.planned.some(({ event }) => event.type.includes('.storeRetry.'));
  demand(
    retries === (expected.memory.current?.stage === 'degraded'),
    'what could not be stored is tried again',
  );
  return expected.memory;
}

function compare({ says, starts }: Expectation, rows: readonly Row[], isRetry = false): void {
  const isForward = (row: Row) => 'act' in row && row.act === 'forwardPayload';
  const words = rows.flatMap((row) => {
    if ('act' in row && isForward(row)) return [wordOf(row.with as Said)];
    return to([row], 'parent').map(wordOf);
  });
  // The tree received this payload before the failed write, so the retry sends the tree nothing.
  const said = words.filter((word) => !isRetry || !word.startsWith('verified')).join(', ');
  demand(said === says.join(', '), `says "${said}", should say "${says.join(', ')}"`);
  const started = rows.flatMap((row) => {
    if ('act' in row) return isForward(row) ? [] : [startOf(row.with)];
    return 'spawn' in row ? [startOf(row.input)] : [];
  });
  demand(
    started.join(', ') === starts.join(', '),
    `starts "${started.join(', ')}", should start "${starts.join(', ')}"`,
  );
  const sent = rows.findIndex(isForward);
  const stored = rows.findIndex((row) => 'act' in row && row.act === 'storePayload');
  demand(stored === -1 || sent < stored, 'a payload is sent on before it is stored');
}

function happens(expected: Expectation, { event, rows }: Happening<ApplierEvent>): Expectation {
  const { memory } = expected;
  const { current } = memory;
  const stage = current?.stage ?? (memory.reads ? 'reading' : 'idle');
  switch (event.type) {
    case 'candidate': {
      const waiting = { name: nameOf(event.message), parked: false, wanted: false, isReceiptReported: false };
      return knows(expected, { queue: [...memory.queue, waiting] });
    }
    case 'membership.changed':
      return publishes(expected, event.membership.version);
    case 'join.began':
      return knows(expected, { joins: true, held: null });
    case 'membership.lost': {
      const isWanted = [current, ...memory.queue].some((one) => one?.wanted === true) || memory.wish !== null;
      return { ...expected, memory: empty, says: isWanted ? ['settled refused'] : [] };
    }
    case 'jump.accept':
      return knows(expected, { wish: event.seq });
    case 'clock.moved':
    case 'parked.due':
      return stage === 'idle' ? { ...knows(expected, { reads: true }), starts: ['read'] } : expected;
    case 'parked.read':
      if (stage !== 'reading') return expected;
      return read(
        expected,
        event.candidates.map(({ message }) => nameOf(message)),
      );
    case 'candidate.verified':
      return stage === 'verifying' ? judged(expected, event.now, event.floorSeq) : expected;
    case 'payload.stored':
      return stage === 'storing' ? stored(expected, event.membership.version) : expected;
    case 'store.failed': {
      if (stage !== 'storing' || current === null) return expected;
      // The payload's receipt is reported at its first failure or when it is stored.
      const isReported = to(rows, 'parent').some(({ type }) => type === 'payload.received');
      demand(
        !isReported || !(current.isReceiptReported || current.parked),
        'operators hear once that a link brought a payload',
      );
      const says = [
        ...(isReported ? [`received ${offerOf(current.name).seq}`] : []),
        ...(memory.degraded ? [] : ['degraded']),
        ...(current.wanted ? ['settled refused'] : []),
      ];
      const sent = current.isReceiptReported || isReported;
      const failed = knows(expected, {
        degraded: true,
        current: { ...current, isReceiptReported: sent, stage: 'degraded' },
      });
      return reportFork({ ...failed, says: [...expected.says, ...says] });
    }
    case 'kept':
    case 'keep.failed':
      return keeps(expected, event.type === 'kept');
    default:
      return retry(expected);
  }
}

/**
 * Parked payloads are judged again, starting with the payload that the operator accepted. The operator gets
 * an error if that payload is not parked.
 */
function read(expected: Expectation, found: readonly string[]): Expectation {
  const { held, queue, wish } = expected.memory;
  const names = held === null ? [] : found;
  const isWanted = (name: string) => offerOf(name).seq === wish;
  const wanted = names
    .filter(isWanted)
    .map((name) => ({ name, parked: true, wanted: true, isReceiptReported: false }));
  const others = names
    .filter((name) => !isWanted(name))
    .map((name) => ({ name, parked: true, wanted: false, isReceiptReported: false }));
  const says = wish !== null && wanted.length === 0 ? ['settled refused'] : [];
  const known = knows(expected, { reads: false, wish: null, queue: [...wanted, ...queue, ...others] });
  return { ...known, says: [...expected.says, ...says] };
}

/**
 * The leader stored its own payload. Candidates judged against the previous one and not stored yet are judged
 * again.
 */
function publishes(expected: Expectation, version: VersionId): Expectation {
  const { current, held } = expected.memory;
  const seq = held?.seq ?? 0;
  const known = { held: version.seq >= seq ? version : held };
  if (current?.stage === 'degraded') return requeue(recover(knows(expected, known)));
  if (current?.stage !== 'evidence' || version.seq <= seq) return knows(expected, known);
  return requeue(knows(reportFork(expected), known));
}

const empty: ApplierMemory = {
  held: null,
  joins: false,
  reads: false,
  queue: [],
  current: null,
  refused: [],
  parked: [],
  wish: null,
  now: 0,
  forks: [],
  degraded: false,
};

/** Takes the next candidates until one needs another actor. */
function goOn(expected: Expectation): Expectation {
  const { memory } = expected;
  const [next, ...queue] = memory.queue;
  if (memory.current !== null || memory.reads) return expected;
  // The operator's request waits for earlier candidates.
  if (next === undefined && memory.wish === null) return expected;
  if (next === undefined)
    return { ...knows(expected, { reads: true }), starts: [...expected.starts, 'read'] };
  const taken = knows(expected, { queue, current: { ...next, stage: 'verifying', fork: false, why: '' } });
  const { seq, foreign, name } = offerOf(next.name);
  const held = memory.held?.seq ?? 0;
  if (foreign === 'grove_mismatch' && memory.held !== null) return goOn(refuses(taken, foreign));
  const followsNobody = memory.held === null && !memory.joins;
  if (foreign === 'leader_mismatch' || followsNobody) return goOn(refuses(taken, 'leader_mismatch'));
  if (seq < held) return goOn(answers(taken, 'stale'));
  // A payload with the stored signature is a duplicate. A payload with a new signature has to be verified
  // first.
  if (seq === held && nameOfHash(memory.held?.hash ?? '') === name) return goOn(answers(taken, 'duplicate'));
  return { ...taken, starts: [...taken.starts, `verify ${name}`] };
}

/** The verdict on a payload whose signature and content were checked. */
function judged(expected: Expectation, now: number, floor: number): Expectation {
  const { memory } = expected;
  const { current, held } = memory;
  if (current === null) return expected;
  const offered = offerOf(current.name);
  const known = memory.refused.find(({ name }) => name === current.name);
  if (known !== undefined && known.until > now) return answers(expected, 'ignored');
  if (!offered.genuine) return refuses(expected, 'signature_invalid');
  if (offered.broken !== null) return keepsAside(knows(expected, { now }), 'refusing');
  if (held !== null && offered.seq < held.seq) return answers(expected, 'stale');
  if (held !== null && offered.seq === held.seq) {
    return offered.hash === held.hash ? answers(expected, 'duplicate') : keepsAside(expected, 'evidence');
  }
  const early = offered.dated === 'future' && now < later;
  const jumps = held !== null && offered.seq > held.seq + 1_000_000 && !current.wanted;
  if (early || jumps) {
    const why = early ? 'created_in_future' : 'seq_jump';
    const isParked = memory.parked.some((one) => one.name === current.name && one.why === why);
    return isParked ? answers(expected, 'ignored') : keepsAside(expected, 'parking', why);
  }
  if (held === null && !offered.listsUs) return answers(expected, 'unfit', 'not-listed');
  if (held === null && offered.seq < floor) return answers(expected, 'unfit', 'below-floor');
  return sendsOn(expected);
}

function sendsOn(expected: Expectation): Expectation {
  const { current } = expected.memory;
  if (current === null) return expected;
  return stores({ ...expected, says: [...expected.says, `verified ${payloadOf(current)}`] });
}

function stores(expected: Expectation): Expectation {
  const { current, held } = expected.memory;
  if (current === null) return expected;
  const next = knows(expected, { current: { ...current, stage: 'storing' } });
  return { ...next, starts: [`store ${payloadOf(current)} over ${nameOfHash(held?.hash ?? '')}`] };
}

function stored(expected: Expectation, version: VersionId): Expectation {
  const { current, held, parked } = expected.memory;
  if (current === null) return expected;
  const rises = version.seq > (held?.seq ?? 0);
  const settles = current.fork && version.seq === held?.seq && version.hash < held.hash;
  demand(rises || settles, 'the number in force rises, or a fork is settled with the smaller hash');
  const recovered = recover(expected);
  const isNews = !current.parked && !current.isReceiptReported;
  const reported = reportFork({
    ...recovered,
    says: [...recovered.says, `applied ${payloadOf(current)}${isNews ? ', brought by a link' : ''}`],
  });
  const known = knows(reported, {
    held: version,
    joins: false,
    parked: parked.filter(({ name }) => name !== current.name),
  });
  return answers(known, 'applied');
}

/**
 * Fork evidence that cannot be stored has no consequence. A payload that cannot be parked does not count as
 * parked.
 */
function keeps(expected: Expectation, done: boolean): Expectation {
  const { current, held, parked, refused, now } = expected.memory;
  if (current === null) return expected;
  const { name, why } = current;
  switch (current.stage) {
    case 'evidence': {
      const fork = knows(expected, { current: { ...current, fork: true } });
      if (offerOf(name).hash < (held?.hash ?? '')) return sendsOn(fork);
      return answers(reportFork(fork), 'forked');
    }
    case 'parking': {
      const others = parked.filter((one) => one.name !== name);
      return answers(
        done ? knows(expected, { parked: [...others, { name, why }] }) : expected,
        'parked',
        why,
      );
    }
    case 'refusing': {
      const others = refused.filter((one) => one.name !== name && one.until > now);
      const until = now + refusedMs;
      return refuses(knows(expected, { refused: [...others, { name, until }] }), offerOf(name).broken ?? '');
    }
    default:
      return expected;
  }
}

/** When the disk is full, a newer and smaller payload may still fit. */
function retry(expected: Expectation): Expectation {
  const { current, queue } = expected.memory;
  if (current === null) return expected;
  const newer = queue.some(({ name }) => offerOf(name).seq > offerOf(current.name).seq);
  return newer ? requeue(expected) : stores(expected);
}

function requeue(expected: Expectation): Expectation {
  const { current, queue } = expected.memory;
  if (current === null) return expected;
  const { name, parked, wanted, isReceiptReported } = current;
  return knows(expected, { current: null, queue: [...queue, { name, parked, wanted, isReceiptReported }] });
}

function recover(expected: Expectation): Expectation {
  if (!expected.memory.degraded) return expected;
  return { ...knows(expected, { degraded: false }), says: [...expected.says, 'recovered'] };
}

/** Each payload of a fork is reported once. */
function reportFork(expected: Expectation): Expectation {
  const { current, forks, held } = expected.memory;
  if (current === null || !current.fork || forks.includes(payloadOf(current))) return expected;
  const ours = nameOfHash(held?.hash ?? '');
  const known = knows(expected, { forks: [...forks, ours, payloadOf(current)] });
  return { ...known, says: [...expected.says, 'fork'] };
}

function keepsAside(
  expected: Expectation,
  stage: 'evidence' | 'parking' | 'refusing',
  why = '',
): Expectation {
  const { current } = expected.memory;
  if (current === null) return expected;
  const fork = stage === 'evidence';
  const starts = [`keep ${stage} ${payloadOf(current)}`];
  return { ...knows(expected, { current: { ...current, stage, fork, why } }), starts };
}

function refuses(expected: Expectation, reason: string): Expectation {
  return answers(expected, 'refused', reason);
}

/**
 * Reports the candidate's outcome to its link or to the operator who asked. Nobody waits for the outcome of a
 * parked one.
 */
function answers(expected: Expectation, outcome: string, reason: string | null = null): Expectation {
  const { current } = expected.memory;
  const done = knows(expected, { current: null, now: 0 });
  if (current === null) return done;
  const settled = outcome === 'applied' ? 'settled' : 'settled refused';
  if (current.wanted) return { ...done, says: [...expected.says, settled] };
  // Links learn of an applied payload through other events.
  if (current.parked || outcome === 'applied') return done;
  const rejected = reason === null ? [] : [`rejected ${reason}`];
  return { ...done, says: [...expected.says, ...rejected, `judged ${outcome}`] };
}

/** Two candidates that differ only in their signature carry the same payload. */
function payloadOf({ name }: Waiting): string {
  return nameOfHash(offerOf(name).hash);
}

function knows(expected: Expectation, changes: Partial<ApplierMemory>): Expectation {
  return { ...expected, memory: { ...expected.memory, ...changes } };
}

type Said = { readonly type: string; readonly [field: string]: unknown };

function wordOf(said: { readonly type: string }): string {
  const event = said as Said;
  switch (event.type) {
    case 'candidate.judged':
      return `judged ${(event.outcome as { kind: string }).kind}`;
    case 'payload.rejected':
      return `rejected ${textOf(event.reason)}`;
    case 'payload.verified':
      return `verified ${nameOfHash((event.offer as Offer).version.hash)}`;
    case 'payload.applied':
      return `applied ${nameOfHash((event.membership as Membership).version.hash)}${event.isReceipt ? ', brought by a link' : ''}`;
    case 'payload.received':
      return `received ${event.seq}`;
    case 'jump.settled':
      return event.refusal === null ? 'settled' : 'settled refused';
    default:
      return event.type.replace(/^store\.|\.detected$/, '');
  }
}

function textOf(reason: unknown): string {
  return typeof reason === 'string' ? reason : String((reason as { other: string }).other);
}

/** What an actor or a provided action is started for, told by its input. */
function startOf(input: unknown): string {
  const given = input as Said;
  if (given.message !== undefined) return `verify ${nameOf(given.message as Offered['message'])}`;
  const version = given.version as VersionId | undefined;
  if (given.kind === 'refuse') return `keep refusing ${nameOfHash(String(given.hash))}`;
  if (given.kind === 'park') return `keep parking ${nameOfHash(version?.hash ?? '')}`;
  if (given.kind === 'evidence')
    return `keep evidence ${nameOfHash((given.versions as VersionId[]).at(-1)?.hash ?? '')}`;
  if (version === undefined) return 'read';
  return `store ${nameOfHash(version.hash)} over ${nameOfHash((given.previous as VersionId | null)?.hash ?? '')}`;
}
