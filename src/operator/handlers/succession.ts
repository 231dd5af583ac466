/** `/grove/standby/…` and its neighbours: who leads the grove next, and how it is handed over. */
import * as z from 'zod';
import { encodeInvite, isHex, nextRecovery, publicKeyRefusal, readSuccession } from '../../protocol/index.ts';
import type { Change, Json, Refusal, Succession, Verdict } from '../../protocol/types.ts';
import { findMember } from '../find-member.ts';
import { buildInvite } from '../invite-builder.ts';
import { defineMethod, type Method, type MethodCall, type MethodOutcome } from '../method.ts';
import { outdatedMembers } from '../outdated-members.ts';
import { nameSchema, noParams } from '../schemas.ts';
import { change, changeOptions, membership, numbered } from './grove.ts';

const named = z.strictObject({ member: nameSchema, ...changeOptions });

/** What the recovery key signed, where that key is: it never reaches a node. */
const recoverySchema = z.strictObject({
  number: z.int().min(0),
  grant: z.string().refine((text) => isHex(text, 64), 'must be 128 lowercase hex digits'),
});

const recoveryKeySchema = z
  .string()
  .refine((text) => publicKeyRefusal(text) === null, 'must be a public key, 64 lowercase hex digits');

// i[impl grove.succession]
export const successionMethods: readonly Method[] = [
  defineMethod('/grove/standby/add', named, (call, { member, ...options }) =>
    aboutMember(call, member, options, (fp) => ({ kind: 'standby', add: true, fp })),
  ),
  defineMethod('/grove/standby/remove', named, (call, { member, ...options }) =>
    aboutMember(call, member, options, (fp) => ({ kind: 'standby', add: false, fp })),
  ),
  defineMethod(
    '/grove/standby/none',
    () => z.strictObject({ ...changeOptions }),
    (call, options) => change(call, { kind: 'no-standby' }, options, numbered),
  ),
  defineMethod('/grove/standby/list', noParams, (call) => {
    const succession = successionOf(call);
    const members = call.control.members();
    if (!succession.ok) return succession;
    if (!members.ok) return members;
    const { leader, fields } = succession.value;
    const labelOf = (fp: string) =>
      members.value.find(({ fingerprint }) => fingerprint === fp)?.label ?? null;
    return {
      ok: true,
      value: {
        leader: { fingerprint: leader, label: labelOf(leader) },
        standbys: (fields.standby ?? []).map(({ rank, leader_fp: fingerprint }) => ({
          rank,
          fingerprint,
          label: labelOf(fingerprint),
        })),
        recovery_key: fields.recovery_key ?? null,
        next_recovery: nextRecovery(fields),
      },
    };
  }),
  defineMethod(
    '/grove/hand-over',
    () => z.strictObject({ member: nameSchema, recovery: recoverySchema.optional(), ...changeOptions }),
    (call, { member, recovery, ...options }) =>
      aboutMember(call, member, options, (fp) => ({
        kind: 'hand-over',
        fp,
        ...(recovery === undefined ? {} : { recovery }),
      })),
  ),
  defineMethod(
    '/grove/take-over',
    () => z.strictObject({ recovery: recoverySchema.optional(), ...changeOptions }),
    (call, { recovery, ...options }) => {
      const outdated = outdatedMembers(call, options.force === true, 'follow another leader');
      if (outdated !== null) return outdated;
      const wanted: Change = { kind: 'take-over', ...(recovery === undefined ? {} : { recovery }) };
      // A takeover is forced, because the other members may be unreachable.
      return change(call, wanted, { ...options, force: true }, membership);
    },
  ),
  defineMethod(
    '/grove/recovery-key/create',
    () => z.strictObject({ recovery_key: recoveryKeySchema, ...changeOptions }),
    (call, { recovery_key: key, ...options }) =>
      outdatedMembers(call, options.force === true, 'follow another leader') ??
      change(call, { kind: 'recovery-key', key }, options, numbered),
  ),
  defineMethod('/grove/found-again', noParams, async (call) => {
    const outcome = await call.control.execute({ type: 'found-again' }, call.actor);
    if (!outcome.ok) return outcome;
    const { grove_id = null, seq = null, members_count = null, secrets_to_set = [] } = outcome.value;
    const invite = buildInvite(call);
    const text = invite.ok ? encodeInvite(invite.value) : null;
    return { ok: true, value: { grove_id, seq, members_count, invite: text, secrets_to_set } };
  }),
];

type Options = Parameters<typeof change>[2];

function aboutMember(
  call: MethodCall,
  member: string,
  options: Options,
  wanted: (fingerprint: string) => Change,
): MethodOutcome | Promise<MethodOutcome> {
  const found = findMember(call.control, member);
  if (!found.ok) return found;
  const outdated = outdatedMembers(call, options.force === true, 'follow another leader');
  return outdated ?? change(call, wanted(found.value.fingerprint), options, numbered);
}

function successionOf({
  control,
}: MethodCall): Verdict<{ readonly leader: string; readonly fields: Succession }, Refusal> {
  const held = control.payload();
  if (!held.ok) return held;
  const payload = held.value.payload as { readonly [key: string]: Json };
  const fields = readSuccession(payload);
  return { ok: true, value: { leader: String(payload.leader_fp), fields: fields.ok ? fields.value : {} } };
}
