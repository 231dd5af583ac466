/**
 * The rules `daemon.join` and `library.warnings` as an oracle: the order of a try, the pause after a failed
 * one, and each warning.
 */
import type { TokenJoinEvent, TryFailed } from '../../../machines/token-join/token-join-machine.ts';
import type { Row } from '../../machines/transition-rows.ts';
import { demand, type Happening } from '../model.ts';
import { lives } from '../surroundings.ts';

export interface TokenMemory {
  readonly step: 'read' | 'ask' | 'join' | 'pause' | 'no token' | 'over';
  readonly failures: number;
  readonly refusals: number;
  readonly isOverdue: boolean;
}

type Outputs = Omit<Happening<never>, 'event' | 'planned'>;

export function beginTokenJoin(first: Outputs): TokenMemory {
  return check({ step: 'read', failures: 0, refusals: 0, isOverdue: false }, first, []);
}

export function judgeTokenJoin(before: TokenMemory, step: Happening<TokenJoinEvent>): TokenMemory {
  const { event } = step;
  switch (event.type) {
    case 'token.read':
      return check({ ...before, step: 'ask' }, step, []);
    case 'token.admitted':
      return check({ ...before, step: 'join' }, step, []);
    case 'token.joined':
    case 'token.needless':
      return check({ ...before, step: 'over' }, step, []);
    case 'token.unfit':
      return check({ ...before, step: 'no token' }, step, ['unfit']);
    case 'try.failed':
      return judgeFailure(before, event, step);
    default:
      return JSON.stringify(event).includes('overdue')
        ? check({ ...before, isOverdue: true }, step, ['delay'])
        : check({ ...before, step: 'read' }, step, []);
  }
}

function judgeFailure(before: TokenMemory, { isRefusal, chance }: TryFailed, outputs: Outputs): TokenMemory {
  const refusals = before.refusals + Number(isRefusal);
  const meanMs = isRefusal && refusals > 60 ? 600_000 : Math.min(60_000, 1_000 * 2 ** before.failures);
  const pauses = outputs.rows.flatMap((row) => ('after' in row && row.after === 'pause' ? [row.delay] : []));
  const dueMs = meanMs * (0.5 + chance);
  demand(pauses.join() === `${dueMs}`, `pauses for "${pauses}" ms, should for ${dueMs}`);
  const next = { ...before, step: 'pause', failures: before.failures + 1, refusals } as const;
  return check(next, outputs, [isRefusal && refusals === 1 ? 'refusal' : 'retry']);
}

function check(next: TokenMemory, { rows, after }: Outputs, due: readonly string[]): TokenMemory {
  const warnings = rows.flatMap(warningIn);
  demand(warnings.join() === due.join(), `warns of "${warnings}", should warn of "${due}"`);
  demand(
    lives(after, 'askLeader') === (next.step === 'ask'),
    'the leader is asked after each reading, and only then',
  );
  demand(
    lives(after, 'joinGrove') === (next.step === 'join'),
    'the node joins after an admission, and only then',
  );
  const reads = rows.some((row) => 'other' in row && row.other === 'readToken');
  demand(reads === (next.step === 'read' && due.length === 0), 'each try reads the token anew');
  const timers = after.planned.map(({ event }) => event.type);
  const isTrying = !['no token', 'over'].includes(next.step);
  demand(
    timers.some((type) => type.includes('.pause.')) === (next.step === 'pause'),
    'a failed try is repeated',
  );
  demand(
    timers.some((type) => type.includes('.overdue.')) === (isTrying && !next.isOverdue),
    'a minute without joining is noticed once',
  );
  return next;
}

function warningIn(row: Row): readonly string[] {
  return 'act' in row && row.act === 'warnOfToken' ? [(row.with as { about: string }).about] : [];
}
