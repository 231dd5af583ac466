/** `/page/standing`: the verdict on the whole grove, in a size that does not grow with its members. */

import type { DeployNode } from '../../deploy/method.ts';
import type { MemberStatus, Rollout } from '../../deploy/operate/contract/rollout-results.ts';
import { trialStatusOf } from '../../deploy/operate/fleet/trial-view.ts';
import {
  type GroveStanding,
  type SharedTrouble,
  type StatusCategory,
  statusCategories,
} from '../contract.ts';
import { categoryOf, countCategories, rowOf } from './member-rows.ts';
import { type Recent, recentVersions } from './recent-versions.ts';

const troublesMax = 5;

/** Members in these states are held up by an app or by the version itself. */
const troubled: ReadonlySet<StatusCategory> = new Set(['lost', 'undid', 'failing', 'behind', 'probation']);

export function createStanding(served: DeployNode): (rollout: Rollout) => Promise<GroveStanding> {
  // The history and an ended trial are slow to read, and change only with the version.
  let known: {
    readonly version: string;
    readonly recent: Recent;
    readonly trial: GroveStanding['trial'];
  } | null = null;
  return async ({ seq, published_at, is_complete, sentences, brief, members, trial: running }) => {
    const version = `${seq} ${published_at} ${is_complete}`;
    const readTrial = async () => (is_complete ? trialAt(served, seq) : null);
    if (known?.version !== version)
      known = { version, recent: await recentVersions(served, known?.recent), trial: await readTrial() };
    const trial = running === undefined ? known.trial : await readTrial();
    const mentioned = new Set(
      [...sentences, ...(brief?.sentences ?? [])].map(({ fingerprint }) => fingerprint),
    );
    const named = members.filter(
      (member) => member.is_self || member.is_leader || mentioned.has(member.fingerprint),
    );
    return {
      ...{ seq, published_at, is_complete, sentences, trial, ...known.recent },
      ...(brief && { brief }),
      counts: countCategories(members),
      named: named.map(rowOf),
      troubles: sharedTroubles(members),
    };
  };
}

async function trialAt(served: DeployNode, seq: number | null): Promise<GroveStanding['trial']> {
  const answer = await trialStatusOf(served);
  if (!answer.ok || answer.value === null) return null;
  const { id, state, verdict, text, ended_seq } = answer.value;
  return (ended_seq ?? seq) === seq ? { id, state, verdict, text } : null;
}

function sharedTroubles(members: readonly MemberStatus[]): readonly SharedTrouble[] {
  const troubles = new Map<string, SharedTrouble>();
  for (const member of members) {
    const category = categoryOf(member);
    if (!troubled.has(category)) continue;
    const { fingerprint, label, text, text_form = 'state', reason, cause_seq, way_back } = member;
    const app = member.troubles?.[0]?.app ?? null;
    const key = `${category} ${app} ${reason}`;
    const first = troubles.get(key) ?? {
      stand: category,
      app,
      text,
      text_form,
      fingerprint,
      label,
      ...(cause_seq != null && { cause_seq }),
      ...(way_back && { way_back }),
      count: 0,
    };
    troubles.set(key, { ...first, count: first.count + 1 });
  }
  return [...troubles.values()]
    .sort(
      (left, right) =>
        statusCategories.indexOf(left.stand) - statusCategories.indexOf(right.stand) ||
        right.count - left.count,
    )
    .slice(0, troublesMax);
}
