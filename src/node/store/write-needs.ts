/**
 * Each method of the store is declared beside its implementation: as a read, or as a write with what it
 * needs. `HealingStore` acts on that. Whether a write waits for the disk is a matter of its connection.
 */
import type { GroveStore } from '../ports/store.ts';

export type WriteNeed =
  | 'plain'
  /** An optional write. A full disk refuses it, so that the disk reserve is left for the next version. */
  | 'droppable'
  /** It may store a decision, which the recovery file takes at once. */
  | 'recovery-file'
  /** It may revoke a right of a key or token, and must survive the loss of the write-ahead log. */
  | 'checkpoint';

type Method = (...given: never[]) => unknown;

/** No interface: the declarations of other files could not name one that is not exported. */
type Declaration = { readonly needs: readonly WriteNeed[] };

/** A table whose methods all come from `write` or `reads`. */
export type Declared<Table> = {
  readonly [Name in keyof Table]: Table[Name] extends Method
    ? Table[Name] & Declaration
    : Declared<Table[Name]>;
};

/** These writes of the store's port, declared. */
export type Writes<Name extends keyof GroveStore> = Declared<Pick<GroveStore, Name>>;

/** A method without a result can only be a write. */
type WithResults<Table> = {
  readonly [Name in keyof Table]: (() => void) extends Table[Name] ? never : unknown;
};

export function write<Write extends Method>(
  needs: WriteNeed | readonly WriteNeed[],
  method: Write,
): Write & Declaration {
  return Object.assign(method, { needs: [needs].flat() });
}

/** Declares methods that change nothing. Only their type gets a mark. */
export function reads<Table extends object>(table: Table & WithResults<Table>): NoInfer<Declared<Table>> {
  return table as Declared<Table>;
}

export function needsOf(method: Method & Partial<Declaration>): readonly WriteNeed[] {
  return method.needs ?? [];
}
