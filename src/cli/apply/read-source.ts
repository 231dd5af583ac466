/** Reads the files and variables that a params file names, on the machine of the command line. */
import { dirname, resolve } from 'node:path';
import { capacityBytesMax, paramValueBytesMax, type Result } from '../../node/protocol/index.ts';
import type { ExternalValue } from '../../settings/index.ts';
import { expandHome, readTextFile } from '../../support/files/index.ts';
import type { CtlIo } from '../context.ts';
import { binaryRemedy } from '../read-input.ts';

/** A value of full length in UTF-16, with CRLF. */
const fileBytesMax = 4 * paramValueBytesMax + 2;

/**
 * Paths are relative to the folder of `settingsPath`; for `-`, standard input, that is the working directory.
 */
export function readSource(io: CtlIo, settingsPath: string, source: ExternalValue): Result<string, string> {
  if ('env' in source) {
    const value = io.env[source.env];
    return typeof value === 'string'
      ? { ok: true, value }
      : { ok: false, reason: `needs the variable ${source.env}, which is not set: export it` };
  }
  // Whoever writes the value itself there must not find it in a log.
  if (/\n|^-----BEGIN/.test(source.file))
    return { ok: false, reason: 'has a text under file, where the path of a file belongs' };
  const path = beside(io, settingsPath, source.file);
  try {
    return { ok: true, value: readTextFile(path, fileBytesMax, binaryRemedy) };
  } catch (cause) {
    return { ok: false, reason: `has no value: ${(cause as Error).message}` };
  }
}

/** The `readTable` for the params file at this path. */
export function tableReader(io: CtlIo, settingsPath: string): (path: string) => Result<string, string> {
  return (path) => {
    const remedy = '. In a spreadsheet, choose the format "CSV UTF-8"';
    try {
      return { ok: true, value: readTextFile(beside(io, settingsPath, path), capacityBytesMax, remedy) };
    } catch (cause) {
      return { ok: false, reason: (cause as Error).message };
    }
  };
}

/** Resolves a path that the params file at `settingsPath` names. */
export function beside({ env }: CtlIo, settingsPath: string, path: string): string {
  return resolve(dirname(expandHome(settingsPath, env)), expandHome(path, env));
}
