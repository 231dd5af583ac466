/**
 * A history, indexed for the checker's questions: which versions existed, which node read which, and who was
 * restored when.
 */
import type { Entry, EntryOf, History } from '../history.ts';
import { isOlder, type Version, versionOf } from './versions.ts';

export type Read = EntryOf<'read'> & { readonly version: Version };

/** A node went from one version to another, and was not restored in between. */
export interface Step {
  readonly atMs: number;
  readonly node: number;
  readonly from: Version;
  readonly to: Version;
}

export class Observed {
  /** In the order in which they were first read. */
  readonly versions: readonly Version[];
  readonly reads: readonly Read[];
  readonly lastReads: readonly Read[];
  readonly steps: readonly Step[];
  /** The newest version that a node has at the end. */
  readonly final: Version;
  readonly #entries = new Map<Entry['kind'], Entry[]>();
  readonly #bySignature = new Map<string, Version>();
  readonly #fingerprints: ReadonlyMap<number, string>;

  constructor({ entries }: History) {
    for (const entry of entries.toSorted((left, right) => left.atMs - right.atMs)) {
      const ofKind = this.#entries.get(entry.kind) ?? [];
      ofKind.push(entry);
      this.#entries.set(entry.kind, ofKind);
    }
    this.#fingerprints = new Map(this.all('started').map(({ node, fingerprint }) => [node, fingerprint]));
    for (const read of this.all('read'))
      if (read.signed !== undefined && !this.#bySignature.has(read.signature))
        this.#bySignature.set(read.signature, versionOf(read.signed, read));
    this.versions = [...this.#bySignature.values()];
    this.reads = this.all('read').map((read) => ({ ...read, version: this.version(read.signature) }));
    if (this.reads.length === 0) throw new Error('no node of this history has read a version');

    const last = new Map<number, Read>();
    this.steps = this.reads.flatMap((read) => {
      const { atMs, node, version: to } = read;
      const before = last.get(node);
      last.set(node, read);
      if (before === undefined || before.version === to || this.wasRestored(node, before.atMs, atMs))
        return [];
      return { atMs, node, from: before.version, to };
    });
    this.lastReads = [...last.values()];
    this.final = this.lastReads
      .map(({ version }) => version)
      .reduce((newest, version) => (isOlder(newest.order, version.order) ? version : newest));
  }

  /** In the order of time. */
  all<Kind extends Entry['kind']>(kind: Kind): readonly EntryOf<Kind>[] {
    return (this.#entries.get(kind) ?? []) as EntryOf<Kind>[];
  }

  version(signature: string): Version {
    const version = this.#bySignature.get(signature);
    if (version === undefined)
      throw new Error(`the history lacks the version with the signature ${signature}`);
    return version;
  }

  /** The first read of `node` that began after that time. */
  readAfter(node: number, atMs: number): Read | undefined {
    return this.reads.find((read) => read.node === node && read.beganMs > atMs);
  }

  /** -1 for a key of no node. */
  nodeOf(fingerprint: string): number {
    return [...this.#fingerprints].find(([, own]) => own === fingerprint)?.[0] ?? -1;
  }

  lists({ members }: Version, node: number): boolean {
    return members.some(({ fp }) => fp === this.#fingerprints.get(node));
  }

  wasRestored(node: number, afterMs: number, beforeMs = Number.POSITIVE_INFINITY): boolean {
    return this.all('restored').some(
      ({ atMs, node: own }) => own === node && atMs > afterMs && atMs < beforeMs,
    );
  }

  /**
   * The versions with which the node of that key came back from a restore, before these versions were all
   * read.
   */
  backupsBefore(fingerprint: string, ...versions: readonly Version[]): readonly Version[] {
    const lastMs = Math.max(...versions.map(({ atMs }) => atMs));
    return this.all('restored')
      .filter(({ node, atMs }) => node === this.nodeOf(fingerprint) && atMs < lastMs)
      .flatMap(({ node, atMs }) => this.readAfter(node, atMs)?.version ?? []);
  }

  /**
   * Whether its leader came back from a restore with an older version, and may have signed the number of
   * `version` again.
   */
  mayBeSignedTwice(version: Version, ...others: readonly Version[]): boolean {
    return this.backupsBefore(version.leader, version, ...others).some(
      (backup) => backup.term !== version.term || backup.seq < version.seq,
    );
  }

  name({ seq, leader }: Version): string {
    return `version ${seq} of n${this.nodeOf(leader)}`;
  }
}
