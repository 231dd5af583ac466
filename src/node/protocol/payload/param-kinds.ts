/** The kinds that a param can have, and which of them are secret. */
import type { ParamKind } from '../types.ts';

/** The kinds of values, which params of the grove and params of apps can have. */
export const paramKinds: readonly ParamKind[] = ['text', 'multiline', 'email', 'password', 'weak-password'];

/** A param of the grove can also be the signed definition of an app. */
export const groveParamKinds: readonly ParamKind[] = [...paramKinds, 'app'];

/** The kinds of secrets. A payload holds their values only in encrypted form. */
const secretKinds: readonly ParamKind[] = ['password', 'weak-password'];

/** Whether a text has the form of a param kind, which includes the kinds of newer protocol versions. */
export function isKindWord(text: string): boolean {
  return /^[a-z][a-z0-9-]{0,31}$/.test(text);
}

export function isParamKind(text: string): text is ParamKind {
  return groveParamKinds.some((kind) => kind === text);
}

export function isSecretKind(kind: ParamKind): boolean {
  return secretKinds.includes(kind);
}
