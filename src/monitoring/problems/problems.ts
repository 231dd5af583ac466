/** Lists the current problems of a node with advice, for `grove status` and the page. */

import { aloneAfter, noticesOf, whenStoreFails } from '../../../actors/index.ts';
import { openHealing } from '../../deploy/apps/actors/healed-apps.ts';
import type { DeployView } from '../../deploy/method.ts';
import { missingParams } from '../../deploy/operate/fleet/followers.ts';
import { signersProblems } from '../../deploy/operate/fleet/grove-signers.ts';
import { lackingSources } from '../../deploy/operate/fleet/source-copies.ts';
import { pausedTrial } from '../../deploy/operate/fleet/trial-view.ts';
import { appProblems } from '../../deploy/operate/local/app-problems.ts';
import {
  connectedPeers,
  currentPayload,
  downgradeWindowProblem,
  knownLinks,
  memberName,
  nodeFailed,
  type Problem,
  receivedMsOf,
} from '../../node/operator/index.ts';
import type { ForkEvidence, ParkedPayload } from '../../node/ports/index.ts';
import {
  describeUnknownParts,
  isListed,
  isParamKind,
  linkOf,
  paramValueProblem,
  parseTimestamp,
  problemOf,
  unknownParts,
} from '../../node/protocol/index.ts';
import { certificateProblems } from './certificates.ts';
import { changesUndone } from './changes-undone.ts';
import { clockProblems } from './clocks.ts';
import type { ControlSources } from './control-sources.ts';
import { noLinks } from './reach.ts';
import { removalProblems } from './removals.ts';
import { reportedProblems } from './reported-problems.ts';
import { damageProblems, storageProblems } from './storage.ts';

const problemsMax = 10;

export function findProblems(given: ControlSources & DeployView): readonly Problem[] {
  const failed = nodeFailed(given.system);
  const problems = failed === null ? [] : [failed];
  return whenStoreFails(
    () => addProblemsOfParts(given, problems),
    (error) => [...problems, ...readFailure(problems, given, error)],
  );
}

/**
 * The problem of a read that has just failed, unless `problems` already says that the database cannot be
 * read.
 */
export function readFailure(
  problems: readonly Problem[],
  given: ControlSources,
  error: string,
): readonly Problem[] {
  if (problems.some(({ code }) => code === 'store-damaged' || code === 'store-unreadable')) return [];
  const [damaged] = damageProblems(given);
  return [damaged ?? problemOf('store-unreadable', { part: 'the database', error })];
}

/**
 * Adds to the caller's list, so that a read that fails does not lose the problems that were found before it.
 */
function addProblemsOfParts(parts: ControlSources & DeployView, problems: Problem[]): readonly Problem[] {
  const { system, loopbackOnly } = parts;
  const snapshot = system.supervisor.getSnapshot();
  const { membership, degraded } = snapshot.context;
  const { links } = noticesOf(system.supervisor.system).links;

  if (loopbackOnly) problems.push(problemOf('loopback-only'));
  problems.push(...storageProblems(parts, () => openHealing(parts.store)));
  const [parked, evidence] = whenStoreFails<[readonly ParkedPayload[], readonly ForkEvidence[]]>(
    () => [parts.store.parked(), parts.store.forkEvidence()],
    (error) => {
      problems.push(...readFailure(problems, parts, error));
      return [[], []];
    },
  );
  if (degraded !== null) problems.push(problemOf('store-degraded', degraded));
  if (snapshot.matches('revoked') || snapshot.matches('removed')) problems.push(problemOf('revoked'));
  if (snapshot.matches({ member: { following: 'suspectedRevoked' } }))
    problems.push(problemOf('suspected-revoked', { leads: false }));
  // The payload does not list this node's key, so members refuse it: the key file was lost or replaced.
  if (
    membership !== null &&
    snapshot.matches('member') &&
    !isListed(membership.members, parts.ownFingerprint)
  )
    problems.push(problemOf('key-mismatch'));
  problems.push(...(parts.partProblems?.() ?? []));
  const downgradeWindow = downgradeWindowProblem(parts);
  if (downgradeWindow !== null) problems.push(downgradeWindow);
  problems.push(...damage(parts));
  problems.push(...appProblems(parts));
  if (membership === null) return problems;
  problems.push(...upgradeNeeded(parts), ...changesUndone(parts));
  if (membership.role === 'leader')
    problems.push(...unfitParams(parts), ...certificateProblems(parts), ...pausedTrial(parts));
  problems.push(...parkedPayloads(parked), ...clockProblems(parts));
  if (isForkFresh(evidence, parts, membership.version.seq)) problems.push(problemOf('fork'));
  problems.push(...reportedProblems(parts, missingParams(parts)), ...lackingSources(parts));
  const connected = Object.values(links).some(({ greetedAt }) => greetedAt !== null);
  if (!connected && membership.members.length > 1 && snapshot.matches('member'))
    problems.push(noLinks(parts));
  problems.push(...peersBehind(parts));
  problems.push(...removalProblems(parts), ...signersProblems(parts));
  const publisher = snapshot.children.publisher?.getSnapshot();
  const isWaiting = publisher !== undefined && 'value' in publisher && publisher.value === 'holding';
  const after = aloneAfter(parts.store, noticesOf(system.supervisor.system), membership.version.seq);
  if (isWaiting || after !== null) problems.push(problemOf('holding', after));
  return problems;
}

function parkedPayloads(parked: readonly ParkedPayload[]): readonly Problem[] {
  return parked.map(({ seq, reason }) =>
    reason === 'seq_jump' ? problemOf('seq-jump', seq) : problemOf('created-in-future', { waitingSeq: seq }),
  );
}

// g[impl payload.upgrade-needed]
function upgradeNeeded({ system }: ControlSources): readonly Problem[] {
  const { membership } = system;
  const current = membership === null ? null : system.cache.get(membership.version);
  const unknown = current === null ? [] : unknownParts(current.signed.payload);
  if (membership === null || unknown.length === 0) return [];
  return [
    problemOf('upgrade-needed', {
      parts: describeUnknownParts(unknown),
      leads: membership.role === 'leader',
    }),
  ];
}

// g[impl param.unfit-listed]
/**
 * Params whose value does not fit their kind, as an earlier release could publish. Only the leader can fix
 * them.
 */
function unfitParams(parts: ControlSources): readonly Problem[] {
  return (currentPayload(parts)?.params ?? [])
    .flatMap(({ name, kind, value }): Problem[] => {
      const flaw = isParamKind(kind) ? paramValueProblem(kind, value) : null;
      return flaw === null ? [] : [problemOf('param-unfit', { name, flaw })];
    })
    .slice(0, problemsMax);
}

const forkShownMs = 7 * 24 * 60 * 60_000;

/**
 * Evidence of a fork is stored for ever. The problem disappears when the grove has published a newer version
 * and some time has passed.
 */
function isForkFresh(
  evidence: readonly ForkEvidence[],
  { clock }: ControlSources,
  currentSeq: number,
): boolean {
  const since = clock.now() - forkShownMs;
  return evidence.some(({ seq, seenAt }) => seq >= currentSeq || (parseTimestamp(seenAt) ?? 0) >= since);
}

function damage({ system, store }: ControlSources): readonly Problem[] {
  const problems = store.damaged().map((damaged) => problemOf('damaged-rows', damaged));
  const { unreadable } = system.events;
  if (unreadable === null) return problems;
  return [...problems, problemOf('events-unreadable', unreadable)];
}

/** A payload takes seconds over the slowest links, and a peer says what it holds soon after. */
const behindMsMin = 30_000;
/** A newly linked peer gets this much time to receive the payload. */
const linkedMsMin = 10_000;

/** Finds linked members that receive no newer payloads, and reports them as problems. */
function peersBehind(parts: ControlSources): readonly Problem[] {
  const { system, clock } = parts;
  const { membership } = system;
  if (membership === null) return [];
  const now = clock.now();
  const spread = knownLinks(parts);
  return [...connectedPeers(parts).values()]
    .flatMap(({ fingerprint, linkId, greetedAt }): Problem[] => {
      const { seq } = membership.version;
      const theirs = linkOf(spread, linkId)?.theirs.seq ?? 0;
      const linkedMs = now - (parseTimestamp(greetedAt ?? '') ?? now);
      if (theirs >= seq || linkedMs < linkedMsMin || now - lackingSince(parts, theirs) < behindMsMin)
        return [];
      const name = memberName(parts, fingerprint);
      return [
        { ...problemOf('peer-behind', { name, fingerprint, theirs }, seq), fingerprints: [fingerprint] },
      ];
    })
    .slice(0, problemsMax);
}

/** When this node received the first version that the peer lacks, if that is still stored. */
function lackingSince({ store, system }: ControlSources, theirs: number): number {
  const current = system.membership?.version.seq ?? 0;
  return receivedMsOf(store, theirs + 1) ?? receivedMsOf(store, current) ?? 0;
}
