/** Checks the arguments of `config`, for an embedded node and for a program that follows through a socket. */
import { isName, nameRule, typedName } from '../node/protocol/index.ts';
import type { Apply, ConfigOptions, ConfigSchemas, ValueSchema } from './config-types.ts';

export const timeoutMsMax = 3_600_000;

/**
 * Returns the keys of the schemas, and the options with their defaults. `isPattern` tells which keys need not
 * be names.
 */
export function checkArguments(
  schemas: ConfigSchemas,
  apply: Apply,
  options: ConfigOptions,
  isPattern = (_key: string) => false,
) {
  const { name = 'program', timeoutMs = 30_000, signal, healthy } = options;
  const entries = schemaEntries(Object(schemas));
  const unfit = entries.find(([, schema]) => typeof schema?.['~standard']?.validate !== 'function');
  if (entries.length === 0 || unfit !== undefined)
    throw new TypeError(
      `config takes an object with a Standard Schema for each param${unfit ? `, and ${unfit[0]} has none` : ''}`,
    );
  const keys = entries.map(([key]) => key);
  const params = keys.filter((key) => !isPattern(key)).map(typedName);
  const misnamed = [...params, name].find((one) => typeof one !== 'string' || !isName(one));
  if (misnamed !== undefined) throw new TypeError(`${misnamed} is no name. A name is ${nameRule}`);
  if (typeof apply !== 'function')
    throw new TypeError('the second argument of config is a function, or undefined');
  if (!(typeof timeoutMs === 'number' && timeoutMs >= 1 && timeoutMs <= timeoutMsMax))
    throw new TypeError(`timeoutMs is a number from 1 to ${timeoutMsMax}`);
  if (healthy !== undefined && typeof healthy !== 'function') throw new TypeError('healthy is a function');
  signal?.throwIfAborted();
  return { keys, name, timeoutMs, signal, healthy };
}

/** Standard Schema cannot list the keys of an object. Its sister, Standard JSON Schema, can. */
function schemaEntries(schemas: ConfigSchemas): readonly [string, ValueSchema][] {
  if (!('~standard' in schemas)) return Object.entries(schemas);
  const whole = schemas as ValueSchema;
  const libraryOptions = { unrepresentable: 'any', fallback: ({ base }: { base: unknown }) => base };
  const keys = keysOf(whole['~standard'].jsonSchema?.input({ target: 'draft-2020-12', libraryOptions }));
  if (keys.length === 0)
    throw new TypeError(
      'config cannot list the keys of this schema: give it the schema of an object that offers Standard JSON Schema, or a plain object with a schema for each param',
    );
  return [...new Set(keys)].map((key) => [key, whole]);
}

/**
 * The property names of a JSON Schema, including those in the branches of unions and intersections, and
 * behind references into `$defs`.
 */
function keysOf(root: unknown): readonly string[] {
  // A set visits each part once, also where a definition refers to itself.
  const parts = new Set([root]);
  for (const part of parts) {
    const { $ref, allOf = [], anyOf = [], oneOf = [] } = Object(part);
    for (const side of [...allOf, ...anyOf, ...oneOf]) parts.add(side);
    const id = /^#\/\$defs\/(.*)/s.exec($ref)?.[1]?.replaceAll('~1', '/').replaceAll('~0', '~');
    if (id !== undefined) parts.add(Object(root).$defs?.[id]);
  }
  return [...parts].flatMap((part) => Object.keys(Object(part).properties ?? {}));
}
