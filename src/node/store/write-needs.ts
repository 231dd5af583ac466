/**
 * Each method of the store is declared beside its implementation, either as a read or as a write. A write
 * also declares what special handling it needs (`WriteNeed`), which `HealingStore` provides. Whether a write
 * waits for the disk is not declared here, because it depends on the connection.
 */
import type { GroveStore } from '../ports/store.ts';

export type WriteNeed =
  | 'plain'
  /**
   * A write that the node can do without. It is refused when the disk is full, so that the reserved space is
   * left for the next version.
   */
  | 'droppable'
  /**
   * A write that may store something urgent, such as a revoked key, which has to go into the recovery file at
   * once.
   */
  | 'recovery-file'
  /**
   * A write that may revoke a right of a key or token. It is copied into the database file at once, so that
   * it survives a loss of the write-ahead log.
   */
  | 'checkpoint';

type Method = (...given: never[]) => unknown;

/**
 * The mark that `write` and `reads` add to a method. It is a type alias and not an interface, because the
 * declaration files of other modules could not name an interface that is not exported.
 */
type Declaration = { readonly needs: readonly WriteNeed[] };

/** A table whose methods all come from `write` or `reads`. */
export type Declared<Table> = {
  readonly [Name in keyof Table]: Table[Name] extends Method
    ? Table[Name] & Declaration
    : Declared<Table[Name]>;
};

/** Picks the write methods `Name` from `GroveStore`, and requires each to be declared with `write`. */
export type Writes<Name extends keyof GroveStore> = Declared<Pick<GroveStore, Name>>;

/**
 * Makes it a type error to pass `reads` a method that returns nothing, because such a method can only be a
 * write.
 */
type WithResults<Table> = {
  readonly [Name in keyof Table]: (() => void) extends Table[Name] ? never : unknown;
};

export function write<Write extends Method>(
  needs: WriteNeed | readonly WriteNeed[],
  method: Write,
): Write & Declaration {
  return Object.assign(method, { needs: [needs].flat() });
}

/**
 * Declares methods that change nothing in the database. It only marks their type, and returns the table
 * unchanged.
 */
export function reads<Table extends object>(table: Table & WithResults<Table>): NoInfer<Declared<Table>> {
  return table as Declared<Table>;
}

export function needsOf(method: Method & Partial<Declaration>): readonly WriteNeed[] {
  return method.needs ?? [];
}
