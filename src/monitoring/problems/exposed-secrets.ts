/** Finds secrets whose value in force a former reader knows, so that the operator can set new values. */
import type { Advice } from '../../node/operator/index.ts';
import type { GroveStore } from '../../node/ports/index.ts';
import {
  type AwaitedSecret,
  assignedApps,
  describeSecretKey,
  type Exposure,
  exposuresOf,
  fewOf,
  groupedBy,
  isSealed,
  isSetBefore,
  nameInSecretKey,
  paramOfApp,
  payloadView,
  problemOf,
  secretKey,
  secretsByKey,
  shortFingerprint,
  valuesOf,
} from '../../node/protocol/index.ts';
import type { Payload, SealedValue } from '../../node/protocol/types.ts';

/**
 * The newest removals get an advice each, the others one together. The same holds for members that left a
 * group.
 */
const namedRemovalsMax = 8;

const lateLabelsMax = 5;

/** A cache of the advice. It goes stale with the next payload, or when an app takes a new secret. */
const found = new WeakMap<Payload, { readonly awaited: string | null; readonly advice: readonly Advice[] }>();

/** The value of a secret in a payload; null when this node cannot open it. */
type Open = (payload: Payload, secret: SealedValue) => string | null;

interface Version {
  readonly payload: Payload;
  readonly secrets: ReturnType<typeof secretsByKey>;
}

interface Sources extends Version {
  readonly store: GroveStore;
  readonly open: Open;
  /** Null for a version that the history lacks. */
  readonly versionAt: (seq: number) => Version | null;
  awaited(name: string): readonly AwaitedSecret[];
  /**
   * Collects, by the key of a secret that has a new value, the members that still run with the exposed one.
   */
  readonly lateLabels: Map<string, Set<string>>;
}

// g[impl secret.exposed]
/** `findAwaited` reads all reports, so it is called only for an exposed secret that has a new value. */
export function exposedSecrets(
  payload: Payload,
  store: GroveStore,
  open: Open = () => null,
  findAwaited: () => readonly AwaitedSecret[] = () => [],
): readonly Advice[] {
  let byName: ReadonlyMap<string, readonly AwaitedSecret[]> | undefined;
  const awaited = () => (byName ??= groupedBy(findAwaited(), ({ name }) => name));
  const mark = () => JSON.stringify([...awaited()]);
  const earlier = found.get(payload);
  if (earlier !== undefined && (earlier.awaited === null || earlier.awaited === mark()))
    return earlier.advice;
  const advice = findExposed({
    ...versionOf(payload),
    store,
    open,
    versionAt: versionReader(store),
    awaited: (name) => awaited().get(name) ?? [],
    lateLabels: new Map(),
  });
  found.set(payload, { awaited: byName === undefined ? null : mark(), advice });
  return advice;
}

function findExposed(sources: Sources): readonly Advice[] {
  if (sources.secrets.size === 0) return [];
  const recorded = sources.store.exposures();
  return [
    ...advise(sources, ofRemoved(sources, recorded), ['was revoked', 'were revoked']),
    ...advise(sources, ofLeavers(sources, recorded), ['left a group', 'left a group']),
  ];
}

/** Newest removal first, each with the secrets that have got no new value since. */
function ofRemoved(sources: Sources, all: readonly Exposure[]): readonly Exposure[] {
  const byMember = (some: readonly Exposure[]) => new Map(some.map((one) => [one.fingerprint, one]));
  const removals = byMember(
    all.filter(({ leftAtSeq, role }) => leftAtSeq === undefined && role === undefined),
  );
  // The last role of a member covers its earlier ones.
  const roles = byMember(all.filter(({ role }) => role !== undefined));
  return sources.store
    .formerMembers()
    .toSorted((left, right) => right.removedAtSeq - left.removedAtSeq)
    .flatMap((former, index) => {
      const isNamed = index < namedRemovalsMax;
      const parts = [
        ...atRemoval(sources, former, removals.get(former.fingerprint), isNamed),
        ...inRole(sources, roles.get(former.fingerprint), isNamed),
      ];
      const couldRead = parts.flatMap((part) => part.couldRead);
      const mayHaveRead = parts.flatMap((part) => part.mayHaveRead);
      return parts[0] === undefined ? [] : [{ ...parts[0], couldRead, mayHaveRead }];
    });
}

function atRemoval(
  sources: Sources,
  { fingerprint, removedAtSeq: seq }: { readonly fingerprint: string; readonly removedAtSeq: number },
  recorded: Exposure | undefined,
  isNamed: boolean,
): readonly Exposure[] {
  const isUnchanged = unchangedSince(sources, seq, isNamed);
  // With a recorded exposure, decrypt only the secrets that it lists, instead of the secrets of all sites.
  if (recorded !== undefined) return narrowed(recorded, isUnchanged);
  const older = [...sources.secrets.keys()].filter(isUnchanged);
  if (older.length === 0) return [];
  const exposure = isNamed ? fromHistory(sources.store, fingerprint, seq) : undefined;
  if (exposure === undefined)
    return [{ fingerprint, label: shortFingerprint(fingerprint), couldRead: [], mayHaveRead: older }];
  const isOlder = new Set(older);
  return narrowed(exposure, (key) => isOlder.has(key));
}

// g[impl secret.former-roles]
/**
 * A leader or standby knows every value of its time, although its keys to some were gone before its removal.
 */
function inRole(sources: Sources, recorded: Exposure | undefined, isNamed: boolean): readonly Exposure[] {
  if (recorded?.role === undefined) return [];
  const { heldAtSeq, endedAtSeq } = recorded.role;
  const keys = [...sources.secrets.keys()];
  const couldRead = keys.filter((key) => sources.secrets.get(key)?.some(({ seq }) => seq <= heldAtSeq));
  const certain = new Set(couldRead);
  const mayHaveRead = keys.filter((key) => !certain.has(key));
  return narrowed({ ...recorded, couldRead, mayHaveRead }, unchangedSince(sources, endedAtSeq, isNamed));
}

// g[impl secret.left-group]
/** Newest first, one for each member. A secret is not exposed to a member that is its reader again. */
function ofLeavers(sources: Sources, all: readonly Exposure[]): readonly Exposure[] {
  const leavers = all.flatMap((exposure) =>
    exposure.leftAtSeq === undefined ? [] : [{ ...exposure, seq: exposure.leftAtSeq }],
  );
  const labels = new Map(
    leavers.length === 0 ? [] : sources.payload.members.map(({ fp, label }) => [fp, label]),
  );
  const members = new Map<string, Exposure>();
  for (const [index, exposure] of leavers.sort((left, right) => right.seq - left.seq).entries()) {
    const { fingerprint, seq } = exposure;
    const isUnchanged = unchangedSince(sources, seq, index < namedRemovalsMax);
    const reads = (key: string) =>
      sources.secrets.get(key)?.some((secret) => secret.for?.some(({ fp }) => fp === fingerprint));
    for (const { label, couldRead, mayHaveRead } of narrowed(
      exposure,
      (key) => !reads(key) && isUnchanged(key),
    )) {
      const newer = members.get(fingerprint);
      members.set(fingerprint, {
        fingerprint,
        label: labels.get(fingerprint) ?? label,
        couldRead: [...(newer?.couldRead ?? []), ...couldRead],
        mayHaveRead: [...(newer?.mayHaveRead ?? []), ...mayHaveRead],
      });
    }
  }
  return [...members.values()];
}

/** The exposure with only these secrets; an empty list when `isKept` drops every secret. */
function narrowed(exposure: Exposure, isKept: (key: string) => boolean): readonly Exposure[] {
  const couldRead = exposure.couldRead.filter(isKept);
  const mayHaveRead = exposure.mayHaveRead.filter(isKept);
  return couldRead.length + mayHaveRead.length === 0 ? [] : [{ ...exposure, couldRead, mayHaveRead }];
}

/**
 * Whether a secret still has the value that it had in the version `seq`, in the grove or in an app that has
 * not taken a new one. A secret that was set again for other readers, or set back, has a new number and the
 * old value: `compares` finds those too, by opening both.
 */
function unchangedSince(sources: Sources, seq: number, compares: boolean) {
  const { open, versionAt } = sources;
  const hasOldValue = (payload: Payload, key: string, secret: SealedValue): boolean => {
    const earlier = versionAt(seq);
    const values = earlier?.secrets.get(key)?.flatMap((old) => open(earlier.payload, old) ?? []) ?? [];
    return values.some((value) => value === open(payload, secret));
  };
  const isOldIn = ({ payload, secrets }: Version, key: string): boolean =>
    secrets
      .get(key)
      ?.some((secret) => isSetBefore(secret, { seq }) || (compares && hasOldValue(payload, key, secret))) ??
    false;
  const runsOld = (key: string, { fingerprint, app, name, runsSeq }: AwaitedSecret): boolean => {
    const version = versionAt(Math.max(runsSeq ?? seq, seq));
    const { payload } = version ?? sources;
    const value = valuesOf(payload, fingerprint).find((one) => one.name === name);
    if (value === undefined || !isSealed(value) || secretKey(value) !== key) return false;
    if (runsSeq !== null) return version === null ? runsSeq <= seq : isOldIn(version, key);
    // An app that has never worked counts only if it was there at the removal, as on the machine that
    // replaced the member.
    const wasMember = version !== null && payload.members.some(({ fp }) => fp === fingerprint);
    return wasMember && assignedApps(payload, fingerprint).has(paramOfApp(app));
  };
  return (key: string): boolean => {
    if (isOldIn(sources, key)) return true;
    const late = sources.awaited(nameInSecretKey(key)).filter((one) => runsOld(key, one));
    for (const { label } of late) sources.lateLabels.getOrInsertComputed(key, () => new Set()).add(label);
    return late.length > 0;
  };
}

function versionOf(payload: Payload): Version {
  return { payload, secrets: secretsByKey(payload) };
}

function versionReader(store: GroveStore): Sources['versionAt'] {
  const versions = new Map<number, Version | null>();
  return (seq) =>
    versions.getOrInsertComputed(seq, () => {
      const stored = store.payloadAt(seq);
      return stored === null ? null : versionOf(payloadView(stored.signed.payload));
    });
}

/** An earlier release stored removals without a record. */
function fromHistory(store: GroveStore, fingerprint: string, removedAtSeq: number): Exposure | undefined {
  const [after, before] = store
    .history({ limit: 2, beforeSeq: removedAtSeq + 1 })
    .map(({ signed }) => payloadView(signed.payload));
  if (before === undefined || after === undefined) return undefined;
  return exposuresOf(before, after).find((exposure) => exposure.fingerprint === fingerprint);
}

function advise(
  sources: Sources,
  exposures: readonly Exposure[],
  [one, many]: readonly [string, string],
): readonly Advice[] {
  const advice = exposures.slice(0, namedRemovalsMax).map((exposure) => ({
    ...adviceFor(sources, `${exposure.label} ${one}`, [exposure]),
    fingerprint: exposure.fingerprint,
  }));
  const others = exposures.slice(namedRemovalsMax);
  const who = others.length === 1 ? `1 more member ${one}` : `${others.length} more members ${many}`;
  return others.length === 0 ? advice : [...advice, adviceFor(sources, who, others)];
}

function adviceFor(
  { payload, lateLabels }: Sources,
  whoWent: string,
  exposures: readonly Exposure[],
): Advice {
  const certain = new Set(exposures.flatMap(({ couldRead }) => couldRead));
  const possible = new Set(
    exposures.flatMap(({ mayHaveRead }) => mayHaveRead).filter((key) => !certain.has(key)),
  );
  const named = (keys: ReadonlySet<string>) => [...keys].map((key) => describeSecretKey(payload, key));
  const late = [...certain, ...possible].flatMap((key) => {
    const labels = lateLabels.get(key);
    return labels
      ? { secret: describeSecretKey(payload, key), members: fewOf([...labels], lateLabelsMax) }
      : [];
  });
  return {
    ...problemOf('secrets-exposed', whoWent, { certain: named(certain), possible: named(possible), late }),
    secrets: [...named(certain), ...named(possible)],
  };
}
