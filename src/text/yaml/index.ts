/** Exports of the reader for YAML and JSON files. */
export { describeProblems, type FileProblem, withoutQuote } from './file-problem.ts';
export { shownPath, YamlValues } from './values.ts';
export { isEmpty, offset, problemsMax, textOf, YamlFile } from './yaml-file.ts';
