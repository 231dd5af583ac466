/**
 * Hides secrets in bytes, which may be no valid text: the output of a command, or a file that somebody
 * edited.
 */
import {
  decodedForms,
  hideForms,
  secretForms,
  secretLineCharactersMin,
} from '../../../node/protocol/index.ts';
import { hideEarlierSecrets, hideOtherLines } from '../rules/index.ts';

export interface CopySecrets {
  /**
   * The present and earlier values of the app's secret params; null when the app has secrets and their values
   * are unavailable.
   */
  readonly secrets: readonly string[] | null;
  /**
   * The next content, if the node last wrote the file with other values; null for a repair or a first write.
   */
  readonly wanted: Buffer | null;
}

/** Every other byte of the file stays as it is. */
export function copyWithoutSecrets(bytes: Buffer, { secrets, wanted }: CopySecrets): Buffer {
  if (secrets === null)
    return Buffer.from(hideOtherLines(toBytesText(bytes), toBytesText(wanted ?? Buffer.alloc(0))), 'latin1');
  if (secrets.length === 0) return bytes;
  // An editor on Windows may have saved the file as UTF-16.
  const all = [...byteForms(secrets), ...(bytes.includes(0) ? byteForms(secrets, 'utf16le') : [])];
  const found = toBytesText(bytes);
  if (wanted === null) return Buffer.from(hideForms(found, all), 'latin1');
  const whole = byteForms(secrets, 'utf8', Number.POSITIVE_INFINITY);
  return Buffer.from(hideEarlierSecrets(found, toBytesText(wanted), { all, whole }), 'latin1');
}

/** The forms of secrets, one character a byte. */
export function byteForms(
  secrets: readonly string[],
  encoding: BufferEncoding = 'utf8',
  lineCharactersMin = secretLineCharactersMin,
): readonly string[] {
  return [
    ...secretForms(secrets, lineCharactersMin).map((form) => toBytesText(Buffer.from(form, encoding))),
    ...decodedForms(secrets, (bytes) => toBytesText(Buffer.from(bytes)), lineCharactersMin),
  ];
}

/** One character a byte: cuts and secrets meet bytes, whatever characters they are part of. */
export function toBytesText(bytes: Buffer): string {
  return bytes.toString('latin1');
}

export function fromBytesText(bytesText: string): string {
  return Buffer.from(bytesText, 'latin1').toString('utf8');
}
