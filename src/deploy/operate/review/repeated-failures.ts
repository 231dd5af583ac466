/**
 * A failed release stays published, so the members that have undone it run it again when one of its values
 * changes.
 */

import { knownReports } from '../../../node/operator/grove-view.ts';
import {
  appOfParam,
  appValues,
  changedNames,
  ctlStep,
  definitionIn,
  groupedBy,
  labelWord,
  say,
  shortDigest,
  someOf,
  valuesOf,
  withOnly,
} from '../../../node/protocol/index.ts';
import type { Payload } from '../../../node/protocol/types.ts';
import { followedBy, windowOfApp } from '../../apps/index.ts';
import type { Finding } from '../../apps/rules/index.ts';
import type { DeployView } from '../../method.ts';
import { witnessesOf } from '../../releases/actors/release-witnesses.ts';
import { reportsWithTroubles, troublesOf } from '../../rules.ts';
import { rollbackFinder } from '../fleet/releases.ts';
import { changedNamesOf, type Review } from './review.ts';

/** One warning for each place. */
export function repeatedFailures(review: Review): readonly Finding[] {
  const { node: parts, before, after, changes } = review;
  // Any param may have changed for a member that moves.
  const names = changes.some(({ change }) => /^(group|trial)-/.test(change)) ? null : changedNamesOf(review);
  const followed = (value: string) =>
    followedBy(value).filter((one) => (names?.has(one) ?? true) && one !== windowOfApp(value));
  const params = new Set(
    appValues(after).flatMap(({ name, value }) => (followed(value).length > 0 ? name : [])),
  );
  return [...params].flatMap((name) => {
    const [app, assigned] = [appOfParam(name) ?? name, withOnly(after, new Set([name]))];
    const places = groupedBy(failedMembers(parts, before, app), ({ fp }) => valuesOf(assigned, fp)[0]);
    return [...places].flatMap(([place, members]): Finding[] => {
      if (place === undefined) return [];
      const digest = shortDigest(definitionIn(after, place.value)?.digest ?? '');
      const own = new Set(followed(place.value));
      const [was, is] = [withOnly(before, own), withOnly(after, own)];
      const again = members.filter(
        ({ fp, failedWith }) => failedWith === digest && changedNames(was, is, fp).length > 0,
      );
      if (again.length === 0) return [];
      const level = members.find(({ fp }) => fp === place.on)?.label ?? place.on;
      const rollback = ctlStep('apps rollback', app, ...(level ? ['--on', labelWord(level)] : ['--on-all']));
      const goesAlone = !again.some(({ isAwaited }) => isAwaited) && rollbackFinder(parts)(app, place.on);
      const back = goesAlone
        ? say`go back with ${rollback}`
        : say`follow the advice of ${ctlStep('grove rollout')}`;
      const { text: message, actions } =
        say`${app} follows a changed value, so its failed release, which is still published, will run again on ${someOf(again.map(({ label }) => label))}. Unless this change is the fix, ${back}`;
      return [{ code: 'failed-release', app, name, message, actions }];
    });
  });
}

/** Judges only the reports with troubles, so that a healthy grove pays little for each publish. */
function failedMembers(parts: DeployView, current: Payload, app: string) {
  const { store } = parts;
  const troubled = new Map(
    reportsWithTroubles(knownReports(parts).known).filter(([, { report }]) =>
      troublesOf(report).some((one) => one.app === app),
    ),
  );
  if (troubled.size === 0) return [];
  const witnesses = witnessesOf({ store, reportOf: (fp) => troubled.get(fp) }, current, app);
  // While a member runs the release again, its report blames nothing, and only the log knows of the failure.
  // The log's outcomes are stale once most members have run the release.
  const log = store.releases.progress()?.undecided.includes(app) ? store.releases.releaseLog(app) : null;
  const recorded = new Map(
    log?.places.flatMap(
      ([, { inForce }]) =>
        inForce?.failedOn.map((label) => [label, shortDigest(inForce.digest)] as const) ?? [],
    ),
  );
  return current.members.flatMap(({ fp, label }) => {
    const { runs, failedWith = recorded.get(label) } = witnesses.get(fp) ?? {};
    const report = troubled.get(fp)?.report;
    const isAwaited = report !== undefined && troublesOf(report).some(({ after }) => after === app);
    return witnesses.has(fp) && failedWith && failedWith !== runs
      ? [{ fp, label, failedWith, isAwaited }]
      : [];
  });
}
