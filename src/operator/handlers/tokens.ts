/** The methods `/grove/token/…`: tokens with which new machines join without a typed fingerprint. */
import * as z from 'zod';
import {
  decodeEnrolmentToken,
  enrolmentTokenId,
  hashOfSecret,
  labelCharactersMax,
  labelProblem,
} from '../../protocol/index.ts';
import { expiresSecondsDefault, expiresSecondsMax, usesMax } from '../enrolment/limits.ts';
import { refuse } from '../errors.ts';
import { defineMethod, type Method } from '../method.ts';
import { countSchema, noParams } from '../schemas.ts';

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
      }),
    (call, { uses, expires_secs, label_prefix = null }) => {
      const { desk, server } = call.enrolment;
      const created = desk.create({ usesMax: uses, expiresSeconds: expires_secs, labelPrefix: label_prefix });
      if (!created.ok) return created;
      server.open();
      const { id, expires_at } = created.value;
      const summary = `enrolment token ${id} for ${uses}, until ${expires_at}`;
      call.control.record({ method: '/grove/token/create', summary, actor: call.actor });
      return created;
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
