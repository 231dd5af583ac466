/** The methods `/keys/…`: the keys of operators. */

import { findNamed } from '../find-named.ts';
import { implement, type Method } from '../method.ts';
import { recheckTrialKey } from '../settings/trial.ts';

export const keysMethods = [
  // i[impl keys.list]
  implement('/keys/list', ({ keys }) => {
    const unconfirmed = new Set(keys.unconfirmed().map(({ fingerprint }) => fingerprint));
    const value = keys.list().map(({ fingerprint, label, role, source }) => ({
      fingerprint,
      label,
      role,
      source,
      ...(unconfirmed.has(fingerprint) ? { unconfirmed: true } : {}),
    }));
    return { ok: true, value };
  }),

  // i[impl keys.confirm]
  implement('/keys/confirm', ({ keys, control, actor }) => {
    const confirmed = keys.unconfirmed().map(({ fingerprint, label }) => ({ fingerprint, label }));
    keys.confirm();
    if (confirmed.length > 0) {
      const summary = `confirmed the keys of a restored backup: ${confirmed.length}`;
      control.record({ method: '/keys/confirm', summary, actor });
    }
    return { ok: true, value: { confirmed } };
  }),

  // i[impl keys.authorise]
  implement('/keys/authorise', (call, { fingerprint, label, role }) => {
    const before = call.keys.find(fingerprint);
    if (before !== null && before.role === role && before.label === label)
      return { ok: true, value: { role, role_before: role } };
    const authorised = call.keys.authorise({ fingerprint, label, ...(role === undefined ? {} : { role }) });
    if (!authorised.ok) return authorised;
    recheckTrialKey(call);
    // i[impl keys.audit]
    call.control.record({
      method: '/keys/authorise',
      summary: `authorised ${label} (${fingerprint})${role === undefined ? '' : ` with the role ${role}`}`,
      actor: call.actor,
    });
    return { ok: true, value: role === undefined ? {} : { role, role_before: before?.role ?? null } };
  }),

  // i[impl keys.revoke]
  implement('/keys/revoke', (call, params) => {
    const named = findNamed(params.fingerprint, call.keys.list(), '`keys list`');
    if (!named.ok) return named;
    const { fingerprint } = named.value;
    const revoked = call.keys.revoke(fingerprint);
    if (!revoked.ok) return revoked;
    recheckTrialKey(call);
    call.control.record({
      method: '/keys/revoke',
      summary: `revoked ${revoked.value.label} (${fingerprint})`,
      actor: call.actor,
    });
    call.recheckTrust();
    return { ok: true, value: {} };
  }),
] satisfies Method[];
