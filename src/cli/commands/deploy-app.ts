/** `apps deploy`: `check`, `apps sign` and `set --wait` for one definition. */
import { lstatSync, readFileSync, rmSync } from 'node:fs';
import { type Command, Option } from 'commander';
import { replaceFileDurably } from '../../files/index.ts';
import { refuseBelow } from '../../operator/index.ts';
import { guarded, paramOfApp, refusalOf, unacceptedGuards } from '../../protocol/index.ts';
import type { Json } from '../../protocol/types.ts';
import { naturalOrder } from '../../text/index.ts';
import { acceptParams } from '../accept-options.ts';
import type { RolloutAnswer, TrialAnswer, ValueAnswer } from '../answer-types.ts';
import { levelText } from '../change-lines.ts';
import type { CommandContext } from '../context.ts';
import { CtlError, exitCodes, refusedError, usageError } from '../exit.ts';
import { type Run, withExamples } from '../help.ts';
import { count, labelList, named, safe, showNotes } from '../output.ts';
import { addPublishOptions, type PublishOptions, publishParams } from '../publish-options.ts';
import { readInput } from '../read-input.ts';
import { refusal, refusing, signedSuffix, sourceOf } from '../signed-files.ts';
import { listSuffix } from '../sources/file-list.ts';
import { withSignedPins } from '../sources/local-sources.ts';
import { uploadBeforePublish } from '../sources/send-sources.ts';
import { offerDiagnosis } from './diagnose.ts';
import { allValues, levelOption, setParam } from './params.ts';
import { keyOption, type SignOptions, signDefinitions } from './sign-apps.ts';

type DeployOptions = PublishOptions & SignOptions & { readonly on?: string; readonly onAll?: true };

/** What the wait of `set` adds to its result. */
interface Awaited {
  readonly rollout?: RolloutAnswer;
  readonly trial_status?: TrialAnswer;
}

export function addDeployCommand(apps: Command, run: Run): void {
  const command = apps
    .command('deploy')
    .description('check, sign, upload and publish an app, and wait until it runs')
    .argument('<file>', 'the definition')
    .addOption(keyOption())
    .addOption(levelOption('for this member or group (default: where the app is set already)'))
    .addOption(new Option('--on-all', 'for the whole grove, with its leader and hubs').conflicts('on'))
    .option('--dry-run', 'show what would change, and sign and publish nothing')
    .option('--yes', 'do not ask at a terminal');
  withExamples(
    addPublishOptions(command),
    'shop.yaml --on sites',
    'shop.yaml --on sites --try-on site-1 --promote',
  ).action(run(deploy));
}

// i[impl deploy.command]
async function deploy(context: CommandContext, given: string, options: DeployOptions): Promise<void> {
  const { io, output } = context;
  if (given === '-') throw usageError('name a file: its sources and its signature lie beside it');
  const file = sourceOf(io, given);
  const app = await checkedName(context, file);
  const param = paramOfApp(app);
  // An empty value exempts its members from the app.
  const values = ((await allValues(context.request, param)) ?? []).filter(({ value }) => value !== '');
  const { on, text: place } = placeOf(values, param, options);
  await checkOptions(context, on, options);
  const unsign = await refusing(() => rememberFiles([file + signedSuffix, file + listSuffix]));
  const { signing, sources, warnings, isChanged } = await sign(context, file, values, options);
  // The leader previews only a signed definition.
  if (options.dryRun === true && isChanged) {
    const uploads = await uploadBeforePublish(context, sources, options);
    output.line(`would sign ${safe(file)}, and set ${param} for ${place}`);
    return output.result({ signing, ...uploads });
  }
  let awaited: Awaited = {};
  const result = (answer: Json) => {
    awaited = answer as Awaited;
    output.result({ ...(answer as object), signing });
  };
  try {
    await setParam({ ...context, output: { ...output, result } }, param, undefined, {
      ...options,
      ...(on !== undefined && { on }),
      accept: acceptParams(options).accept ?? [],
      kind: 'app',
      file,
      definitions: new Map([[file, { app, sources, warnings }]]),
      wait: true,
    });
  } catch (error) {
    if (isChanged && isStop(error)) {
      unsign();
      showNotes(output, [`the new signature of ${file} is discarded, because nothing was published`]);
    }
    // i[impl deploy.diagnosis]
    // A service's log must not end up in the log of a job, which more people can read.
    const isWatched = output.style.terminal !== undefined && !output.json && io.signal?.aborted !== true;
    const member = isWatched ? firstFailed(error, awaited) : undefined;
    if (member !== undefined) await offerDiagnosis(context, app, member);
    throw error;
  }
}

/** The app's name, if `check` has no finding in its text. Signing judges the sources. */
async function checkedName({ io, output }: CommandContext, file: string): Promise<string> {
  const { Definitions } = await import('../check/read-definitions.ts');
  const checked = new Definitions(io);
  const definition = checked.readText(file, await readInput(io, file));
  const findings = [...checked.mistakes].flatMap((mistake) => mistake.split('\n'));
  showNotes(output, [...checked.notes]);
  if (definition !== null && findings.length === 0) return definition.name;
  throw refusal(
    [...findings, `${file} has ${count(findings.length, 'finding')}. Nothing was signed.`].join('\n'),
  );
}

// i[impl deploy.place]
/** Without `on`, the place is the whole grove. */
function placeOf(
  values: readonly ValueAnswer[],
  param: string,
  { on, onAll }: DeployOptions,
): { readonly on: string | undefined; readonly text: string } {
  if (on !== undefined || onAll) return { on, text: on === undefined ? 'the grove' : named(on) };
  const places = new Map(values.map((one) => [one.member?.fingerprint ?? one.group, levelText(one)]));
  const [only, ...others] = places;
  if (only !== undefined && others.length === 0) return { on: only[0], text: only[1] };
  const where =
    only === undefined ? 'is not set anywhere yet' : `is set for ${labelList([...places.values()])}`;
  throw usageError(`${param} ${where}: add --on with a member or a group, or --on-all for the whole grove`);
}

/** A misspelt member, a wrong node or a key that only reads is refused before anything is signed. The preview of an empty change judges the options. */
async function checkOptions(context: CommandContext, on: string | undefined, options: DeployOptions) {
  const publishing = await publishParams(context, options);
  await context.request('/grove/params', { on });
  await context.request('/grove/params/apply', { ...publishing, ...acceptParams(options), dry_run: true });
  if (options.dryRun === true) return;
  const status = await context.request('/grove/status');
  if (status.is_member && status.own_fp !== status.leader_fp)
    throw refusedError(refusalOf('not-leader', status.leader_fp));
  const denied = refuseBelow('publish', (await context.request('/server/caller')).role, 'a deploy');
  if (denied !== null) throw refusedError(denied);
}

// i[impl deploy.guard]
async function sign(
  context: CommandContext,
  file: string,
  [held]: readonly ValueAnswer[],
  options: DeployOptions,
) {
  const { assignedDefinition, sourceModeNotes } = await import('../../apps/index.ts');
  const parsed = held && assignedDefinition(held.value);
  const published = parsed?.ok ? parsed.definition : null;
  const stopAt = (doubts: readonly string[]) => {
    const refused = unacceptedGuards(options, [guarded('doubtful-source', { lines: doubts.join('\n') })]);
    if (refused !== null) throw refusedError(refused);
  };
  const { apps, result } = await refusing(() =>
    signDefinitions(context, [file], options, { published, stopAt }),
  );
  for (const { definition, sources } of apps)
    for (const { path, here } of sources)
      if (here !== null) showNotes(context.output, sourceModeNotes(definition, path, here.manifest));
  return {
    signing: result,
    sources: apps.flatMap(({ sources, definition }) => withSignedPins(sources, definition)),
    warnings: apps.flatMap(({ warnings }) => warnings),
    isChanged: apps.some(({ changed }) => changed),
  };
}

/** Whether the leader refused because of a guard or its older release. Both refusals arrive only after signing. */
function isStop(error: unknown): boolean {
  return (
    error instanceof CtlError && (error.details?.guards !== undefined || error.code === 'unknown_method')
  );
}

/** Takes a snapshot of the files, and returns a function that restores the snapshot. */
function rememberFiles(paths: readonly string[]): () => void {
  const isFile = (path: string) => lstatSync(path, { throwIfNoEntry: false })?.isFile();
  const contents = new Map(paths.filter(isFile).map((path) => [path, readFileSync(path)]));
  return () => {
    for (const path of paths.filter(isFile)) if (!contents.has(path)) rmSync(path);
    for (const [path, content] of contents) replaceFileDurably(path, content, 0o644);
  };
}

/** Among the members that the error names: others may fail in apps that this change does not concern. */
function firstFailed(error: unknown, { rollout, trial_status }: Awaited) {
  if (!(error instanceof CtlError) || error.exitCode !== exitCodes.unfollowed) return undefined;
  const blamed = (error.details?.members ?? []) as readonly string[];
  return [...(trial_status?.members ?? []), ...(rollout?.members ?? [])]
    .filter(({ label, state }) => blamed.includes(label) && (state === 'failed' || state === 'failing'))
    .sort((left, right) => naturalOrder(left.label, right.label))[0];
}
