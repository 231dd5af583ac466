/** What a definition must be like to be signed, and the text that is signed for a definition's file. */

import { realpathSync } from 'node:fs';
import { dirname, resolve, sep } from 'node:path';
import { type Document, isMap, isSeq, parseDocument, Scalar, type Tags } from 'yaml';
import {
  isName,
  paramOfApp,
  type Result,
  type SignedApp,
  sourceAdvice,
} from '../../../node/protocol/index.ts';
import { fileReason, readTextFile } from '../../../support/files/index.ts';
import type { Environment } from '../../../support/text/index.ts';
import { hasKeyMaterial, withoutCodeFence } from '../../../support/text/index.ts';
import { describeProblems } from '../../../support/text/yaml/index.ts';
import { pinOfSource, type SourcePin } from '../../files/rules/source-pins.ts';
import { type AppDefinition, definitionFileBytesMax, templateFileBytesMax } from '../rules/index.ts';
import { writtenListProblem } from './app-signers.ts';
import { assignedDefinition } from './assigned-definitions.ts';
import { parseDefinitionFile } from './definition-file.ts';
import { type SshSignatureRefusal, verifySignedApp } from './ssh-signatures.ts';
import { templateProblem } from './template.ts';
import { anchorTemplates, templateFileDoubts, withKeysInside } from './template-files.ts';

export interface SignableApp {
  /** The file with its templates inside, and with line feeds whatever the editor or git wrote. */
  readonly text: string;
  readonly definition: AppDefinition;
  /** Full paths of the templates. */
  readonly templates: readonly string[];
  /** Sentences that begin with the file and the line. */
  readonly warnings: readonly string[];
}

/** Throws an `Error` that names the file and says what to change. */
export function readSignableApp(path: string): SignableApp {
  const directory = dirname(resolve(path));
  const source = withKeysInside(readTextFile(path, definitionFileBytesMax).replace(/\n?$/, '\n'), directory);
  const written = parse(anchorTemplates(source, directory), path);
  const { render, params } = written.definition;
  const document = parseDocument(source);
  if ((document.get('confirm') ?? '') === '')
    throw new Error(
      `${path} does not say how a change is judged: add \`confirm\` with a health check, or \`confirm: false\``,
    );
  if (document.has('sources'))
    throw new Error(`${path} has \`sources\`, which \`apps sign\` writes into the signed file: remove it`);
  const names = params.map(({ name }) => name);
  const templates = render.flatMap(({ template_file }) => template_file ?? []);
  const contents = render.map(({ template_file }) =>
    template_file === null ? null : readTemplate(template_file, path, names),
  );
  const text = templates.length === 0 ? source : withTemplates(source, contents);
  const { definition } = templates.length === 0 ? written : parse(text, `${path}, with its templates inside`);
  const problem = signedDefinitionProblem(definition);
  if (problem !== null) throw new Error(`${path} ${problem}`);
  const warnings = written.warnings.map((doubt) => describeProblems([doubt], path));
  return { text, definition, templates, warnings: [...warnings, ...templateFileDoubts(written.definition)] };
}

/** The app with the map `sources` after its text. `pins` has the paths as the definition writes them. */
export function withPins<App extends SignableApp>(
  app: App,
  pins: { readonly [path: string]: SourcePin } = {},
): App {
  const lines = Object.entries(pins).map(([path, pin]) => `  ${JSON.stringify(path)}: ${pinOfSource(pin)}\n`);
  if (lines.length === 0) return app;
  const map = `sources:\n${lines.join('')}`;
  const text = (parseDocument(app.text + map).errors.length === 0 ? app.text : asOpenBlock(app.text)) + map;
  return { ...app, text, definition: parse(text, `${app.definition.name}, with its sources`).definition };
}

/** No field can be appended to JSON, to an indented map, or after `...`. */
function asOpenBlock(text: string): string {
  const document = parseAsTyped(text);
  if (isMap(document.contents)) document.contents.flow = false;
  if (document.directives) document.directives.docEnd = false;
  return print(document);
}

/** Why a definition cannot be a signed app, to end a sentence that begins with its name; null when it can. */
export function signedDefinitionProblem({ name, user, install, render }: AppDefinition): string | null {
  if (user === undefined)
    return 'has no `user`: name the user that its commands run as, such as `user: root`';
  if (install !== null) return 'has `install`, which waits for an operator on each machine: use `prepare`';
  if (render.some(({ template_file }) => template_file !== null))
    return 'has a `template_file`, which the signature would not cover';
  return isName(paramOfApp(name)) ? null : `has a name that is too long for the param ${paramOfApp(name)}`;
}

/**
 * Finds before a publish what every member would refuse, whichever keys it trusts. Without `param`, the app
 * may have any name.
 */
export async function checkAppValue(
  param: string | null,
  value: string,
  environment: Environment,
): Promise<Result<SignedApp, SshSignatureRefusal>> {
  const verified = await verifySignedApp(value, 'any', environment);
  if (!verified.ok) return verified;
  const parsed = assignedDefinition(value);
  const message = parsed.ok
    ? (signedDefinitionProblem(parsed.definition) ??
      (param === null ? null : nameProblem(param, parsed.definition)) ??
      writtenListProblem(parsed.definition, verified.value.signer, environment))
    : `is no valid definition: ${describeProblems(parsed.problems, null)}`;
  return message === null ? verified : { ok: false, reason: { code: 'bad-signature', message } };
}

export function nameProblem(param: string, { name }: AppDefinition): string | null {
  return param === paramOfApp(name)
    ? null
    : `defines the app ${name}, so its param must be called ${paramOfApp(name)}`;
}

function parse(text: string, name: string) {
  const parsed = parseDefinitionFile(text, 'unsigned');
  if (!parsed.ok) throw new Error(describeProblems(parsed.problems, name));
  return parsed;
}

/** A pull request could name the signer's private key as a template, directly or through a link. */
function readTemplate(template: string, definitionPath: string, params: readonly string[]): string {
  const named = `${definitionPath}: the template ${template}`;
  let real: string;
  try {
    real = realpathSync(template);
  } catch (cause) {
    throw new Error(`${named} cannot be read: ${fileReason(cause)}`, { cause });
  }
  if (!real.startsWith(realpathSync(dirname(definitionPath)) + sep))
    throw new Error(`${named} is outside the directory of the definition: move it there`);
  const text = readTextFile(real, templateFileBytesMax, sourceAdvice);
  if (/PRIVATE KEY-----\n[\w+/]/.test(text) && hasKeyMaterial(text))
    throw new Error(
      `${named} contains a private key, and every member can read a definition: use a secret param`,
    );
  const problem = templateProblem(text, params);
  if (problem !== null) throw new Error(`${named}, line ${problem.line}: ${problem.message}`);
  return text;
}

/** `contents` has an entry for each file of `render`. */
function withTemplates(source: string, contents: readonly (string | null)[]): string {
  const document = parseAsTyped(source);
  const render = document.get('render');
  for (const [index, file] of isSeq(render) ? render.items.entries() : []) {
    const content = contents[index] ?? null;
    if (content === null || !isMap(file)) continue;
    // A block keeps the template's lines apart in a diff. It cannot stand inside braces.
    for (const parent of [document.contents, render, file])
      if (isMap(parent) || isSeq(parent)) parent.flow = false;
    const template = new Scalar(content);
    template.type = Scalar.BLOCK_LITERAL;
    file.delete('template_file');
    file.set('template', template);
    if (parseDocument(print(document)).getIn(['render', index, 'template']) !== content)
      template.type = Scalar.QUOTE_DOUBLE;
  }
  return print(document);
}

/** Without YAML's numbers, which the library would print in its own way: `007` as `7`. */
function parseAsTyped(text: string): Document {
  const isNumber = (tag: Tags[number]) => typeof tag !== 'string' && /:(?:int|float)$/.test(tag.tag);
  return parseDocument(text, { customTags: (tags) => tags.filter((tag) => !isNumber(tag)) });
}

/** The library does not keep every blank of a quoted or folded text that it spreads over several lines. */
function print(document: Document): string {
  return document.toString({ lineWidth: 0, doubleQuotedMinMultiLineLength: Number.MAX_SAFE_INTEGER });
}

/**
 * Another version of the YAML library may have laid out a text with templates, so that text is compared in
 * today's layout.
 */
export function isUnchangedSince(signedText: string, { text, templates }: SignableApp): boolean {
  // Earlier releases signed a definition together with its Markdown fence.
  if (withoutCodeFence(signedText) === text) return true;
  const signed = parseAsTyped(signedText);
  return templates.length > 0 && signed.errors.length === 0 && print(signed) === text;
}
