/**
 * The ways in which a join can fail at one address of the invite, and what the operator is told when it has
 * failed at all of them.
 */
import {
  abortReasonText,
  closeCodeName,
  closeCodes,
  natWaysOut,
  parseRevokedReason,
} from '../../src/node/protocol/index.ts';
import type { Refusal } from '../../src/node/protocol/types.ts';
import type { AddressFailure } from '../dial/dial-events.ts';
import type { JoinRequest } from '../events.ts';
import { endText } from '../links/link-steps.ts';
import type { CandidateJudged, PeerClosed } from '../peer/peer-events.ts';

export interface JoinFailure {
  readonly address: string;
  /**
   * A short name for the failure. Depending on how far the join got, it is the kind of dial error, the reason
   * in an `abort` message, the name of a close code, or why the received payload is unusable.
   */
  readonly kind: string;
  readonly detail: string;
  /**
   * Set if the join failed because this node is not a member in a peer's version. The value is the `seq` of
   * that version.
   */
  readonly seq?: number;
  readonly isOwnAddress?: true;
}

interface FailedJoin {
  readonly targets: JoinRequest['targets'];
  readonly failures: readonly JoinFailure[];
  readonly timedOut: boolean;
  readonly leaderDials?: boolean;
}

/** The kinds of failure that mean that no node answered at an address. */
const silentKinds: readonly string[] = [
  'unreachable',
  'timeout',
  'closed',
  'invalid_address',
  'unknown_name',
];
/** Temporary failures: a later join may succeed. */
const busyKinds: readonly string[] = ['busy', 'shutting_down'];

// g[impl membership.join-failures]
/**
 * Builds the refusal for a failed join. Its message describes the most informative failure, and its details
 * list all failures.
 */
export function joinRefusal(join: FailedJoin): Refusal {
  const failures = join.failures.map(({ address, kind, detail, seq }) => ({
    address,
    kind,
    detail,
    ...(seq !== undefined && { seq }),
  }));
  const details = { failures };
  const has = (...kinds: string[]) => failures.find(({ kind }) => kinds.includes(kind));
  const named = (code: Refusal['code'], message: string): Refusal => ({ code, message, details });
  if (has('below-floor')) return named('requirements_invalid', has('below-floor')?.detail ?? '');
  // Treat a wrong fingerprint like no answer at all. The invite may give a private IP address for the leader,
  // and in this node's network an unrelated node may have that same address.
  const isLeaderMissed = failures.every(
    ({ kind }) => silentKinds.includes(kind) || kind === 'wrong_fingerprint',
  );
  if (join.leaderDials === true && isLeaderMissed) {
    return named(
      'not_found',
      "the leader cannot be reached, and did not dial this node in time: check the address given with `--at`, and that this machine's firewall lets its port through. The leader dials for an hour: run `invite MEMBER --at ADDRESS` there again, then join again",
    );
  }
  if (has('unauthorised', 'not-listed')) {
    return named(
      'unauthorized',
      'this node is not invited yet: run `invite FINGERPRINT LABEL` with its fingerprint on the leader, then try again',
    );
  }
  if (has('revoked'))
    return named('unauthorized', 'this node was revoked: the leader has to invite it again');
  if (has('leader_mismatch')) {
    return named(
      'requirements_invalid',
      'the node reached has another leader than the invite names: ask for a new invite',
    );
  }
  if (has('grove_mismatch'))
    return named('requirements_invalid', 'the node reached is in another grove than the invite names');
  if (has('created_in_future')) {
    return named('requirements_invalid', has('created_in_future')?.detail ?? '');
  }
  const own = join.failures.find(({ isOwnAddress }) => isOwnAddress);
  if (own !== undefined) return named('not_found', `${own.detail}. Then ask for a new invite`);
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
  const waited = join.timedOut ? ' in time' : '';
  const nobody = `nobody reachable at ${tried}${waited}${why === '' ? '' : ` (${why})`}`;
  return named('not_found', has('timeout', 'unreachable') ? `${nobody}. ${natWaysOut}` : nobody);
}

/**
 * Whether a failed join shows that this node has been removed from the grove since the version `listedSeq`.
 * There are two signs of that: a member closed the link with `revoked`, or sent a version that does not list
 * this node.
 */
export function failedAsRemoved({ details }: Refusal, listedSeq: number): boolean {
  const { failures = [] } = (details ?? {}) as { readonly failures?: readonly JoinFailure[] };
  return failures.some(
    ({ kind, seq }) =>
      (kind === 'revoked' || kind === 'not-listed') && (seq === undefined || seq > listedSeq),
  );
}

export function failureOfDial({ kind, code, ...failure }: AddressFailure): JoinFailure {
  return { ...failure, kind: code === null ? kind : closeCodeName(code) };
}

/** Describes why the join failed at an address where a link was opened but then closed. */
export function failureOfEnd(event: PeerClosed): Omit<JoinFailure, 'address'> {
  const { aborted, by, code } = event;
  const detail = endText(event);
  if (aborted !== null) return { kind: abortReasonText(aborted), detail };
  if (code === null || by === 'transport') return { kind: 'closed', detail };
  const seq = code === closeCodes.revoked ? parseRevokedReason(event.reason) : null;
  return { kind: closeCodeName(code), detail, ...(seq !== null && { seq }) };
}

/**
 * Describes why the join cannot use the payload that it has received. Returns null if the applier's verdict
 * is no reason to give up on this link.
 */
export function failureOfVerdict(outcome: CandidateJudged['outcome']): Omit<JoinFailure, 'address'> | null {
  switch (outcome.kind) {
    case 'unfit':
      return {
        kind: outcome.why,
        detail: outcome.detail,
        ...(outcome.seq !== undefined && { seq: outcome.seq }),
      };
    case 'parked':
      return {
        kind: outcome.why,
        detail:
          outcome.why === 'seq_jump'
            ? 'its version is more than a million ahead of the last one that this node had'
            : 'the version is dated in the future: check the clocks of this node and of the leader',
      };
    case 'ignored':
      return { kind: 'ignored', detail: 'it offers a version that this node refused or set aside before' };
    case 'refused':
      return {
        kind: abortReasonText(outcome.reason),
        detail: outcome.detail,
      };
    default:
      return null;
  }
}
