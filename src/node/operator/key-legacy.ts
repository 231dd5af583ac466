/**
 * An operator's key can create tokens and authorise other keys, and those keep working after the key itself
 * is revoked. This file calls them the key's legacy.
 *
 * The node stores only which key created what, and derives the legacy from those records. So the legacy is
 * found no matter how the key was removed, even by an edit of `authorized_keys`. An expired token drops out
 * of the legacy automatically.
 */

import type { Named } from '../../support/text/index.ts';
import type { EnrolmentService } from './enrolment/service.ts';
import type { AuthorisedKeys } from './keys.ts';
import type { MethodCall } from './method.ts';
import type { KeyLegacy } from './results.ts';
import { recordAudit } from './who-asked.ts';

export interface RevokedKey extends Named, KeyLegacy {}

interface Sources {
  readonly keys: AuthorisedKeys;
  readonly enrolment: { readonly service: Pick<EnrolmentService, 'list'> };
}

// i[impl keys.legacy]
/**
 * Records that the caller's key has authorised another key or created a token. `made` is that key's
 * fingerprint or that token's id. Nothing is recorded for the local key, which can never be revoked.
 */
export function noteMade(call: MethodCall, made: string): void {
  const { keys, key = '' } = call;
  const maker = keys.find(key);
  if (maker === null || maker.source === 'local') return;
  const tokens = new Set(validTokens(call).map(({ id }) => id));
  const working = call.keys.makings
    .list()
    .filter((one) => tokens.has(one.made) || keys.find(one.made) !== null)
    .filter((one) => one.made !== made || one.fingerprint !== key);
  keys.makings.replace([...working, { made, fingerprint: key, label: maker.label }]);
}

/**
 * Finds the keys and tokens that the key `maker` created and that are still valid. This includes those that
 * were created in turn by a key that `maker` authorised. The key `spared` is left out, and so is everything
 * that `spared` created.
 */
export function legacyOf(sources: Sources, maker: string, spared?: string): KeyLegacy {
  const makings = sources.keys.makings.list();
  const reached = new Set([maker]);
  // A loop over a `Set` also visits the entries that are added during the loop. So if key A authorised B, and
  // B authorised C, the loop reaches C too.
  for (const key of reached)
    for (const { made, fingerprint } of makings)
      if (fingerprint === key && made !== spared) reached.add(made);
  return {
    keys: sources.keys
      .list()
      .filter(({ fingerprint }) => fingerprint !== maker && reached.has(fingerprint))
      .map(({ fingerprint, label, role }) => ({ fingerprint, label, role })),
    tokens: validTokens(sources)
      .filter(({ id }) => reached.has(id))
      .map(({ id, expires_at, members }) => ({
        id,
        expires_at,
        admitted: members.map(({ label }) => label),
      })),
  };
}

/** Lists the revoked operator keys that have left a valid token or an authorised key behind. */
export function revokedWithLegacy(sources: Sources): readonly RevokedKey[] {
  const makers = new Map(sources.keys.makings.list().map(({ fingerprint, label }) => [fingerprint, label]));
  return [...makers]
    .filter(([fingerprint]) => sources.keys.find(fingerprint) === null)
    .map(([fingerprint, label]) => ({ fingerprint, label, ...legacyOf(sources, fingerprint) }))
    .filter(hasAny);
}

export function hasAny({ keys, tokens }: KeyLegacy): boolean {
  return keys.length + tokens.length > 0;
}

/**
 * Call this when the operator has decided to keep the tokens and keys that a revoked key created, so that
 * they are no longer reported as a problem. `digits` is the beginning of the revoked key's fingerprint.
 * Returns that key, or null if there is no such key.
 */
export function dismissLegacy(call: MethodCall, digits: string): Named | null {
  const key = revokedWithLegacy(call).find(({ fingerprint }) => fingerprint.startsWith(digits));
  if (key === undefined) return null;
  call.keys.makings.replace(
    call.keys.makings.list().filter(({ fingerprint }) => fingerprint !== key.fingerprint),
  );
  const summary = `kept the keys and tokens that ${key.label} (${key.fingerprint}) made`;
  recordAudit(call, '/grove/undone/dismiss', summary);
  return key;
}

function validTokens({ enrolment }: Sources) {
  return enrolment.service.list().filter(({ state }) => state === 'valid');
}
