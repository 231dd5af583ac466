/** What the statecharts post on their node's notice board (`actors/notice-board.ts`). */
import type { LinkMemory } from './links/links-context.ts';
import type { SupervisorContext } from './supervisor/supervisor-context.ts';

/** By the supervisor. `book` is the address book as it was last saved. */
export type LifeNotice = Pick<
  SupervisorContext,
  'membership' | 'revoked' | 'degraded' | 'book' | 'rejoinRoute' | 'revocationReporters'
> & {
  readonly ownFingerprint: string;
};

/** By the links actor. */
export type LinksNotice = Pick<LinkMemory, 'links' | 'conflicts'>;
