/**
 * Encodes and decodes base64 with padding, and base64url without padding (RFC 4648, sections 4 and 5). The
 * decoders are strict: they return null for any text that the matching encoder would not produce.
 */
import { base64, base64urlnopad } from '@scure/base';

export const encodeBase64 = (bytes: Uint8Array): string => base64.encode(bytes);
export const decodeBase64 = (text: string): Uint8Array | null => decodeOrNull(base64, text);
export const encodeBase64url = (bytes: Uint8Array): string => base64urlnopad.encode(bytes);
export const decodeBase64url = (text: string): Uint8Array | null => decodeOrNull(base64urlnopad, text);

function decodeOrNull(coder: typeof base64, text: string): Uint8Array | null {
  try {
    return coder.decode(text);
  } catch {
    return null;
  }
}
