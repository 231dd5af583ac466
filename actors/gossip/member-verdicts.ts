/** Reads what the actors of a node know of the members, and has each member judged by it. */
import type { ActorRefFrom, SnapshotFrom } from 'xstate';
import type { supervisorMachine } from '../../machines/supervisor/supervisor-machine.ts';
import type { Clock } from '../../src/ports/index.ts';
import {
  ByFingerprint,
  detailFields,
  type GroveVerdicts,
  judgeGrove,
  type MemberEvidence,
  reportBytesMax,
  unknownParts,
} from '../../src/protocol/index.ts';
import type { NodeResources } from '../node-resources.ts';
import { relayStateOf, treeStateOf } from './gossip-states.ts';

type Supervisor = SnapshotFrom<typeof supervisorMachine>;

export interface JudgingNode extends Pick<NodeResources, 'shelf' | 'reporter'> {
  readonly supervisor: ActorRefFrom<typeof supervisorMachine>;
}

/** The dial loop's address book, by fingerprint. */
export function bookOf({ children }: Supervisor) {
  const dialLoop = children['dialLoop']?.getSnapshot();
  return dialLoop !== undefined && 'context' in dialLoop && 'book' in dialLoop.context
    ? dialLoop.context.book
    : {};
}

/** The verdict on every member, as far as this node can know it. Null outside a grove. */
export function verdictsOf({ supervisor, shelf, reporter }: JudgingNode, clock: Clock): GroveVerdicts | null {
  const snapshot = supervisor.getSnapshot();
  const { standing, degraded, input } = snapshot.context;
  const held = standing === null ? null : shelf.get(standing.version);
  if (standing === null || held === null) return null;
  const { versions, startedMs, newTerm } = reporter;
  const nowMs = clock.monotonicMs();
  const newest = versions.findLast(({ hash }) => hash === standing.version.hash) ?? {
    ...standing.version,
    publishedMs: nowMs,
    changed: [],
  };
  const { details, ...facts } = reporter.account(standing.version, degraded !== null);
  const book = bookOf(snapshot);
  const verdicts = judgeGrove({
    ownFingerprint: input.ownFingerprint,
    payload: held.payload,
    wanted: { newest, versions, needsFeatures: unknownParts(held.signed.payload).length > 0 },
    own: { ...facts, ...detailFields(details, reportBytesMax) },
    relay: relayStateOf(supervisor.system) ?? { known: ByFingerprint.of([]), lost: [] },
    links: linksOf(supervisor),
    met: (fingerprint) => {
      const { lastSeenAt = null, lastConnectedAt = null, addresses = [] } = book[fingerprint] ?? {};
      const seenMs = lastSeenAt === null ? null : reporter.beforeStart(lastSeenAt);
      return { seenMs, hasJoined: addresses.length > 0 || lastConnectedAt !== null };
    },
    conflicts: details.conflicts,
    startedMs,
    newLeaderMs: newTerm?.sinceMs ?? null,
    nowMs,
  });
  // A node that stops closes its links itself, and its members then look as if they had been off before the publish.
  return snapshot.matches('stopping') || snapshot.status === 'done'
    ? { ...verdicts, isThrough: false }
    : verdicts;
}

/** Links that both sides greeted on. Of two links with one member, the one that stays. */
function linksOf(
  supervisor: JudgingNode['supervisor'],
): ReadonlyMap<string, NonNullable<MemberEvidence['link']>> {
  const holdings = new Map(
    treeStateOf(supervisor.system)?.links.map(({ linkId, theirs }) => [linkId, theirs]),
  );
  const readers = new Map(
    relayStateOf(supervisor.system)?.links.map(({ linkId, readsReports }) => [linkId, readsReports]),
  );
  const links = new Map<string, NonNullable<MemberEvidence['link']>>();
  for (const { linkId, fingerprint, boot, greetedAt, retiring } of Object.values(
    supervisor.getSnapshot().context.links,
  )) {
    if (greetedAt === null || (retiring && links.has(fingerprint))) continue;
    const holds = holdings.get(linkId) ?? { seq: 0, hash: '' };
    links.set(fingerprint, { holds, boot, sendsReports: readers.get(linkId) ?? true });
  }
  return links;
}
