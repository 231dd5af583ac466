/**
 * Whether a member can run signed apps at all. A member that can counts each assigned app as waiting or
 * failing until it runs that definition.
 */

import { hasFeature, type ReportFacts } from '../../../node/protocol/index.ts';

type Report = Pick<ReportFacts, 'seq' | 'hash' | 'apps' | 'problems'>;
type Heard = { readonly report: Report; readonly heardMs: number; readonly sinceMs: number } | null;

/** Null when a report says that its author can run signed apps. */
export function appObstacle(report: Report | undefined): 'no-signers' | null {
  return hasFeature(report, 'signed-apps') ? null : 'no-signers';
}

/** Whether one of these params is an app that is assigned to the member, and that the member cannot run. */
export function cannotRunAny(
  { heard, assigned }: { readonly heard: Heard; readonly assigned?: readonly string[] },
  names: readonly string[],
): boolean {
  return (
    assigned !== undefined &&
    names.some((name) => assigned.includes(name)) &&
    appObstacle(heard?.report) !== null
  );
}
