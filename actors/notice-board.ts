/**
 * The notice board holds the facts that the actors of one node share.
 *
 * An actor that has to react to a change gets an event. But some actors only need a fact at the moment of
 * their own work. For example, a trial is judged by the members' reports, and a probe picks a linked peer. An
 * event for each change of such a fact would add many steps to every publish. Reading the context of the
 * actor that owns the fact would make the reader depend on that whole context.
 *
 * So the owner posts the fields that it shares as a notice. Each notice has one writer, is immutable, and is
 * posted before the messages of the same step are sent.
 */
import type { AnyActorRef } from 'xstate';
import type { LifeNotice, LinksNotice } from '../machines/notices.ts';
import { memoized, type RelayFacts, type TreeState } from '../src/node/protocol/index.ts';

type System = AnyActorRef['system'];

/**
 * The notices, each under the name of the actor that posts it. Those of the tree and the reports are
 * undefined until their first step.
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
