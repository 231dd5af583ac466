/** Joining with a token outside a node's supervisor, as it was released. */
import { startAlone } from '../../../actors/system.ts';
import { provideTokenJoin, type TokenJoinParts, tokenJoinProblems } from '../../daemon/provide-token-join.ts';
import type { Problem } from '../../operator/index.ts';
import type { Clock } from '../../ports/index.ts';

export interface EnrolNodeOptions extends Omit<TokenJoinParts, 'warn' | 'isHealed' | 'refused'> {
  readonly clock: Clock;
  /** Called when `join` is no token, with the operator's next step. */
  refused(message: string): void;
}

export interface NodeEnrolment {
  problems(): readonly Problem[];
  /** Stops asking. */
  close(): void;
}

export function enrolNode(options: EnrolNodeOptions): NodeEnrolment {
  const logic = provideTokenJoin({
    ...options,
    warn: (message, fields = {}) => options.log.warn(fields, message),
    refused: (message) => options.refused(message),
    isHealed: () => false,
  });
  const actor = startAlone(logic, options.clock);
  return { problems: () => tokenJoinProblems(actor, options.store), close: () => void actor.stop() };
}
