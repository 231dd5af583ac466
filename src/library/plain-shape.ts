/**
 * Checks which fields of a value are texts, numbers and lists. A program in JavaScript has no compiler to do
 * so.
 */
import { type Refused, refuseField } from '../node/protocol/index.ts';

/**
 * A check, a list of one shape, or the fields of an object. A field whose name ends with `?` may be left out.
 */
export type Shape = Check | [Shape] | Fields;
export type Fields = { readonly [field: string]: Shape };
type Check = (value: unknown, path: string) => Refused | null;

/** The first mistake, with the path of its field. Null for a value that has the shape. */
export function refuseMisshapen(shape: Shape, value: unknown, path: string): Refused | null {
  if (typeof shape === 'function') return shape(value, path);
  if (value == null) return refuseField(path, 'must be there');
  let fields = shape as Fields;
  if (Array.isArray(shape)) {
    if (!Array.isArray(value)) return refuseField(path, 'must be a list');
    fields = Object.fromEntries(Array.from(value, (_, index) => [index, shape[0]]));
  }
  for (const [key, inner] of Object.entries(fields)) {
    const name = key.replace('?', '');
    const given: unknown = Object(value)[name];
    const refused =
      given === undefined && key !== name ? null : refuseMisshapen(inner, given, `${path}.${name}`);
    if (refused !== null) return refused;
  }
  return null;
}

export function plain(wanted: string, fits: (value: unknown) => boolean): Check {
  return (value, path) => (fits(value) ? null : refuseField(path, `must be ${wanted}`));
}

export const text = plain('text', (value) => typeof value === 'string');
export const callback = plain('a function', (value) => typeof value === 'function');

export function orNull(shape: Shape): Check {
  return (value, path) => (value === null ? null : refuseMisshapen(shape, value, path));
}
