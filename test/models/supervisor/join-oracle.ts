/**
 * The rules `membership.join-targets`, `join-silent`, `join-dialled` and `join-early` as an oracle: a join
 * dials the addresses that have not failed, keeps one link at a time, drops a useless link, and asks members
 * again that may not know the invitation.
 */
import type { JoinEvent, JoinInput } from '../../../machines/supervisor/join-machine.ts';
import { demand, type Happening, to } from '../model.ts';

export interface JoinMemory {
  readonly phase:
    | 'dialling'
    | 'awaiting'
    | 'receiving'
    | 'answered'
    | 'closing'
    | 'waiting'
    | 'expecting'
    | 'failed';
  readonly wasDialled?: true;
  /** The address of the open link. */
  readonly linked: string | null;
  /** Why each address failed. */
  readonly failed: { readonly [address: string]: string };
  readonly retries: number;
}

type Step = Omit<Happening<JoinEvent>, 'event' | 'planned'>;
/** The memory after an event, and what the supervisor has to be told. */
type Heard = readonly [memory: JoinMemory, told?: string];

const retriesMax = 8;
const early = ['unauthorised', 'not-listed'];
const timersOfPhase: { readonly [phase in JoinMemory['phase']]?: readonly string[] } = {
  awaiting: ['joinAnswerTimeout'],
  receiving: ['joinStallTimeout'],
  waiting: ['joinRetryDelay'],
};

export function beginJoin(input: JoinInput, step: Step): JoinMemory {
  return check(input, [goOn(input, { phase: 'dialling', linked: null, failed: {}, retries: 0 })], step, true);
}

export function judgeJoin(before: JoinMemory, step: Happening<JoinEvent>, input: JoinInput): JoinMemory {
  const heard = step.planned ? wake(before, step.event.type) : hear(input, before, step.event);
  return check(input, heard, step, before.phase !== 'dialling');
}

function hear(input: JoinInput, memory: JoinMemory, event: JoinEvent): Heard {
  switch (event.type) {
    case 'join.dialled': {
      const { [event.address]: _, ...failed } = memory.failed;
      return [{ ...memory, phase: 'awaiting', linked: event.address, failed, wasDialled: true }];
    }
    case 'peer.answered':
      return [awaitsPayload(memory) ? { ...memory, phase: 'answered' } : memory];
    case 'link.receiving':
      return [awaitsPayload(memory) ? { ...memory, phase: 'receiving' } : memory];
    case 'peer.closed':
      return [goOn(input, { ...fail(memory, event.code === 1 ? 'unauthorised' : 'closed'), linked: null })];
    case 'candidate.judged': {
      const { outcome } = event;
      if (memory.phase === 'closing') return [memory];
      if (outcome.kind === 'refused') return [{ ...fail(memory, String(outcome.reason)), phase: 'closing' }];
      if (outcome.kind !== 'unfit') return [memory];
      return [{ ...fail(memory, outcome.why), phase: 'closing' }, 'join.dropped'];
    }
    default: {
      const { output } = event;
      if (output.outcome === 'connected')
        return [{ ...memory, phase: 'awaiting', linked: output.address }, 'join.reached'];
      const kinds = output.attempts.map(({ address, kind, code }) => [
        address,
        code === 1 ? 'unauthorised' : kind,
      ]);
      return [goOn(input, { ...memory, failed: { ...memory.failed, ...Object.fromEntries(kinds) } })];
    }
  }
}

function awaitsPayload({ phase }: JoinMemory): boolean {
  return phase === 'awaiting' || phase === 'receiving';
}

/** A timer of the join has fired. */
function wake(memory: JoinMemory, timer: string): Heard {
  if (timer.includes('.joinTimeout.')) return [{ ...memory, phase: 'failed' }];
  if (awaitsPayload(memory)) return [{ ...fail(memory, 'silent'), phase: 'closing' }, 'join.dropped'];
  const final = Object.entries(memory.failed).filter(([, kind]) => !early.includes(kind));
  return [{ ...memory, phase: 'dialling', failed: Object.fromEntries(final), retries: memory.retries + 1 }];
}

/** The first failure of an address counts. */
function fail(memory: JoinMemory, kind: string): JoinMemory {
  return { ...memory, failed: { [memory.linked ?? '']: kind, ...memory.failed } };
}

function goOn({ targets, leaderFingerprint, leaderDials }: JoinInput, memory: JoinMemory): JoinMemory {
  if (targets.some(({ address }) => !(address in memory.failed))) return { ...memory, phase: 'dialling' };
  const mayLearn = targets.some(
    ({ address, fingerprint }) =>
      fingerprint !== leaderFingerprint && early.includes(memory.failed[address] ?? ''),
  );
  if (mayLearn && memory.retries < retriesMax) return { ...memory, phase: 'waiting' };
  return { ...memory, phase: leaderDials && !memory.wasDialled ? 'expecting' : 'failed' };
}

function check(
  { targets }: JoinInput,
  [next, sent]: Heard,
  { rows, after }: Step,
  mustDial: boolean,
): JoinMemory {
  const said = to(rows, 'parent').map(({ type }) => type);
  demand(said.join() === (sent ?? ''), `tells the supervisor "${said}", should tell "${sent ?? ''}"`);
  const dialled = rows.flatMap((row) =>
    'spawn' in row ? ((row.input as Partial<JoinInput>).targets ?? []) : [],
  );
  const left = targets.filter(({ address }) => !(address in next.failed));
  const due = next.phase === 'dialling' && (mustDial || dialled.length > 0) ? left : [];
  demand(JSON.stringify(dialled) === JSON.stringify(due), `should dial ${due.map(({ address }) => address)}`);
  demand(
    after.children.length === (next.phase === 'dialling' || awaitsPayload(next) ? 1 : 0),
    `one attempt runs while dialling only, and one watch while a payload is awaited`,
  );
  const timers = after.planned.map(({ event }) => event.type.split('.')[2]);
  const running = next.phase === 'failed' ? [] : ['joinTimeout', ...(timersOfPhase[next.phase] ?? [])];
  demand(timers.join() === running.join(), `the timers ${timers} run, should be ${running}`);
  return next;
}
