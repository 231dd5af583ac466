/** Renders a config file from a template and an app's values, and writes it or compares it with the existing one. */
import { constants } from 'node:fs';
import { open, realpath, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { isCode } from '../files/index.ts';
import type { ActionOutcome, FileStanding, RenderRequest, RenderResult } from '../ports/index.ts';
import { decodeText } from '../text/index.ts';
import { type Failed, failed, failedFile } from './action-failure.ts';
import type { KeptFiles } from './kept-files.ts';
import { readHeld, replaceFile, sealOf } from './replace-file.ts';
import { renderedBytesMax, templateFileBytesMax } from './rules/index.ts';
import { renderTemplate } from './template.ts';

const modeOfNewSecret = 0o600;
const modeOfNew = 0o644;

/** Renders files. Two renderings of the same target run one after the other. */
export class FileRenderer {
  /** By target: the last rendering that was started. */
  readonly #underWay = new Map<string, Promise<ActionOutcome<RenderResult>>>();
  readonly #kept: KeptFiles;

  constructor(kept: KeptFiles) {
    this.#kept = kept;
  }

  async render(request: RenderRequest): Promise<ActionOutcome<RenderResult>> {
    const target = await realTarget(request.render.target);
    const before = this.#underWay.get(target) ?? Promise.resolve();
    const rendering = before
      .then(() => this.#renderOne(request))
      .catch((error: unknown) => failedFile(error, 'written', target));
    this.#underWay.set(target, rendering);
    const outcome = await rendering;
    if (this.#underWay.get(target) === rendering) this.#underWay.delete(target);
    return outcome;
  }

  async #renderOne(request: RenderRequest): Promise<ActionOutcome<RenderResult>> {
    const made = await make(request);
    if ('ok' in made) return made;
    const { app, render, known } = request;
    const { target } = render;
    const written = await replaceFile({
      path: target,
      bytes: made.bytes,
      mode: made.mode,
      modeWhenNew: made.holdsSecret ? modeOfNewSecret : modeOfNew,
      knownSeal: known?.seal ?? null,
      keep: (bytes) => this.#kept.keep(app, target, bytes),
    });
    if (!written.ok) return written;
    const { changed, seal, kept } = written.result;
    return { ok: true, result: { changed, kept, file: { target, seal, madeFrom: made.madeFrom } } };
  }
}

// i[impl app.compare]
/**
 * Compares a file with its template and values. When size, times and template are unchanged, the content is not
 * read.
 */
export async function compareFile(request: RenderRequest): Promise<ActionOutcome<FileStanding>> {
  const { render, known, stamp } = request;
  const { target } = render;
  try {
    const seal = await sealAt(target);
    if (
      known !== null &&
      seal === known.seal &&
      (await madeFrom(stamp, render.template_file)) === known.madeFrom
    )
      return { ok: true, result: { state: 'same', file: known } };
    const made = await make(request);
    if ('ok' in made) return made;
    const held = await readHeld(target);
    if (held !== null && 'ok' in held) return held;
    const wanted = made.bytes.toString();
    if (held === null)
      return {
        ok: true,
        result: { state: 'differs', how: 'is missing', byOthers: true, found: null, wanted },
      };
    const isSame = held.bytes.equals(made.bytes);
    if (isSame && (made.mode === null || made.mode === held.mode)) {
      const file = { target, seal: held.seal, madeFrom: made.madeFrom };
      return { ok: true, result: { state: 'same', file } };
    }
    const how = isSame
      ? `has mode ${octal(held.mode)} instead of ${octal(made.mode ?? 0)}`
      : 'has another content';
    const byOthers = held.seal !== known?.seal;
    return { ok: true, result: { state: 'differs', how, byOthers, found: held.bytes.toString(), wanted } };
  } catch (error) {
    return failedFile(error, 'compared', target);
  }
}

interface Made {
  readonly bytes: Buffer;
  /** Null: the mode it has. */
  readonly mode: number | null;
  readonly holdsSecret: boolean;
  readonly madeFrom: string;
}

// i[impl app.render]
async function make({ render, values, secretNames, stamp }: RenderRequest): Promise<Made | Failed> {
  // Taken before reading, so that an edit during the read is found by the next comparison.
  const from = await madeFrom(stamp, render.template_file);
  const template = render.template ?? (await readTemplate(render.template_file ?? ''));
  if (typeof template !== 'string') return template;
  const rendered = renderTemplate(template, values);
  if (!rendered.ok) {
    const { kind, line, message } = rendered.reason;
    return failed(
      kind,
      `${render.template_file ?? `the template of ${render.target}`}, line ${line}: ${message}`,
    );
  }
  const bytes = Buffer.from(rendered.value.text);
  if (bytes.length > renderedBytesMax)
    return failed('value', `${render.target} would have more than ${renderedBytesMax} bytes`);
  return {
    bytes,
    mode: render.mode === null ? null : Number.parseInt(render.mode, 8),
    // A template with a secret gets a private file even before the secret has a value, because a file keeps its first mode.
    holdsSecret: rendered.value.named.some((name) => secretNames.includes(name)),
    madeFrom: from,
  };
}

async function madeFrom(stamp: string, templateFile: string | null): Promise<string> {
  return templateFile === null ? stamp : `${stamp} ${(await sealAt(templateFile)) ?? 'missing'}`;
}

/** The seal of a file; null when the file is missing. */
async function sealAt(path: string): Promise<string | null> {
  try {
    return sealOf(await stat(path, { bigint: true }));
  } catch (error) {
    if (isCode(error, 'ENOENT') || isCode(error, 'ENOTDIR')) return null;
    throw error;
  }
}

/** One name for a file, however its directory is written. */
async function realTarget(target: string): Promise<string> {
  try {
    return join(await realpath(dirname(target)), basename(target));
  } catch {
    // The directory does not exist. The write will fail with a clear error.
    return target;
  }
}

async function readTemplate(path: string): Promise<string | Failed> {
  try {
    const file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK);
    try {
      if (!(await file.stat()).isFile()) return failed('file', `${path} is not a plain file`);
      const room = Buffer.alloc(templateFileBytesMax + 1);
      const { bytesRead } = await file.read(room, 0, room.length, 0);
      if (bytesRead > templateFileBytesMax)
        return failed('file', `${path} is longer than ${templateFileBytesMax} bytes`);
      const decoded = decodeText(room.subarray(0, bytesRead));
      return decoded.ok ? decoded.text : failed('template', `${path} ${decoded.problem}`);
    } finally {
      await file.close();
    }
  } catch (error) {
    return failedFile(error, 'read', path);
  }
}

function octal(mode: number): string {
  return mode.toString(8).padStart(4, '0');
}
