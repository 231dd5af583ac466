/** The methods `/grove/token/…`: tokens with which new machines join without a typed fingerprint. */

import { hasSignedApps, olderListNotes } from '../../deploy/apps/methods/signer-notes.ts';
import { misspeltGroupNotes } from '../../deploy/rollouts/methods/publish/groups.ts';
import {
  type Accepting,
  decodeEnrolmentToken,
  enrolmentTokenId,
  hashOfSecret,
  joinLine,
  membersMax,
  moreRoom,
  newcomerProblem,
  noSignerNote,
  parseAppSigners,
  refuseField,
  roomOf,
  unacceptedGuards,
} from '../../protocol/index.ts';
import type { Refusal, Result } from '../../protocol/types.ts';
import { refuse } from '../errors.ts';
import { noteMade } from '../key-legacy.ts';
import { implement, type Method, type MethodCall } from '../method.ts';
import { tokenNotes } from '../secret-readers.ts';
import { Names } from '../settings/names.ts';

export const tokenMethods = [
  // i[impl token.create]
  implement(
    '/grove/token/create',
    async (
      call,
      { uses, expires_secs, label_prefix = null, groups: named = [], signers = [], ...accepting },
    ) => {
      const {
        problems: [problem],
        ...list
      } = parseAppSigners(signers.join('\n'));
      if (problem !== undefined) return refuseField('signers', problem);
      const { desk, server } = call.enrolment;
      const checked = await checkGroups(call, named, accepting);
      if (!checked.ok) return checked;
      const { groups } = checked.value;
      const notes = [
        ...checked.value.notes,
        ...roomNotes(call, uses),
        ...tokenNotes(call.control, groups),
        ...(list.keys.length === 0 ? signerNotes(call) : olderListNotes(call.control, list)),
      ];
      await call.control.hubsNamedAddresses();
      const created = desk.create({
        usesMax: uses,
        expiresSeconds: expires_secs,
        labelPrefix: label_prefix,
        groups,
      });
      if (!created.ok) return created;
      server.open();
      const { id, expires_at } = created.value;
      noteMade(call, id);
      const summary = `enrolment token ${id} for ${uses}, until ${expires_at}${groups.length === 0 ? '' : `, into ${groups.join(', ')}`}`;
      call.control.record({ method: '/grove/token/create', summary, actor: call.actor });
      const line = joinLine(created.value.token, list);
      return { ok: true, value: { ...created.value, line, ...(notes.length > 0 && { notes }) } };
    },
  ),

  // i[impl token.list]
  implement('/grove/token/list', (call) => ({ ok: true, value: call.enrolment.desk.list() })),

  implement('/grove/token/refused', (call) => ({ ok: true, value: call.enrolment.desk.refused() })),

  // i[impl token.withdraw]
  implement('/grove/token/withdraw', (call, params) => {
    const { desk, server } = call.enrolment;
    const whole = decodeEnrolmentToken(params.token);
    const begun = whole.ok
      ? enrolmentTokenId(hashOfSecret(whole.value.secret))
      : params.token.trim().toLowerCase();
    const [found, ...others] = begun.length < 4 ? [] : desk.ids().filter(({ id }) => id.startsWith(begun));
    if (found === undefined || others.length > 0) {
      const why =
        found === undefined ? 'no enrolment token has this id' : 'several tokens have ids that begin so';
      return refuse('not_found', `${why}: see \`token list\``);
    }
    desk.withdraw(found.hash);
    server.open();
    const summary = `enrolment token ${found.id}`;
    call.control.record({ method: '/grove/token/withdraw', summary, actor: call.actor });
    return { ok: true, value: { id: found.id } };
  }),
] satisfies Method[];

// i[impl token.groups]
/** Refuses now what would go wrong when a machine comes, because then no operator is there. Nothing is published yet. */
async function checkGroups(
  { control }: MethodCall,
  named: readonly string[],
  accepting: Accepting,
): Promise<Result<{ readonly groups: readonly string[]; readonly notes: readonly string[] }, Refusal>> {
  const held = control.version();
  // Outside a grove the desk has the refusal.
  if (named.length === 0 || !held.ok) return { ok: true, value: { groups: named, notes: [] } };
  const groups = new Names(held.value).spellGroups(named);
  const refusal = unacceptedGuards(accepting, [newcomerProblem(held.value, groups)]);
  if (refusal !== null) return refusal;
  const missing = groups.filter((group) => !held.value.groups?.some(({ name }) => name === group));
  const notes = [
    ...missing.map((group) => `There is no group ${group} yet: the first machine with this token makes it.`),
    ...missing.flatMap((group) => misspeltGroupNotes(held.value, group)),
  ];
  return { ok: true, value: { groups, notes } };
}

// g[impl capacity.token]
/** Warns when tokens admit more machines than fit. No operator is present later, when an enrolment is refused. */
function roomNotes({ control, enrolment }: MethodCall, uses: number): readonly string[] {
  const held = control.version();
  if (!held.ok) return [];
  const { members_left, bytes_max } = roomOf(held.value);
  const promised = enrolment.desk
    .list()
    .reduce((sum, token) => sum + (token.state === 'valid' ? token.uses - token.used : 0), 0);
  if (uses + promised <= members_left) return [];
  const others = promised === 0 ? '' : `, and other tokens for ${promised}`;
  const remedy =
    held.value.members.length + members_left < membersMax
      ? moreRoom(bytes_max).text
      : `a grove has at most ${membersMax} members`;
  return [
    `The grove has room for about ${members_left} more members, but this token is for ${uses}${others}: ${remedy}.`,
  ];
}

function signerNotes({ control }: MethodCall): readonly string[] {
  return hasSignedApps(control) ? [noSignerNote] : [];
}
