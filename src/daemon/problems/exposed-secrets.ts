/** Finds secrets whose present value a removed member could read, so that the operator can set new values. */
import type { Advice } from '../../operator/index.ts';
import type { GroveStore } from '../../ports/index.ts';
import { payloadView, readersOf, secretsOf, shortFingerprint } from '../../protocol/index.ts';
import type { Payload } from '../../protocol/types.ts';

/** Number of most recent removals that are checked. */
const removalsMax = 8;

/** Reading the history takes time, and the advice is the same until the next payload. */
const found = new WeakMap<Payload, readonly Advice[]>();

// g[impl secret.exposed]
export function exposedSecrets(payload: Payload, store: GroveStore): readonly Advice[] {
  if (payload.secrets.length === 0) return [];
  const known = found.get(payload);
  if (known !== undefined) return known;
  const removals = store
    .formerMembers()
    .toSorted((left, right) => right.removedAtSeq - left.removedAtSeq)
    .slice(0, removalsMax);
  const advice = removals.flatMap(({ fingerprint, removedAtSeq }) => {
    const [before] = store.history({ limit: 1, beforeSeq: removedAtSeq });
    const last = before === undefined ? null : payloadView(before.signed.payload);
    return last === null ? [] : exposedTo(fingerprint, last, payload);
  });
  found.set(payload, advice);
  return advice;
}

function exposedTo(fingerprint: string, last: Payload, payload: Payload): readonly Advice[] {
  const names = secretsOf(payload)
    .filter(({ name, seq }) =>
      secretsOf(last).some(
        (secret) =>
          secret.name === name && secret.seq === seq && readersOf(last, secret).includes(fingerprint),
      ),
    )
    .map(({ name }) => name);
  if (names.length === 0) return [];
  const label = last.members.find(({ fp }) => fp === fingerprint)?.label ?? shortFingerprint(fingerprint);
  const message = `${label} was removed and could read ${names.join(', ')}: set new values, and change them where they are used`;
  return [{ code: 'secrets-exposed', message }];
}
