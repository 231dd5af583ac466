/** The kinds that a param can have, and which of them are secret. */
import type { ParamKind } from '../types.ts';

/** The kinds that both a param of the grove and a param of an app can have. */
export const paramKinds: readonly ParamKind[] = ['text', 'multiline', 'email', 'password', 'weak-password'];

/**
 * The kinds that a param of the grove can have. The extra kind `app` holds the signed definition of an app.
 */
export const groveParamKinds: readonly ParamKind[] = [...paramKinds, 'app'];

/** The kinds of secrets. A payload holds their values only in encrypted form. */
const secretKinds: readonly ParamKind[] = ['password', 'weak-password'];

/**
 * Whether a text is well-formed as the name of a kind. The kind need not be known, because it may come from a
 * newer protocol version.
 */
export function isKindWord(text: string): boolean {
  return /^[a-z][a-z0-9-]{0,31}$/.test(text);
}

export function isParamKind(text: string): text is ParamKind {
  return groveParamKinds.some((kind) => kind === text);
}

export function isSecretKind(kind: ParamKind): boolean {
  return secretKinds.includes(kind);
}
