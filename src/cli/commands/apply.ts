/** `grove apply`: a file of params, published as one change, or not at all when nothing differs. */
import type { Command } from 'commander';
import {
  isParamKind,
  isSecretKind,
  kindOfValue,
  paramValueProblem,
  plainValue,
} from '../../protocol/index.ts';
import { describeProblems } from '../../text/yaml/index.ts';
import { groveStatusAnswer, type ParamAnswer, paramsAnswer, read, seqAnswer } from '../answers.ts';
import type { ApplyFile } from '../apply-file.ts';
import type { CommandContext } from '../context.ts';
import { CtlError, exitCodes, usageError } from '../exit.ts';
import { example, type Run } from '../help.ts';
import { count, type Output, safe, showWarnings, withWarnings } from '../output.ts';
import { inputName, readInput } from '../read-input.ts';
import { valueChange } from '../value-change.ts';
import { addChangeOptions, type ChangeOptions, changeParams } from './grove.ts';
import { followerWarnings, secretWarnings } from './params.ts';
import { addWaitOptions, finishPublish, type WaitOptions } from './rollout.ts';

interface ApplyOptions extends ChangeOptions, WaitOptions {
  readonly dryRun?: true;
}

const fileHelp = `
The file is YAML or JSON:
  set:
    greeting: kia ora
    banner: { kind: multiline, value: "two\\nlines" }
  unset: [old-greeting]
`;

export function addApplyCommand(grove: Command, run: Run): void {
  const apply = grove
    .command('apply')
    .description('set and unset many params in one publish (leader only)')
    .argument('<file>', 'YAML or JSON; - reads standard input')
    .option('--dry-run', 'show what would change and publish nothing')
    .addHelpText('after', fileHelp + example('seedling-ctl grove apply params.yaml --dry-run'));
  addWaitOptions(addChangeOptions(apply)).action(run(applyFile));
}

async function applyFile(context: CommandContext, path: string, options: ApplyOptions): Promise<void> {
  const { request, output, io } = context;
  const name = inputName(path);
  const { file: wanted, warnings: doubts } = await readFile(name, await readInput(io, path));
  const current = read(paramsAnswer, await request('/grove/params'));
  const difference = compare(wanted, current);
  refuseUnfit(difference, name);
  const { set, unset } = difference;
  const warnings = [
    ...doubts,
    // i[impl ctl.secret-warning]
    ...set.flatMap(({ name, kind, value }) =>
      isParamKind(kind) && isSecretKind(kind) ? [] : secretWarnings(name, value),
    ),
    ...unset.flatMap((name) => followerWarnings(current.find((param) => param.name === name))),
  ];
  if (options.dryRun === true) {
    const shown = { set: set.map(({ name, kind, value }) => ({ name, kind, value })), unset };
    output.result(withWarnings(shown, warnings));
    showDifference(output, difference, current);
    return showWarnings(output, warnings);
  }
  if (set.length + unset.length === 0) {
    const status = read(groveStatusAnswer, await request('/grove/status'));
    const seq = status.is_member ? status.current_seq : 0;
    output.line('nothing differs: nothing published');
    showWarnings(output, warnings);
    return finishPublish(context, { seq }, seq, options, warnings);
  }
  showWarnings(output, warnings);
  const answer = await request('/grove/params/apply', {
    set: set.map(({ name, kind, value }) => ({ name, kind, value })),
    unset: [...unset],
    ...changeParams(options),
  });
  const { seq } = read(seqAnswer, answer);
  if (!output.json) showDifference(output, difference, current);
  output.line(`published ${count(set.length + unset.length, 'change')} as seq ${seq}`);
  await finishPublish(context, answer, seq, options, warnings);
}

async function readFile(
  path: string,
  text: string,
): Promise<{ file: ApplyFile; warnings: readonly string[] }> {
  const { parseApplyFile } = await import('../apply-file.ts');
  const { file, problems, warnings } = parseApplyFile(text);
  if (problems.length === 0)
    return { file, warnings: warnings.map((doubt) => describeProblems([doubt], path)) };
  // A value that a comment swallowed is missing: the warning says why.
  throw usageError(describeProblems([...problems, ...warnings], path));
}

interface SetParam {
  readonly name: string;
  readonly kind: string;
  readonly value: string;
}

interface Difference {
  readonly set: readonly SetParam[];
  readonly unset: readonly string[];
}

// i[impl ctl.apply-unfit]
/** The leader refuses these as well, but knows no lines and is not asked by `--dry-run`. */
function refuseUnfit(
  { set }: { readonly set: readonly (SetParam & { readonly line: number })[] },
  path: string,
): void {
  const problems = set.flatMap(({ name, kind, value, line }) => {
    const problem = isParamKind(kind) ? paramValueProblem(kind, value) : null;
    return problem === null ? [] : [{ line, field: `set.${name}`, problem }];
  });
  if (problems.length > 0)
    throw new CtlError(exitCodes.refused, 'requirements_invalid', describeProblems(problems, path));
}

// i[impl ctl.apply-once]
/** Only what differs: applying a file twice publishes once. */
function compare(wanted: ApplyFile, current: readonly ParamAnswer[]) {
  const now = new Map(current.map((param) => [param.name, param]));
  const set = wanted.set.flatMap(({ name, kind, value: given, line }) => {
    const present = now.get(name);
    const resolved = kind ?? present?.kind ?? kindOfValue(given);
    const value = plainValue(resolved, given);
    return present?.value === value && present.kind === resolved
      ? []
      : [{ name, kind: resolved, value, line }];
  });
  return { set, unset: wanted.unset.filter((name) => now.has(name)) };
}

/** Prints how a change would alter the current params. */
export function showDifference(
  output: Output,
  { set, unset }: Difference,
  current: readonly ParamAnswer[],
): void {
  const now = new Map(current.map((param) => [param.name, param]));
  for (const { name, kind, value } of set) {
    const old = now.get(name);
    const kindChange = old !== undefined && old.kind !== kind ? ` (${old.kind} → ${kind})` : '';
    const lines = valueChange(`${name}${kindChange}`, old?.value ?? null, value);
    for (const line of lines) output.line(old === undefined ? output.style.good(line) : line);
  }
  for (const name of unset)
    output.line(output.style.bad(`- ${safe(name)} (was ${safe(now.get(name)?.value ?? '')})`));
  if (set.length + unset.length === 0) output.line('nothing differs');
}
