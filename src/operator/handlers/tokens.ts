/** The methods `/grove/token/…`: tokens with which new machines join without a typed fingerprint. */
import * as z from 'zod';
import {
  decodeEnrolmentToken,
  enrolmentTokenId,
  hashOfSecret,
  labelCharactersMax,
  labelProblem,
  newcomerProblem,
  usesLevels,
} from '../../protocol/index.ts';
import type { Refusal, Verdict } from '../../protocol/types.ts';
import { expiresSecondsDefault, expiresSecondsMax, usesMax } from '../enrolment/limits.ts';
import { refuse } from '../errors.ts';
import { defineMethod, type Method, type MethodCall } from '../method.ts';
import { countSchema, groupsSchema, noParams } from '../schemas.ts';
import { Names } from '../settings/names.ts';
import { olderProgramNotes, refuseOlder } from '../settings/older-members.ts';

/** Room for the number behind it. */
const labelPrefixCharactersMax = labelCharactersMax - String(usesMax).length;

const labelPrefixSchema = z.string().superRefine((text, context) => {
  const problem = labelProblem(text);
  if (problem !== null) context.addIssue({ code: 'custom', message: problem });
  else if ([...text].length > labelPrefixCharactersMax || text.trimStart() !== text) {
    const message = `must have at most ${labelPrefixCharactersMax} characters and not begin with a blank`;
    context.addIssue({ code: 'custom', message });
  }
});

export const tokenMethods: readonly Method[] = [
  // i[impl token.create]
  defineMethod(
    '/grove/token/create',
    () =>
      z.strictObject({
        uses: countSchema(1, usesMax).default(1),
        expires_secs: countSchema(1, expiresSecondsMax).default(expiresSecondsDefault),
        label_prefix: labelPrefixSchema.optional(),
        groups: groupsSchema.optional(),
        force: z.boolean().optional(),
      }),
    async (call, { uses, expires_secs, label_prefix = null, groups: named = [], force = false }) => {
      const { desk, server } = call.enrolment;
      const checked = await checkGroups(call, named, force);
      if (!checked.ok) return checked;
      const { groups, notes } = checked.value;
      const created = desk.create({
        usesMax: uses,
        expiresSeconds: expires_secs,
        labelPrefix: label_prefix,
        groups,
      });
      if (!created.ok) return created;
      server.open();
      const { id, expires_at } = created.value;
      const summary = `enrolment token ${id} for ${uses}, until ${expires_at}${groups.length === 0 ? '' : `, into ${groups.join(', ')}`}`;
      call.control.record({ method: '/grove/token/create', summary, actor: call.actor });
      return notes.length === 0 ? created : { ok: true, value: { ...created.value, notes } };
    },
  ),

  // i[impl token.list]
  defineMethod('/grove/token/list', noParams, (call) => ({ ok: true, value: call.enrolment.desk.list() })),

  // i[impl token.withdraw]
  defineMethod(
    '/grove/token/withdraw',
    () => z.strictObject({ token: z.string().max(16_384) }),
    (call, params) => {
      const { desk, server } = call.enrolment;
      const whole = decodeEnrolmentToken(params.token);
      const begun = whole.ok
        ? enrolmentTokenId(hashOfSecret(whole.value.secret))
        : params.token.trim().toLowerCase();
      const [found, ...others] = begun.length < 4 ? [] : desk.ids().filter(({ id }) => id.startsWith(begun));
      if (found === undefined || others.length > 0) {
        const why =
          found === undefined ? 'no enrolment token has this id' : 'several tokens have ids that begin so';
        return refuse('not_found', `${why}: see \`grove token list\``);
      }
      desk.withdraw(found.hash);
      server.open();
      const summary = `enrolment token ${found.id}`;
      call.control.record({ method: '/grove/token/withdraw', summary, actor: call.actor });
      return { ok: true, value: { id: found.id } };
    },
  ),
];

// i[impl token.groups]
/** Refuses now what would go wrong when a machine comes, because then no operator is there. Nothing is published yet. */
async function checkGroups(
  { control }: MethodCall,
  named: readonly string[],
  isForced: boolean,
): Promise<Verdict<{ readonly groups: readonly string[]; readonly notes: readonly string[] }, Refusal>> {
  const older = named.length === 0 ? [] : await control.olderMembers();
  const held = control.version();
  // Outside a grove the desk has the refusal.
  if (named.length === 0 || !held.ok) return { ok: true, value: { groups: named, notes: [] } };
  const groups = new Names(held.value).spellGroups(named);
  const changes = groups.map((group) => ({ change: 'group-added' as const, group }));
  const refusal =
    newcomerProblem(held.value, groups) ?? (isForced ? null : refuseOlder(older, held.value, changes));
  if (refusal !== null) return refusal;
  const missing = groups.filter((group) => !held.value.groups?.some(({ name }) => name === group));
  const notes = [
    ...missing.map((group) => `There is no group ${group} yet: the first machine with this token makes it.`),
    ...(usesLevels(held.value) ? [] : olderProgramNotes(older)),
  ];
  return { ok: true, value: { groups, notes } };
}
