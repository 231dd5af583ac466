/** Released exports of `src/protocol/encoding/read-canonical.ts`, which Grove no longer uses. */
import type { JsonObject } from '../../protocol/encoding/read-canonical.ts';
import { readPrinted } from '../../protocol/encoding/read-canonical.ts';
import { decodeStrictly } from '../../protocol/encoding/strict-json.ts';
import { payloadLimits } from '../../protocol/limits.ts';

/** @deprecated Use `parseStrictJson`, which also reads an object with spaces in it. */
export function readCompactObject(bytes: Uint8Array): JsonObject | null {
  return readPrinted(decodeStrictly(bytes), JSON.stringify, payloadLimits);
}
