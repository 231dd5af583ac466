/** `/grove/take-over` and its neighbours: how a grove gets a leader when its own is lost. */
import * as z from 'zod';
import { encodeInvite, publicKeyRefusal } from '../../protocol/index.ts';
import type { Change } from '../../protocol/types.ts';
import { buildInvite } from '../invite-builder.ts';
import { defineMethod, type Method } from '../method.ts';
import { outdatedMembers } from '../outdated-members.ts';
import { noParams } from '../schemas.ts';
import { change, changeOptions, membership, numbered } from './grove.ts';
import { recoverySchema, standbyMethods } from './standbys.ts';

const recoveryKeySchema = z
  .string()
  .refine((text) => publicKeyRefusal(text) === null, 'must be a public key, 64 lowercase hex digits');

// i[impl grove.succession]
export const successionMethods: readonly Method[] = [
  ...standbyMethods,
  defineMethod(
    '/grove/take-over',
    () =>
      z.strictObject({
        recovery: recoverySchema.optional(),
        although_removed: z.boolean().optional(),
        ...changeOptions,
      }),
    (call, { recovery, although_removed: althoughRemoved, ...options }) => {
      const outdated = outdatedMembers(call, options.force === true, 'follow another leader');
      if (outdated !== null) return outdated;
      const wanted: Change = {
        kind: 'take-over',
        ...(althoughRemoved === true ? { althoughRemoved } : {}),
        ...(recovery === undefined ? {} : { recovery }),
      };
      // Forced, because the other members may be unreachable. The supervisor still listens to those that it reaches.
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
