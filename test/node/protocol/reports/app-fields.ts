/** Calls `detailFields` with a list of apps alone. */

import { detailFields, type OwnApps } from '../../../../src/node/protocol/index.ts';
import type { JsonObject } from '../../../../src/node/protocol/types.ts';

/** The room that the fields of an empty, cut list need. */
export const appFieldsBytesMin = ',"runs":"","runs_cut":9999'.length;

const listFields = ['runs', 'runs_cut', 'host', 'addr', 'reasons'];

/** The fields of a report that list its apps, as far as they fit. */
export function appFields(listed: OwnApps, bytesMax: number): JsonObject {
  if (bytesMax < appFieldsBytesMin) return {};
  const node = { program: '', boot: '', conflicts: [], troubles: [], follows: [], takesSeconds: 0 };
  const nodeBytes = JSON.stringify(detailFields(node, Number.POSITIVE_INFINITY)).length;
  const fields = detailFields({ ...node, listed }, nodeBytes + bytesMax);
  return Object.fromEntries(Object.entries(fields).filter(([field]) => listFields.includes(field)));
}
