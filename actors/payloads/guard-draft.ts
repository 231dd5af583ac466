/** The guards that only the publisher can decide, because they depend on the version on top of which a change is published. */
import type { PublishRequest } from '../../machines/publisher/publisher-events.ts';
import type { GroveNotes } from '../../src/ports/index.ts';
import {
  capacityOf,
  fingerprintOfKey,
  guarded,
  isLater,
  lacksCapacity,
  newSecrets,
  type Objections,
  type Refused,
  refuse,
  refuseUnaskedReaders,
  someOf,
  withoutCarried,
} from '../../src/protocol/index.ts';
import type { Member, Payload, Version } from '../../src/protocol/types.ts';
import type { Needs } from '../node-resources.ts';
import { secretForReturned } from '../replaced/judge-replaced.ts';
import { labelOrigins } from './chosen-labels.ts';
import { isFollowed, isRestoredAlone } from './lone-leader.ts';
import { judgeByRollCall, rollCallOfTakeover } from './roll-call.ts';

type GuardNeeds = Needs<'lost' | 'reportOf' | 'links' | 'notices', 'store' | 'clock'>;
type Guarded = Pick<PublishRequest, 'change'>;

export interface GuardedDraft {
  readonly objections: Objections;
  /** Notes that begin or end a roll call. They are stored only if the draft is published. */
  readonly notes: GroveNotes;
}

/** `drafted` is null for a change that is invalid or has no effect. */
export function guardDraft(
  needs: GuardNeeds,
  request: Guarded,
  current: { readonly version: Version; readonly payload: Payload } | null,
  drafted: Payload | null,
): GuardedDraft {
  if (current === null) return { objections: [], notes: {} };
  const { version, payload: before } = current;
  const { lost } = needs;
  // g[impl leader.lost-payload]
  const lacking =
    lost !== null && isLater(lost, version)
      ? guarded(
          'lost-version',
          { lost: lost.seq, held: version.seq },
          { lost_seq: lost.seq, current_seq: version.seq },
        )
      : null;
  // These also refuse a change without effect here, because the members may have other values.
  const doubts = [lacking, ...guardLeadership(needs, request, before, drafted)];
  if (drafted === null) return { objections: doubts, notes: {} };
  const { objections, notes } = guardSecrets(needs, request, before, drafted);
  return {
    objections: [
      ...doubts,
      request.change.kind === 'capacity' ? refuseRaise(needs, before, drafted) : null,
      ...objections,
    ],
    notes,
  };
}

/** Raises a guard if the members may have newer versions or another leader. A takeover is exempt: the supervisor checks it. */
function guardLeadership(
  needs: GuardNeeds,
  { change }: Guarded,
  before: Payload,
  drafted: Payload | null,
): Objections {
  const notices = needs.notices();
  if (change.kind === 'take-over' || notices.supervisor.standing?.role !== 'leader') return [];
  // g[impl removal.no-take-over]
  const takesBack = (drafted?.issue ?? 1) > (before.issue ?? 1);
  const isToldRemoved = notices.supervisor.revocationVoices.length > 0;
  return [
    isRestoredAlone(needs.ports.store, notices, before.seq) ? guarded('holding', undefined) : null,
    isToldRemoved && (takesBack || !isFollowed(notices))
      ? guarded('told-removed', { takesBack }, { removed: true })
      : null,
  ];
}

// g[impl capacity.raised]
/** No option lifts this refusal: a member that reads no version any more cannot be upgraded from the leader. */
function refuseRaise(needs: GuardNeeds, before: Payload, drafted: Payload): Refused | null {
  if (capacityOf(drafted) <= capacityOf(before)) return null;
  const { reportOf } = needs;
  const joined = joinedMembers(needs);
  const others = before.members.filter(({ fp }) => fp !== before.leader_fp);
  const older = others.filter(({ fp }) => lacksCapacity(reportOf(fp)?.report));
  // Members without a report block only the first raise: a grove with a raised capacity admits no older release.
  const unheard =
    before.capacity === undefined
      ? others.filter(({ fp }) => joined.has(fp) && reportOf(fp) === undefined)
      : [];
  if (older.length + unheard.length === 0) return null;
  const named = (what: string, members: readonly Member[]) =>
    members.length === 0 ? [] : [`${what}: ${someOf(members.map(({ label }) => label))}`];
  const sentences = [
    'a higher capacity needs version 0.5.0 or later on every member',
    ...named('Upgrade the older program on these', older),
    ...named('These have not reported their program, so wait for them or revoke them', unheard),
  ];
  return refuse('requirements_invalid', sentences.join('. '), {
    outdated: older.map(({ fp }) => fp),
    unheard: unheard.map(({ fp }) => fp),
  });
}

/** A machine that is only invited holds no version that it could be stuck with. An address that an operator gave is no sign of a join. */
function joinedMembers({ ports, links }: GuardNeeds): ReadonlySet<string> {
  const met = ports.store
    .peers()
    .filter(
      ({ lastSeenAt, lastConnectedAt, addresses }) =>
        (lastSeenAt ?? lastConnectedAt) !== null || addresses.some(({ source }) => source !== 'configured'),
    );
  return new Set([
    ...met.map(({ fingerprint }) => fingerprint),
    ...links.publicKeys().map((key) => fingerprintOfKey(key)),
  ]);
}

/** Objects to a draft that gives a secret to a member by accident. */
function guardSecrets(
  { ports: { store, clock }, reportOf }: GuardNeeds,
  { change }: Guarded,
  before: Payload,
  drafted: Payload,
): GuardedDraft {
  if (change.kind === 'found') return { objections: [], notes: {} };
  if (change.kind === 'take-over') {
    const isNewLeader = before.leader_fp !== drafted.leader_fp;
    return { objections: [], notes: isNewLeader ? { rollCall: rollCallOfTakeover(before, drafted) } : {} };
  }
  const own = withoutCarried(before, change, drafted);
  const returned = secretForReturned(store, before, own);
  const objections = [
    returned && ({ ok: false, reason: returned } as const),
    refuseUnaskedReaders(before, own, change, labelOrigins(store)),
  ];
  const givesSecrets =
    change.kind === 'secret' || (change.kind === 'settings' && (change.secrets ?? []).length > 0);
  const rollCall = givesSecrets && newSecrets(before, drafted).length > 0 ? store.notes().rollCall : null;
  if (rollCall == null) return { objections, notes: {} };
  const judged = judgeByRollCall(rollCall, before, drafted, { store, reportOf, nowMs: clock.monotonicMs() });
  if (judged === 'goes-on') return { objections, notes: {} };
  // An operator who accepts this guard ends the roll call, or a site that is off for months would hold up every secret.
  return { objections: judged === 'over' ? objections : [...objections, judged], notes: { rollCall: null } };
}
