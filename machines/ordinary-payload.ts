/**
 * Which payloads are ordinary: the machines would take them at once, and they name the leader and the
 * members of the payload in force. `actors/ordinary-payloads.ts` does the work for them before the machines do.
 */
import type { SnapshotFrom } from 'xstate';
import { memberFingerprints } from '../src/protocol/index.ts';
import type { CandidateVerified } from './applier/applier-actors.ts';
import { type ApplierContext, isKnownRefusal, judge, membersRemoved } from './applier/applier-context.ts';
import { screen } from './applier/applier-judgement.ts';
import type { applierMachine } from './applier/applier-machine.ts';
import type { PayloadApplied, PayloadPublished, Publish } from './events.ts';
import type { VersionEvent } from './peer/peer-events.ts';
import type { peerMachine } from './peer/peer-machine.ts';
import type { publisherMachine } from './publisher-machine.ts';
import type { SupervisorEffect, SupervisorEmitted } from './supervisor/supervisor-context.ts';
import type { supervisorMachine } from './supervisor/supervisor-machine.ts';
import { reportApplied, reportTaken, settlePublished } from './supervisor/supervisor-payloads.ts';
import type { treeMachine } from './tree-machine.ts';

type Supervisor = SnapshotFrom<typeof supervisorMachine>;
type Tree = SnapshotFrom<typeof treeMachine>;
type Publisher = SnapshotFrom<typeof publisherMachine>;

/** The actors that a payload of a peer concerns. */
export interface PayloadActors {
  readonly supervisor: Supervisor;
  readonly applier: SnapshotFrom<typeof applierMachine>;
  readonly tree: Tree;
  /** Of the link that brought the payload. */
  readonly peer: SnapshotFrom<typeof peerMachine>;
}

/** The applier's context once it has taken this payload of a peer; null if it would not verify the payload now. */
export function candidateAtOnce(
  { supervisor, applier, peer }: PayloadActors,
  message: VersionEvent,
): ApplierContext | null {
  const { context } = applier;
  const isReady = applier.value === 'idle' && !context.degraded && context.standing?.role === 'follower';
  const isLinked = peer.value === 'linked' && !peer.context.joins;
  if (!isReady || !isLinked || !isMember(supervisor, 'following')) return null;
  const screened = screen(context, message);
  if (screened.kind !== 'verify') return null;
  const { linkId, fingerprint, hello } = peer.context;
  return { ...context, screened, candidate: { linkId, fingerprint, boot: hello?.nonce ?? null, message } };
}

/** Adds the verdict to a context from `candidateAtOnce`; null if the payload is not ordinary. */
export function judgedOrdinary(context: ApplierContext, verified: CandidateVerified): ApplierContext | null {
  const { standing } = context;
  if (standing === null || isKnownRefusal(context, verified)) return null;
  const judged = Object.assign(context, judge(context, verified));
  const { verdict } = judged;
  if (verdict?.kind !== 'apply' || verdict.payload.leader_fp !== standing.leaderFingerprint) return null;
  const members = memberFingerprints(verdict.payload);
  const hasSameMembers =
    members === standing.members ||
    (members.length === standing.members.length && membersRemoved(judged).length === 0);
  return hasSameMembers ? judged : null;
}

/** The tree announces a long payload right after it is stored. */
export function isAnnouncedFirst({ context }: Tree, { lineBytes }: { readonly lineBytes: number }): boolean {
  return lineBytes > context.announceFirstBytes;
}

/** Whether the publisher would publish this change now, and the change concerns params only. */
export function publishesAtOnce(supervisor: Supervisor, publisher: Publisher, { change }: Publish): boolean {
  const isReady = publisher.value === 'ready' && publisher.context.queue.length === 0;
  return change.kind === 'params' && isReady && isMember(supervisor, 'leading');
}

/** The events that the supervisor emits about a payload that a member stored. */
export function newsOfStored({ context }: Supervisor, applied: PayloadApplied): readonly SupervisorEmitted[] {
  return emittedBy(reportTaken(context, applied));
}

/** The events that the supervisor emits about a change of params that the leader published. */
export function newsOfPublished(
  { context }: Supervisor,
  published: PayloadPublished,
): readonly SupervisorEmitted[] {
  return emittedBy([
    ...reportApplied(published, published.actor),
    ...settlePublished(context, published).effects,
  ]);
}

function emittedBy(effects: readonly SupervisorEffect[]): readonly SupervisorEmitted[] {
  return effects.filter((effect) => effect.do === 'emit').map(({ event }) => event);
}

/** Like `matches`, which parses its argument at every call. */
function isMember({ value }: Supervisor, how: 'leading' | 'following'): boolean {
  if (typeof value === 'string' || !('member' in value)) return false;
  return typeof value.member === 'string' ? value.member === how : how in value.member;
}
