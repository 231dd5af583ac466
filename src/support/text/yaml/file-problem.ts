/**
 * A mistake in a file, and how a person reads it. It loads no YAML library, so that programs can show
 * mistakes that a node found.
 */

export interface FileProblem {
  /** The file with the mistake, if that is one that the main file names. */
  readonly file?: string;
  /** From 1. */
  readonly line: number;
  /** From 1. Given for syntax errors only. */
  readonly column?: number;
  readonly field: string;
  readonly problem: string;
}

/** `apps.yaml:3:9: file has …`, one line for each. */
export function describeProblems(
  problems: readonly FileProblem[],
  name: string | null,
  separator = '\n',
): string {
  return problems
    .map(({ file = name, line, column, field, problem }) => {
      const at = column === undefined ? `${line}` : `${line}:${column}`;
      return `${file === null ? 'line ' : `${file}:`}${at}: ${field} ${problem}`;
    })
    .join(separator);
}

/** A syntax error without the piece of the file that it quotes, which may be a password. */
export function withoutQuote(found: FileProblem): FileProblem {
  return found.column === undefined ? found : { ...found, problem: 'is no YAML here' };
}
