/** The type of an instruction follows from the schema of its action. */
import type * as z from 'zod';

/** Read-only throughout, and without the action's time. */
export type InstructionOf<Schema> = Schema extends z.ZodType ? Plain<Omit<z.infer<Schema>, 'at'>> : never;

type Plain<Value> = { readonly [Key in keyof Value]: Plain<Exclude<Value[Key], undefined>> };
