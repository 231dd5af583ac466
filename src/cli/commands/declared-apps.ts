/** `apps apply` and `apps diff`, and the commands for an app whose files differ from its definition. */

import { statSync } from 'node:fs';
import type { AnswerOf } from '../../daemon/methods/index.ts';
import {
  type AppDefinition,
  durationText,
  holdMsMax,
  inOrderOfApps,
  parseDuration,
  shownStep,
} from '../../deploy/apps/rules/index.ts';
import type { AppApplied, AppPreviewed } from '../../deploy/operate/contract/app-results.ts';
import { ctlStep, type Json } from '../../node/protocol/index.ts';
import { expandHome } from '../../support/files/index.ts';
import { describeProblems } from '../../support/text/yaml/index.ts';
import { type AcceptOptions, acceptOption } from '../accept-options.ts';
import { type CommandContext, ifAnswered } from '../context.ts';
import { CtlError, isRefusal, usageError } from '../exit.ts';
import type { CtlCommand, Run } from '../help.ts';
import {
  type Output,
  safe,
  showNotes,
  shownAsJson,
  showTable,
  showWarnings,
  withWarnings,
} from '../output.ts';
import { definitionFiles, inputName } from '../read-input.ts';
import { addResumeCommand } from './site.ts';
import { applyDefinition, diffOf, readDefinition } from './system-apps.ts';

/** Returns a function that adds a command whose first argument is an app. */
export function commandsOfApp(parent: CtlCommand) {
  return (name: string, about: string) => parent.command(name).description(about).argument('<app>');
}

export function addDeclaredAppCommands(apps: CtlCommand, run: Run): void {
  const ofApp = commandsOfApp(apps);
  apps
    .command('apply')
    .description('create an app from a file, or change it in place: values, secrets and mappings stay')
    .argument('<file>', 'YAML or JSON, or a directory of such files; - reads standard input')
    .option('--dry-run', 'show what would change and what would run, and change nothing')
    .addOption(acceptOption())
    .examples('nginx.yaml', '/etc/seedling/apps --dry-run')
    .action(run(applyApps));
  ofApp('diff', 'how the files of an app differ from their expected content (drift); secrets are not shown')
    .examples('web')
    .action(run(diffApp));
  ofApp('run', 'write the files of an app and run its on_change, signal or restart now')
    .examples('web')
    .action(run((context: CommandContext, name: string) => ask(context, 'run', name)));
  ofApp('retry', 'retry a change that failed or was undone, at once')
    .examples('web')
    .action(run((context: CommandContext, name: string) => ask(context, 'retry', name)));
  ofApp('cancel', 'stop the running change of an app, until a newer value comes or you run apps retry')
    .examples('web')
    .action(run(cancelApp));
  ofApp('hold', 'pause an app: no changes and no repairs of its files until apps resume')
    .option('--last-good', 'first undo a change that is on probation or has failed')
    .option('--for <time>', 'end the hold after this time, such as 30m or 6h')
    .examples('web', 'web --last-good --for 6h')
    .action(run(holdApp));
  addResumeCommand(apps, run);
  ofApp('logs', "the output of an app's commands, the newest last").examples('web').action(run(logs));
  ofApp('overwritten', 'copies of files that were edited by hand before the node repaired them')
    .argument('[copy]', 'print this copy')
    .examples('web')
    .action(run(overwritten));
}

interface Source {
  /** As it was named. */
  readonly path: string;
  readonly file: string;
  readonly text: string;
  readonly definition: AppDefinition;
}

/**
 * Every file is read and checked before anything is sent; a file that the node refuses keeps no other from
 * being applied.
 */
async function applyApps(
  context: CommandContext,
  given: string,
  { dryRun = false, accept }: AcceptOptions & { readonly dryRun?: boolean },
): Promise<void> {
  const { output, io } = context;
  const path = expandHome(given, io.env);
  const isDirectory = path !== '-' && statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
  const paths = isDirectory ? definitionFiles(path) : [path];
  if (paths.length === 0) throw usageError(`${path} holds no file that ends in .yaml, .yml or .json`);
  const { parseDefinitionFile, templateFileDoubts } = await import('../../deploy/apps/index.ts');
  const sources: Source[] = [];
  const mistakes: string[] = [];
  for (const file of paths) {
    try {
      const source = { path: inputName(file), file, text: await readDefinition(context, file) };
      const parsed = parseDefinitionFile(source.text);
      if (parsed.ok) sources.push({ ...source, definition: parsed.definition });
      else mistakes.push(describeProblems(parsed.problems, source.path));
    } catch (error) {
      if (!(error instanceof CtlError)) throw error;
      mistakes.push(error.message);
    }
  }
  if (mistakes.length > 0) throw usageError(mistakes.join('\n'));
  const answers: Json[] = [];
  const refusals: CtlError[] = [];
  for (const source of inOrderOfApps(sources)) {
    try {
      const answer = await applyDefinition(context, source, dryRun, accept);
      // The node warns of the definition's text, and reads a template file only when it writes the target.
      const warnings = [...(answer.warnings ?? []), ...templateFileDoubts(source.definition)];
      answers.push(withWarnings(answer, warnings));
      if (output.json) continue;
      if ('files' in answer) showPreview(output, answer);
      else showApplied(output, answer);
      const located = warnings.map((warning) => `${source.path}: ${warning}`);
      showWarnings(output, located);
    } catch (error) {
      if (!isDirectory || !isRefusal(error)) throw error;
      refusals.push(new CtlError(error.exitCode, error.code, `${source.path}: ${error.message}`));
    }
  }
  output.result(isDirectory ? answers : (answers[0] ?? null));
  const [first] = refusals;
  if (first !== undefined)
    throw new CtlError(first.exitCode, first.code, refusals.map(({ message }) => message).join('\n'));
}

function showApplied(output: Output, answer: AppApplied): void {
  const { app, created, changed, schedule, generation } = answer;
  const runs = schedule === 'accepted' ? '; applying it now' : '';
  if (created) output.line(`created ${safe(app)}, generation ${generation}${runs}`);
  else if (changed.length === 0) output.line(`${safe(app)} is as the file says${runs}`);
  else output.line(`changed ${changed.map((field) => safe(field)).join(', ')} of ${safe(app)}${runs}`);
}

function showPreview(output: Output, answer: AppPreviewed): void {
  const { app, created, changed, dropped, mapped, unmapped, files, runs } = answer;
  if (created) output.line(`${safe(app)} would be created`);
  else if (changed.length === 0) output.line(`${safe(app)} is as the file says`);
  else output.line(`${safe(app)} would change: ${changed.map((field) => safe(field)).join(', ')}`);
  for (const { app_param, grove_param } of mapped)
    output.line(`${safe(app_param)} would follow ${safe(grove_param)}`);
  for (const { app_param, grove_param } of unmapped)
    output.line(`${safe(app_param)} would no longer follow ${safe(grove_param)}`);
  for (const name of dropped) output.line(`the value of ${safe(name)} would go`);
  showFiles(output, files);
  showRuns(output, runs);
}

function showFiles(output: Output, files: AppPreviewed['files']): void {
  for (const { target, state, detail, diff } of files) {
    if (state === 'same') continue;
    output.line(
      state === 'unknown' ? safe(detail ?? target, 512) : `${safe(target, 512)} ${safe(detail ?? '')}`,
    );
    for (const line of diff === null || diff === '' ? [] : diff.split('\n')) {
      const shown = `  ${safe(line, 512)}`;
      if (line.startsWith('+')) output.line(output.style.good(shown));
      else output.line(line.startsWith('-') ? output.style.bad(shown) : shown);
    }
  }
}

function showRuns(output: Output, runs: readonly string[]): void {
  for (const command of runs) output.line(`would run: ${safe(command, 512)}`);
  if (runs.length === 0) output.line('nothing would run');
}

async function diffApp(context: CommandContext, name: string): Promise<void> {
  const { output } = context;
  const answer = await diffOf(context, name);
  if (shownAsJson(output, answer)) return;
  const { files, unit = null, runs } = answer;
  if (files.every(({ state }) => state === 'same') && runs.length === 0)
    return output.line(`${safe(name)} is as it is declared`);
  showFiles(output, files);
  if (unit !== null) output.line(`${safe(unit, 512)} does not run`);
  showRuns(output, runs);
}

async function ask({ request, output }: CommandContext, what: 'run' | 'retry', name: string): Promise<void> {
  const answer = await request(`/apps/${what}`, { app: name });
  if (shownAsJson(output, answer)) return;
  const { schedule, not_waited_for: skipped } = answer;
  const early = skipped === undefined ? '' : `, and did not wait for ${safe(skipped.join(', '))}`;
  if (schedule === 'accepted')
    output.line(`${safe(name)} runs${early}: seedling-ctl apps logs ${safe(name)}`);
  else if (what === 'run') output.line(`${safe(name)} has nothing to run`);
  else output.line(`nothing of ${safe(name)} failed: \`apps run ${safe(name)}\` runs it all the same`);
}

async function cancelApp({ request, output }: CommandContext, name: string): Promise<void> {
  output.result(await request('/apps/cancel', { app: name }));
  output.line(`ending what runs for ${safe(name)}: \`apps retry ${safe(name)}\` begins it again`);
}

async function holdApp(
  { request, output }: CommandContext,
  name: string,
  { lastGood = false, for: time }: { readonly lastGood?: boolean; readonly for?: string },
): Promise<void> {
  const forMs = time === undefined ? null : parseDuration(time);
  if (time !== undefined && (forMs === null || forMs === 0 || forMs > holdMsMax))
    throw usageError(
      `--for ${safe(time)}: give a time with its unit, such as 30m or 6h, of at most ${durationText(holdMsMax)}`,
    );
  const answer = await request('/apps/hold', { app: name, last_good: lastGood, for_ms: forMs });
  if (shownAsJson(output, answer)) return;
  const app = safe(name);
  if (answer.schedule === 'accepted') output.line(`${app} goes back to its last good values`);
  else if (lastGood) output.line(`${app} has no last good values, and stays as it is`);
  const until = forMs === null ? 'until' : `for ${durationText(forMs)}, or until`;
  output.line(`${app} is held ${until} \`apps resume ${app}\``);
}

async function logs({ request, output }: CommandContext, name: string): Promise<void> {
  const { operations } = await request('/apps/show', { app: name }).catch(async (error: unknown) => {
    if (!(error instanceof CtlError) || error.code !== 'not_found') throw error;
    throw error.reworded([error.message, ...(await fleetLogAdvice(request, name, 0))].join('; '));
  });
  output.result(
    operations.map(({ started_at, kind, state, detail, output: printed = null, checks }) => ({
      started_at,
      kind,
      state,
      detail,
      output: printed,
      ...(checks && { checks }),
    })),
  );
  if (output.json) return;
  if (operations.length === 0) output.line(`nothing was run for ${safe(name)} yet`);
  for (const operation of operations.toReversed()) showOperation(output, operation);
  showNotes(output, await fleetLogAdvice(request, name, 1));
}

/**
 * Empty unless other members report the app, which only the leader knows. `ownCount` is 1 if this node has
 * the app too.
 */
async function fleetLogAdvice(
  request: CommandContext['request'],
  app: string,
  ownCount: number,
): Promise<readonly string[]> {
  const [fleet] = (await ifAnswered(request('/grove/apps', { app, members_limit: 1 })))?.apps ?? [];
  const [worst] = fleet !== undefined && fleet.members_count > ownCount ? fleet.members : [];
  return worst ? [`for the log of a member, run ${ctlStep('diagnose', app, '--on', worst).text}`] : [];
}

type ShownOperation = AnswerOf<'/apps/show'>['operations'][number];

/** How a run ended and what it printed, line by line, and then the same of each of its checks. */
export function showOperation(output: Output, operation: ShownOperation): void {
  const {
    started_at,
    reason,
    state,
    detail,
    output: all = null,
    own_output: printed = all,
    checks = [],
  } = operation;
  const print = (text: string | null, indent: string) => {
    for (const line of text?.replace(/\n$/, '').split('\n') ?? []) output.line(indent + safe(line, 4_096));
  };
  const remark = detail === null ? '' : `: ${safe(detail, 512)}`;
  const step = reason === 'prepare' || reason === 'undo' ? reason : shownStep(operation);
  output.line(`${started_at} ${safe(step)} ${state}${remark}`);
  const isOfCheck =
    state === 'failed' && checks.some((check) => check.state === 'failed' && check.output === printed);
  if (!isOfCheck) print(printed, '  ');
  for (const check of checks) {
    if (check.name === step && !check.exit_code && !check.output) continue;
    output.line(
      `  ${safe(check.name, 512)} ${check.state}${check.exit_code ? ` with exit code ${check.exit_code}` : ''}`,
    );
    print(check.output ?? null, '    ');
  }
}

async function overwritten(
  { request, output, io }: CommandContext,
  app: string,
  name: string | undefined,
): Promise<void> {
  if (name !== undefined) {
    const answer = await request('/apps/overwritten/text', { app, name });
    if (shownAsJson(output, answer)) return;
    for (const line of answer.text.replace(/\n$/, '').split('\n')) io.stdout.write(`${safe(line, 4_096)}\n`);
    return;
  }
  const copies = await request('/apps/overwritten', { app });
  if (shownAsJson(output, copies)) return;
  if (copies.length === 0) return output.line(`nothing of ${safe(app)} was overwritten`);
  const rows = copies.map((copy) => [copy.at, copy.target ?? '-', String(copy.bytes), copy.name]);
  showTable(output, ['OVERWRITTEN', 'FILE', 'BYTES', 'COPY'], rows);
}
