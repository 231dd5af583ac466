/** The notes of the changes that wait for another app. */
import { declareNote, type GroveStore } from '../../../ports/index.ts';

export interface OrderWait {
  readonly app: string;
  readonly after: string;
  /** The versions whose news wait. */
  readonly seqs: readonly number[];
  /** The version since which a definition has waited. A later definition has its changes too, and inherits the wait. */
  readonly definitionSeq?: number | undefined;
}

/** Stored, because the fix of the other app replaces the version that began the wait. */
export const orderWaitsNote = declareNote<readonly OrderWait[]>('orderWaits', []);
/** The versions that need no window any more. */
export const orderBegunNote = declareNote<readonly { readonly app: string; readonly seq: number }[]>(
  'orderBegun',
  [],
);

/** The first app that this one waits for. */
export function awaitedApp(store: Pick<GroveStore, 'note'>, app: string): string | undefined {
  return store.note(orderWaitsNote).find((one) => one.app === app)?.after;
}
