/**
 * Recognises lists of machines that are given in place of a params file. Each problem ends a sentence that
 * begins with "file".
 */

/** Only the beginning of a file is looked at. */
const linesMax = 50;
const remedy = 'name it in a params file with `members: sites.csv`';

/** For a text that was refused. Null if it is neither INI nor CSV. */
export function inventoryProblem(text: string): string | null {
  const lines = text
    .split('\n')
    .filter((line) => !/^\s*(?:[#;]|$)/.test(line))
    .slice(0, linesMax);
  if (lines.some((line) => /^(?:\s*\{|(?:set|unset|groups|members):)/.test(line))) return null;
  return iniProblem(lines) ?? csvProblem(lines);
}

export function iniProblem(lines: readonly string[]): string | null {
  return lines.some((line) => /^\[[\w:. -]+\]\s*$|^(?!export )[\w.-]+\s+ansible_\w+=/.test(line))
    ? `looks like an INI file, which Grove does not read: for values, keep only the lines NAME=value. Save an inventory as CSV with a column label, and ${remedy}`
    : null;
}

/** Detects a CSV table: most lines have the same delimiter, with no YAML or .env syntax before it. */
function csvProblem(lines: readonly string[]): string | null {
  const delimiters = lines.map((line) => /^[^\s:=,;[{-][^:=,;\t]*([,;\t])/.exec(line)?.[1]);
  const rows = Math.max(...[...',;\t'].map((one) => delimiters.filter((found) => found === one).length));
  return rows > 1 && 2 * rows >= lines.length
    ? `looks like a CSV table, which is no params file: give it a column label, and ${remedy}`
    : null;
}
