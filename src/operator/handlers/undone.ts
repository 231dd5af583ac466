/** `/grove/undone`: changes that members held and that the grove went on without. */
import * as z from 'zod';
import type { Json } from '../../protocol/types.ts';
import { defineMethod, type Method } from '../method.ts';
import { hashSchema, noParams } from '../schemas.ts';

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
