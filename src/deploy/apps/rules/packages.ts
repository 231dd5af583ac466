/** The entries of an app's `packages`, and what dpkg's state says about them. */
import { packageEntryCharactersMax } from './app-limits.ts';

/** dpkg would stop the node, and with it the installation. */
export const ownPackage = 'grove-node';

export interface WantedPackage {
  /** The entry of `packages`, which is passed to apt unchanged. */
  readonly entry: string;
  /** With its architecture, if the entry has one. */
  readonly name: string;
  readonly version: string | null;
  readonly isRemoval: boolean;
}

/** A package in dpkg's database. */
export interface KnownPackage {
  /** `NAME:ARCHITECTURE`, and also the bare name unless the architecture is foreign. */
  readonly names: readonly string[];
  readonly version: string;
  /** dpkg's word, such as `installed` or `half-configured`. */
  readonly state: string;
  readonly isHeld: boolean;
}

const namePattern = /^[a-z0-9][a-z0-9+.-]*[a-z0-9+](?::[a-z0-9]+)?$/;
const versionPattern = /^[0-9][A-Za-z0-9.+~:-]*$/;

/** Such an entry is the path of a source. */
export function isCarriedPackage(entry: string): boolean {
  return entry.startsWith('./') && entry.endsWith('.deb');
}

export function readPackage(entry: string): WantedPackage {
  const isRemoval = entry.endsWith('-');
  const [name = '', ...rest] = (isRemoval ? entry.slice(0, -1) : entry).split('=');
  return { entry, name, version: rest.length === 0 ? null : rest.join('='), isRemoval };
}

/** Null for an entry that apt cannot take for an option, a pattern, a file or a release. */
export function packageProblem(entry: string): string | null {
  if (entry.length > packageEntryCharactersMax)
    return `is longer than ${packageEntryCharactersMax} characters`;
  if (entry.endsWith('.deb'))
    return 'must begin with ./ to name a file beside the definition, as ./vendor.deb does';
  const { name, version, isRemoval } = readPackage(entry);
  if (!namePattern.test(name) || (version !== null && (isRemoval || !versionPattern.test(version))))
    return 'must be one package, as NAME, NAME=VERSION or NAME-, in lower case and without a pattern';
  // apt drops the plus from a name that it does not know.
  return withoutArchitecture(name).replace(/\+$/, '') === ownPackage
    ? 'must be another package than Grove itself, which the recipe upgrade-grove.yaml upgrades'
    : null;
}

export function withoutArchitecture(name: string): string {
  return name.replace(/:.*/, '');
}

export function findPackage(known: readonly KnownPackage[], name: string): KnownPackage | undefined {
  return known.find(({ names }) => names.includes(name));
}

export function isAbsent(found: KnownPackage | undefined): boolean {
  return found === undefined || ['not-installed', 'config-files'].includes(found.state);
}

export function isBroken(found: KnownPackage | undefined): boolean {
  return ['half-installed', 'unpacked', 'half-configured'].includes(found?.state ?? '');
}

/** How the machine differs from the entry; null when it does not. */
export function packageDifference(wanted: WantedPackage, known: readonly KnownPackage[]): string | null {
  const { name } = wanted;
  const found = findPackage(known, name);
  if (found === undefined || isAbsent(found)) return wanted.isRemoval ? null : `${name} is not installed`;
  if (wanted.isRemoval) return `${name} is still installed`;
  if (found.state !== 'installed') return `${name} is ${found.state}`;
  return wanted.version === null || wanted.version === found.version
    ? null
    : `${name} has version ${found.version}, not ${wanted.version}`;
}
