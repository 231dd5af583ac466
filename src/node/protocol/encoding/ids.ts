/** Checks the written form of ids: the fingerprints of keys, and UUIDs such as a grove's id. */
import { isHex } from './hex.ts';

/** The placeholder for the grove id of a node that has not joined a grove yet. */
export const nilUuid = '00000000-0000-0000-0000-000000000000';

const uuidPattern = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/;

export function isFingerprint(text: string): boolean;
export function isFingerprint(value: unknown): value is string;
export function isFingerprint(text: unknown): boolean {
  return isHex(text, 32);
}

/** A lowercase, hyphenated UUID of any version. */
export function isUuid(text: string): boolean;
export function isUuid(value: unknown): value is string;
export function isUuid(text: unknown): boolean {
  return typeof text === 'string' && uuidPattern.test(text);
}
