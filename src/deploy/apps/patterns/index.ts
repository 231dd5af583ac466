/** The patterns of a source's `keep` and `exclude`, which are those of `.gitignore`. */
import ignore from 'ignore';

/**
 * Whether the patterns match a path, or a directory above it. The path is relative to the source's directory,
 * and ends with `/` if it is a directory. Case counts, as on the members' file systems.
 */
export function pathMatcher(patterns: readonly string[] = []): (path: string) => boolean {
  if (patterns.length === 0) return () => false;
  const rules = ignore({ ignorecase: false, allowRelativePaths: true }).add(patterns);
  return (path) => path !== '' && rules.ignores(path);
}

/** Why a pattern could never match, to follow the name of its field. */
export function pathPatternProblem(pattern: string): string | null {
  if (/^\s*$|\p{Cc}/u.test(pattern)) return 'must be one pattern, such as data/ or "*.log"';
  if (pattern.startsWith('#')) return 'is a comment in .gitignore: write \\# for a name that begins with #';
  if (/(^!?|\/)\.\.?(\/|$)/.test(pattern))
    return 'cannot have . or .. as a name: write /data/ for the directory data at the top of the source';
  try {
    pathMatcher(pattern.startsWith('!') ? ['*', pattern] : [pattern])('name');
    return null;
  } catch {
    return 'is no valid pattern of .gitignore';
  }
}
