/**
 * Reads the definitions for `check` with the reader of `apps sign`. A definition needs no signature here, and
 * none is verified.
 */

import { existsSync } from 'node:fs';
import { dirname, resolve, sep } from 'node:path';
import {
  anchorTemplates,
  assignedDefinition,
  definitionNotes,
  isUnchangedSince,
  nameProblem,
  parseDefinitionFile,
  readSignableApp,
  sourceModeNotes,
  templateFileDoubts,
  templateNameNotes,
  withPins,
} from '../../deploy/apps/index.ts';
import {
  type AppDefinition,
  sourceUses,
  templateBytesMax,
  templateFileBytesMax,
} from '../../deploy/apps/rules/index.ts';
import {
  plainValue,
  readSignedApp,
  type SignedApp,
  sourceAdvice,
  utf8Length,
} from '../../node/protocol/index.ts';
import { readTextFile } from '../../support/files/index.ts';
import { describeProblems } from '../../support/text/yaml/index.ts';
import type { CtlIo } from '../context.ts';
import { changedSources, givenAwayIn, readLocalSources, withSignedPins } from '../files/local-sources.ts';
import { readInput } from '../read-input.ts';
import { definitionPathOf, signedSuffix } from '../signed-files.ts';

export class Definitions {
  /** Sentences that begin with a file. */
  readonly mistakes = new Set<string>();
  readonly notes = new Set<string>();
  /** The values that `read` has given. */
  readonly values = new Set<string>();
  /** By such a value: the key that has signed it as it stands, beside its source. */
  readonly signers = new Map<string, string>();
  /** False once `read` has met a definition that it cannot read. */
  isComplete = true;
  /** Whether `readAlone` has met a template that can be right only for a local app. */
  hasLocalTemplate = false;
  readonly #io: CtlIo;
  /** The definitions whose sources were read. */
  readonly #hashed = new Set<string>();

  constructor(io: CtlIo) {
    this.#io = io;
  }

  /**
   * The value for the param of an app. A definition with a mistake gives the empty value, so that the other
   * apps are still checked.
   */
  async read(param: string, file: string): Promise<string> {
    const source = definitionPathOf(this.#io, file);
    try {
      const isSignedOnly = !existsSync(source) && existsSync(source + signedSuffix);
      const value = isSignedOnly
        ? await this.#readSigned(source + signedSuffix)
        : await this.#readSource(source);
      const parsed = assignedDefinition(value);
      const problem = parsed.ok ? nameProblem(param, parsed.definition) : null;
      if (problem !== null) throw new Error(`${source} ${problem}`);
      if (parsed.ok) await this.#checkSources(source, parsed.definition);
      // As the planner spells it: a definition of one line loses its line end there.
      this.values.add(plainValue('app', value));
      return value;
    } catch (error) {
      this.mistakes.add((error as Error).message);
      this.isComplete = false;
      return '';
    }
  }

  /** A definition by itself may be meant for `apps apply`, which takes some that cannot be signed. */
  async readAlone(path: string, text: string): Promise<void> {
    const definition = this.readText(path, text);
    if (definition !== null) await this.#checkSources(path, definition);
  }

  /** Checks a definition and its templates, without its sources. Null when it cannot be parsed. */
  readText(path: string, text: string): AppDefinition | null {
    const directory = dirname(resolve(path));
    const parsed = parseDefinitionFile(anchorTemplates(text, directory), 'unsigned');
    const sentences = parsed.ok
      ? [
          ...parsed.warnings.map((doubt) => describeProblems([doubt], path)),
          ...templateFileDoubts(parsed.definition),
        ]
      : [describeProblems(parsed.problems, path)];
    for (const sentence of sentences) this.mistakes.add(sentence);
    if (!parsed.ok) return null;
    for (const note of templateNameNotes(parsed.definition, directory)) this.notes.add(note);
    for (const note of definitionNotes(parsed.definition)) this.notes.add(note);
    for (const { template_file } of parsed.definition.render)
      if (template_file !== null) this.#readTemplate(template_file, directory);
    return parsed.definition;
  }

  /**
   * A changed source is a note, as a changed definition is: a pull request is checked before it is signed.
   */
  async #checkSources(path: string, definition: AppDefinition): Promise<void> {
    if (this.#hashed.has(path)) return;
    this.#hashed.add(path);
    try {
      const signed = sourceUses(definition).length > 0 ? await this.#signedBeside(path) : null;
      const sources = await readLocalSources({}, path, definition, {
        signed: signed?.definition ?? null,
        acceptsKeys: false,
        isSignedOnly: signed !== null && !existsSync(path),
      });
      for (const mistake of givenAwayIn(path, definition, sources)) this.mistakes.add(mistake);
      for (const absent of sources.filter(({ here }) => here === null))
        this.notes.add(
          `${path}: the source ${absent.path} is not here, so \`apply\` needs a leader that holds it: \`seedling-ctl apps upload\` sends it`,
        );
      const modeNotes = sources.flatMap(({ path: source, here }) =>
        here ? sourceModeNotes(definition, source, here.manifest) : [],
      );
      for (const note of modeNotes) this.notes.add(note);
      if (signed !== null)
        for (const note of changedSources(path, withSignedPins(sources, signed.definition)))
          this.notes.add(note.replaceAll('\n  ', '; '));
    } catch (error) {
      this.mistakes.add((error as Error).message);
    }
  }

  async #signedBeside(path: string): Promise<(SignedApp & { definition: AppDefinition }) | null> {
    if (!existsSync(path + signedSuffix)) return null;
    const value = await this.#valueIn(path + signedSuffix);
    const [signed, parsed] = [readSignedApp(value), assignedDefinition(value)];
    return signed.ok && parsed.ok ? { ...signed.value, definition: parsed.definition } : null;
  }

  #readTemplate(path: string, directory: string): void {
    const note = (text: string) => {
      this.notes.add(text);
      this.hasLocalTemplate = true;
    };
    try {
      if (utf8Length(readTextFile(path, templateFileBytesMax, sourceAdvice)) > templateBytesMax)
        note(
          `${path} is longer than ${templateBytesMax} bytes, and so too large for a signed app${sourceAdvice}`,
        );
    } catch (error) {
      const { message, cause } = error as Error;
      const mayBeOnNode = cause !== undefined && !path.startsWith(directory + sep);
      if (mayBeOnNode) note(`${message}. The machine that runs the app must have this template`);
      else this.mistakes.add(message);
    }
  }

  /** For a signed text that stands in the params file, as `export` writes it, or in a file of its own. */
  noteDoubts(name: string, value: string): void {
    const parsed = assignedDefinition(value);
    for (const doubt of parsed.ok ? parsed.warnings : []) this.mistakes.add(describeProblems([doubt], name));
  }

  async #readSource(path: string): Promise<string> {
    const app = readSignableApp(path);
    for (const warning of app.warnings) this.mistakes.add(warning);
    for (const note of templateNameNotes(app.definition, dirname(path))) this.notes.add(note);
    const signed = await this.#signedBeside(path);
    if (signed === null || !isUnchangedSince(signed.text, withPins(app, signed.definition.sources)))
      this.notes.add(`${path} is not signed as it stands: run \`seedling-ctl apps sign\` before \`apply\``);
    else this.signers.set(plainValue('app', app.text), signed.signer);
    return app.text;
  }

  async #readSigned(path: string): Promise<string> {
    const value = await this.#valueIn(path);
    const signed = readSignedApp(value);
    if (!signed.ok) throw new Error(`${path} ${signed.reason}`);
    this.noteDoubts(path, value);
    return value;
  }

  async #valueIn(path: string): Promise<string> {
    return plainValue('app', await readInput(this.#io, path));
  }
}
