/** The methods `/keys/…`: the keys of operators. */
import * as z from 'zod';
import { defineMethod, type Method } from '../method.ts';
import { findNamed, fingerprintSchema, labelSchema, nameSchema, noParams } from '../schemas.ts';

export const keysMethods: readonly Method[] = [
  // i[impl keys.list]
  defineMethod('/keys/list', noParams, ({ keys }) => {
    const unconfirmed = new Set(keys.unconfirmed().map(({ fingerprint }) => fingerprint));
    const value = keys.list().map(({ fingerprint, label, source }) => ({
      fingerprint,
      label,
      source,
      ...(unconfirmed.has(fingerprint) ? { unconfirmed: true } : {}),
    }));
    return { ok: true, value };
  }),

  // i[impl keys.confirm]
  defineMethod('/keys/confirm', noParams, ({ keys, control, actor }) => {
    const confirmed = keys.unconfirmed().map(({ fingerprint, label }) => ({ fingerprint, label }));
    keys.confirm();
    if (confirmed.length > 0) {
      const summary = `confirmed the keys of a restored backup: ${confirmed.length}`;
      control.record({ method: '/keys/confirm', summary, actor });
    }
    return { ok: true, value: { confirmed } };
  }),

  // i[impl keys.authorise]
  defineMethod(
    '/keys/authorise',
    () => z.strictObject({ fingerprint: fingerprintSchema, label: labelSchema }),
    (call, { fingerprint, label }) => {
      const authorised = call.keys.authorise({ fingerprint, label });
      if (!authorised.ok) return authorised;
      // i[impl keys.audit]
      call.control.record({
        method: '/keys/authorise',
        summary: `authorised ${label} (${fingerprint})`,
        actor: call.actor,
      });
      return { ok: true, value: {} };
    },
  ),

  // i[impl keys.revoke]
  defineMethod(
    '/keys/revoke',
    () => z.strictObject({ fingerprint: nameSchema }),
    (call, params) => {
      const named = findNamed(params.fingerprint, call.keys.list(), '`keys list`');
      if (!named.ok) return named;
      const { fingerprint } = named.value;
      const revoked = call.keys.revoke(fingerprint);
      if (!revoked.ok) return revoked;
      call.control.record({
        method: '/keys/revoke',
        summary: `revoked ${revoked.value.label} (${fingerprint})`,
        actor: call.actor,
      });
      call.recheckTrust();
      return { ok: true, value: {} };
    },
  ),
];
