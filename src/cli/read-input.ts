/** Reads a command's additional input from a file or from standard input. */

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { capacityBytesMax, sourceAdvice } from '../node/protocol/index.ts';
import { expandHome, readTextFile } from '../support/files/index.ts';
import { decodeText, fitColumns } from '../support/text/index.ts';
import type { CommandContext, CtlIo } from './context.ts';
import { CtlError, exitCodes, usageError } from './exit.ts';

/** Larger than the longest valid value, so that the node can report by how many bytes a value is too long. */
const inputBytesMax = 1_048_576;
const answerCharactersMax = 1_024;

/** Follows the refusal of a file as a value. */
export const binaryRemedy = `${sourceAdvice}. A value is text of at most 64 KiB. For a binary secret of up to 48 KiB, set the output of \`base64 -w0 FILE\`, and write \`{{name | from-base64}}\` in the template`;

/** The text of a file, or of standard input for `-`. Throws a usage error that says what is wrong with it. */
export async function readInput(
  io: CtlIo,
  path: string,
  remedy = '',
  bytesMax = inputBytesMax,
): Promise<string> {
  if (path === '-') return readStdin(io.stdin, remedy, bytesMax);
  if (path === '') throw usageError('the name of the file is empty');
  try {
    return readTextFile(expandHome(path, io.env), bytesMax, remedy);
  } catch (cause) {
    throw usageError((cause as Error).message, { cause });
  }
}

/** A params file may hold all values of the largest grove. */
export function readParamsFile(io: CtlIo, path: string): Promise<string> {
  return readInput(io, path, '', capacityBytesMax);
}

/**
 * A value from the command line, from a file or from standard input, as it came: what its kind makes of it is
 * the node's.
 */
export async function readValue(
  io: CtlIo,
  given: string | undefined,
  file: string | undefined,
): Promise<string> {
  if (given !== undefined && file !== undefined) throw usageError('give a value or --file, not both');
  if (file !== undefined) return readInput(io, file, binaryRemedy);
  if (given === undefined) throw usageError('give a value, - for standard input, or --file FILE');
  return given === '-' ? readInput(io, given, binaryRemedy) : given;
}

/** The files of a directory that may be definitions of apps. */
export function definitionFiles(directory: string): readonly string[] {
  const names = readdirSync(directory).filter((name) => /^[^.].*\.(ya?ml|json)$/i.test(name));
  return names.sort().map((name) => join(directory, name));
}

/** What an input is called in messages about its lines. */
export function inputName(path: string): string {
  return path === '-' ? 'standard input' : path;
}

async function readStdin(stdin: CtlIo['stdin'], remedy: string, bytesMax: number): Promise<string> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of stdin) {
    chunks.push(Buffer.from(chunk));
    size += chunk.length;
    if (size > bytesMax) throw usageError(`standard input is longer than ${bytesMax} bytes${remedy}`);
  }
  const decoded = decodeText(Buffer.concat(chunks));
  if (!decoded.ok) throw usageError(`standard input ${decoded.problem}${remedy}`);
  return decoded.text;
}

/** A script is never asked, and neither is a dry run. */
export function mayAsk(
  { io, output }: CommandContext,
  { yes, dryRun }: { readonly yes?: true; readonly dryRun?: true },
): boolean {
  return io.stdin.isTTY === true && !output.json && !yes && !dryRun;
}

/** Ends the command with the message `declined`, unless the user agrees. */
export async function askToGoOn(io: CtlIo, question: string, declined: string): Promise<void> {
  io.stderr.write(`${fitColumns(`${question} [y/N]`, io.columns)} `);
  if (!(await readsYes(io))) throw new CtlError(exitCodes.refused, 'cancelled', declined);
}

/** Reads one line at a terminal. Every answer other than yes declines. */
export async function readsYes(io: CtlIo): Promise<boolean> {
  io.onQuestion?.();
  let text = '';
  // Leaving a `for await` would close the input, and a command may ask a second question.
  const chunks = io.stdin[Symbol.asyncIterator]();
  while (!text.includes('\n') && text.length <= answerCharactersMax) {
    const { done, value } = await chunks.next();
    if (done) break;
    text += Buffer.from(value).toString('utf8');
  }
  return /^y(es)?$/i.test((text.split('\n')[0] ?? '').trim());
}
