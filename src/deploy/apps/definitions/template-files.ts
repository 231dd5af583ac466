/**
 * The templates and keys that a definition names: rewrites those fields in its text, keeping comments and
 * lines, and warns of the templates' content.
 */

import { constants, existsSync, realpathSync, statSync } from 'node:fs';
import { join, resolve, sep } from 'node:path';
import { isMap, isScalar, isSeq, parseDocument } from 'yaml';
import { orElse, readBytes, readTextFile } from '../../../support/files/index.ts';
import { withoutCodeFence } from '../../../support/text/index.ts';
import {
  type AppDefinition,
  type AppRender,
  definitionFileBytesMax,
  publicKeysIn,
  repositoryKeyBytesMax,
  templateFileBytesMax,
} from '../rules/index.ts';
import { namesIn } from './template.ts';
import { templateDoubts } from './template-doubts.ts';
import { readTemplate } from './template-syntax.ts';

/** A relative path is one in `directory`, where the definition lies. */
export function anchorTemplates(
  text: string,
  directory: string,
  isTrusted?: (key: string) => boolean,
): string {
  return rewriteTemplateFiles(withKeysInside(text, directory, isTrusted), (path) =>
    /^[/~]/.test(path) ? path : resolve(directory, path),
  );
}

/**
 * Puts each repository's key in place of the name of its file. A name that leads to no public key stays, and
 * the parser reports its line.
 */
export function withKeysInside(text: string, directory: string, isTrusted = (_key: string) => true): string {
  return rewriteFields(text, 'repositories', 'key', (name) => {
    try {
      const path = realpathSync(resolve(directory, name));
      if (!path.startsWith(join(realpathSync(directory), sep)) || !isTrusted(resolve(directory, name)))
        return name;
      const bytes = readBytes(path, repositoryKeyBytesMax);
      return publicKeysIn(bytes.toString('base64')) ?? publicKeysIn(bytes.toString()) ?? name;
    } catch {
      return name;
    }
  });
}

export function rewriteTemplateFiles(text: string, rewrite: (path: string) => string): string {
  return rewriteFields(text, 'render', 'template_file', rewrite);
}

/**
 * Rewrites one field in each entry of a list, and drops a Markdown fence. A text with mistakes comes back
 * unchanged: its parser reports them.
 */
function rewriteFields(given: string, list: string, name: string, rewrite: (path: string) => string): string {
  const text = withoutCodeFence(given);
  if (!text.includes(list) || !text.includes(name) || text.length > definitionFileBytesMax) return text;
  const document = parseDocument(text, { uniqueKeys: false });
  const files = document.errors.length === 0 && isMap(document.contents) ? document.get(list) : null;
  let rewritten = text;
  for (const file of isSeq(files) ? files.items.toReversed() : []) {
    const field = isMap(file) ? file.get(name, true) : null;
    if (!isScalar(field) || typeof field.value !== 'string' || field.value === '' || !field.range) continue;
    const path = rewrite(field.value);
    const [from, to] = field.range;
    // The range of a block scalar ends behind its line break.
    const end = text[to - 1] === '\n' ? '\n' : '';
    if (path !== field.value)
      rewritten = rewritten.slice(0, from) + JSON.stringify(path) + end + rewritten.slice(to);
  }
  return rewritten;
}

/** Sentences that begin with the file and the line. */
export function templateFileDoubts({ render, params }: AppDefinition): readonly string[] {
  const names = params.map(({ name }) => name);
  return [...new Set(render.flatMap(({ template_file }) => template_file ?? []))].flatMap((path) => {
    const read = readTemplate(textIfHere(path), names);
    const doubts = read.ok ? templateDoubts(read.value, params) : [read.reason];
    return doubts.map(({ line, message }) => `${path}:${line}: ${message}`);
  });
}

/** One sentence for each file whose `mode` lets every user read a secret. */
export function readableSecretNotes({ name: app, render, params }: AppDefinition): readonly string[] {
  const names = params.map(({ name }) => name);
  return render.flatMap((file) => {
    const { target, mode } = file;
    if ((Number.parseInt(mode ?? '0', 8) & constants.S_IROTH) === 0) return [];
    const read = readTemplate(templateIfHere(file), names);
    const written = read.ok ? namesIn(read.value.parts, []) : [];
    const secret = params.find(({ name, secret }) => secret && written.includes(name));
    if (secret === undefined) return [];
    return `${app} writes the secret ${secret.name} into ${target}, which everybody may read with the mode ${mode}: write 0600, or 0640 with a group`;
  });
}

/**
 * One sentence for each `template` that is only the name of a file in `directory`, where the definition lies.
 */
export function templateNameNotes(
  { name: app, render }: AppDefinition,
  directory: string,
): readonly string[] {
  return render.flatMap(({ template, target }) => {
    const name = template?.trim() ?? '';
    const path = join(directory, name);
    if (!existsSync(path) || !statSync(path).isFile()) return [];
    return `${app}: ${target} gets the text "${name}", and not the content of that file: write template_file: ${name}`;
  });
}

export function templateIfHere({ template, template_file }: AppRender): string {
  return template ?? textIfHere(template_file ?? '');
}

/** A template that cannot be read here may lie on the node's machine, which judges it. */
function textIfHere(path: string): string {
  return orElse(() => readTextFile(path, templateFileBytesMax), '');
}
