/** Finds secrets that a leader cannot pass on to new members, because it took over without their keys. */
import type { GroveSystem } from '../../../actors/index.ts';
import type { Advice } from '../../operator/index.ts';
import { describePlace, levelSecrets, problemOf } from '../../protocol/index.ts';
import type { Payload } from '../../protocol/types.ts';

/** Opening every secret takes time, and the advice is the same until the next payload. */
const found = new WeakMap<Payload, readonly Advice[]>();

export function unreadableSecretsAdvice(
  payload: Payload,
  system: Pick<GroveSystem, 'unreadableSecrets'>,
): readonly Advice[] {
  const known = found.get(payload);
  if (known !== undefined) return known;
  const places = system.unreadableSecrets(payload);
  const hasLevels =
    places.length > 0 &&
    levelSecrets(payload).some(
      (secret) => secret.on !== undefined && places.includes(describePlace(payload, secret)),
    );
  const advice = places.length === 0 ? [] : [problemOf('secrets-unreadable', places, { hasLevels })];
  found.set(payload, advice);
  return advice;
}
