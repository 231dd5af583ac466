/**
 * The field `healed` of a report says when the member rebuilt its damaged database, and which data it lost.
 * The field holds names, but no values.
 *
 * An operator can dismiss such a loss on the leader, and a later leader must know of the dismissal too. So
 * the leader's report lists the loss in its field `dismissed`, until the member has stored the dismissal and
 * includes it in its own reports.
 */
import { isObject } from '../encoding/strict-json.ts';
import { parseTimestamp } from '../encoding/timestamp.ts';
import { isName } from '../payload/names.ts';
import type { Json } from '../types.ts';

/** Something that a healing lost: a local app, or, with `param`, a value that was set on site. */
export type LostPart = { readonly app: string; readonly param?: string };

export interface Healing {
  /** When the database was healed, by the member's clock, in RFC 3339 UTC. */
  readonly at: string;
  /**
   * Twelve hex digits that identify the loss in the command `dismiss`. The id changes when the member loses
   * more data.
   */
  readonly id: string;
  readonly lost: readonly LostPart[];
  /**
   * The hashes by which lost values are recognised in a damaged copy, keyed by `APP/PARAM`. They are never
   * put into a report.
   */
  readonly hashes?: { readonly [part: string]: string };
  /** The member has heard from a leader that the loss is dismissed. */
  readonly isDismissed?: true;
}

export interface ReportedHealing extends Healing {
  /** The number of all lost parts, including those that `lost` has no room for. */
  readonly lostCount: number;
}

const lostNamedMax = 8;
const fieldBytesMax = 320;
export const dismissedNamedMax = 8;

// g[impl healing.told]
/**
 * Encodes the field `healed` with as many names of lost parts as fit. Returns null if it does not fit even
 * without names.
 */
export function healedField({ at, id, lost, isDismissed }: Healing, bytesMax: number): Json {
  const field = {
    at,
    count: lost.length,
    ...(isDismissed && { dismissed: true }),
    id,
    lost: lost.slice(0, lostNamedMax),
  };
  while (JSON.stringify(field).length > Math.min(bytesMax, fieldBytesMax))
    if (field.lost.pop() === undefined) return null;
  return field;
}

/** Reads the field `healed`. Returns null if the member has never healed, or if the field is malformed. */
export function healingOf(report: object): ReportedHealing | null {
  const { healed } = report as { readonly healed?: Json };
  if (healed === undefined || !isObject(healed)) return null;
  const { at, count, dismissed, id, lost } = healed;
  if (typeof at !== 'string' || parseTimestamp(at) === null || !Array.isArray(lost)) return null;
  if (typeof id !== 'string' || !/^[0-9a-f]{12}$/.test(id) || !Number.isSafeInteger(count)) return null;
  const named = lost.slice(0, lostNamedMax).flatMap(readPart);
  const lostCount = Math.max(named.length, Number(count));
  return { at, id, lost: named, lostCount, ...(dismissed === true && { isDismissed: true }) };
}

// g[impl healing.dismissed]
/**
 * Whether an operator has dismissed a member's data loss. Either the member says so itself, or the loss's id
 * equals `noted`, the id that this leader recorded as dismissed for the member.
 */
export function isLossDismissed({ id, isDismissed }: Healing, noted: string | undefined): boolean {
  return isDismissed === true || noted === id;
}

/** The ids in the field `dismissed` of a leader's report. */
export function dismissedIn(report: object): readonly Json[] {
  const { dismissed } = report as { readonly dismissed?: Json };
  return Array.isArray(dismissed) ? dismissed : [];
}

function readPart(value: Json): LostPart[] {
  if (!isObject(value)) return [];
  const { app, param } = value;
  if (!isName(app)) return [];
  return [isName(param) ? { app, param } : { app }];
}

/** The lost parts as a list in words. */
export function describeLostParts({ lost, lostCount }: Pick<ReportedHealing, 'lost' | 'lostCount'>): string {
  const named = lost.map(({ app, param }) =>
    param === undefined ? `the local app ${app}` : `the value of ${param} that was set on site for ${app}`,
  );
  if (named.length === 0) return `local apps or values that were set on site (${lostCount})`;
  return `${named.join(', ')}${lostCount > lost.length ? ` and ${lostCount - lost.length} more` : ''}`;
}
