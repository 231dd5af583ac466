/** A program may take a flag from its environment, where it is a text. To JavaScript, the text `'false'` is true. */
import type { AppAsk } from '../../apps/rules/app-types.ts';
import type { GroveCommand } from '../../operator/index.ts';

/** The names of the fields of type boolean, at any depth. */
type FlagsIn<Part> = Part extends readonly (infer Item)[]
  ? FlagsIn<Item>
  : Part extends object
    ? {
        [Name in keyof Part]-?: NonNullable<Part[Name]> extends boolean ? Name : FlagsIn<Part[Name]>;
      }[keyof Part]
    : never;

/** How each flag is switched off: one of the type `true` by its absence. The compiler asks for the row of a new flag. */
const switchedOff: Record<FlagsIn<GroveCommand | Extract<AppAsk, { what: 'hold' }>>, false | undefined> = {
  ...{ force: false, acceptRollback: false, instead: false, keepsLeader: false, repeats: false },
  ...{ replace: false, isNumbered: false, keepsReaders: false, add: false, althoughRemoved: false },
  ...{ promotes: false, lastGood: false },
  ...{ isRollback: undefined, restart: undefined, isNewer: undefined, leader_dials: undefined },
};

/** The deepest flag is `command.change.newcomers[0].isNumbered`. */
const depthMax = 4;

// i[impl library.flags]
/** The command with each flag switched off that has the text `'false'`. Only the parts that change are copied. */
export function readFlags<Given>(given: Given, depth = depthMax): Given {
  if (typeof given !== 'object' || given === null || depth === 0) return given;
  let read = given;
  for (const [name, value] of Object.entries(given)) {
    const isOff = value === 'false' && Object.hasOwn(switchedOff, name);
    const meant: unknown = isOff ? Reflect.get(switchedOff, name) : readFlags(value, depth - 1);
    if (Object.is(meant, value)) continue;
    if (read === given) read = Object.assign(Array.isArray(given) ? [] : {}, given);
    if (meant === undefined) Reflect.deleteProperty(read, name);
    else Reflect.set(read, name, meant);
  }
  return read;
}
