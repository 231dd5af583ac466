/** The text of a `template_file`. */
import { isUtf8 } from 'node:buffer';
import { type DecodedText, decodeText } from '../text/index.ts';

const byteOrderMark = Buffer.from('\ufeff');

// i[impl app.template-line-ends]
/**
 * A template loses the CRLF and the byte order mark that an editor gave it, unless the present content of its target has them
 * too. An earlier release wrote them into the target, and an upgrade must not change that file.
 */
export function templateOfFile(bytes: Buffer, target: Buffer | null): DecodedText {
  const decoded = decodeText(bytes);
  if (!decoded.ok || target === null || !isUtf8(bytes) || bytes.includes(0)) return decoded;
  const both = (has: (file: Buffer) => boolean) => has(bytes) && has(target);
  const mark = both((file) => file.subarray(0, byteOrderMark.length).equals(byteOrderMark)) ? '\ufeff' : '';
  // TextDecoder drops the mark.
  const text = both((file) => file.includes('\r')) ? new TextDecoder().decode(bytes) : decoded.text;
  return { ok: true, text: mark + text };
}
