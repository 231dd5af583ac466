/**
 * Publishes one change of the grove: drafts, signs and stores the payload. The node sends it only after it is
 * stored.
 */

import { overridesMembers } from '../../machines/index.ts';
import type { PublishDone, PublishInput, PublishRequest } from '../../machines/publisher-machine.ts';
import {
  assert,
  draftPayload,
  exposesGroveKey,
  formatTimestamp,
  type InitChange,
  isLater,
  keyCache,
  openReserve,
  refusalOf,
  refuseWithSteps,
  say,
  signPayload,
  step,
  unacceptedGuards,
  versionOf,
} from '../../src/protocol/index.ts';
import type { Change, Payload, Refusal, Version } from '../../src/protocol/types.ts';
import type { Needs } from '../node-resources.ts';
import { whenStoreFails } from '../store-failure.ts';
import { messageOf, trialNotesAfter } from '../trial/trial-memory.ts';
import { baseOfChange } from './base-of-change.ts';
import { summaryOf } from './change-summary.ts';
import { noteChosenLabel } from './chosen-labels.ts';
import { commitPayload } from './commit.ts';
import { releaseNotesAfter } from './failed-releases.ts';
import { guardDraft } from './guard-draft.ts';
import type { CachedPayload } from './payload-cache.ts';
import { keysForDraft } from './prepare-keys.ts';
import { leaderSealer } from './secret-sealer.ts';

type PublishNeeds = Needs<
  'shelf' | 'work' | 'patches' | 'lost' | 'secretInputs' | 'reportedKey' | 'reportOf' | 'links',
  'store' | 'clock' | 'signer' | 'random'
>;

/** The work on one change. It yields where it pauses, and signs and stores nothing before its last step. */
type Publishing = Generator<void, PublishDone>;

/** Each call takes one step of a request. A request begins anew if another payload has been stored during its pause. */
export function publishChange(needs: PublishNeeds) {
  const begin = publishInSteps(needs);
  const paused = new WeakMap<
    PublishRequest,
    { readonly baseHash?: string | undefined; readonly steps: Publishing }
  >();
  return (input: PublishInput): PublishDone => {
    const { request, current } = input;
    const begun = paused.get(request);
    paused.delete(request);
    const steps = begun !== undefined && begun.baseHash === current?.hash ? begun.steps : begin(input);
    const step = steps.next();
    if (step.done) return step.value;
    paused.set(request, { baseHash: current?.hash, steps });
    return { type: 'draft.paused' };
  };
}

function publishInSteps(needs: PublishNeeds) {
  const { ports, shelf: cache, lost } = needs;
  /** This program knows every part of a payload that it drafted itself. */
  let drafted: CachedPayload | null = null;
  return function* ({ request, current }: PublishInput): Publishing {
    // g[impl leader.expect-seq]
    const seqs = { current: current?.seq ?? 0, expected: request.expectSeq ?? current?.seq ?? 0 };
    if (seqs.current !== seqs.expected) return refused(refusalOf('came-first', seqs));
    const before = current === null ? null : cache.get(current);
    assert(current === null || before !== null, 'the payload in force is at hand');
    const isPlain = before === null || (before === drafted && request.change.kind !== 'take-over');
    const chosen = isPlain ? null : baseOfChange(request.change, before, ports);
    if (chosen?.ok === false) return { type: 'draft.refused', refusal: chosen.reason };
    const base = { payload: before?.payload ?? null, ...chosen?.value };
    if (chosen !== null && before !== null) openReserve(chosen.value.payload, before.payload);
    const isBehindLost = lost !== null && current !== null && isLater(lost, current);
    const { value = [], keys } = needs.secretInputs.get(request.requestId) ?? {};
    const secretValues = [value].flat();
    const wanted = changeOf(request, ports, base.after);
    // A member may bring a replaced payload during a pause, so the draft asks again.
    const leavesOut = () =>
      base.leavesOut === true || (before !== null && isKeyExposed(ports, before.payload));
    // In a pause, a stolen leader could end a recovery with a removal, or restart it with each new version.
    if (base.payload !== null && wanted.kind !== 'init' && !overridesMembers({ change: wanted }))
      yield* keysForDraft(needs, base.payload, { change: wanted, secretValues, leavesOut: leavesOut() });
    const now = ports.clock.now();
    const taken: Uint8Array[] = [];
    const draft = draftPayload(base.payload, wanted, {
      now,
      signer: ports.signer,
      limits: needs.work.limits,
      leavesOut: leavesOut(),
      sealer: { prepared: keys, taken, ...leaderSealer(ports, base.payload, needs.reportedKey) },
      secretValues,
      formerLabels: request.change.kind === 'enrol' ? ports.store.formerLabels() : [],
      ...(isBehindLost ? { seqAbove: lost.seq } : {}),
    });
    const after = draft.ok && !draft.value.unchanged ? draft.value.payload : null;
    const { objections, notes } = guardDraft(
      needs,
      request,
      current && before && { version: current, payload: before.payload },
      after,
    );
    const objection = unacceptedGuards(request, objections);
    if (objection !== null) return refused(objection);
    if (!draft.ok) return refused(draft);
    const failure = whenStoreFails<PublishDone | null>(() => {
      noteChosenLabel(ports.store, request.change, base.payload);
      return null;
    }, notStored);
    if (failure !== null) return failure;
    // g[impl leader.unchanged]
    if (draft.value.unchanged) return { type: 'draft.unchanged' };
    const { payload, json } = draft.value;
    const { change } = request;
    for (const key of taken) keyCache.spent.add(key);
    const { signed, digest } = signPayload(json, ports.signer);
    const cached = cache.put(signed, digest);
    drafted = cached;
    const version = versionOf(payload, payload.seq, digest.hash);
    if (current !== null && !isLater(version, current))
      return { type: 'draft.refused', refusal: grantIsGone };
    const patch = current === null ? null : cache.patch(cached, current);
    const audit = {
      at: formatTimestamp(now),
      actor: request.actor,
      method: 'publish',
      summary: summaryOf(change),
    };
    return whenStoreFails<PublishDone>(() => {
      const committed = commitPayload(needs, {
        version,
        previous: current,
        revokesUs: false,
        replacesSameSeq: false,
        audit,
        notes: {
          ...notes,
          ...trialNotesAfter(ports, request, before?.payload ?? null, payload, needs.reportOf),
          ...releaseNotesAfter({ store: ports.store, reportOf: needs.reportOf }, base.payload, payload),
        },
        message: messageOf(ports, request),
      });
      return {
        type: 'publish.stored',
        patch: patch === null ? null : { base: patch.base, lineBytes: patch.line.length },
        ...committed,
      };
    }, notStored);
  };
}

function isKeyExposed({ store }: PublishNeeds['ports'], payload: Payload): boolean {
  return store.replacedPayloads().some(({ undone }) => exposesGroveKey(undone, payload));
}

function notStored(detail: string): PublishDone {
  return refused({
    reason: { code: 'internal', message: `the change was not stored, and so not published: ${detail}` },
  });
}

function refused({ reason }: { readonly reason: Refusal }): PublishDone {
  return { type: 'draft.refused', refusal: reason };
}

const grantIsGone: Refusal = refuseWithSteps(
  'requirements_invalid',
  say`the grant of this node was taken back: only ${step('grove take-over', '--recovery-key', 'FILE')} can end the term of the present leader`,
).reason;

export { upgradeNeeded } from './base-of-change.ts';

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
