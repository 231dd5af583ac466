/**
 * A member heals when it rebuilds its damaged database. The report's field `healed` says when that happened,
 * and which data was lost. It holds names, but no values.
 *
 * An operator can dismiss the data loss on the leader. A future leader must know of the dismissal too, so the
 * member itself has to remember it. The leader therefore lists the loss in its own report, in the field
 * `dismissed`. It does so until the member has stored the dismissal and includes it in its reports.
 */
import { isHex } from '../encoding/hex.ts';
import { isObject } from '../encoding/strict-json.ts';
import { parseTimestamp } from '../encoding/timestamp.ts';
import { isName } from '../payload/names.ts';
import type { Json } from '../types.ts';

/**
 * Something that was lost when the database was rebuilt. Without `param` it is a whole local app. With
 * `param` it is one value of the app, which had been set on the site.
 */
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
   * The hash of each lost value, keyed by `APP/PARAM`. If the value is later found in the damaged copy of the
   * database, the hash confirms that it is the right one. The hashes are never put into a report.
   */
  readonly hashes?: { readonly [part: string]: string };
  /** The member has learned from a leader that an operator has dismissed the data loss. */
  readonly isDismissed?: true;
}

export interface ReportedHealing extends Healing {
  /** How many apps and values were lost in total. `lost` may name only the first few. */
  readonly lostCount: number;
}

const lostNamedMax = 8;
const fieldBytesMax = 320;
export const dismissedNamedMax = 8;

// g[impl healing.told]
/**
 * Encodes the field `healed`, and names as many of the lost apps and values as fit. Returns null if the field
 * does not fit even without names.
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
  if (!isObject(healed)) return null;
  const { at, count, dismissed, id, lost } = healed;
  if (typeof at !== 'string' || parseTimestamp(at) === null || !Array.isArray(lost)) return null;
  if (!isHex(id, 6) || !Number.isSafeInteger(count)) return null;
  const named = lost.slice(0, lostNamedMax).flatMap(readPart);
  const lostCount = Math.max(named.length, Number(count));
  return { at, id, lost: named, lostCount, ...(dismissed === true && { isDismissed: true }) };
}

// g[impl healing.dismissed]
/**
 * Whether an operator has dismissed a member's data loss. Either the member's report says so, or this leader
 * has recorded the dismissal itself. `noted` is the id of the loss in the leader's record, if it has one.
 */
export function isLossDismissed({ id, isDismissed }: Healing, noted: string | undefined): boolean {
  return isDismissed === true || noted === id;
}

/** Returns the ids of the data losses that an operator has dismissed, as the leader's report lists them. */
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

/** Lists the lost apps and values in words, for a message to an operator. */
export function describeLostParts({ lost, lostCount }: Pick<ReportedHealing, 'lost' | 'lostCount'>): string {
  const named = lost.map(({ app, param }) =>
    param === undefined ? `the local app ${app}` : `the value of ${param} that was set on site for ${app}`,
  );
  if (named.length === 0) return `local apps or values that were set on site (${lostCount})`;
  return `${named.join(', ')}${lostCount > lost.length ? ` and ${lostCount - lost.length} more` : ''}`;
}
