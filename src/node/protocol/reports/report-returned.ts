/**
 * A machine that was replaced may come back and try to connect with its old key. A node that refuses such a
 * machine lists it in the report's field `returned`. This is a separate field instead of a code in
 * `problems`, because nothing is wrong with the reporting node itself.
 */
import { isHex } from '../encoding/hex.ts';
import { isCount } from '../encoding/strict-json.ts';
import type { Json, ReportFacts } from '../types.ts';
import type { ReportFields } from './report-attachments.ts';

export interface ReturnedMachine {
  /**
   * `former` identifies the replaced machine, and `successor` the member that has taken over its label. Each
   * is the first twelve digits of a fingerprint.
   */
  readonly former: string;
  readonly successor: string;
  /** When the replaced machine was refused, by the wall clock of the node that refused it. */
  readonly atMs: number;
}

export const returnedMachinesMax = 8;
export const returnShownMs = 24 * 60 * 60_000;

// g[impl report.returned]
export function returnedRow({ former, successor, atMs }: ReturnedMachine): Json {
  return [former, successor, Math.floor(atMs / 1_000)];
}

/** Reads the field `returned`, and skips malformed rows. */
export function returnedIn(report: Pick<ReportFacts, 'seq'>): readonly ReturnedMachine[] {
  const { returned }: ReportFields = report;
  return Array.isArray(returned) ? returned.slice(0, returnedMachinesMax).flatMap(readRow) : [];
}

function readRow(row: Json): readonly ReturnedMachine[] {
  const [former, successor, seconds] = Array.isArray(row) ? row : [];
  const isValid = isHex(former, 6) && isHex(successor, 6) && isCount(seconds);
  return isValid ? [{ former, successor, atMs: seconds * 1_000 }] : [];
}
