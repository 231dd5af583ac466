/**
 * The part of `apps apply`, `apps remove` and `apps diff` that only root can do for a system app, on the
 * node's machine.
 */

import { statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { AnswerOf } from '../../daemon/methods/index.ts';
import {
  type AppDefinition,
  type AppRender,
  type AppValues,
  type DiffLine,
  fieldsWith,
  lineDiff,
  prepareWords,
  renderedBytesMax,
  templateFileBytesMax,
} from '../../deploy/apps/rules/index.ts';
import type { Installation } from '../../deploy/helper/index.ts';
import { type Json, secretMark, sourceAdvice } from '../../node/protocol/index.ts';
import {
  fileReason,
  orElse,
  readBytes,
  readTextFile,
  safePath,
  withSafePath,
} from '../../support/files/index.ts';
import type { CommandContext } from '../context.ts';
import { CtlError, refusal } from '../exit.ts';
import { readInput } from '../read-input.ts';
import { refusing } from '../signed-files.ts';
import { unlessRefused } from './read-params.ts';

/** The text of a definition, with full paths of the templates that lie beside it. */
export async function readDefinition({ io }: CommandContext, file: string): Promise<string> {
  const text = await readInput(io, file);
  const { anchorTemplates } = await import('../../deploy/apps/index.ts');
  return anchorTemplates(text, file === '-' ? resolve() : dirname(resolve(file)));
}

/**
 * Asks the node first, because one that needs no helper takes the definition as it is. `file` is where the
 * text is from.
 */
export async function applyDefinition(
  context: CommandContext,
  { file, text }: { readonly file: string; readonly text: string },
  dryRun: boolean,
  accept?: string[],
): Promise<AnswerOf<'/apps/apply'>> {
  const { request, io } = context;
  const apply = (applied: string) => request('/apps/apply', { text: applied, dry_run: dryRun, accept });
  const { parseDefinitionFile } = await import('../../deploy/apps/index.ts');
  const parsed = parseDefinitionFile(text);
  if (!parsed.ok) return apply(text);
  const { definition } = parsed;
  if (dryRun) return withPreview(context, definition, await apply(text));
  return orAsRoot(
    context,
    definition.name,
    () => apply(text),
    async () => {
      const { installApp } = await import('../../deploy/helper/index.ts');
      const isPrivate = file === '-' || (statSync(file).mode & 0o004) === 0;
      const installation = await refusing(() => installApp({ text, definition, isPrivate }, io.env));
      return settle(installation, () => apply(installation.text));
    },
  );
}

export function removeDefinition(context: CommandContext, app: string): Promise<Json> {
  return orAsRoot(context, app, () => context.request('/apps/remove', { app }));
}

/** When the node refuses because of what root has installed, root changes that and asks again. */
async function orAsRoot<Answer>(
  context: CommandContext,
  app: string,
  ask: () => Promise<Answer>,
  install?: () => Promise<Answer>,
): Promise<Answer> {
  try {
    return await ask();
  } catch (error) {
    const needed = error instanceof CtlError && isRootHere(context) ? error.details?.system_app : undefined;
    if (needed === 'install' && install !== undefined) return install();
    if (needed !== 'uninstall') throw error;
    const { uninstallApp } = await import('../../deploy/helper/index.ts');
    const installation = await refusing(() => uninstallApp(app, context.io.env));
    if (installation === null) throw error;
    return settle(installation, ask);
  }
}

async function settle<Answer>(installation: Installation, ask: () => Promise<Answer>): Promise<Answer> {
  let answer: Answer;
  try {
    answer = await ask();
  } catch (error) {
    installation.revert();
    throw error;
  }
  installation.keep();
  return answer;
}

function isRootHere({ options }: CommandContext): boolean {
  return options.host === undefined && process.getuid?.() === 0;
}

/** The helper tells the node only whether a file differs, so root compares the lines here. */
export async function diffOf(context: CommandContext, app: string): Promise<AnswerOf<'/apps/diff'>> {
  const answer = await context.request('/apps/diff', { app });
  const { files } = answer;
  if (!files.some(({ diff }) => diff === '')) return answer;
  const shown = await context.request('/apps/show', { app });
  if (!('user' in shown)) return answer;
  if (!isRootHere(context)) {
    context.output.note(`${app} is a system app: root sees the lines that differ, on the node's machine`);
    return answer;
  }
  const { InstalledAppsReader, systemAppsDirectory } = await import('../../deploy/helper/index.ts');
  // The paths that root reads are never the node's choice.
  const { apps } = new InstalledAppsReader(systemAppsDirectory(context.io.env)).read();
  const definition = apps.find((one) => one.definition.name === app)?.definition;
  if (definition === undefined) return answer;
  const compared = await compareFiles(definition, valuesIn(shown));
  const filled = files.map((file) => {
    const diff = file.diff === '' ? compared.find(({ target }) => target === file.target)?.diff : null;
    return { ...file, diff: diff ?? file.diff };
  });
  return { ...answer, files: filled };
}

/** The helper knows only the installed definition, so root compares the files of a new one here. */
async function withPreview(
  context: CommandContext,
  definition: AppDefinition,
  answer: AnswerOf<'/apps/apply'>,
): Promise<AnswerOf<'/apps/apply'>> {
  if (!('files' in answer) || definition.user === undefined || !isRootHere(context)) return answer;
  const { request, io } = context;
  const { installProblem } = await import('../../deploy/helper/index.ts');
  const problem = installProblem(definition, io.env);
  if (problem !== null) throw refusal(problem);
  const { created, changed, mapped, dropped, files, runs } = answer;
  const isExact = files.every(({ state, diff }) => state === 'same' || diff);
  if (isExact && !created && changed.length === 0) return answer;
  const kept = created ? [] : Object.entries(valuesIn(await request('/apps/show', { app: definition.name })));
  // A node that is in no grove has none.
  const followed = (mapped.length > 0 && (await unlessRefused(request('/grove/params')))) || [];
  const values = Object.fromEntries([
    ...kept.filter(([name]) => !dropped.includes(name)),
    ...mapped.map(({ app_param, grove_param }) => [
      app_param,
      followed.find(({ name }) => name === grove_param)?.value ?? null,
    ]),
  ]);
  const compared = await compareFiles(definition, values);
  const differs = compared.some(({ state }) => state === 'differs');
  const prepares = created || fieldsWith('role', 'prepare').some((field) => changed.includes(field));
  const migration =
    definition.migrate && (created || changed.length > 0) ? [definition.migrate.command.join(' ')] : [];
  const steps = [...(prepares ? prepareWords(definition) : []), ...migration, ...stepsOf(definition)];
  return { ...answer, files: compared, runs: differs ? steps : runs };
}

function valuesIn(shown: AnswerOf<'/apps/show'>): AppValues {
  const set = shown.params.filter(({ is_set }) => is_set);
  return Object.fromEntries(set.map(({ name, secret, value }) => [name, secret ? secretMark : value]));
}

function stepsOf({ on_change, signal, restart }: AppDefinition): string[] {
  return [
    ...(on_change === null ? [] : [on_change.command.join(' ')]),
    ...(signal === null ? [] : [`${signal.signal} to the process of ${signal.pid_file}`]),
    ...(restart === null ? [] : [`systemctl ${restart.action} ${restart.unit}`]),
  ];
}

/**
 * The node shows no secret, so a line with one always counts as different, and the old lines of such a file
 * are hidden.
 */
async function compareFiles(
  { params, render }: AppDefinition,
  given: AppValues,
): Promise<AnswerOf<'/apps/diff'>['files']> {
  const { comparedTexts, renderTemplate } = await import('../../deploy/apps/index.ts');
  const values = Object.fromEntries(
    params.map(({ name, secret, default_value }) => {
      const value = given[name] ?? default_value;
      return [name, secret && value !== null ? secretMark : value];
    }),
  );
  const secrets = params.filter(({ secret }) => secret).map(({ name }) => name);
  return render.map(({ target, template, template_file }: AppRender) => {
    const unknown = (why: string) => ({
      target,
      state: 'unknown' as const,
      detail: `${target} cannot be compared: ${why}`,
      diff: null,
    });
    try {
      const rendered = renderTemplate(
        template ?? readTextFile(safePath(template_file ?? ''), templateFileBytesMax, sourceAdvice),
        values,
        secrets,
      );
      if (!rendered.ok) return unknown(rendered.reason.message);
      const { found, wanted } = comparedTexts(rendered.value, readIfThere(target, renderedBytesMax));
      if (found === wanted) return { target, state: 'same', detail: null, diff: null };
      const holdsSecret = rendered.value.named.some((name) => secrets.includes(name));
      const hide = (part: readonly DiffLine[]) =>
        part.map((line) => (holdsSecret && line.sign === '-' ? { ...line, text: secretMark } : line));
      const diff = lineDiff(found ?? '', wanted, hide);
      return {
        target,
        state: 'differs',
        detail: found === null ? 'is missing' : 'has another content',
        diff,
      };
    } catch (error) {
      return unknown(fileReason(error));
    }
  });
}

function readIfThere(path: string, bytesMax: number): Buffer | null {
  const read = () => {
    if (!statSync(path).isFile()) throw new Error('it is not a plain file');
    return withSafePath(path, (safe) => readBytes(safe, bytesMax));
  };
  return orElse(read, null, 'ENOENT');
}
