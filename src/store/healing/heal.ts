/**
 * Makes a sound database from a member's record and the rest of its damaged one.
 *
 * The two may disagree. The record is written a moment after the database, so a database that has all its writes is the newer one.
 * But a database may also have fallen back, as after the loss of its write-ahead log, and its rows are then sound and outdated. The
 * record's serial number, which the database has too, tells the cases apart.
 *
 * What must always hold: the new database brings back nothing that the record knows to be over (a membership, an operator's key, an
 * app's earlier value), and names everything that it lacks and that the grove cannot send again.
 */
import type { Membership } from '../../ports/store.ts';
import type { Healing, RecordedApp, WayToGrove } from '../../ports/store-care.ts';
import { isLater, isSameLine, type LostPart } from '../../protocol/index.ts';
import { Connection } from '../database.ts';
import { type NodeStore, type OpenStoreOptions, openStore } from '../open-store.ts';
import { StoreError } from '../store-error.ts';
import type { HealableRecord } from './node-record.ts';
import { digestOf, hashOf, recordedApps } from './recorded-apps.ts';
import { type Salvage, salvage, withoutGrove } from './salvage.ts';

export interface HealOptions extends Pick<OpenStoreOptions, 'verify' | 'payloadCells'> {
  /** The path of the damaged database, or its content. Null: it is gone. */
  readonly damaged: string | Uint8Array | null;
  readonly record: HealableRecord;
  readonly serial: number;
  /** Now, RFC 3339 UTC. */
  readonly at: string;
  /** Differs between members, so that the same loss at the same moment gets another id on each. */
  readonly salt: string;
}

const appTables = ['apps', 'app_params', 'grove_param_mappings', 'grove_mapping_progress'];

// g[impl healing.one-way]
/** Returns the content of the new database; null when the damaged one shows that the node has become the leader. Writes no file. */
export function heal({ damaged, record, serial, at, salt, ...reading }: HealOptions): Uint8Array | null {
  const saved = salvageFrom(damaged);
  const open = (image: Uint8Array) => openStore({ directory: ':memory:', image, ...reading });
  const found = survey(saved.image, open);
  const isCurrent = found.serial >= serial;
  if (isCurrent && found.membership?.role === 'leader') return null;
  const keepsGrove = found.membership !== null && isKept(found.membership, record, isCurrent, saved);
  const kept = record.is === 'member' && isCurrent ? ['grove_notes', 'grove_peers'] : [];
  const store = open(keepsGrove ? saved.image : withoutGrove(saved.image, kept));
  try {
    if (record.is === 'member') showWayBack(store, record.way);
    else if (record.is === 'left') store.recording.keepFloor(record.floor);
    if (!isCurrent || !saved.isWhole('operator_keys')) restoreKeys(store, record);
    if (record.machineId !== null) store.enrolments.ownMachine(record.machineId);
    const areAppsWhole = appTables.every(saved.isWhole);
    const areAppsCurrent = isCurrent && areAppsWhole && saved.isWhole('grove_notes');
    const lost = areAppsCurrent ? [] : restoreApps(store, record.apps, areAppsWhole);
    const unconfirmedApps =
      record.is === 'member' ? record.apps.filter(({ unconfirmed }) => unconfirmed !== null) : [];
    store.keepNotes({ recordSerial: serial, unconfirmedApps, healing: healingAfter(record, lost, at, salt) });
    return store.image();
  } finally {
    store.close();
  }
}

function salvageFrom(damaged: HealOptions['damaged']): Salvage {
  const connection = unlessDamaged(() => {
    if (typeof damaged === 'string')
      return new Connection({ path: damaged, durability: 'normal', isReadOnly: true });
    return damaged && new Connection({ path: ':memory:', durability: 'normal', image: damaged });
  });
  try {
    return salvage(connection);
  } finally {
    connection?.close();
  }
}

/** The serial number of the saved rows, and their membership if it has an authentic payload. */
function survey(image: Uint8Array, open: (image: Uint8Array) => NodeStore) {
  const store = unlessDamaged(() => open(image)) ?? open(withoutGrove(image, ['grove_notes']));
  try {
    return { serial: store.notes().recordSerial ?? 0, membership: unlessDamaged(store.membership) };
  } finally {
    store.close();
  }
}

/** With its payload a member stays a hub for others, and needs no link to go on. */
function isKept(membership: Membership, record: HealableRecord, isCurrent: boolean, saved: Salvage): boolean {
  // The values of a revoked node are those of an earlier payload, and cannot be made again.
  if (membership.revokedAtSeq !== null && !saved.isWhole('grove_params')) return false;
  if (record.is !== 'member') return isCurrent;
  const { groveId, isRevoked, confirmed } = record.way;
  const version = { ...confirmed, hash: '' };
  if (membership.groveId !== groveId) return isCurrent;
  if (membership.role === 'leader') return false;
  return !isLater(version, membership.current) || (!isRevoked && isSameLine(version, membership.current));
}

// g[impl healing.floor]
function showWayBack(store: NodeStore, way: WayToGrove): void {
  const { groveId, beginner, confirmed, isRevoked, targets } = way;
  // A member takes an earlier version of its term, so that it is heard when a restored leader has no later one. Its apps wait.
  const floor = { groveId, leaderFingerprint: beginner, seqMax: isRevoked ? confirmed.seq : 1 };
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

function restoreKeys({ operatorKeys }: NodeStore, record: HealableRecord): void {
  for (const { fingerprint } of operatorKeys.list()) operatorKeys.revoke(fingerprint);
  for (const { addedAt, ...key } of record.operatorKeys)
    operatorKeys.authorise(addedAt === null ? key : { ...key, addedAt });
}

/** Keeps the apps that are as the record says. The others are revived from it, each when its definition is at hand. */
function restoreApps(store: NodeStore, recorded: readonly RecordedApp[], areWhole: boolean): LostPart[] {
  const { apps } = store;
  const saved = new Set(areWhole ? recordedApps(apps).map((app) => JSON.stringify(app)) : []);
  const lostApps = recorded.filter((app) => !saved.has(JSON.stringify(app)));
  const intact = new Set(recorded.filter((app) => !lostApps.includes(app)).map(({ name }) => name));
  const others = apps.apps().filter(({ definition }) => !intact.has(definition.name));
  for (const { definition } of others) apps.removeApp(definition.name);
  store.keepNotes({ lostApps });
  for (const { definition, createdAt } of others) {
    const app = lostApps.find(
      ({ name, digest }) => name === definition.name && digest === digestOf(definition),
    );
    // A signed definition comes again from the payload, through the helper.
    if (app === undefined || app.isSigned) continue;
    const first = { generation: 1, toldGeneration: 1, attempts: 0, lastError: null };
    apps.createApp({ definition, installed: app.installed, createdAt, ...first });
  }
  return lostApps.flatMap(({ name: app, isSigned, values }) => [
    ...(isSigned || apps.app(app) !== null ? [] : [{ app }]),
    ...values.flatMap(({ name: param, isOwn, kept }) =>
      isOwn && typeof kept === 'string' ? [{ app, param }] : [],
    ),
  ]);
}

/** An earlier loss stays named. It keeps its id, and with that its dismissal, unless more is lost. */
function healingAfter(
  { healing }: HealableRecord,
  lost: readonly LostPart[],
  at: string,
  salt: string,
): Healing {
  // A lost value may have been set again since then. An app that has come back has left the list.
  const isNamed = ({ app, param }: LostPart) =>
    param === undefined && healing?.lost.some((part) => part.app === app && part.param === undefined);
  if (healing !== null && healing.lost.length > 0 && lost.every(isNamed)) return { ...healing, at };
  const parts = new Map([...lost, ...(healing?.lost ?? [])].map((part) => [JSON.stringify(part), part]));
  const all = [...parts.values()];
  return { at, id: hashOf([healing?.id, all, at, salt]).slice(0, 12), lost: all };
}

function unlessDamaged<Result>(read: () => Result): Result | null {
  try {
    return read();
  } catch (error) {
    if (error instanceof StoreError) return null;
    throw error;
  }
}
