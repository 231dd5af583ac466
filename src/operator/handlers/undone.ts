/** `/grove/undone`: changes that members held and that the grove went on without. */
import * as z from 'zod';
import type { Json } from '../../protocol/types.ts';
import { defineMethod, type Method } from '../method.ts';
import { noParams } from '../schemas.ts';

/** Names a set-aside version, whose number may also be that of a version in the history. */
export const hashSchema = z
  .string()
  .regex(/^[0-9a-f]{8,64}$/, 'must be 8 to 64 lowercase hex digits of a hash');

// i[impl grove.undone]
export const undoneMethods: readonly Method[] = [
  defineMethod('/grove/undone', noParams, ({ control }) => {
    const undone = control.undone();
    return undone.ok ? { ok: true, value: undone.value as unknown as Json } : undone;
  }),
  defineMethod(
    '/grove/undone/dismiss',
    () => z.strictObject({ hash: hashSchema }),
    ({ control, actor }, { hash }) => control.execute({ type: 'dismiss', hash }, actor),
  ),
];
