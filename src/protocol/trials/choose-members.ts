/** Chooses the members of a trial when the operator gives only their number. */
import type { JudgedMember } from '../gossip/grove-verdicts.ts';
import { countFollowers, detailsOf, knowsLevels } from '../gossip/report-details.ts';
import type { Payload } from '../types.ts';

export interface TrialChoice {
  readonly members: readonly JudgedMember[];
  readonly payload: Pick<Payload, 'leader_fp' | 'standby'>;
  /** The params whose value the change alters for a member. */
  readonly changedFor: (fingerprint: string) => readonly string[];
}

interface Candidate {
  readonly fp: string;
  readonly label: string;
  /** The changed params that its apps follow. */
  readonly names: readonly string[];
  /** Lower is chosen first. */
  readonly rank: number;
}

// g[impl trial.choice]
/** Fingerprints of `count` members, or of fewer when no more can give evidence. The same grove gives the same choice. */
export function chooseMembers(choice: TrialChoice, count: number): readonly string[] {
  const candidates = choice.members
    .flatMap((member) => candidateOf(member, choice) ?? [])
    .sort((left, right) => left.rank - right.rank || (left.label < right.label ? -1 : 1));
  // First a member for each changed param, so that no param is promoted untried where a member could have tried it.
  const tried = new Set<string>();
  const covering = candidates.filter(({ fp, names }) => {
    const isNeeded = fp !== choice.payload.leader_fp && names.some((name) => !tried.has(name));
    if (isNeeded) for (const name of names) tried.add(name);
    return isNeeded;
  });
  return [...new Set([...covering, ...candidates])].slice(0, count).map(({ fp }) => fp);
}

function candidateOf({ fp, label, evidence, verdict }: JudgedMember, choice: TrialChoice): Candidate | null {
  const report = evidence.heard?.report;
  const isReachable = ['up-to-date', 'applying', 'failing'].includes(verdict.state) && !evidence.hasConflict;
  if (report === undefined || !isReachable || !knowsLevels(report)) return null;
  const followersOf = countFollowers([detailsOf(report)]);
  const names = choice.changedFor(fp).filter((name) => followersOf(name) > 0);
  if (names.length === 0) return null;
  const { leader_fp, standby = [] } = choice.payload;
  // A bad value must not take down the node that aborts the trial, nor one that could take its place.
  const post = fp === leader_fp ? 4 : standby.some((next) => next.leader_fp === fp) ? 2 : 0;
  return { fp, label, names, rank: post + (verdict.state === 'failing' ? 1 : 0) };
}
