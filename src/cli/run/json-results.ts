/**
 * Prints the results of `run --json` piece by piece, because JSON may take six characters for one byte of
 * output.
 */
import { isUtf8 } from 'node:buffer';
import { StringDecoder } from 'node:string_decoder';
import type { CtlIo } from '../context.ts';
import { jsonText } from '../output.ts';
import type { RunResult } from './conversation.ts';
import { type EndedOutput, writeWhole } from './run-output.ts';
import type { RunTarget } from './targets.ts';

const pieceBytes = 16_384;

export async function printJson(
  io: CtlIo,
  members: readonly (RunTarget & EndedOutput & { readonly result: RunResult })[],
): Promise<void> {
  const print = (text: string) => writeWhole(io, 'stdout', text);
  await print('{"members":[');
  for (const [index, { label, fingerprint, result, file, outputs = {} }] of members.entries()) {
    const fields = { label, fingerprint, ...result, ...(file !== undefined && { file }) };
    await print(`${index === 0 ? '' : ','}${jsonText(fields).slice(0, -1)}`);
    for (const [name, chunks] of Object.entries(outputs))
      for (const piece of fieldPieces(name, Buffer.concat(chunks))) await print(piece);
    await print('}');
  }
  await print(']}\n');
}

function* fieldPieces(name: string, bytes: Buffer): Generator<string> {
  const isText = isUtf8(bytes);
  const decoder = new StringDecoder(isText ? 'utf8' : 'base64');
  yield `,"${name}${isText ? '' : '_base64'}":"`;
  for (let from = 0; from < bytes.length; from += pieceBytes)
    yield jsonText(decoder.write(bytes.subarray(from, from + pieceBytes))).slice(1, -1);
  yield `${decoder.end()}"`;
}
