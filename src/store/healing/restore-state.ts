/**
 * Puts what a record knows into a database that lacks it: the version to wait for, the operator keys, and the apps.
 * A member does that to the rows that it has saved, and a leader to a sound database that has lost its last writes.
 */
import type { Healing, RecordedApp, WayToGrove } from '../../ports/store-care.ts';
import type { LostPart } from '../../protocol/index.ts';
import type { NodeStore } from '../open-store.ts';
import type { LeaderRecord, LocalState } from './node-record.ts';
import { completedFrom, hashOf, recordedApps } from './recorded-apps.ts';

export interface Incident {
  /** Now, RFC 3339 UTC. */
  readonly at: string;
  /** Differs between members, so that the same loss at the same moment gets another id on each. */
  readonly salt: string;
}

type Loss = LostPart & { readonly hash?: string };

// g[impl healing.lost-writes]
/** Can be repeated after a crash, because the database keeps its low serial number until the next record. */
export function restoreLeader(store: NodeStore, record: LeaderRecord, incident: Incident): void {
  // With this floor the leader signs no number a second time.
  awaitVersion(store, record.way, record.way.confirmed.seq);
  restoreKeys(store, record);
  const lost = restoreApps(store, record, true, incident);
  store.keepNotes({
    unconfirmedApps: unconfirmedIn(record),
    ...(lost.length > 0 && { healing: healingAfter(record, lost, incident) }),
  });
}

// g[impl healing.floor]
/** `seqMax`: the floor in the term of the recorded version. */
export function awaitVersion(store: NodeStore, way: WayToGrove, seqMax: number): void {
  const { groveId, beginner, confirmed, targets } = way;
  const floor = { groveId, leaderFingerprint: beginner, seqMax };
  store.recording.keepFloor(confirmed.line === undefined ? floor : { ...floor, line: confirmed.line });
  store.keepNotes({ wayBack: way });
  const book = new Map(store.peers().map((row) => [row.fingerprint, row]));
  for (const { fingerprint, address } of targets) {
    const row = book.get(fingerprint) ?? { fingerprint, label: null, addresses: [], ...neverMet };
    if (row.addresses.some((known) => known.address === address)) continue;
    book.set(fingerprint, { ...row, addresses: [...row.addresses, { address, source: 'verified' }] });
  }
  store.savePeers([...book.values()]);
}

const neverMet = { lastSeenAt: null, lastConnectedAt: null };

export function restoreKeys({ operatorKeys }: NodeStore, record: LocalState): void {
  for (const { fingerprint } of operatorKeys.list()) operatorKeys.revoke(fingerprint);
  for (const { addedAt, ...key } of record.operatorKeys)
    operatorKeys.authorise(addedAt === null ? key : { ...key, addedAt });
}

export function unconfirmedIn({ apps }: LocalState): readonly RecordedApp[] {
  return apps.filter(({ unconfirmed }) => unconfirmed !== null);
}

// g[impl healing.apps]
/** Keeps the apps that are as the record says, and revives the others from it. Returns what neither the record nor the rows have. */
export function restoreApps(
  store: NodeStore,
  record: LocalState,
  areWhole: boolean,
  { at }: Incident,
): Loss[] {
  const { apps } = store;
  const saved = new Set(areWhole ? recordedApps(apps).map((app) => JSON.stringify(app)) : []);
  const intact = new Set(record.apps.filter((app) => saved.has(JSON.stringify(app))).map(({ name }) => name));
  const definitions = new Map(record.definitions?.map((definition) => [definition.name, { definition }]));
  const lostApps = record.apps
    .filter(({ name }) => !intact.has(name))
    .map((app) => completedFrom(apps, { ...app, ...definitions.get(app.name) }));
  for (const { definition } of apps.apps()) if (!intact.has(definition.name)) apps.removeApp(definition.name);
  reviveLocalApps(store, lostApps, at);
  return lostApps.flatMap(({ name: app, isSigned, definition, values }) => [
    ...(isSigned || definition !== undefined ? [] : [{ app }]),
    ...values.flatMap(({ name: param, isOwn, kept }) =>
      isOwn && typeof kept === 'string' ? [{ app, param, hash: kept }] : [],
    ),
  ]);
}

/** The other apps stay in the note `lostApps`: the payload brings a signed definition, and followed values that did not fit the record. */
export function reviveLocalApps(store: NodeStore, lostApps: readonly RecordedApp[], createdAt: string): void {
  store.keepNotes({ lostApps });
  const awaitsGrove = store.notes().wayBack != null;
  for (const { definition, installed, values } of lostApps) {
    const needsGrove = values.some(({ isOwn, kept }) => !isOwn && typeof kept === 'string');
    if (definition === undefined || (needsGrove && awaitsGrove)) continue;
    const first = { generation: 1, toldGeneration: 1, attempts: 0, lastError: null };
    store.apps.createApp({ definition, installed, createdAt, ...first });
  }
}

/** An earlier loss stays named. It keeps its id, and with that its dismissal, unless more is lost. */
export function healingAfter(
  { healing }: LocalState,
  losses: readonly Loss[],
  { at, salt }: Incident,
): Healing {
  // A lost value may have been set again since then. An app that has come back has left the list.
  const isNamed = ({ app, param }: LostPart) =>
    param === undefined && healing?.lost.some((part) => part.app === app && part.param === undefined);
  if (healing !== null && healing.lost.length > 0 && losses.every(isNamed)) return { ...healing, at };
  const parts = [...losses.map(({ hash: _hash, ...part }) => part), ...(healing?.lost ?? [])];
  const lost = [...new Map(parts.map((part) => [keyOf(part), part])).values()];
  const hashes = { ...healing?.hashes };
  for (const loss of losses) if (loss.hash !== undefined) hashes[keyOf(loss)] = loss.hash;
  return { at, id: lossId([healing?.id, lost, at, salt]), lost, hashes };
}

export function keyOf({ app, param = '' }: LostPart): string {
  return `${app}/${param}`;
}

export function lossId(facts: unknown): string {
  return hashOf(facts).slice(0, 12);
}
