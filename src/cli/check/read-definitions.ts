/** Reads the definitions for `check` with the reader of `apps sign`. A definition needs no signature here, and none is verified. */
import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import {
  anchorTemplates,
  assignedDefinition,
  isUnchangedSince,
  nameProblem,
  parseDefinitionFile,
  readableSecretNotes,
  readSignableApp,
  templateFileDoubts,
} from '../../apps/index.ts';
import { plainValue, readSignedApp } from '../../protocol/index.ts';
import { describeProblems } from '../../text/yaml/index.ts';
import type { CtlIo } from '../context.ts';
import { readInput } from '../read-input.ts';
import { signedSuffix, sourceOf } from '../signed-files.ts';

export class Definitions {
  /** Sentences that begin with a file. */
  readonly mistakes = new Set<string>();
  readonly notes = new Set<string>();
  /** The values that `read` has given. */
  readonly values = new Set<string>();
  /** False once `read` has met a definition that it cannot read. */
  isComplete = true;
  readonly #io: CtlIo;

  constructor(io: CtlIo) {
    this.#io = io;
  }

  /** The value for the param of an app. A definition with a mistake gives the empty value, so that the other apps are still checked. */
  async read(param: string, file: string): Promise<string> {
    const source = sourceOf(this.#io, file);
    try {
      const isSignedOnly = !existsSync(source) && existsSync(source + signedSuffix);
      const value = isSignedOnly
        ? await this.#readSigned(source + signedSuffix)
        : await this.#readSource(source);
      const parsed = assignedDefinition(value);
      const problem = parsed.ok ? nameProblem(param, parsed.definition) : null;
      if (problem !== null) throw new Error(`${source} ${problem}`);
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
  readAlone(path: string, text: string): void {
    const parsed = parseDefinitionFile(anchorTemplates(text, dirname(resolve(path))));
    const sentences = parsed.ok
      ? [
          ...parsed.warnings.map((doubt) => describeProblems([doubt], path)),
          ...templateFileDoubts(parsed.definition),
        ]
      : [describeProblems(parsed.problems, path)];
    for (const sentence of sentences) this.mistakes.add(sentence);
    for (const note of parsed.ok ? readableSecretNotes(parsed.definition) : []) this.notes.add(note);
  }

  /** For a signed text that stands in the params file, as `export` writes it, or in a file of its own. */
  noteDoubts(name: string, value: string): void {
    const parsed = assignedDefinition(value);
    for (const doubt of parsed.ok ? parsed.warnings : []) this.mistakes.add(describeProblems([doubt], name));
  }

  async #readSource(path: string): Promise<string> {
    const app = readSignableApp(path);
    for (const warning of app.warnings) this.mistakes.add(warning);
    const signed = existsSync(path + signedSuffix)
      ? readSignedApp(await this.#valueIn(path + signedSuffix))
      : null;
    if (signed?.ok !== true || !isUnchangedSince(signed.value.text, app))
      this.notes.add(`${path} is not signed as it stands: run \`seedling-ctl apps sign\` before \`apply\``);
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
