/**
 * Wraps keys of secrets before a change of a large grove, in short steps: a thousand members take a fifth of a second, in which
 * the node would answer nobody.
 */
import {
  draftPayload,
  fillKeyCache,
  levelSecrets,
  openReserve,
  type PreparedKeys,
  planKeys,
  publishQueueMax,
} from '../../src/protocol/index.ts';
import type { Change, Payload } from '../../src/protocol/types.ts';
import type { Needs } from '../node-resources.ts';
import { leaderSealer } from './secret-sealer.ts';

/** So many keys take some 20 ms. */
const keysPerTurn = 100;
const sharedTurnMembersMax = 500;
/** Of changes that need the same new key, one is published in each round. */
const roundsMax = publishQueueMax;

export type KeyNeeds = Needs<'work' | 'reportedKey', 'store' | 'signer' | 'random' | 'clock'>;

/** Work that yields whenever the event loop should have a turn. */
export type KeyWork = Generator<void, PreparedKeys | undefined>;

// g[impl secret.prepared]
/**
 * Fills the key cache for a change, and returns the grove key in force if many members lack it. It never yields for few keys in a
 * small grove. Other versions may be published between its turns, so it ends only when the cache fits the payload that `held` gives
 * then. The caller drafts in that same turn.
 */
export function* keyWork(
  needs: KeyNeeds,
  held: () => Payload | null,
  change: Change,
  secretValues: readonly string[] = [],
): KeyWork {
  let earlier: Payload | null = null;
  for (let round = 0; round < roundsMax; round += 1) {
    const current = held();
    if (current === null || !mayNeedManyKeys(needs, current, secretValues)) break;
    openReserve(current, earlier);
    const { prepared, hasPaused } = yield* prepareOn(needs, current, change, secretValues);
    // The draft and the commit are the longest step, and get a turn of their own.
    if (current.members.length > sharedTurnMembersMax && (round === 0 || hasPaused)) yield;
    if (held() === current) return prepared;
    earlier = current;
  }
  return undefined;
}

function mayNeedManyKeys({ ports }: KeyNeeds, current: Payload, secretValues: readonly string[]): boolean {
  if (current.leader_fp !== ports.signer.fingerprint) return false;
  const secretsCount = current.secrets.length + levelSecrets(current).length + secretValues.length;
  return secretsCount * current.members.length > keysPerTurn;
}

function* prepareOn(
  { ports, work, reportedKey }: KeyNeeds,
  current: Payload,
  change: Change,
  secretValues: readonly string[],
) {
  const { signer, clock } = ports;
  // Reports come and go between the steps, and a planned step needs the keys that the plan saw.
  const seen = new Map<string, string | null>();
  const sealer = leaderSealer(ports, current, (fingerprint) => {
    const key = seen.get(fingerprint) ?? reportedKey(fingerprint);
    seen.set(fingerprint, key);
    return key;
  });
  const plan = planKeys(current, change, sealer, keysPerTurn);
  for (const step of plan?.steps ?? []) {
    yield;
    step();
  }
  // A new key reaches the draft through the reserve alone, which knows whether another version has taken it.
  const prepared = plan?.prepared.isNew === false ? plan.prepared : undefined;
  const options = {
    now: clock.now(),
    signer,
    limits: work.limits,
    secretValues,
    sealer: { ...sealer, prepared },
  };
  const hasSteps = (plan?.steps.length ?? 0) > 0;
  if (hasSteps) yield;
  const { hasPaused } = yield* inTurns(fillKeyCache(current, change, options));
  // A new standby changes every secret. Printing and validating those here halves the publisher's step.
  if (hasPaused && change.kind !== 'settings') draftPayload(current, change, options);
  return { prepared, hasPaused: hasPaused || hasSteps };
}

/** Joins steps that yield their number of keys into turns. */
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
