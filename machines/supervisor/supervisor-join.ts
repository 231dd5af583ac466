/**
 * The supervisor joining a grove: which addresses are tried, what they answer, and why a join fails. In a grove it learns from the
 * same addresses where members are now.
 */
import type { SavedRow } from '../../src/protocol/dialling/book.ts';
import {
  abortReasonText,
  closeCodeName,
  closeCodes,
  isListed,
  joinRetriesMax,
} from '../../src/protocol/index.ts';
import type { Refusal } from '../../src/protocol/types.ts';
import type { DialAttemptOutput } from '../dial/dial-attempt-machine.ts';
import type { AddressesLearn, JoinRequest, PayloadApplied } from '../events.ts';
import type { CandidateJudged, PeerClosed } from '../peer/peer-events.ts';
import {
  type JoinFailure,
  type JoinInProgress,
  nothing,
  type SupervisorContext,
  type SupervisorEffect,
  type SupervisorEvent,
  type SupervisorStep,
  settle,
  toLinks,
} from './supervisor-context.ts';
import { endText, greetPeer, membershipOf } from './supervisor-links.ts';

export function beginJoin(_context: SupervisorContext, event: JoinRequest): SupervisorStep {
  const { requestId, actor, pin, targets } = event;
  return {
    changes: {
      join: {
        ...{ requestId, actor, pin, targets, failures: [], attempts: 0, retries: 0 },
        linkId: null,
        reachedAt: null,
      },
    },
    effects: [{ do: 'applier', event: { type: 'join.began', pin } }],
  };
}

// g[impl membership.join-targets]
/** Races the addresses that have not failed yet. */
export function tryTargets({ join }: SupervisorContext): SupervisorStep {
  if (join === null) return nothing;
  const attempts = join.attempts + 1;
  return {
    changes: { join: { ...join, attempts } },
    effects: [{ do: 'spawn-join', input: { attempt: joinActorId(attempts), targets: remaining(join) } }],
  };
}

export function hasTargets({ join }: SupervisorContext): boolean {
  return join !== null && remaining(join).length > 0;
}

/** Refusals by a member that may not have received the payload with our invitation yet. */
const earlyKinds: readonly string[] = ['unauthorised', 'not-listed'];

// g[impl membership.join-early]
/**
 * Whether a member other than the leader refused the link, because the payload with the invitation may not have
 * reached that member yet.
 */
export function comesTooEarly({ join }: SupervisorContext): boolean {
  if (join === null || join.retries >= joinRetriesMax || remaining(join).length > 0) return false;
  return join.failures.some(({ address, kind }) => {
    const target = join.targets.find((candidate) => candidate.address === address);
    return earlyKinds.includes(kind) && target?.fingerprint !== join.pin.leaderFingerprint;
  });
}

export function forgetEarlyRefusals({ join }: SupervisorContext): SupervisorStep {
  if (join === null) return nothing;
  const failures = join.failures.filter(({ kind }) => !earlyKinds.includes(kind));
  return { changes: { join: { ...join, failures, retries: join.retries + 1 } }, effects: [] };
}

/** The race is won: the attempt is over, its link is greeted. */
export function greetInviter(context: SupervisorContext, output: DialAttemptOutput | null): SupervisorStep {
  if (context.join === null || output?.outcome !== 'connected') return nothing;
  const { linkId, fingerprint, address, reached = address } = output;
  const dialled = { type: 'link.dialled' as const, linkId, fingerprint, address: reached };
  const { changes, effects } = greetPeer(context, dialled);
  return {
    changes: { ...changes, join: { ...context.join, linkId, reachedAt: address } },
    effects: [{ do: 'stop', id: joinActorId(context.join.attempts) }, ...effects],
  };
}

export function noteDialsFailed(
  { join }: SupervisorContext,
  output: DialAttemptOutput | null,
): SupervisorStep {
  if (join === null || output?.outcome !== 'failed') return nothing;
  const failures = output.attempts.map(({ address, kind, code, detail }) => {
    return { address, kind: code === null ? kind : closeCodeName(code), detail };
  });
  // A finished attempt stays among the children until it is stopped.
  return {
    changes: { join: withFailures(join, failures) },
    effects: [{ do: 'stop', id: joinActorId(join.attempts) }],
  };
}

/** The node behind an address took the link and then closed it. */
export function noteJoinLinkClosed(context: SupervisorContext, event: PeerClosed): SupervisorStep {
  const { join } = context;
  const address = targetOf(context, event.linkId);
  if (join === null || address === undefined) return nothing;
  const known = join.failures.some((failure) => failure.address === address);
  const failures = known ? [] : [{ address, kind: endKind(event), detail: endText(event) }];
  return { changes: { join: { ...withFailures(join, failures), linkId: null } }, effects: [] };
}

// g[impl membership.rejoin]
/**
 * Whether a closed link belonged to the join. Links of the grove that the node just left may close at the same time.
 */
export function isJoinLink({ join }: SupervisorContext, { linkId }: Pick<PeerClosed, 'linkId'>): boolean {
  return join?.linkId === linkId;
}

function endKind({ aborted, by, code }: PeerClosed): string {
  if (aborted !== null) return abortReasonText(aborted);
  return code === null || by === 'transport' ? 'closed' : closeCodeName(code);
}

// g[impl membership.join-silent]
/**
 * The peer greeted us and sent no payload in time. Its address counts as failed, and closing its link starts the
 * next attempt.
 */
export function giveUpInviter(context: SupervisorContext): SupervisorStep {
  const { join } = context;
  const linkId = join?.linkId ?? '';
  const address = targetOf(context, linkId);
  if (join === null || address === undefined) return nothing;
  const detail = 'it took the link and sent no payload in time';
  const reason = 'no payload in time';
  return {
    changes: { join: withFailures(join, [{ address, kind: 'silent', detail }]) },
    effects: [{ do: 'peer', linkId, event: { type: 'peer.close', code: closeCodes.ok, reason } }],
  };
}

/** What we were sent does not make us a member: no use waiting on this link. */
export function noteJoinVerdict(
  context: SupervisorContext,
  { linkId, outcome }: CandidateJudged,
): SupervisorStep {
  const { join } = context;
  const address = targetOf(context, linkId);
  if (join === null || address === undefined) return nothing;
  const failure = unfit(outcome);
  if (failure === null) return nothing;
  const close: SupervisorEffect = {
    do: 'peer',
    linkId,
    event: { type: 'peer.close', code: closeCodes.ok, reason: 'this payload does not make us a member' },
  };
  // The peer actor closes the link of a refused payload itself, with the reason.
  const effects = outcome.kind === 'refused' ? [] : [close];
  return { changes: { join: withFailures(join, [{ address, ...failure }]) }, effects };
}

function unfit(outcome: CandidateJudged['outcome']): Omit<JoinFailure, 'address'> | null {
  switch (outcome.kind) {
    case 'unfit':
      return { kind: outcome.why, detail: outcome.detail };
    case 'parked':
      return {
        kind: outcome.why,
        detail:
          outcome.why === 'seq_jump'
            ? 'the number of its payload is more than a million ahead of the one this node held'
            : 'the payload is dated in the future: check the clocks of this node and of the leader',
      };
    case 'ignored':
      return { kind: 'ignored', detail: 'it offers a payload that this node refused or set aside before' };
    case 'refused':
      return {
        kind: abortReasonText(outcome.reason),
        detail: outcome.detail,
      };
    default:
      return null;
  }
}

// g[impl membership.join]
export function settleJoined(context: SupervisorContext, { standing }: PayloadApplied): SupervisorStep {
  const { join } = context;
  if (join === null) return nothing;
  const { groveId, version, leaderFingerprint } = standing;
  const value = { grove_id: groveId, seq: version.seq, leader_fp: leaderFingerprint };
  // The dial loop now knows the members, so it has to learn that the link used for the join is up.
  const up = Object.values(context.links).flatMap(
    ({ linkId, fingerprint, address, direction, greetedAt }): SupervisorEffect[] =>
      greetedAt === null || linkId !== join.linkId
        ? []
        : [
            { do: 'emit', event: { type: 'grove.peer-connected', fp: fingerprint, direction, address } },
            { do: 'dialLoop', event: { type: 'link.up', fingerprint, address, direction, at: greetedAt } },
          ],
  );
  // What the invite names stays worth dialling.
  const rows = configuredRows(join.targets);
  const known: SupervisorEffect = {
    do: 'dialLoop',
    event: { ...membershipOf(standing), rows },
  };
  const joined = { type: 'grove.joined' as const, ...value, actor: join.actor };
  return {
    changes: { join: null },
    effects: [...up, known, { do: 'emit', event: joined }, settle(join.requestId, { ok: true, value })],
  };
}

/** Ends a join that failed or was withdrawn, and reports the error of every address, the most informative one first. */
export function giveUpJoin(context: SupervisorContext, because: SupervisorEvent['type']): SupervisorStep {
  const { join, degraded } = context;
  if (join === null) return nothing;
  const leave = { type: 'peer.close' as const, code: closeCodes.ok, reason: 'the join was given up' };
  const reason =
    because === 'request.withdraw'
      ? withdrawn
      : degraded === null
        ? joinRefusal(join, because.startsWith('xstate.after'))
        : notStored(degraded);
  return {
    changes: { join: null, degraded: null },
    effects: [
      { do: 'stop', id: joinActorId(join.attempts) },
      ...toLinks(context, leave),
      { do: 'applier', event: { type: 'standing.lost' } },
      { do: 'tree', event: { type: 'grove.left' } },
      settle(join.requestId, { ok: false, reason }),
    ],
  };
}

const withdrawn: Refusal = {
  code: 'requirements_invalid',
  message: 'the join was withdrawn before it was done',
  details: { withdrawn: true },
};

function notStored(detail: string): Refusal {
  return { code: 'internal', message: `the payload of the grove could not be stored: ${detail}` };
}

/** Errors of addresses where no node answered or could answer. */
const silentKinds: readonly string[] = [
  'unreachable',
  'timeout',
  'closed',
  'invalid_address',
  'unknown_name',
];
/** Failures that pass by themselves. */
const busyKinds: readonly string[] = ['busy', 'shutting_down'];

// g[impl membership.join-failures]
function joinRefusal(join: JoinInProgress, timedOut: boolean): Refusal {
  const failures = join.failures.map(({ address, kind, detail }) => ({ address, kind, detail }));
  const details = { failures };
  const has = (...kinds: string[]) => failures.find(({ kind }) => kinds.includes(kind));
  const named = (code: Refusal['code'], message: string): Refusal => ({ code, message, details });
  if (has('below-floor')) return named('requirements_invalid', has('below-floor')?.detail ?? '');
  if (has('unauthorised', 'not-listed')) {
    return named(
      'unauthorized',
      'this node is not invited yet: run `grove invite FINGERPRINT LABEL` with its fingerprint on the leader, then try again',
    );
  }
  if (has('revoked'))
    return named('unauthorized', 'this node was revoked: the leader has to invite it again');
  if (has('leader_mismatch')) {
    return named(
      'requirements_invalid',
      'the node reached follows another leader than the invite names: ask for a new invite',
    );
  }
  if (has('grove_mismatch'))
    return named('requirements_invalid', 'the node reached is in another grove than the invite names');
  if (has('created_in_future')) {
    return named('requirements_invalid', has('created_in_future')?.detail ?? '');
  }
  if (has('wrong_fingerprint')) {
    return named(
      'not_found',
      `another node answers at ${has('wrong_fingerprint')?.address}: check the address and the inviter's fingerprint`,
    );
  }
  const reached = failures.find(({ kind }) => !silentKinds.includes(kind));
  if (reached !== undefined) {
    const { address, kind, detail } = reached;
    const code = busyKinds.includes(kind) ? 'operation_in_progress' : 'requirements_invalid';
    const later = code === 'operation_in_progress' ? ': try again later' : '';
    return named(code, `the node at ${address} was reached, but the join did not work: ${detail}${later}`);
  }
  const tried = join.targets.map(({ address }) => address).join(', ');
  const why = failures.map(({ address, detail }) => `${address}: ${detail}`).join('; ');
  const waited = timedOut ? ' in time' : '';
  return named('not_found', `nobody reachable at ${tried}${waited}${why === '' ? '' : ` (${why})`}`);
}

function withFailures(join: JoinInProgress, failures: readonly JoinFailure[]): JoinInProgress {
  return { ...join, failures: [...join.failures, ...failures] };
}

/** Which target a link came from: the join counts failures by target. */
function targetOf({ join, links }: SupervisorContext, linkId: string): string | undefined {
  const link = links[linkId];
  return link !== undefined && join?.linkId === linkId ? (join.reachedAt ?? link.address) : link?.address;
}

function remaining({ targets, failures }: JoinInProgress): JoinInProgress['targets'] {
  return targets.filter(({ address }) => !failures.some((failure) => failure.address === address));
}

export function joinActorId(attempt: number): `join.${number}` {
  return `join.${attempt}`;
}

// g[impl membership.join-again]
/** Whether the invite is for the node's own grove. Then the node only learns new addresses from it. */
export function isOwnGrove({ standing }: SupervisorContext, { pin }: JoinRequest): boolean {
  if (standing === null) return false;
  // The leader may have changed after the invite was made, so the grove's id decides.
  if (pin.groveId !== null) return pin.groveId === standing.groveId;
  return pin.leaderFingerprint === standing.leaderFingerprint;
}

// g[impl dial.told]
/** The addresses go into the address book and to the disk, and members without a link are dialled there at once. */
export function learnAddresses(
  context: SupervisorContext,
  event: JoinRequest | AddressesLearn,
): SupervisorStep {
  const { standing, input } = context;
  if (standing === null) return { changes: {}, effects: [] };
  const { groveId, leaderFingerprint, members, version } = standing;
  const rows = configuredRows(event.targets).filter(
    ({ fingerprint }) => fingerprint !== input.ownFingerprint && isListed(members, fingerprint),
  );
  if (rows.length === 0) {
    const message = 'none of these addresses is of another member of this grove: see `grove members`';
    return {
      changes: {},
      effects: [settle(event.requestId, { ok: false, reason: { code: 'not_found', message } })],
    };
  }
  const value = { grove_id: groveId, seq: version.seq, leader_fp: leaderFingerprint, already_member: true };
  return {
    changes: {},
    effects: [
      { do: 'dialLoop', event: { type: 'addresses.told', rows } },
      settle(event.requestId, { ok: true, value }),
    ],
  };
}

/** One row for each node, with its addresses in their order. */
export function configuredRows(targets: JoinRequest['targets']): readonly SavedRow[] {
  return [...new Set(targets.map(({ fingerprint }) => fingerprint))].map((fingerprint) => {
    const addresses = targets
      .filter((target) => target.fingerprint === fingerprint)
      .map(({ address }) => ({ address, source: 'configured' as const }));
    return { fingerprint, addresses, lastConnectedAt: null, lastSeenAt: null };
  });
}
