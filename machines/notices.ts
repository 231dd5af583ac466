/** What the statecharts post on their node's notice board (`actors/notice-board.ts`). */
import type { LinkMemory } from './links/links-context.ts';
import type { SupervisorContext } from './supervisor/supervisor-context.ts';

/** The notice that the supervisor posts. `book` is the address book as it was last saved. */
export type LifeNotice = Pick<
  SupervisorContext,
  'membership' | 'revoked' | 'degraded' | 'book' | 'rejoinRoute' | 'revocationReporters'
> & {
  readonly ownFingerprint: string;
};

/** The notice that the links actor posts. */
export type LinksNotice = Pick<LinkMemory, 'links' | 'conflicts'>;
