/**
 * The key of a secret has to be encrypted (wrapped) separately for each member that may read the secret. For
 * a thousand members that takes a fifth of a second, during which the node would not respond. So before a
 * change of a large grove is drafted, this file wraps the keys in short steps.
 */
import {
  fillKeyCache,
  levelSecrets,
  newcomerKeys,
  openReserve,
  planKeys,
  publishQueueMax,
} from '../../src/node/protocol/index.ts';
import type { Change, Payload } from '../../src/node/protocol/types.ts';
import type { Needs } from '../node-resources.ts';
import { baseOfChange } from './base-of-change.ts';
import type { CachedPayload } from './payload-cache.ts';
import { isPreviewedOn } from './preview-change.ts';
import { leaderSealer } from './secret-sealer.ts';

/** The number of keys that are wrapped in one turn of the event loop. They take about 20 ms. */
const keysPerTurn = 100;
const sharedTurnMembersMax = 500;
/**
 * The most attempts to prepare the keys of secrets for one preview. A new attempt is needed whenever another
 * version is published during the preparation.
 */
const roundsMax = publishQueueMax;

type KeyNeeds = Needs<'work' | 'reportedKey', 'store' | 'signer' | 'random' | 'clock'>;

/**
 * A change that is about to be drafted, together with the options that decide which keys the draft will need.
 */
interface PlannedDraft {
  readonly change: Change;
  readonly secretValues: readonly string[];
  readonly leavesOut?: boolean;
}

// g[impl secret.prepared]
/**
 * Wraps the keys that a change of `base` will need, and puts them into the key cache. It yields now and then
 * to let the event loop run. In a small grove with few keys, it never yields.
 */
export function* keysForDraft(needs: KeyNeeds, base: Payload, planned: PlannedDraft): Generator<void> {
  if (planned.leavesOut === true || !isPreviewedOn(base, planned.change)) {
    // Yield before starting, because validating the request has already blocked the event loop for a while.
    if (isLarge(base)) yield;
    yield* prepareOn(needs, base, planned);
  }
  // Yield once more, so that the links are served before the change is drafted and committed. Those two steps
  // block the event loop the longest.
  if (isLarge(base)) yield;
}

/**
 * Like `keysForDraft`, but for a preview. A preview runs outside the publisher, so other versions may be
 * published whenever this generator yields. It therefore repeats the work until the cached keys match the
 * payload in force.
 */
export function* keysForPreview(
  needs: KeyNeeds,
  inForce: () => Payload | null,
  change: Change,
  secretValues: readonly string[],
): Generator<void> {
  let earlier: Payload | null = null;
  for (let round = 0; round < roundsMax; round += 1) {
    const current = inForce();
    if (current === earlier || current?.leader_fp !== needs.ports.signer.fingerprint) return;
    const { hasPaused } = yield* prepareOn(needs, current, { change, secretValues }, earlier);
    if (isLarge(current) && (round === 0 || hasPaused)) yield;
    earlier = current;
  }
}

/**
 * Wraps the keys of secrets for a forced takeover, which uses the recovery key or `--although-removed`. The
 * publisher never pauses during a forced takeover, so the keys are prepared before the request reaches it.
 *
 * A peer cannot prolong this work by sending new versions. The keys are wrapped only once, and are then used
 * with whichever payload is in force at the end.
 */
export function* keysForOverride(
  needs: KeyNeeds,
  current: () => CachedPayload | null,
  change: Change,
): Generator<void> {
  const before = current();
  const base = before && baseOfChange(change, before, needs.ports);
  if (!base?.ok) return;
  const { payload, leavesOut = false } = base.value;
  yield* prepareOn(needs, payload, { change, secretValues: [], leavesOut });
  openReserve(current()?.payload ?? payload, payload);
}

export function isLarge({ members }: Payload): boolean {
  return members.length > sharedTurnMembersMax;
}

/**
 * Encrypts (wraps) the keys of secrets for their readers, as far as that is needed to apply a change to
 * `current`. If the same change was prepared before for the payload `earlier`, the keys that were generated
 * then are reused.
 */
function* prepareOn(
  { ports, work, reportedKey }: KeyNeeds,
  current: Payload,
  { change, secretValues, leavesOut = false }: PlannedDraft,
  earlier: Payload | null = null,
): Generator<void, { readonly hasPaused: boolean }> {
  const secretsCount = current.secrets.length + levelSecrets(current).length + secretValues.length;
  const proved = newcomerKeys(change);
  if (secretsCount * (current.members.length + proved.length) <= keysPerTurn) return { hasPaused: false };
  openReserve(current, earlier);
  const { signer, clock } = ports;
  // Remember the first public key that is found for each member. New reports may arrive while this generator
  // is paused, but each step has to use the public keys with which it was planned.
  const seen = new Map<string, string | null>();
  const keyAsPlanned = (fingerprint: string) => {
    const key = seen.get(fingerprint) ?? reportedKey(fingerprint);
    seen.set(fingerprint, key);
    return key;
  };
  const sealer = leaderSealer(ports, current, keyAsPlanned, proved);
  let hasSteps = false;
  // The grove key protects the grove's secrets. A draft first encrypts the current grove key for the members
  // that lack it. If a former member may know that key (`leavesOut`), the draft then makes a new grove key
  // and encrypts that one too. This loop prepares the same work in the same order: one pass for the current
  // key, and a second pass if a new key is needed.
  for (const isRenewed of new Set([false, leavesOut]))
    for (const step of planKeys(current, change, sealer, keysPerTurn, isRenewed)) {
      yield;
      step();
      hasSteps = true;
    }
  const options = { now: clock.now(), signer, limits: work.limits, secretValues, leavesOut, sealer };
  if (hasSteps) yield;
  const { hasPaused } = yield* inTurns(fillKeyCache(current, change, options));
  return { hasPaused: hasPaused || hasSteps };
}

/**
 * Runs the generator `steps`, which yields the number of keys that it has wrapped in each step. After every
 * `keysPerTurn` keys, this function yields to let the event loop run.
 */
export function* inTurns<Value>(
  steps: Generator<number, Value>,
): Generator<void, { readonly value: Value; readonly hasPaused: boolean }> {
  let [keys, hasPaused] = [0, false];
  let step = steps.next();
  for (; !step.done; step = steps.next()) {
    keys += step.value;
    if (keys < keysPerTurn) continue;
    [keys, hasPaused] = [0, true];
    yield;
  }
  return { value: step.value, hasPaused };
}
