/** A member of the rollout as the page shows and counts it. */

import type { MemberStatus } from '../../deploy/operate/contract/rollout-results.ts';
import { countEach } from '../../node/protocol/index.ts';
import type { CategoryCounts, MemberRow, StatusCategory } from '../contract.ts';

export function categoryOf(member: MemberStatus): StatusCategory {
  const { state, lost, has_undone, is_on_probation, window_opens_at, fetch } = member;
  if (lost === true) return 'lost';
  if (state === 'failing' && has_undone === true) return 'undid';
  if (state === 'applying' && is_on_probation === true) return 'probation';
  if (state === 'applying' && fetch !== undefined) return 'fetching';
  if (window_opens_at !== undefined) return 'window';
  return state === 'up-to-date' ? 'follows' : state;
}

export function rowOf(member: MemberStatus): MemberRow {
  const { fingerprint, label, text, text_form, reason, next, actions, seq, cause_seq, way_back } = member;
  // This node hears itself at every moment, which would be a change in every round.
  const heard_at = member.is_self ? null : member.heard_at;
  const { program = null, groups = [] } = member;
  return {
    fingerprint,
    label,
    stand: categoryOf(member),
    text,
    reason,
    next,
    ...(text_form !== undefined && { text_form }),
    ...(actions !== undefined && { actions }),
    ...(cause_seq != null && { cause_seq }),
    ...(way_back && { way_back }),
    seq,
    heard_at,
    program,
    groups,
    is_in_trial: member.is_in_trial === true,
  };
}

export function countCategories(members: readonly MemberStatus[]): CategoryCounts {
  return Object.fromEntries(countEach(members.map(categoryOf)));
}
