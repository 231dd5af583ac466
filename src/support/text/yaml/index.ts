/** Reads YAML and JSON files, and names the line and the column of each mistake. */
export { describeProblems, type FileProblem, withoutQuote } from './file-problem.ts';
export { shownPath, YamlValues } from './values.ts';
export { isEmpty, offset, problemsMax, textOfScalar, YamlFile } from './yaml-file.ts';
