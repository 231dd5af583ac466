/** `/grove/standby/…` and `/grove/hand-over`: the leader says who leads next. */
import * as z from 'zod';
import { isHex, nextRecovery, readSuccession } from '../../protocol/index.ts';
import type { Change, Json, Refusal, Succession, Verdict } from '../../protocol/types.ts';
import { findMember } from '../find-member.ts';
import { defineMethod, type Method, type MethodCall, type MethodOutcome } from '../method.ts';
import { outdatedMembers } from '../outdated-members.ts';
import { nameSchema, noParams } from '../schemas.ts';
import { change, changeOptions, numbered } from './grove.ts';

const named = z.strictObject({ member: nameSchema, ...changeOptions });

/** What the recovery key signed, where that key is: it never reaches a node. */
export const recoverySchema = z.strictObject({
  number: z.int().min(0),
  grant: z.string().refine((text) => isHex(text, 64), 'must be 128 lowercase hex digits'),
});

// i[impl grove.succession]
export const standbyMethods: readonly Method[] = [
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
