/**
 * Reads the definitions in a payload, so that the leader knows what its members will make of them. Nothing
 * here verifies a signature, so nothing may run because of these results: a member parses a definition only
 * after it has verified it.
 */
import { capacityBytesMax, readSignedApp } from '../../../node/protocol/index.ts';
import { type DefinitionFile, parseDefinitionFile } from './definition-file.ts';

/** Of all cached texts together: the definitions of the largest version. */
const cachedCharactersMax = capacityBytesMax;

/**
 * By text, the least recently used first. A publish asks for every definition, and parsing one takes a
 * millisecond or two.
 */
const cache = new Map<string, DefinitionFile>();
let cachedCharacters = 0;

/** `value`: a value of the kind `app`, or a definition that is not signed yet. */
export function assignedDefinition(value: string): DefinitionFile {
  const known = cache.get(value);
  if (known === undefined) cachedCharacters += value.length;
  const file = known ?? parseValue(value);
  cache.delete(value);
  cache.set(value, file);
  for (const oldest of cache.keys()) {
    if (cachedCharacters <= cachedCharactersMax) break;
    cache.delete(oldest);
    cachedCharacters -= oldest.length;
  }
  return file;
}

/** The grove params that an app follows, with its window. A definition with mistakes follows none. */
export function followedBy(value: string): readonly string[] {
  const file = assignedDefinition(value);
  if (!file.ok) return [];
  const { follow = {}, window } = file.definition;
  return Object.values(follow).concat(window ?? []);
}

/** The param with an app's maintenance window. */
export function windowOfApp(value: string): string | undefined {
  const file = assignedDefinition(value);
  return file.ok ? file.definition.window : undefined;
}

function parseValue(value: string): DefinitionFile {
  const read = readSignedApp(value);
  return read.ok ? parseDefinitionFile(read.value.text, 'signed') : parseDefinitionFile(value, 'unsigned');
}
