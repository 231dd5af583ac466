/** Calls `judgeMember` and `lossesOf` with the few facts that a test of states needs. */
import type { MemberEvidence, MemberState, Said } from '../../../src/deploy/rollouts/rules/member-status.ts';
import { judgeMember } from '../../../src/deploy/rollouts/rules/member-status.ts';
import type { HeardReport } from '../../../src/node/protocol/reports/member-losses.ts';
import { lossesOf } from '../../../src/node/protocol/reports/member-losses.ts';
import type { PublishedVersion } from '../../../src/node/protocol/reports/published-version.ts';

export interface MemberFacts {
  readonly report: Omit<Said, 'hash'> | null;
  readonly heardMs: number;
  readonly linkedSeq: number | null;
  readonly lostMs: number | null;
  readonly isAwaited: boolean;
  readonly hasJoined: boolean;
}

export type NewestVersion = Pick<PublishedVersion, 'seq' | 'publishedMs'>;

export function judgeStatus(facts: MemberFacts, version: NewestVersion, nowMs: number): MemberState {
  const { report, heardMs, linkedSeq, lostMs, isAwaited, hasJoined } = facts;
  const named = (seq: number) => ({ seq, hash: String(Math.min(seq, version.seq)) });
  const newest = { ...version, ...named(version.seq), changed: [] };
  const member: MemberEvidence = {
    heard:
      report === null ? null : { report: { ...report, ...named(report.seq) }, heardMs, sinceMs: heardMs },
    link: linkedSeq === null ? null : { holds: named(linkedSeq), boot: null },
    loss: lostMs === null ? null : { sinceMs: lostMs, knownMs: lostMs, hasLeft: false },
    ...{ isAwaited, hasJoined, hasConflict: false, lacksKey: false },
  };
  return judgeMember(member, { newest, versions: [newest] }, nowMs).state;
}

export function lostMembers(heard: readonly HeardReport[]): ReadonlyMap<string, number> {
  return new Map([...lossesOf(heard, null)].map(([fingerprint, { sinceMs }]) => [fingerprint, sinceMs]));
}
