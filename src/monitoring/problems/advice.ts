/** What is worth doing on a node while nothing is wrong, for `grove status` and the page. */

import type { GroveSystem } from '../../../actors/index.ts';
import type { DeployView } from '../../deploy/method.ts';
import { emptyValuesAdvice } from '../../deploy/operate/fleet/empty-values.ts';
import { unclearHoursAdvice } from '../../deploy/operate/fleet/reported-windows.ts';
import { singleCopyAdvice } from '../../deploy/operate/fleet/source-copies.ts';
import { awaitedSecrets } from '../../deploy/rollouts/rules/awaited-secrets.ts';
import { type Advice, currentPayload, knownReports, memberName } from '../../node/operator/index.ts';
import {
  describePlace,
  formatTimestamp,
  handOverMs,
  isShortOfBytes,
  levelSecrets,
  memoized,
  parseTimestamp,
  problemOf,
  type Room,
  roomOf,
} from '../../node/protocol/index.ts';
import type { Payload } from '../../node/protocol/types.ts';
import type { ControlSources } from './control-sources.ts';
import { exposedSecrets } from './exposed-secrets.ts';
import { singleHubAdvice } from './reach.ts';
import { recoveryKeyNeeded } from './removals.ts';

export function findAdvice(parts: ControlSources & DeployView): readonly Advice[] {
  const { system, store, clock } = parts;
  const { membership } = system;
  const payload = currentPayload(parts);
  if (membership === null || payload === null) return [];
  const advice: Advice[] = [];
  const lacksKey =
    membership.role === 'leader' && payload.members.length > 1 && payload.recovery_key === undefined;
  if (lacksKey && recoveryKeyNeeded(parts).length === 0) advice.push(problemOf('no-recovery-key'));
  const [next] = payload.standby ?? [];
  if (membership.role === 'leader' && payload.now === true && next !== undefined) {
    const untilMs = (parseTimestamp(payload.created_at) ?? 0) + handOverMs;
    const notBefore = untilMs > clock.now() ? formatTimestamp(untilMs) : null;
    advice.push(problemOf('handed-over', { name: memberName(parts, next.leader_fp), notBefore }));
  }
  const aside = membership.role === 'follower' ? ownSetAside(parts, payload) : 0;
  if (aside > 0) advice.push(problemOf('set-aside', memberName(parts, membership.leaderFingerprint), aside));
  if (membership.role === 'leader')
    advice.push(
      ...exposedSecrets(payload, store, system.openSecret, () =>
        awaitedSecrets(payload, (fp) => knownReports(parts).known.get(fp)),
      ),
      ...unreadableSecretsAdvice(payload, system),
      ...unclearHoursAdvice(parts, payload),
      ...roomAdvice(payload),
      ...refusedAdvice(parts),
      ...singleCopyAdvice(parts),
    );
  return [...advice, ...emptyValuesAdvice(parts, payload), ...singleHubAdvice(parts, payload)];
}

// g[impl enrolment.refused]
/** No problem, because a stranger could then raise an alarm that no operator can end. */
function refusedAdvice({ refusedMachines }: ControlSources): readonly Advice[] {
  const machines = refusedMachines?.() ?? [];
  return machines.length === 0 ? [] : [problemOf('machines-refused', machines)];
}

/** Reading the versions takes time, and their number is the same until the next payload. */
const setAsideCounts = new WeakMap<object, number>();

function ownSetAside({ store, ownFingerprint }: ControlSources, payload: object): number {
  return setAsideCounts.getOrInsertComputed(
    payload,
    () => store.setAside().filter(({ signed }) => signed.payload.leader_fp === ownFingerprint).length,
  );
}

/** Opening every secret takes time, and the advice is the same until the next payload. */
const found = new WeakMap<Payload, readonly Advice[]>();

/** Finds secrets that a leader cannot pass on to new members, because it took over without their keys. */
function unreadableSecretsAdvice(
  payload: Payload,
  system: Pick<GroveSystem, 'unreadableSecrets'>,
): readonly Advice[] {
  return found.getOrInsertComputed(payload, () => {
    const places = system.unreadableSecrets(payload);
    if (places.length === 0) return [];
    const hasLevels = levelSecrets(payload).some(
      (secret) => secret.on !== undefined && places.includes(describePlace(payload, secret)),
    );
    return [problemOf('secrets-unreadable', places, { hasLevels })];
  });
}

/**
 * The room that is left in the payload, for `status`. Measuring prints the whole payload, and the result is
 * the same until the next one.
 */
export const roomLeft = memoized((payload: Payload): Room => roomOf(payload));

// g[impl payload.room]
function roomAdvice(payload: Payload): readonly Advice[] {
  const room = roomLeft(payload);
  return room.is_low ? [problemOf('room-low', { ...room, isShortOfBytes: isShortOfBytes(payload) })] : [];
}
