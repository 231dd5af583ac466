/**
 * Collects the node's reports, links and address book, and judges from them whether each member is up to
 * date.
 */

import type { ActorRefFrom } from 'xstate';
import { bookOf } from '../../../../actors/address-book.ts';
import { type Notices, noticesOf } from '../../../../actors/notice-board.ts';
import type { PayloadCache } from '../../../../actors/payloads/payload-cache.ts';
import type { supervisorMachine } from '../../../../machines/supervisor/supervisor-machine.ts';
import type { Clock } from '../../../node/ports/index.ts';
import { ByFingerprint, type SavedRow } from '../../../node/protocol/index.ts';
import type { DeployResources } from '../../actors/resources.ts';
import { type GroveVerdicts, judgeGrove } from '../rules/grove-verdicts.ts';
import type { MemberEvidence } from '../rules/member-status.ts';

export type JudgingNode = { readonly cache: PayloadCache } & {
  readonly reporter: DeployResources['reporter'];
  readonly supervisor: ActorRefFrom<typeof supervisorMachine>;
};

/** For operators: the verdict on every member, as far as this node can know it. Null outside a grove. */
export function verdictsOf(node: JudgingNode, clock: Clock): GroveVerdicts | null {
  const snapshot = node.supervisor.getSnapshot();
  const verdicts = judgeMembers(node, clock, bookOf(snapshot));
  if (verdicts === null) return null;
  // A stopping or failed node closes its links, so its members seem to have been off before the publish. That
  // must not complete a rollout.
  return snapshot.matches('stopping') || snapshot.matches('failed') || snapshot.status !== 'active'
    ? { ...verdicts, isThrough: false }
    : verdicts;
}

/** The members with their verdicts. The list is empty outside a grove. */
export function judgedMembers({ system, clock }: { readonly system: JudgingNode; readonly clock: Clock }) {
  return verdictsOf(system, clock)?.members ?? [];
}

/**
 * Like `verdictsOf`, for actors: reads only the notice board, which has the address book as it was last
 * saved.
 */
export function postedVerdicts(node: JudgingNode, clock: Clock): GroveVerdicts | null {
  const { book } = noticesOf(node.supervisor.system).supervisor;
  return judgeMembers(node, clock, Object.fromEntries(book.map((row) => [row.fingerprint, row])));
}

function judgeMembers(
  node: JudgingNode,
  clock: Clock,
  book: { readonly [fingerprint: string]: Omit<SavedRow, 'fingerprint'> },
): GroveVerdicts | null {
  const { supervisor, reporter } = node;
  const notices = noticesOf(supervisor.system);
  const { membership, degraded, ownFingerprint } = notices.supervisor;
  const current = membership === null ? null : node.cache.get(membership.version);
  if (membership === null || current === null) return null;
  const { versions, startedMs, newTerm } = reporter;
  const nowMs = clock.monotonicMs();
  const newest = versions.findLast(({ hash }) => hash === membership.version.hash) ?? {
    ...membership.version,
    publishedMs: nowMs,
    changed: [],
  };
  return judgeGrove({
    ownFingerprint,
    payload: current.payload,
    wanted: { newest, versions },
    own: reporter.presentReport(membership.version, degraded !== null),
    relay: notices.reports ?? { known: ByFingerprint.of([]), lost: [] },
    links: linksOf(notices),
    met: (fingerprint) => {
      const { lastSeenAt = null, lastConnectedAt = null, addresses = [] } = book[fingerprint] ?? {};
      const seenMs = lastSeenAt === null ? null : reporter.beforeStart(lastSeenAt);
      return { seenMs, hasJoined: addresses.length > 0 || lastConnectedAt !== null };
    },
    conflicts: reporter.conflicts(),
    ...(membership.role === 'leader' && { dismissedLosses: reporter.dismissedLosses() }),
    startedMs,
    newLeaderMs: newTerm?.sinceMs ?? null,
    nowMs,
  });
}

/** The greeted link of each member. Of two links to one member, prefers the link that is not retiring. */
function linksOf(notices: Readonly<Notices>): ReadonlyMap<string, NonNullable<MemberEvidence['link']>> {
  const holdings = new Map(notices.tree?.links.map(({ linkId, theirs }) => [linkId, theirs]));
  const links = new Map<string, NonNullable<MemberEvidence['link']>>();
  for (const { linkId, fingerprint, boot, greetedAt, retiring } of Object.values(notices.links.links)) {
    if (greetedAt === null || (retiring && links.has(fingerprint))) continue;
    const holds = holdings.get(linkId) ?? { seq: 0, hash: '' };
    links.set(fingerprint, { holds, boot });
  }
  return links;
}
