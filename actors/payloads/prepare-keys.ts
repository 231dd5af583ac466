/**
 * Encrypts (wraps) the keys of secrets for each member in short steps, before a change of a large grove is
 * drafted. Doing it all at once takes a fifth of a second for a thousand members, during which the node would
 * answer nobody.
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
 * Preparing the keys for a preview starts over whenever another version is published meanwhile. This limits
 * the number of such rounds.
 */
const roundsMax = publishQueueMax;

type KeyNeeds = Needs<'work' | 'reportedKey', 'store' | 'signer' | 'random' | 'clock'>;

/** A change, with the options of its draft that decide which keys it needs. */
interface PlannedDraft {
  readonly change: Change;
  readonly secretValues: readonly string[];
  readonly leavesOut?: boolean;
}

// g[impl secret.prepared]
/**
 * Fills the key cache for a draft on top of `base`. It yields whenever the event loop should have a turn,
 * which never happens for a few keys in a small grove.
 */
export function* keysForDraft(needs: KeyNeeds, base: Payload, planned: PlannedDraft): Generator<void> {
  if (planned.leavesOut === true || !isPreviewedOn(base, planned.change)) {
    // Yield first, because the request's own checks have already used up this turn of the event loop.
    if (isLarge(base)) yield;
    yield* prepareOn(needs, base, planned);
  }
  // Yield so that the links are served before the draft and the commit, which block the event loop longest.
  if (isLarge(base)) yield;
}

/**
 * Like `keysForDraft`, but for a preview outside the publisher. Other versions may be published between the
 * turns, so the work is repeated until the cache fits the payload that is then in force.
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
 * Wraps the keys of secrets for a takeover that goes ahead whatever the members say, such as one with the
 * recovery key. The publisher never pauses such a takeover, so the keys are prepared before it is requested.
 *
 * A peer cannot prolong this work by sending new versions. The work is done only once, and the new keys are
 * then reserved for whichever payload is in force at the end.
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
 * Wraps the keys that a change needs on top of `current`. If the same change was already prepared on top of
 * the payload `earlier`, the keys reserved there are reused.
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
  // Remember each member's public key. New reports may arrive between the steps, and each step has to use the
  // public keys with which it was planned.
  const seen = new Map<string, string | null>();
  const keyAsPlanned = (fingerprint: string) => {
    const key = seen.get(fingerprint) ?? reportedKey(fingerprint);
    seen.set(fingerprint, key);
    return key;
  };
  const sealer = leaderSealer(ports, current, keyAsPlanned, proved);
  let hasSteps = false;
  // Plan the keys in the order in which the draft needs them. The draft first gives the current grove key to
  // the members that lack it. Only then does it replace that key, if a former member may know it.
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
 * Runs `steps`, each of which yields the number of keys that it wrapped, and yields to the event loop after
 * every `keysPerTurn` keys.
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
