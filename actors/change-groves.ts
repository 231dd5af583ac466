/**
 * One grove in place of another: joining a new one from a grove, and founding one anew when nobody can lead the old one.
 * The old grove stays in the store until the first payload of the new one replaces it in one transaction.
 */
import type { Found, JoinRequest } from '../machines/events.ts';
import type { GroveStore } from '../src/ports/index.ts';
import { isFingerprint, withoutListing, withoutUnknownParts } from '../src/protocol/index.ts';
import type { Json, RequestActor } from '../src/protocol/types.ts';
import type { SettledRequest } from './operators/request-desk.ts';
import { trustedVersion } from './payloads/last-listing.ts';
import type { GroveSystem } from './system.ts';

type Answer = (verdict: SettledRequest) => void;

// g[impl membership.instead]
/** A member that follows the invite's grove already only learns addresses from it. */
export function joinInstead(system: GroveSystem, request: JoinRequest, answer: Answer): void {
  const snapshot = system.supervisor.getSnapshot();
  const { standing, revoked, input } = snapshot.context;
  const mayBeRemoved = revoked || snapshot.matches({ member: { following: 'suspectedRevoked' } });
  const { groveId, recoveryKey = null, leaderFingerprint } = request.pin;
  const followsAlready =
    standing?.groveId === groveId &&
    (standing.succession?.recoveryKey ?? null) === recoveryKey &&
    !mayBeRemoved;
  if (standing === null || followsAlready) {
    system.ask(request, answer);
    return;
  }
  // g[impl restore.unlisted]
  // A leader that asks for its own payload must not be given one of a grove that it led earlier.
  const isOwn = groveId === null && standing.role === 'leader' && leaderFingerprint === input.ownFingerprint;
  const pin = isOwn ? { ...request.pin, groveId: standing.groveId } : request.pin;
  inPlaceOfGrove(system, { ...request, pin }, answer);
}

export interface FoundAgain {
  readonly requestId: string;
  readonly actor: RequestActor;
  /** The version to go on from, by number or hash. Default: the last one that listed this node. */
  readonly from?: number | string | undefined;
  /** The lost leader is a member of the new grove. */
  readonly keepsLeader: boolean;
}

// g[impl membership.found-again]
/** The answer names what the new grove lacks: members, unknown parts, a trial, and secrets that the operator has to set anew. */
export function foundGroveAgain(
  system: GroveSystem,
  store: GroveStore,
  request: FoundAgain,
  answer: Answer,
): void {
  const planned = planGrove(system, store, request);
  if (!planned.ok) {
    answer(planned);
    return;
  }
  inPlaceOfGrove(system, planned.found, (founded) =>
    answer(founded.ok ? { ok: true, value: { ...founded.value, ...planned.told } } : founded),
  );
}

function planGrove(
  system: GroveSystem,
  store: GroveStore,
  { requestId, actor, from, keepsLeader }: FoundAgain,
):
  | { readonly ok: true; readonly found: Found; readonly told: { readonly [key: string]: Json } }
  | Extract<SettledRequest, { ok: false }> {
  const snapshot = system.supervisor.getSnapshot();
  const { standing, input } = snapshot.context;
  if (standing === null) {
    const message = 'this node is in no grove: run `grove init` or `grove join` first';
    return { ok: false, reason: { code: 'not_found', message } };
  }
  if (snapshot.matches({ member: 'leading' })) {
    const message = 'this node leads its grove, which goes on: there is no need for another one';
    return { ok: false, reason: { code: 'requirements_invalid', message } };
  }
  const trusted = trustedVersion(store, input.ownFingerprint, from);
  if (!trusted.ok) return trusted;
  const { payload, version, unknown, own } = trusted.value;
  const gone = keepsLeader || standing.leaderFingerprint === own.fp ? [] : [standing.leaderFingerprint];
  // The lost leader is the one of the payload in force, which need not be the one of an earlier version.
  const content = { ...withoutUnknownParts(payload), leader_fp: standing.leaderFingerprint };
  const carried = system.carryGrove(withoutListing(content, gone), own);
  if (!carried.ok) return carried;
  const { like, toSet } = carried.value;
  const named = (fingerprint: string) => {
    return { fingerprint, label: payload.members.find(({ fp }) => fp === fingerprint)?.label ?? null };
  };
  const { set = [], unset = [] } = payload.trial ?? {};
  const told = {
    from_seq: version.seq,
    left_out: gone.filter((gone) => payload.members.some(({ fp }) => fp === gone)).map(named),
    dropped_parts: unknown,
    dropped_trial: [...new Set([...set, ...unset].map(({ name }) => name))],
    secrets_to_set: toSet.map(({ name, kind, on, for: readers, isCarried: is_carried }) => {
      const level = on === undefined ? {} : isFingerprint(on) ? { member: named(on) } : { group: on };
      return { name, kind, ...level, for: readers?.map(named) ?? null, is_carried };
    }),
  };
  return { ok: true, found: { type: 'found', requestId, label: own.label, like, actor }, told };
}

function inPlaceOfGrove(system: GroveSystem, request: JoinRequest | Found, answer: Answer): void {
  const { requestId, actor } = request;
  const afterLeaving: Answer = (settled) => {
    if (settled.ok) return answer(settled);
    system.resumeGrove(actor);
    const message = `${settled.reason.message}; the node is back in its grove`;
    answer({ ok: false, reason: { ...settled.reason, message } });
  };
  system.ask(
    { type: 'leave', requestId: `${requestId}.leave`, actor, force: true, keepsRows: true },
    (left) => (left.ok ? system.ask(request, afterLeaving) : answer(left)),
  );
}
