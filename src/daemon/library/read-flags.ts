/**
 * Reads the text `'false'` in a flag of a command as "off".
 *
 * A JavaScript program may write `{ replace: process.env.REPLACE }`. The flag then holds a text, and `'false'` is truthy, so the node
 * would replace a live member. Not every `'false'` can be converted, because that is also a valid value of a param. So this file lists
 * the names of all flags, and converts only those. The list is typed by the commands, and the compiler asks for the row of a new flag.
 */
import type { GroveCommand } from '../../operator/index.ts';

/** The names of the fields of type boolean, at any depth. */
type FlagsIn<Part> = Part extends readonly (infer Item)[]
  ? FlagsIn<Item>
  : Part extends object
    ? {
        [Name in keyof Part]-?: NonNullable<Part[Name]> extends boolean ? Name : FlagsIn<Part[Name]>;
      }[keyof Part]
    : never;

/** The value that switches each flag off. A flag of the type `true` has no `false`, and is left out instead. */
const switchedOff: Record<FlagsIn<GroveCommand>, false | undefined> = {
  acceptRollback: false,
  add: false,
  althoughRemoved: false,
  instead: false,
  isNumbered: false,
  keepsLeader: false,
  keepsReaders: false,
  promotes: false,
  repeats: false,
  replace: false,
  isNewer: undefined,
  isRollback: undefined,
  leader_dials: undefined,
  restart: undefined,
  resume: undefined,
};

/** The deepest flag is `command.change.newcomers[0].isNumbered`. */
const depthMax = 4;

// i[impl library.flags]
/** Returns the command with its flags read. The caller's objects stay unchanged, and a part without such a flag is not copied. */
export function readFlags<Given>(given: Given, depth = depthMax): Given {
  if (typeof given !== 'object' || given === null || depth === 0) return given;
  const changes = Object.entries(given).flatMap(([name, value]) => {
    const isOff = value === 'false' && Object.hasOwn(switchedOff, name);
    const read: unknown = isOff ? Reflect.get(switchedOff, name) : readFlags(value, depth - 1);
    return Object.is(read, value) ? [] : [{ name, read }];
  });
  if (changes.length === 0) return given;
  const copy = Object.assign(Array.isArray(given) ? [] : {}, given);
  for (const { name, read } of changes) {
    if (read === undefined) Reflect.deleteProperty(copy, name);
    else Reflect.set(copy, name, read);
  }
  return copy;
}
