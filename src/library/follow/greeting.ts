/** The first line of a connection to a follow socket. */
import * as z from 'zod';
import { isName, nameRule, typedName } from '../../node/protocol/index.ts';
import type { Result } from '../../node/protocol/types.ts';
import { timeoutMsMax } from '../config-arguments.ts';
import type { Line } from './json-lines.ts';

const entriesMax = 256;
/** Each spelling repeats the value in the node's line, and a name has endless spellings. */
const spellingsMax = 4;

const isEntry = (entry: string) => /^[a-zA-Z][a-zA-Z0-9-]{0,60}-\*$/.test(entry) || isName(typedName(entry));
const hasFewSpellings = (entries: readonly string[]) =>
  Map.groupBy(new Set(entries), typedName)
    .values()
    .every(({ length }) => length <= spellingsMax);

const listRule = `must be a list of 1 to ${entriesMax} names or patterns`;
const entryRule = 'is neither a name nor a pattern such as flag-*';
const replicaRule = 'must be 1 to 64 printable ASCII characters';
const timeoutRule = `must be a number from 1 to ${timeoutMsMax}`;
const switchSchema = z.boolean('must be true or false');

const schema = z.object({
  name: z
    .string(`must be ${nameRule}`)
    .refine((name) => isName(name), `must be ${nameRule}`)
    .optional(),
  follow: z
    .array(z.string(entryRule).refine(isEntry, entryRule), listRule)
    .min(1, listRule)
    .max(entriesMax, listRule)
    .refine(hasFewSpellings, `has more than ${spellingsMax} spellings of one name`),
  answer: switchSchema.default(true),
  health: switchSchema.default(false),
  /** The time that the process may need for one answer. */
  timeout_ms: z.number(timeoutRule).min(1, timeoutRule).max(timeoutMsMax, timeoutRule).optional(),
  /** Names the process in its errors. */
  replica: z
    .string(replicaRule)
    .regex(/^[ -~]{1,64}$/, replicaRule)
    .optional(),
});

export type FollowGreeting = z.output<typeof schema>;

/** Many languages write `null` for a field that is not set. */
export function readGreeting(line: Line): Result<FollowGreeting, string> {
  const given = Object.fromEntries(Object.entries(line).filter(([, value]) => value !== null));
  const { data, error } = schema.safeParse(given, { reportInput: true });
  if (data !== undefined) return { ok: true, value: data };
  const { path = [], input, message } = error.issues[0] ?? {};
  const isOfEntry = path.length > 1 && typeof input === 'string';
  const subject = isOfEntry ? JSON.stringify(input.slice(0, 80)) : `\`${path.join('.')}\``;
  return { ok: false, reason: `${subject} in the first line ${message}` };
}
