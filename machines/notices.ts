/**
 * The state that the statecharts share on their node's notice board (`actors/notice-board.ts`), where other
 * actors can read it.
 */
import type { LinkMemory } from './links/links-context.ts';
import type { SupervisorContext } from './supervisor/supervisor-context.ts';

/**
 * The part of the supervisor's state that other actors can read on the notice board. `book` is the address
 * book as it was last saved.
 */
export type LifeNotice = Pick<
  SupervisorContext,
  'membership' | 'revoked' | 'degraded' | 'book' | 'rejoinRoute' | 'revocationReporters'
> & {
  readonly ownFingerprint: string;
};

/** The part of the links actor's state that other actors can read on the notice board. */
export type LinksNotice = Pick<LinkMemory, 'links' | 'conflicts'>;
