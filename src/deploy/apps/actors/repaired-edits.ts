/**
 * Notes the hand edits that a run has overwritten, for the leader. A comparison finds most of them before the
 * repair. An edit under a hold may be overwritten by the next change without a comparison, so a run names
 * what it has overwritten too.
 */
import { declareNote, type GroveStore } from '../../../node/ports/index.ts';
import { isRecentRepair, listedAppsMax, type Repair, type SomeFiles } from '../../../node/protocol/index.ts';
import type { ComparedFile, Comparison } from '../../ports.ts';

/** For each app, the last repair of a hand edit. The newest first. */
export const repairsNote = declareNote<readonly Repair[]>('repairs', []);

export class RepairedEdits {
  /** By app: the edits that its next run will repair. */
  readonly #due = new Map<string, SomeFiles>();
  /**
   * The apps that have had all their files since this start. Until then, a missing file may have been lost at
   * a boot.
   */
  readonly #whole = new Set<string>();

  compared(app: string, files: Comparison['files'], willRepair: boolean): void {
    const found = files.map(differencesOf);
    const edits = found.flatMap(({ edited, missing }) =>
      [edited ?? [], (this.#whole.has(app) && missing) || []].flat(),
    );
    if (found.every(({ missing }) => missing === undefined)) this.#whole.add(app);
    const [first] = edits;
    if (first === undefined || !willRepair) this.#due.delete(app);
    else this.#due.set(app, { path: first.path, count: edits.reduce((sum, { count }) => sum + count, 0) });
  }

  written(app: string): void {
    this.#whole.add(app);
  }

  // g[impl report.repaired]
  /** After a run that has changed files. Throws the errors of the store. */
  ran(store: GroveStore, app: string, overwritten: SomeFiles | undefined, atMs: number): void {
    const files = this.#due.get(app) ?? overwritten;
    if (files === undefined) return;
    this.#due.delete(app);
    const others = store.note(repairsNote).filter((one) => one.app !== app && isRecentRepair(one, atMs));
    store.keepNotes(repairsNote.of([{ app, ...files, atMs }, ...others].slice(0, listedAppsMax)));
  }
}

function differencesOf({ target, isKnown, outcome, edits }: ComparedFile): NonNullable<typeof edits> {
  if (edits !== undefined) return edits;
  if (!isKnown || !outcome.ok || outcome.result.state === 'same' || !outcome.result.byOthers) return {};
  const file = { path: target, count: 1 };
  return outcome.result.file?.seal === 'missing' ? { missing: file } : { edited: file };
}
