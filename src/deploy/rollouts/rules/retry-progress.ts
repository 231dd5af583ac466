/**
 * Whether a retry, a restart or a resume has worked: the rule behind their `--wait`.
 *
 * A member marks its apps in the transaction that stores the request, and reports an undone app as waiting
 * from then on. So a report that names the newest version is no older than the request, and an undo in it is
 * the result of the new try.
 */
import { askedBy, type Retry } from '../../../node/protocol/index.ts';
import { troublesOf } from './app-troubles.ts';
import { type ChangeProgress, prospectOf } from './change-progress.ts';
import type { JudgedMember } from './grove-verdicts.ts';
import { type GroveNow, memberOutcome } from './member-outcome.ts';
import { mayHaveApp } from './member-requests.ts';
import { holdsUpVersion } from './member-status.ts';

// g[impl retry.wait]
/**
 * The state `rolled-back` says that waiting is of no use for any awaited member. `published`: the payload of
 * the request.
 */
export function judgeRetry(
  retry: Retry,
  now: Omit<GroveNow, 'payloadOf'>,
  published = now.payload,
): ChangeProgress {
  const { app, on, seq, restart, resume } = retry;
  const isAsked = askedBy(retry, restart || resume ? published : now.payload);
  const scope = { wait: restart ? 'restart' : 'retry', app, since: seq, hash: now.hash } as const;
  const asked = now.members
    .filter((member) => isAsked(member.fp) && (member.fp === on || isConcerned(member, retry, now.hash)))
    .map((member) => ({ ...member, outcome: memberOutcome(member, scope) }));
  const open = asked.filter(({ outcome }) => outcome.is !== 'done');
  const awaited = open.filter((member) => isExpected(member, retry));
  const named = (members: readonly JudgedMember[]) => members.map(({ fp }) => fp);
  return {
    ...(awaited.length === 0 ? { state: 'confirmed' } : prospectOf(awaited.map(({ outcome }) => outcome))),
    awaited: named(awaited),
    away: named(open.filter((member) => !isExpected(member, retry))),
    failing_otherwise: named(
      asked.filter(({ outcome, verdict }) => outcome.is === 'done' && verdict.state === 'failing'),
    ),
    overtaken: [],
  };
}

/**
 * For a member that the request does not name. The report of one that is still applying may lack a newly
 * assigned app.
 */
function isConcerned(member: JudgedMember, { app, restart }: Retry, hash: string): boolean {
  const { verdict, evidence } = member;
  if (!restart) return verdict.state !== 'invited';
  return mayHaveApp(member, app) || (verdict.state === 'applying' && evidence.heard?.report.hash !== hash);
}

/**
 * A retry does not wait for a member that was off already, unless it names the member or has something to do
 * there.
 */
function isExpected(
  { fp, verdict, evidence: { heard } }: JudgedMember,
  { app, on, seq, restart }: Retry,
): boolean {
  if (restart || on === fp || (heard !== null && troublesOf(heard.report, app).length > 0)) return true;
  return holdsUpVersion(verdict, seq);
}
