/**
 * The ledger of a signed app while one task runs. A source may have 25,000 files, so the ledger is read once,
 * and the entries of copies are written together, before the journal moves on. After a power cut in between,
 * the journal brings the listed files back.
 */
import { groupedBy } from '../../../node/protocol/index.ts';
import type { FileLedger, LedgerFile } from '../../ports.ts';
import { fileNameOf } from '../rules/index.ts';

/** Runs `use`, and gives undefined if it fails. */
type Guard = <Result>(use: () => Result) => Result | undefined;

export class TaskLedger {
  readonly #ledger: FileLedger | undefined;
  readonly #app: string;
  readonly #guard: Guard;
  #entries: Map<string, LedgerFile> | undefined;
  #byName: ReadonlyMap<string, readonly LedgerFile[]> | undefined;
  readonly #changes = new Map<string, LedgerFile | null>();

  /** Without `ledger` there are no entries, and nothing is noted. */
  constructor(ledger: FileLedger | undefined, app: string, guard: Guard) {
    this.#ledger = ledger;
    this.#app = app;
    this.#guard = guard;
  }

  /** By target. Undefined without a readable ledger. */
  get entries(): ReadonlyMap<string, LedgerFile> | undefined {
    const ledger = this.#ledger;
    this.#entries ??=
      ledger && this.#guard(() => new Map(ledger.read(this.#app).map((file) => [file.target, file])));
    return this.#entries;
  }

  entryOf(target: string): LedgerFile | null {
    return this.entries?.get(target) ?? null;
  }

  /**
   * The entries of all apps that have the target's file name, as they were at the last write. Links may lead
   * them to the same file.
   */
  namesakesOf(target: string): readonly LedgerFile[] {
    const ledger = this.#ledger;
    if (ledger !== undefined && this.#byName === undefined) {
      const entriesOf = (app: string) =>
        app === this.#app ? [...(this.entries?.values() ?? [])] : ledger.read(app);
      const entries = this.#guard(() => ledger.apps().flatMap(entriesOf)) ?? [];
      this.#byName = groupedBy(entries, (entry) => fileNameOf(entry.target));
    }
    const namesakes = this.#byName?.get(fileNameOf(target)) ?? [];
    // Skip links that this task has removed from the ledger: the path may now hold the machine's own link.
    return namesakes.filter((entry) => !entry.isLink || this.#changes.get(entry.target) !== null);
  }

  /** Null deletes the entry. */
  note(target: string, entry: LedgerFile | null): void {
    const before = this.entryOf(target);
    if (this.#entries === undefined || JSON.stringify(before) === JSON.stringify(entry)) return;
    this.#entries.delete(target);
    if (entry !== null) this.#entries.set(target, entry);
    this.#changes.set(target, entry);
    if ((entry ?? before)?.copy === undefined) this.write();
  }

  write(): void {
    if (this.#changes.size === 0) return;
    this.#byName = undefined;
    this.#guard(() => {
      this.#ledger?.write(this.#app, [...(this.#entries?.values() ?? [])], this.#changes);
      this.#changes.clear();
    });
  }
}

export function unwrittenCopy(target: string): LedgerFile {
  return { target, isCreated: false, digest: null, copy: { size: 0, blocks: [] } };
}
