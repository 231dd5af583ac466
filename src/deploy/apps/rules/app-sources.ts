/**
 * The sources of a definition: the files, directories and packages that travel through the grove beside its
 * signed text.
 */

import type { Result } from '../../../node/protocol/types.ts';
import type { SourcePin } from '../../files/rules/source-pins.ts';
import type { AppDefinition, AppRender } from './app-types.ts';
import { isCarriedPackage } from './packages.ts';

/** Debian's name for each `process.arch`. */
const debianNames: { readonly [nodeName: string]: string } = {
  x64: 'amd64',
  arm64: 'arm64',
  arm: 'armhf',
  ia32: 'i386',
  ppc64: 'ppc64el',
  riscv64: 'riscv64',
  s390x: 's390x',
};

export const architectures = Object.values(debianNames);

export function debianArchitecture(nodeName: string): string {
  return debianNames[nodeName] ?? nodeName;
}

export interface SourceUse {
  /** As the definition has it, relative to its directory. It is the key in `sources`. */
  readonly path: string;
  /** What the manifest must describe. */
  readonly kind: 'file' | 'directory';
  /** Where the definition names it. */
  readonly field: readonly (string | number)[];
  /** Absent for a package. */
  readonly render?: AppRender;
}

interface PinnedSource extends SourcePin {
  readonly path: string;
}

export function isDirectoryTarget(target: string): boolean {
  return target.endsWith('/');
}

/** Whether the source is the directory of the definition itself, such as a project's root. */
export function isProjectSource(path: string): boolean {
  return path === './' || path === '.';
}

/**
 * A path for checking the directories above a target's files: the target itself, or a placeholder inside a
 * directory target.
 */
export function someFileOf(target: string): string {
  return isDirectoryTarget(target) ? `${target}*` : target;
}

/** The name of root's list of signers, which no source may write. */
export const appSignersName = 'app-signers';

/** For all architectures. A path that is named twice is listed twice. */
export function sourceUses({ packages = [], render }: AppDefinition): readonly SourceUse[] {
  const carried = packages.flatMap((path, index): SourceUse[] =>
    isCarriedPackage(path) ? [{ path, kind: 'file', field: ['packages', index] }] : [],
  );
  const placed = render.flatMap((entry, index) => {
    const { source = {}, target } = entry;
    const kind = isDirectoryTarget(target) ? 'directory' : 'file';
    const paths = typeof source === 'string' ? [source] : Object.values(source);
    return paths.map(
      (path): SourceUse => ({ path, kind, field: ['render', index, 'source'], render: entry }),
    );
  });
  return [...carried, ...placed];
}

/** Undefined for a template, and for a map that lacks the architecture. */
export function sourcePathOn({ source }: AppRender, architecture: string): string | undefined {
  return typeof source === 'object' ? source[architecture] : source;
}

export function pinnedSource({ sources = {} }: AppDefinition, path: string): PinnedSource | null {
  const pin = Object.hasOwn(sources, path) ? sources[path] : undefined;
  return pin === undefined ? null : { ...pin, path };
}

/**
 * The sources that a machine needs for a signed definition, each once. `architecture` is Debian's name. The
 * reason of a refusal ends a sentence that begins with the name of the app.
 */
export function neededSources(
  definition: AppDefinition,
  architecture: string,
): Result<readonly PinnedSource[], string> {
  const paths = (definition.packages ?? []).filter(isCarriedPackage);
  for (const file of definition.render.filter(({ source }) => source !== undefined)) {
    const path = sourcePathOn(file, architecture);
    if (path === undefined)
      return {
        ok: false,
        reason: `has no source of ${file.target} for the architecture ${architecture}: add one, or assign the app only to other members`,
      };
    paths.push(path);
  }
  const pinned = paths.flatMap((path) => pinnedSource(definition, path) ?? []);
  return { ok: true, value: [...new Map(pinned.map((source) => [source.sha256, source])).values()] };
}
