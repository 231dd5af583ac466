/** Released exports of `src/protocol/gossip/member-standing.ts`, which Grove no longer uses. Version 0.1.0 knew versions by their numbers alone. */

import type { HeardReport } from '../../protocol/gossip/member-losses.ts';
import { lossesOf } from '../../protocol/gossip/member-losses.ts';
import type {
  MemberEvidence,
  MemberState,
  PublishedVersion,
  Said,
} from '../../protocol/gossip/member-standing.ts';
import { holdsUpWait, judgeMember } from '../../protocol/gossip/member-standing.ts';

export interface MemberFacts {
  readonly report: Omit<Said, 'hash'> | null;
  readonly heardMs: number;
  readonly linkedSeq: number | null;
  readonly lostMs: number | null;
  readonly isAwaited: boolean;
  readonly hasJoined: boolean;
}

export type NewestVersion = Pick<PublishedVersion, 'seq' | 'publishedMs'>;

/** @deprecated Use `judgeMember`, which tells two payloads with one number apart. */
export function judgeStanding(facts: MemberFacts, version: NewestVersion, nowMs: number): MemberState {
  const { report, heardMs, linkedSeq, lostMs, isAwaited, hasJoined } = facts;
  const named = (seq: number) => ({ seq, hash: String(Math.min(seq, version.seq)) });
  const newest = { ...version, ...named(version.seq), changed: [] };
  const member: MemberEvidence = {
    heard:
      report === null ? null : { report: { ...report, ...named(report.seq) }, heardMs, sinceMs: heardMs },
    link: linkedSeq === null ? null : { holds: named(linkedSeq), boot: null, sendsReports: false },
    loss: lostMs === null ? null : { sinceMs: lostMs, knownMs: lostMs, hasLeft: false },
    ...{ isAwaited, hasJoined, hasConflict: false, lacksKey: false },
  };
  return judgeMember(member, { newest, versions: [newest], needsFeatures: false }, nowMs).state;
}

/** @deprecated Use `holdsUpWait`, which knows of members that a version took down. */
export function isSettled(state: MemberState): boolean {
  return !holdsUpWait({ state, lostAfterSeq: null }, { seq: 0, all: false });
}

/** @deprecated Use `lossesOf`. */
export function lostMembers(heard: readonly HeardReport[]): ReadonlyMap<string, number> {
  return new Map([...lossesOf(heard, null)].map(([fingerprint, { sinceMs }]) => [fingerprint, sinceMs]));
}
