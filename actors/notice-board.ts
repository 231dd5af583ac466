/**
 * The notice board holds the facts that the actors of one node share.
 *
 * An actor that has to react to a change gets an event. But some actors only need to look a fact up when they
 * do their own work. For example, judging a trial needs the members' reports, and a probe needs the list of
 * linked peers. Sending an event for each change of such a fact would add many steps to every publish.
 * Reading the fact from its owner's context would make the reader depend on that whole context.
 *
 * So the actor that owns the facts posts them here, as an object called a notice. Each notice is immutable
 * and has only one writer. An actor posts its notice before it sends the messages of the same step.
 */
import type { AnyActorRef } from 'xstate';
import type { LifeNotice, LinksNotice } from '../machines/notices.ts';
import { memoized, type RelayFacts, type TreeState } from '../src/node/protocol/index.ts';

type System = AnyActorRef['system'];

/**
 * The notices, each under the name of the actor that posts it. `tree` and `reports` are undefined until those
 * actors have run their first step.
 */
export interface Notices {
  supervisor: LifeNotice;
  links: LinksNotice;
  tree: Pick<TreeState, 'links'> | undefined;
  reports: RelayFacts | undefined;
}

export function noticesOf(system: System): Readonly<Notices> {
  return boardOf(system);
}

export function post<Writer extends keyof Notices>(
  system: System,
  writer: Writer,
  notice: Notices[Writer],
): void {
  boardOf(system)[writer] = notice;
}

const boardOf = memoized<System, Notices>(() => ({
  supervisor: {
    ownFingerprint: '',
    membership: null,
    revoked: false,
    degraded: null,
    book: [],
    revocationReporters: [],
  },
  links: { links: {}, conflicts: {} },
  tree: undefined,
  reports: undefined,
}));
