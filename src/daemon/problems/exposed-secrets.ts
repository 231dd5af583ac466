/** Finds secrets whose present value a removed member could read, so that the operator can set new values. */
import type { Advice } from '../../operator/index.ts';
import type { GroveStore } from '../../ports/index.ts';
import {
  type Exposure,
  exposuresOf,
  isSetBefore,
  payloadView,
  secretsOf,
  shortFingerprint,
} from '../../protocol/index.ts';
import type { Payload } from '../../protocol/types.ts';

/** The newest removals get an advice each, the others one together. */
const namedRemovalsMax = 8;

/** The advice is the same until the next payload. */
const found = new WeakMap<Payload, readonly Advice[]>();

/** The value of a secret in a payload; null when this node cannot open it. */
type Open = (payload: Payload, name: string) => string | null;

// g[impl secret.exposed]
export function exposedSecrets(
  payload: Payload,
  store: GroveStore,
  open: Open = () => null,
): readonly Advice[] {
  if (payload.secrets.length === 0) return [];
  const known = found.get(payload);
  if (known !== undefined) return known;
  const exposures = presentExposures(payload, store, open);
  const advice = exposures.slice(0, namedRemovalsMax).map((exposure) => ({
    ...adviceFor(`${exposure.label} was`, [exposure]),
    fingerprint: exposure.fingerprint,
  }));
  const others = exposures.slice(namedRemovalsMax);
  const who = others.length === 1 ? '1 more member was' : `${others.length} more members were`;
  const all = others.length === 0 ? advice : [...advice, adviceFor(who, others)];
  found.set(payload, all);
  return all;
}

/** Newest removal first, each with the secrets that have got no new value since. */
function presentExposures(payload: Payload, store: GroveStore, open: Open): readonly Exposure[] {
  const secrets = secretsOf(payload);
  const recorded = new Map(store.exposures().map((exposure) => [exposure.fingerprint, exposure]));
  return store
    .formerMembers()
    .toSorted((left, right) => right.removedAtSeq - left.removedAtSeq)
    .flatMap(({ fingerprint, removedAtSeq: seq }, index) => {
      const isUnchanged = index < namedRemovalsMax ? sameValueAs(store, seq, payload, open) : () => false;
      const older = new Set(
        secrets
          .filter((secret) => isSetBefore(secret, { seq }) || isUnchanged(secret.name))
          .map(({ name }) => name),
      );
      if (older.size === 0) return [];
      const exposure =
        recorded.get(fingerprint) ??
        (index < namedRemovalsMax ? fromHistory(store, fingerprint, seq) : undefined);
      const couldRead = exposure?.couldRead.filter((name) => older.has(name)) ?? [];
      const mayHaveRead = exposure?.mayHaveRead.filter((name) => older.has(name)) ?? [...older];
      const label = exposure?.label ?? shortFingerprint(fingerprint);
      return couldRead.length + mayHaveRead.length === 0
        ? []
        : [{ fingerprint, label, couldRead, mayHaveRead }];
    });
}

/** A secret that was set again for other readers, or set back, has a new number and the value of the removal. */
function sameValueAs(store: GroveStore, removedAtSeq: number, payload: Payload, open: Open) {
  let removal: Payload | null | undefined;
  return (name: string): boolean => {
    if (removal === undefined) {
      const stored = store.payloadAt(removedAtSeq);
      removal = stored === null ? null : payloadView(stored.signed.payload);
    }
    const value = removal === null ? null : open(removal, name);
    return value !== null && value === open(payload, name);
  };
}

/** An earlier release stored removals without a record. */
function fromHistory(store: GroveStore, fingerprint: string, removedAtSeq: number): Exposure | undefined {
  const [after, before] = store
    .history({ limit: 2, beforeSeq: removedAtSeq + 1 })
    .map(({ signed }) => payloadView(signed.payload));
  if (before === undefined || after === undefined) return undefined;
  return exposuresOf(before, after).find((exposure) => exposure.fingerprint === fingerprint);
}

function adviceFor(whoWas: string, exposures: readonly Exposure[]): Advice {
  const certain = new Set(exposures.flatMap(({ couldRead }) => couldRead));
  const possible = new Set(
    exposures.flatMap(({ mayHaveRead }) => mayHaveRead).filter((name) => !certain.has(name)),
  );
  const reading = [
    ...(certain.size === 0 ? [] : [`could read ${[...certain].join(', ')}`]),
    ...(possible.size === 0 ? [] : [`may have read ${[...possible].join(', ')}`]),
  ];
  const message = `${whoWas} removed and ${reading.join(', and ')}: set new values, and change them where they are used`;
  return { code: 'secrets-exposed', message };
}
