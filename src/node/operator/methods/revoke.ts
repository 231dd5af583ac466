/**
 * The method `/grove/revoke`, which removes members. Its answer says which values and groups the members
 * lose, and whether their keys can still take over the grove.
 */

import * as z from 'zod';
import { type Named, nameFinder } from '../../../support/text/index.ts';
import { membersMax, shortFingerprint, someOf, withAllTried } from '../../protocol/index.ts';
import type { Payload, Refusal, Result } from '../../protocol/types.ts';
import { afterRemoval } from '../after-removal.ts';
import { change, countedFields, numbered } from '../change.ts';
import { findMember, revokedNames } from '../find-member.ts';
import { findNamed } from '../find-named.ts';
import { wantedVersion } from '../grove-view.ts';
import { type MethodCall, method, result } from '../method.ts';
import { leadingKeys } from '../next-leaders.ts';
import { changeOptions, recoverySchema } from '../params.ts';
import type { Revoked, RevokedMember } from '../results.ts';
import { nameSchema } from '../schemas.ts';
import { refuseStrandingAll } from '../stranded-members.ts';
import { recordAudit } from '../who-asked.ts';

export const revokeMethods = {
  // g[impl removal.revoke]
  /** Revokes a member. */
  '/grove/revoke': method({
    role: 'admin',
    params: () =>
      z.strictObject({
        fingerprint: nameSchema,
        others: z.array(nameSchema).max(membersMax).optional(),
        recovery: recoverySchema.optional(),
        destroyed: z.boolean().optional(),
        keep_token: z.boolean().optional(),
        ...changeOptions,
      }),
    result: result<Revoked>(),
    run: async (
      call,
      {
        fingerprint: name,
        others = [],
        recovery,
        destroyed = false,
        keep_token: keepsToken = false,
        ...options
      },
    ) => {
      const current = wantedVersion(call.node);
      if (!current.ok) return current;
      const found = findKeys(call, current.value, [name, ...others], recovery !== undefined || destroyed);
      if (!found.ok) return found;
      const keys = found.value;
      const { leader_fp, seq, members } = current.value;
      const stranding = refuseStrandingAll(call.node, keys);
      // A removed leader or standby may still be able to take over the grove. To prevent that, the request
      // can include `recovery`, which ends all earlier rights to lead. But a recovery also makes the node
      // that publishes it the leader, so allow it only if this node already leads. Any other node refuses the
      // revocation further down, with a message that names the leader.
      const mayRecover =
        leader_fp === call.node.ownFingerprint && keys.every(({ fingerprint }) => fingerprint !== leader_fp);
      let { expect_seq } = options;
      let answer: Revoked = { seq, members_count: members.length };
      // Publish the recovery before the removal. That way a wrong recovery key stops the request before
      // anything has changed. And with the right key, there is no moment at which a removed member can still
      // take over.
      if (recovery !== undefined && mayRecover) {
        const recovered = await change(call, { kind: 'take-over', recovery }, options, numbered, stranding);
        if (!recovered.ok) return recovered;
        answer = { ...answer, ...recovered.value, recovered: true };
        expect_seq = undefined;
      }
      const [fp, ...more] = keys
        .filter(({ isMember }) => isMember || !mayRecover)
        .map(({ fingerprint }) => fingerprint);
      if (fp !== undefined) {
        const revoked = await change(
          call,
          { kind: 'revoke', fp, ...(more.length > 0 && { others: more }) },
          { ...options, expect_seq },
          countedFields,
          answer.recovered === true ? [] : stranding,
        );
        if (!revoked.ok) return revoked;
        answer = { ...answer, ...revoked.value };
      }
      answer = afterRemoval(call, keys, { keepsToken }, answer);
      if (destroyed) noteDestroyed(call, keys);
      const revoked = describeRevoked(call, current.value, keys);
      const dropped = droppedNotes(revoked, current.value.seq);
      const notes = [...(answer.notes ?? []), ...dropped];
      const leading = leadingKeys(call.node).find(({ fingerprint }) => fingerprint === keys[0]?.fingerprint);
      return {
        ok: true,
        value: {
          ...answer,
          ...(others.length + dropped.length > 0 && { revoked }),
          ...(notes.length > 0 && { notes }),
          ...(leading && { can_still_lead: leading.why, is_destroyed: leading.is_destroyed }),
        },
      };
    },
  }),
  /** The fingerprints of revoked members, and their labels in lower case. */
  '/grove/members/revoked': method({
    role: 'read',
    result: result<{ readonly names: readonly string[] }>(),
    run: async ({ node }) => ({
      ok: true,
      value: { names: await revokedNames(node) },
    }),
  }),
};

type Found = ReturnType<typeof findMember>;

type Key = Named & { readonly isMember: boolean };

/**
 * Resolves the given names to keys, without duplicates. If any name is unknown, the whole request is refused.
 */
function findKeys(
  call: MethodCall,
  current: Payload,
  names: readonly string[],
  takesRemoved: boolean,
): Result<readonly Key[], Refusal> {
  const find = nameFinder(current.members.map(({ fp, label }) => ({ fingerprint: fp, label })));
  const keys = new Map<string, Key>();
  for (const name of names) {
    const known = find(name);
    const member = known.ok ? known : findMember(call.node, name);
    const key = member.ok || !takesRemoved ? member : findRemovedKey(call, name, member);
    if (!key.ok) return key;
    keys.set(key.value.fingerprint, { ...key.value, isMember: member.ok });
  }
  return { ok: true, value: [...keys.values()] };
}

/**
 * Finds a former member by name, among the former members whose keys can still take over the grove. Returns
 * the argument `otherwise` if none matches.
 */
function findRemovedKey({ node }: MethodCall, name: string, otherwise: Found): Found {
  if (!otherwise.ok && otherwise.reason.code !== 'not_found') return otherwise;
  const removed = leadingKeys(node)
    .filter(({ is_member }) => !is_member)
    .map(({ fingerprint, label }) => ({ fingerprint, label: label ?? shortFingerprint(fingerprint) }));
  const found = findNamed(name, removed, '`standby list`');
  return found.ok || found.reason.code !== 'not_found' ? found : otherwise;
}

function noteDestroyed(call: MethodCall, keys: readonly Named[]): void {
  const leading = new Set(leadingKeys(call.node).map(({ fingerprint }) => fingerprint));
  for (const { fingerprint, label } of keys.filter((key) => leading.has(key.fingerprint))) {
    call.node.store.markDestroyed(fingerprint);
    recordAudit(call, '/grove/revoke', `the machine ${label} (${fingerprint}) is destroyed`);
  }
}

// g[impl removal.dropped]
function describeRevoked(
  { node }: MethodCall,
  before: Payload,
  keys: readonly Named[],
): readonly RevokedMember[] {
  const had = new Map(
    keys.map(({ fingerprint, label }) => [
      fingerprint,
      { label, groups: new Set<string>(), values: new Set<string>() },
    ]),
  );
  for (const { name, members } of before.groups ?? [])
    for (const fp of members) had.get(fp)?.groups.add(name);
  for (const { name, on = '' } of [...(before.values ?? []), ...(withAllTried(before).trial?.set ?? [])])
    had.get(on)?.values.add(name);
  const leading = leadingKeys(node).filter(({ is_destroyed }) => !is_destroyed);
  return [...had].map(([fingerprint, { label, groups, values }]) => {
    const why = leading.find((key) => key.fingerprint === fingerprint)?.why;
    return {
      fingerprint,
      label,
      groups: [...groups],
      values: [...values],
      ...(why && { can_still_lead: why }),
    };
  });
}

/**
 * For each revoked member, the answer has a note about its dropped values and groups. At most this many
 * members get a note.
 */
const notesMax = 10;

function droppedNotes(revoked: readonly RevokedMember[], seq: number): readonly string[] {
  const notes = revoked.flatMap(({ label, groups, values }) => {
    const parts = [
      ...(values.length === 0 ? [] : [`its own values of ${someOf(values)}`]),
      ...(groups.length === 0 ? [] : [`its place in ${someOf(groups)}`]),
    ];
    return parts.length === 0 ? [] : [`Dropped with ${label}: ${parts.join(', and ')}.`];
  });
  if (notes.length === 0) return [];
  const more =
    notes.length > notesMax
      ? [`The values or groups of ${notes.length - notesMax} more are dropped too.`]
      : [];
  return [
    ...notes.slice(0, notesMax),
    ...more,
    `If a new machine needs them, \`export --seq ${seq}\` prints the groups and plain values.`,
  ];
}
