/**
 * The last release of a member that gets an app again. An app that ends leaves its data, which the next
 * release may delete, and the version in force no longer says what that data is. So the history is searched,
 * for only those versions that can have ended the app.
 */
import { allHeads, storedPayload } from '../../../../actors/payloads/stored-history.ts';
import { turnsOn } from '../../../node/operator/turns.ts';
import {
  appOfParam,
  arrivingApps,
  assignedApps,
  groupedBy,
  mayGetOtherApps,
} from '../../../node/protocol/index.ts';
import type { Payload } from '../../../node/protocol/types.ts';
import type { DeployNode } from '../../method.ts';
import { appChangesAt } from '../../releases/actors/app-changes-at.ts';
import { scopeReleasesAt } from '../../rules.ts';

export async function stepsAfterGap({ store, clock }: DeployNode, before: Payload, after: Payload) {
  let open = [
    ...groupedBy(mayGetOtherApps(before, after), ({ fp }) => arrivingApps(before, after, fp)),
  ].flatMap(([arriving, members]) =>
    [...arriving].flatMap(([name, value]) => {
      const app = appOfParam(name) ?? name;
      const without = members.filter(({ fp }) => !assignedApps(before, fp).has(name));
      const log = without.length === 0 ? null : store.releases.releaseLog(app);
      return log === null ? [] : without.map(({ fp }) => ({ fp, name, app, value, log }));
    }),
  );
  if (open.length === 0) return [];
  const steps: { name: string; left: string; next: string }[] = [];
  const found = ({ name, value: next }: (typeof open)[number], left: string) => {
    if (!steps.some((one) => one.left === left && one.next === next)) steps.push({ name, left, next });
  };
  // Where the history has lost versions, the release log still has the last release of a place whose app was
  // unset.
  const isInLog = (one: (typeof open)[number]) => {
    const { entries, inForce } = scopeReleasesAt(one.log, one.app, before, one.fp);
    const last = inForce ? undefined : entries.findLast(({ standing }) => standing !== 'unpromoted');
    if (last) found(one, store.releases.text(one.app, last.valueDigest) ?? '');
    return last !== undefined;
  };
  let laterSeq = before.seq;
  const turns = turnsOn(clock);
  for (const { seq } of [...allHeads(store, before.seq), { seq: 0 }]) {
    if (seq < laterSeq - 1) open = open.filter((one) => !isInLog(one));
    laterSeq = seq;
    if (open.length === 0) break;
    if (turns.isOver()) await turns.pause();
    const changes = appChangesAt(store, seq + 1);
    const isConcerned = open.some(
      ({ fp, app }) => !changes || changes.apps.includes(app) || changes.moved.includes(fp),
    );
    const earlier = isConcerned ? storedPayload(store, seq) : null;
    if (earlier === null) continue;
    const listed = new Set(earlier.members.map(({ fp }) => fp));
    open = open.filter((one) => {
      const left = listed.has(one.fp) ? assignedApps(earlier, one.fp).get(one.name) : null;
      if (left != null) found(one, left);
      return left === undefined;
    });
  }
  return steps;
}
