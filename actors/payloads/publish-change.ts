/**
 * Publishes one change of the grove: drafts, signs and stores the payload. The node sends it only after it is
 * stored.
 */

import type { PublishDone, PublishInput, PublishRequest } from '../../machines/publisher-machine.ts';
import type { GroveNotes } from '../../src/ports/index.ts';
import {
  assert,
  draftPayload,
  exposesGroveKey,
  formatTimestamp,
  type InitChange,
  isLater,
  newSecrets,
  refuseUnaskedReaders,
  refuseWithSteps,
  say,
  signPayload,
  step,
  versionOf,
} from '../../src/protocol/index.ts';
import type { Change, Payload, Refusal, Verdict, Version } from '../../src/protocol/types.ts';
import type { Needs } from '../node-resources.ts';
import { secretForReturned } from '../replaced/judge-replaced.ts';
import { whenStoreFails } from '../store-failure.ts';
import { trialNotesAfter } from '../trial/trial-memory.ts';
import { baseOfChange } from './base-of-change.ts';
import { summaryOf } from './change-summary.ts';
import { commitPayload } from './commit.ts';
import type { ShelvedPayload } from './payload-shelf.ts';
import { judgeByRollCall, rollCallOfTakeover } from './roll-call.ts';
import { leaderSealer } from './secret-sealer.ts';

type PublishNeeds = Needs<
  'shelf' | 'work' | 'patches' | 'lost' | 'secretInputs' | 'reportedKey' | 'reportOf',
  'store' | 'clock' | 'signer' | 'random'
>;

export function publishChange(needs: PublishNeeds) {
  const { ports, shelf, lost } = needs;
  /** This program knows every part of a payload that it drafted itself. */
  let drafted: ShelvedPayload | null = null;
  return ({ request, current }: PublishInput): PublishDone => {
    const refusal = unexpected(request, current?.seq ?? 0);
    if (refusal !== null) return { type: 'draft.refused', refusal };
    const before = current === null ? null : shelf.get(current);
    assert(current === null || before !== null, 'the payload in force is at hand');
    const isPlain = before === null || (before === drafted && request.change.kind !== 'take-over');
    const chosen = isPlain ? null : baseOfChange(request.change, before, ports);
    if (chosen?.ok === false) return { type: 'draft.refused', refusal: chosen.reason };
    const base = { payload: before?.payload ?? null, ...chosen?.value };
    // g[impl leader.lost-payload]
    const isBehindLost = lost !== null && current !== null && isLater(lost, current);
    if (isBehindLost && !request.force) return { type: 'draft.refused', refusal: lacksNewest(lost, current) };
    const now = ports.clock.now();
    const { value = [], keys } = needs.secretInputs.get(request.requestId) ?? {};
    const isKeyExposed =
      before !== null &&
      ports.store.replacedPayloads().some(({ undone }) => exposesGroveKey(undone, before.payload));
    const draft = draftPayload(base.payload, changeOf(request, ports, base.after), {
      now,
      signer: ports.signer,
      limits: needs.work.limits,
      leavesOut: base.leavesOut === true || isKeyExposed,
      sealer: { prepared: keys, ...leaderSealer(ports, base.payload, needs.reportedKey) },
      secretValues: [value].flat(),
      formerLabels: request.change.kind === 'enrol' ? ports.store.formerLabels() : [],
      ...(isBehindLost ? { seqAbove: lost.seq } : {}),
    });
    if (!draft.ok) return { type: 'draft.refused', refusal: draft.reason };
    // g[impl leader.unchanged]
    if (draft.value.unchanged) return { type: 'draft.unchanged' };
    const { payload, json } = draft.value;
    const { change } = request;
    // g[impl removal.no-take-over]
    const withdrawsGrants = (payload.issue ?? 1) > (before?.payload.issue ?? 1);
    if (withdrawsGrants && request.isToldRemoved === true && !request.force)
      return { type: 'draft.refused', refusal: takesGroveBack };
    const notes = guardSecrets(needs, request, before?.payload ?? null, payload);
    if (!notes.ok) return { type: 'draft.refused', refusal: notes.reason };
    const { signed, digest } = signPayload(json, ports.signer);
    const shelved = shelf.put(signed, digest);
    drafted = shelved;
    const version = versionOf(payload, payload.seq, digest.hash);
    if (current !== null && !isLater(version, current))
      return { type: 'draft.refused', refusal: grantIsGone };
    const patch = current === null ? null : shelf.patch(shelved, current);
    const audit = {
      at: formatTimestamp(now),
      actor: request.actor,
      method: 'publish',
      summary: summaryOf(change),
    };
    return whenStoreFails<PublishDone>(
      () => {
        const committed = commitPayload(needs, {
          version,
          previous: current,
          revokesUs: false,
          replacesSameSeq: false,
          audit,
          notes: {
            ...notes.value,
            ...trialNotesAfter(ports, request, before?.payload ?? null, payload, needs.reportOf),
          },
          message: change.kind === 'found' ? undefined : change.message,
        });
        return {
          type: 'publish.stored',
          patch: patch === null ? null : { base: patch.base, lineBytes: patch.line.length },
          ...committed,
        };
      },
      (detail) => ({
        type: 'draft.refused',
        refusal: { code: 'internal', message: `the change was not stored, and so not published: ${detail}` },
      }),
    );
  };
}

/** Refuses a draft that gives a secret to a member by accident. Otherwise: the notes that begin or end a roll call with this payload. */
function guardSecrets(
  { ports: { store, clock }, reportOf }: PublishNeeds,
  { change, force }: PublishRequest,
  before: Payload | null,
  drafted: Payload,
): Verdict<GroveNotes, Refusal> {
  if (before === null || change.kind === 'found') return { ok: true, value: {} };
  if (change.kind === 'take-over') {
    const isNewLeader = before.leader_fp !== drafted.leader_fp;
    return { ok: true, value: isNewLeader ? { rollCall: rollCallOfTakeover(before, drafted) } : {} };
  }
  const leak =
    secretForReturned(store, before, drafted) ?? refuseUnaskedReaders(before, drafted, change, force);
  if (leak !== null) return { ok: false, reason: leak };
  const givesSecrets =
    change.kind === 'secret' || (change.kind === 'settings' && (change.secrets ?? []).length > 0);
  const rollCall = givesSecrets && newSecrets(before, drafted).length > 0 ? store.notes().rollCall : null;
  if (rollCall == null) return { ok: true, value: {} };
  const judged = force
    ? 'over'
    : judgeByRollCall(rollCall, before, drafted, { store, reportOf, nowMs: clock.monotonicMs() });
  if (typeof judged === 'object') return { ok: false, reason: judged };
  return { ok: true, value: judged === 'over' ? { rollCall: null } : {} };
}

const grantIsGone: Refusal = refuseWithSteps(
  'requirements_invalid',
  say`the grant of this node was taken back: only ${step('grove take-over', '--recovery-key', 'FILE')} can end the term of the present leader`,
).reason;

const takesGroveBack: Refusal = {
  code: 'requirements_invalid',
  message:
    "a member says that another leader revoked this node. This change withdraws the standbys' grants, so it would take the grove back and undo every change since. Look at `grove status` on a member. If a thief leads, use --force",
  details: { removed: true },
};

export { upgradeNeeded } from './base-of-change.ts';

/** Building on an older payload would undo the changes of the lost one, which members may still have. */
function lacksNewest(lost: Version, current: Version): Refusal {
  return {
    code: 'requirements_invalid',
    message: `this node has lost version ${lost.seq} of the grove and holds version ${current.seq}: link it with a member that has the newer one, or use --force to go on without its changes`,
    details: { lost_seq: lost.seq, current_seq: current.seq },
  };
}

// g[impl leader.expect-seq]
function unexpected({ expectSeq }: PublishRequest, currentSeq: number): Refusal | null {
  if (expectSeq === null || expectSeq === currentSeq) return null;
  return {
    code: 'requirements_invalid',
    message: `another change came first: the grove is at ${currentSeq}, not at ${expectSeq}`,
    details: { current_seq: currentSeq },
  };
}

function changeOf(
  { change }: PublishRequest,
  { random, signer }: PublishNeeds['ports'],
  after: Version | undefined,
): Change | InitChange {
  if (change.kind === 'take-over' && after !== undefined) return { ...change, after };
  if (change.kind !== 'found') return change;
  const leader = { fp: signer.fingerprint, label: change.label };
  return { kind: 'init', groveId: random.uuid(), leader, ...(change.like ?? {}) };
}
