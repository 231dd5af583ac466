/** The field `healed` of a report: when the member healed its database, and what it lost. It holds names, and no value. */

import { isObject } from '../encoding/strict-json.ts';
import { parseTimestamp } from '../encoding/timestamp.ts';
import { isName } from '../payload/names.ts';
import type { Json } from '../types.ts';

/** A local app, or with `param` a value that was set on site. */
export type LostPart = { readonly app: string; readonly param?: string };

export interface Healing {
  /** By the member's clock, RFC 3339 UTC. */
  readonly at: string;
  /** Twelve hex digits that name the loss for `dismiss`. They change when more is lost. */
  readonly id: string;
  readonly lost: readonly LostPart[];
}

export interface ReportedHealing extends Healing {
  /** Counts also the parts that `lost` has no room for. */
  readonly lostCount: number;
}

const lostNamedMax = 8;
const fieldBytesMax = 320;

// g[impl healing.told]
/** With as many names as fit. Null when not even their number does. */
export function healedField({ at, id, lost }: Healing, bytesMax: number): Json {
  const field = { at, count: lost.length, id, lost: lost.slice(0, lostNamedMax) };
  while (JSON.stringify(field).length > Math.min(bytesMax, fieldBytesMax))
    if (field.lost.pop() === undefined) return null;
  return field;
}

/** Null for a member that has never healed, and for a field of another form. */
export function healingOf(report: object): ReportedHealing | null {
  const { healed } = report as { readonly healed?: Json };
  if (healed === undefined || !isObject(healed)) return null;
  const { at, count, id, lost } = healed;
  if (typeof at !== 'string' || parseTimestamp(at) === null || !Array.isArray(lost)) return null;
  if (typeof id !== 'string' || !/^[0-9a-f]{12}$/.test(id) || !Number.isSafeInteger(count)) return null;
  const named = lost.slice(0, lostNamedMax).flatMap(readPart);
  return { at, id, lost: named, lostCount: Math.max(named.length, Number(count)) };
}

function readPart(value: Json): LostPart[] {
  if (!isObject(value)) return [];
  const { app, param } = value;
  if (typeof app !== 'string' || !isName(app)) return [];
  return [typeof param === 'string' && isName(param) ? { app, param } : { app }];
}

/** The lost parts as a list in words. */
export function describeLostParts({ lost, lostCount }: Pick<ReportedHealing, 'lost' | 'lostCount'>): string {
  const named = lost.map(({ app, param }) =>
    param === undefined ? `the local app ${app}` : `the value of ${param} that was set on site for ${app}`,
  );
  if (named.length === 0) return `local apps or values that were set on site (${lostCount})`;
  return `${named.join(', ')}${lostCount > lost.length ? ` and ${lostCount - lost.length} more` : ''}`;
}
