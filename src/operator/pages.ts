/** Pages of the lists that grow with a grove or a node. Without `limit` and `offset` a list is whole. */

import * as z from 'zod';
import type { Json } from '../protocol/types.ts';
import { entries } from './contract/methods.ts';
import type { Method } from './method.ts';
import { ownWords } from './schema-words.ts';
import { countSchema, refuseShape } from './schemas.ts';

/** More than the longest list has. */
const entriesMax = 100_000;

const pageSchema = z.object({
  limit: countSchema(1, entriesMax).default(entriesMax),
  offset: countSchema(0, entriesMax).default(0),
});

// i[impl request.pages]
/** Adds `limit` and `offset` to a method that answers with a list. Other methods are returned as they are. */
export function withPages(method: Method): Method {
  const field = entries.get(method.name)?.paged;
  if (field === undefined) return method;
  return {
    name: method.name,
    run: async (call, { limit, offset, ...params }) => {
      const page = pageSchema.safeParse({ limit, offset }, { error: ownWords });
      if (!page.success) return refuseShape(page.error, method.name);
      const whole = await method.run(call, params);
      if (!whole.ok) return whole;
      const { offset: first, limit: most } = page.data;
      const cut = (list: Json | undefined) => (list as readonly Json[]).slice(first, first + most);
      if (field === true) return { ok: true, value: cut(whole.value) };
      const answer = whole.value as { readonly [key: string]: Json };
      return { ok: true, value: { ...answer, [field]: cut(answer[field]) } };
    },
  };
}
