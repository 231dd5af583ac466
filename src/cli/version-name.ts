/** How operators name a version on the command line: by its number, or a set-aside one by its hash. */
import { InvalidArgumentError } from 'commander';

export type VersionName = number | string;

export function versionName(text: string): VersionName {
  if (/^[0-9]+$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text);
  if (/^[0-9a-f]{8,64}$/i.test(text)) return text.toLowerCase();
  throw new InvalidArgumentError('It must be a whole number, or the hash of a set-aside version.');
}

/** The fields of a request that name the version. */
export function versionParams(name: VersionName | undefined) {
  return typeof name === 'string' ? { hash: name } : { seq: name };
}
