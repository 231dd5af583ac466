/**
 * What a change of `keep`, `owner` or a target means for a service's data. Pure, for the signer and the
 * leader.
 */
import { pathMatcher } from '../patterns/index.ts';
import {
  type AppDefinition,
  type AppRender,
  entriesAt,
  fileNameOf,
  isDirectoryTarget,
  sparingChownPrepare,
} from '../rules/index.ts';

/** Everything that the step from `earlier` to `next` risks. */
export function dataWarnings(earlier: AppDefinition, next: AppDefinition): readonly string[] {
  return [keepDoubts, droppedKeepWarnings, ownerWarnings].flatMap((find) => find(earlier, next));
}

/** Those of `dataWarnings` after which the service no longer has its data. */
export function dataLosses(earlier: AppDefinition, next: AppDefinition): readonly string[] {
  return [...movedTargets(earlier, next), ...droppedKeepWarnings(earlier, next)];
}

/** A sentence for each target that `next` still writes, without a pattern of its earlier `keep`. */
export function droppedKeepWarnings(earlier: AppDefinition, next: AppDefinition): readonly string[] {
  return earlier.render.flatMap(({ target, keep = [] }) => {
    const dropped = keep.filter((pattern) => {
      if (pattern.startsWith('!') || isAbsolute(pattern, target)) return false;
      if (entryAt(next, target)?.keep?.includes(pattern)) return false;
      // Another pattern may cover the same files, as `/data/` does for `data/shop.db`.
      const sample = `${target}${pattern.replace(/^\/|\/$/g, '')}/*`;
      return mayReplace(next, isDirectoryTarget(target) ? sample : target);
    });
    if (dropped.length === 0) return [];
    return `\`keep\` of ${target} no longer has ${dropped.join(', ')}, so carried files replace the service's data there`;
  });
}

/**
 * Why the service would probably lose its data, each with the cure. `earlier` is null for a first release.
 */
export function keepDoubts(earlier: AppDefinition | null, next: AppDefinition): readonly string[] {
  const absolute = next.render.flatMap(({ target, keep = [] }) =>
    keep
      .filter((pattern) => isAbsolute(pattern, target) && !entryAt(earlier, target)?.keep?.includes(pattern))
      .map((pattern) => {
        const meant = JSON.stringify(`/${pattern.slice(target.length) || '*'}`);
        return `\`keep\` has ${pattern}, but its patterns begin below the target ${target}: write ${meant}`;
      }),
  );
  return [...absolute, ...movedTargets(earlier, next)];
}

function movedTargets(earlier: AppDefinition | null, next: AppDefinition): readonly string[] {
  const added = next.render.filter(({ source, target }) => source && !entryAt(earlier, target));
  return (earlier?.render ?? []).flatMap(({ source, target, keep }) => {
    const heir = added.find((one) => one.source === source) ?? added.find((one) => one.keep && keep);
    const kept = keep ?? heir?.keep;
    if (heir === undefined || kept === undefined || entryAt(next, target)) return [];
    return `the target has moved to ${heir.target}, and the data under \`keep\` (${kept.join(', ')}) would stay in ${target}: copy the data in \`prepare\`, or keep the earlier target`;
  });
}

/** A member gives a new owner only the files that it places, so a service could still not write its data. */
export function ownerWarnings(earlier: AppDefinition, next: AppDefinition): readonly string[] {
  return next.render.flatMap((entry) => {
    const { target, keep, owner = next.user } = entry;
    const before = entryAt(earlier, target);
    if (before === undefined || owner === (before.owner ?? next.user)) return [];
    if (!isDirectoryTarget(target) && keep === undefined) return [];
    const prepare = JSON.stringify(next.prepare ?? null);
    if (
      prepare.includes('chown') &&
      prepare.includes(`${owner}`) &&
      prepare !== JSON.stringify(earlier.prepare ?? null)
    )
      return [];
    return `the \`owner\` of ${target} becomes ${owner}, but existing directories and kept files do not change hands: let \`prepare\` do that, as in \`${sparingChownPrepare(next, entry)}\``;
  });
}

function entryAt(definition: AppDefinition | null, target: string): AppRender | undefined {
  return definition?.render.find((entry) => entry.target === target);
}

/** A `keep` pattern that begins with the target was meant as a path of the machine, and matches nothing. */
function isAbsolute(pattern: string, target: string): boolean {
  return target !== '/' && `${pattern}/`.startsWith(target);
}

function mayReplace(definition: AppDefinition, path: string): boolean {
  const [entry] = entriesAt(definition, path);
  return entry !== undefined && !pathMatcher(entry.keep)(path.slice(entry.target.length) || fileNameOf(path));
}
