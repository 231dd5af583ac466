/**
 * Finds the keys that can take a grove without a grant of its leader. The order of payloads favours the senior key, so
 * a former leader, and a standby whose grant from an earlier leader ranks better, can lead until a recovery.
 */
import { assert } from '../assert.ts';
import { fingerprintOfKey } from '../crypto/keys.ts';
import { compareLines, formatLine, type Line, parseLine } from '../payload/payload-order.ts';
import type { Payload, Succession } from '../types.ts';
import { lineOf } from './terms.ts';

/** A standby, and the line that it begins when it takes over with its grant. */
export interface GrantedLine {
  readonly fingerprint: string;
  readonly line: string;
}

type LeadingRight = 'former-leader' | 'earlier-grant';

export function grantedLines(succession: Succession): readonly GrantedLine[] {
  const line = parseLine(lineOf(succession));
  assert(line !== null, 'a stored payload has a line');
  const begun = { issue: 1, successor: null };
  return (succession.standby ?? []).map(({ rank, leader_fp: fingerprint, recovery }) => {
    const granting = { issue: succession.issue ?? 1, successor: { rank, fingerprint } };
    const next: Line =
      recovery === undefined
        ? { recovery: line.recovery, steps: [...line.steps.slice(0, -1), granting, begun] }
        : { recovery: { number: recovery, fingerprint }, steps: [begun] };
    return { fingerprint, line: formatLine(next) ?? '' };
  });
}

// g[impl removal.keys-that-lead]
/** By fingerprint. `earlier`: grants of the terms before this payload's. */
export function leadingRights(
  payload: Payload,
  earlier: readonly GrantedLine[],
): ReadonlyMap<string, LeadingRight> {
  const line = lineOf(payload);
  const rights = new Map<string, LeadingRight>();
  for (const grant of earlier) {
    // A grant in a full chain begins no valid line.
    const wins = parseLine(grant.line) !== null && compareLines(grant.line, line) > 0;
    if (wins) rights.set(grant.fingerprint, 'earlier-grant');
  }
  for (const { leader_key } of payload.terms ?? []) rights.set(fingerprintOfKey(leader_key), 'former-leader');
  rights.delete(payload.leader_fp);
  return rights;
}
