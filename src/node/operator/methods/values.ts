/**
 * The methods that read the grove's groups, and the values that are set on the grove, a group or a member.
 */

import * as z from 'zod';
import { exportSettings } from '../../../settings/index.ts';
import type { Caller } from '../change.ts';
import { wantedVersion } from '../grove-view.ts';
import { method, result } from '../method.ts';
import { valuesParams } from '../params.ts';
import { hashSchema, seqSchema } from '../schemas.ts';
import type { GroupStatus, ValueStatus } from '../settings/types.ts';
import { listGroups, listValues } from '../settings/views.ts';

export const valuesMethods = {
  /** The values of all levels and of the trial. */
  '/grove/values': method({
    role: 'read',
    paged: true,
    params: valuesParams,
    result: result<readonly ValueStatus[]>(),
    run: ({ node }: Pick<Caller, 'node'>, { name, seq, hash }) => {
      const version = wantedVersion(node, hash ?? seq);
      return version.ok ? { ok: true, value: listValues(version.value, name) } : version;
    },
  }),
  /** The groups with their members. */
  '/grove/groups': method({
    role: 'read',
    paged: true,
    result: result<readonly GroupStatus[]>(),
    run: ({ node }: Pick<Caller, 'node'>) => {
      const current = wantedVersion(node);
      return current.ok ? { ok: true, value: listGroups(current.value) } : current;
    },
  }),
  /** A version as the text of a params file. */
  '/grove/export': method({
    role: 'read',
    params: () => z.strictObject({ seq: seqSchema.optional(), hash: hashSchema.optional() }),
    result: result<{
      readonly seq: number;
      readonly text: string;
      readonly filled_by_tokens?: readonly string[];
    }>(),
    run: ({ node, enrolment }, { seq, hash }) => {
      const version = wantedVersion(node, hash ?? seq);
      if (!version.ok) return version;
      const filled = enrolment.service.filledGroups();
      const { text } = exportSettings(version.value, filled);
      return {
        ok: true,
        value: { seq: version.value.seq, text, ...(filled.length > 0 && { filled_by_tokens: filled }) },
      };
    },
  }),
};
