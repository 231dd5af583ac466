/**
 * Tells which versions were published while this node was away: before its start, or before it was restored
 * from a backup.
 *
 * Dates alone cannot tell, because a machine that has just booted may have any time on its clock. So the
 * first peer's greeting decides: the versions up to that peer's were missed. A peer that does not lead may
 * have been away too, so then dates count as well.
 */

import type { GroveLog } from '../../../../actors/grove-ports.ts';
import { orWarning } from '../../../../actors/store-failure.ts';
import type { GroveStore } from '../../../node/ports/index.ts';
import { parseTimestamp, payloadView } from '../../../node/protocol/index.ts';
import type { DeployPorts } from '../../actors/deploy-ports.ts';
import type { AppRow } from '../../ports.ts';
import { type FirstGreeting, restoreNote } from '../ports/app-notes.ts';

/** The clocks of the leader and a member may differ by this much on an ordinary day. */
const skewMs = 5 * 60_000;
/** The dials after a start are answered within this time of each other. */
const firstLinksMs = 10_000;
/** A restored node has fetched the newest version within this time of its first link. */
const recentMs = 24 * 60 * 60_000;
/**
 * How long a restored app with `confirm.link` waits for a greeting. The machine may need that app to reach
 * any peer.
 */
const greetingMs = 10_000;
/** The time-out for the version that the greeting announced, which may cross a slow line. */
const versionMs = 5 * 60_000;

/** Whether the machine may have run newer values of the app than the database has. */
export function mayBeOutdated(store: GroveStore, { restored, definition }: AppRow): boolean {
  return restored !== undefined || store.note(restoreNote)?.copiedApps?.includes(definition.name) === true;
}

// g[impl restore.copied]
/**
 * After a comparison. In a copied database, an app whose files differ counts as restored. One whose files
 * match has only moved.
 */
export function judgeCopiedApp(store: DeployPorts['store'], row: AppRow, isDifferent: boolean): void {
  const { name } = row.definition;
  const copy = store.note(restoreNote);
  if (!copy?.copiedApps?.includes(name) || (!isDifferent && copy.greeting === undefined)) return;
  if (isDifferent && row.restored === undefined)
    store.apps.changeSafety(name, { phase: row.phase, restored: { seq: copy.seq, isOutdated: false } });
  store.keepNotes(restoreNote.of({ ...copy, copiedApps: copy.copiedApps.filter((app) => app !== name) }));
}

// g[impl restore.waits]
/** Whether a restored app runs nothing until a peer greets the node, or until an operator starts the app. */
export function awaitsPeer(store: GroveStore, row: AppRow): boolean {
  if (!mayBeOutdated(store, row) || row.definition.confirm?.link) return false;
  const restore = awaitedRestore(store, row);
  return restore !== null && restore.greeting === undefined;
}

/** Ends the wait of a restored app for good, because its start may take several runs and an undo. */
export function noteStarted(store: GroveStore, row: AppRow): void {
  const restore = mayBeOutdated(store, row) ? awaitedRestore(store, row) : null;
  if (restore != null)
    store.keepNotes(
      restoreNote.of({ ...restore, startedApps: [...(restore.startedApps ?? []), row.definition.name] }),
    );
}

/** Null if the app has no reason to wait for a newer version. */
function awaitedRestore(store: GroveStore, { definition }: AppRow) {
  const restore = store.note(restoreNote);
  const hasPeers = (store.inForce()?.payload.members.length ?? 0) > 1;
  return restore != null && hasPeers && !restore.startedApps?.includes(definition.name) ? restore : null;
}

export class Absence {
  readonly #ports: Pick<DeployPorts, 'store' | 'clock'>;
  readonly #log: GroveLog;
  readonly #startedMs: number;
  /** The version on the disk at the start. */
  readonly #startSeq: number;
  #greeting: FirstGreeting | undefined;

  constructor(ports: Pick<DeployPorts, 'store' | 'clock'>, log: GroveLog) {
    this.#ports = ports;
    this.#log = log;
    this.#startedMs = ports.clock.monotonicMs();
    const seqInForce = () => ports.store.inForce()?.payload.seq ?? 0;
    this.#startSeq = orWarning(log, 'the version at the start could not be read', 0, seqInForce);
  }

  /** `seq`: the version that the peer holds. */
  noteGreeting(fingerprint: string | undefined, seq: number): void {
    const { store, clock } = this.#ports;
    const earlier = this.#greeting;
    if (earlier !== undefined && !this.#mayGiveWay(earlier)) return;
    orWarning(this.#log, 'the first greeting after the start could not be noted', undefined, () => {
      const current = store.inForce()?.payload;
      if (earlier !== undefined && seq <= (current?.seq ?? 0)) return;
      const greeting = { seq, isLeader: fingerprint === current?.leader_fp, atMs: clock.now() };
      const restore = store.note(restoreNote);
      if (restore != null && restore.greeting?.atMs === earlier?.atMs)
        store.keepNotes(restoreNote.of({ ...restore, greeting }));
      this.#greeting = greeting;
    });
  }

  /**
   * After a power cut, sites that have missed the same versions may greet each other before any other peer
   * does.
   */
  #mayGiveWay({ seq, isLeader, atMs }: FirstGreeting): boolean {
    return !isLeader && seq <= this.#startSeq && Math.abs(this.#ports.clock.now() - atMs) <= firstLinksMs;
  }

  // g[impl restart.late]
  isBeforeStart({ seq, at }: { readonly seq: number; readonly at: string }): boolean {
    if (seq <= this.#startSeq) return true;
    const { clock } = this.#ports;
    const startMs = clock.now() - (clock.monotonicMs() - this.#startedMs);
    return this.#wasMissed(this.#greeting, seq, () => (parseTimestamp(at) ?? 0) < startMs - skewMs);
  }

  // g[impl restore.waits]
  /** Whether a restored app waits for a peer, or for the newer version that the peer has announced. */
  expectsNewer(row: AppRow): boolean {
    const { store, clock } = this.#ports;
    const greeting = awaitedRestore(store, row)?.greeting;
    const waitedMs = clock.monotonicMs() - this.#startedMs;
    if (greeting === undefined)
      return awaitsPeer(store, row) || (waitedMs < greetingMs && awaitedRestore(store, row) !== null);
    const currentSeq = store.inForce()?.payload.seq ?? 0;
    const greetedMs = Math.min(waitedMs, Math.abs(clock.now() - greeting.atMs));
    return greeting.seq > currentSeq && greetedMs < versionMs && this.#isRecent(greeting);
  }

  // g[impl window.restored]
  /**
   * Whether the machine may have run this version before its database was restored. A change that waits in
   * the backup too may have run if its window has opened since, at `opensMs`, or if a later version has
   * hurried it.
   */
  mayHaveRun(seq: number, opensMs: () => number): boolean {
    const { store } = this.#ports;
    const restore = store.note(restoreNote);
    if (restore == null || restore.hasRecord) return false;
    const isDatedEarlier = () => {
      if (!this.#isRecent(restore.greeting)) return false;
      const [version] = store.history({ limit: 1, beforeSeq: seq + 1 });
      return version !== undefined && payloadView(version.signed.payload).created_at < restore.at;
    };
    if (seq > restore.seq) return this.#wasMissed(restore.greeting, seq, isDatedEarlier);
    return (restore.greeting?.seq ?? 0) > restore.seq || opensMs() <= (parseTimestamp(restore.at) ?? 0);
  }

  /** The note of a restore is never removed, so its age has to end its effects. */
  #isRecent(greeting: FirstGreeting | undefined): boolean {
    return greeting !== undefined && Math.abs(this.#ports.clock.now() - greeting.atMs) <= recentMs;
  }

  #wasMissed(greeting: FirstGreeting | undefined, seq: number, isDatedEarlier: () => boolean): boolean {
    // A peer may claim any number, so its claim counts only once this node holds that version.
    const currentSeq = this.#ports.store.inForce()?.payload.seq ?? 0;
    if (greeting !== undefined && seq <= greeting.seq && greeting.seq <= currentSeq) return true;
    return greeting?.isLeader !== true && isDatedEarlier();
  }
}
