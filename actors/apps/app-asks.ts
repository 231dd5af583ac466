/**
 * Stores operator requests about apps under their ids while events travel between the machines. A request may
 * contain a secret value, and events and machines are visible to everyone who may open the page.
 */
import type { AppAsk } from '../../src/apps/rules/app-types.ts';
import type { RequestActor } from '../../src/protocol/types.ts';

export interface KeptAsk {
  readonly ask: AppAsk;
  readonly actor: RequestActor;
}

/** Operator requests by id. The code that adds an entry also deletes it when the request is settled. */
export type AppAsks = Map<string, KeptAsk>;
