/** A released export of `src/operator/settings/views.ts`, which Grove no longer uses. */
import { valuesOf } from '../../protocol/index.ts';

/** @deprecated Use `valuesOf`. */
export const valuesOn = valuesOf;
