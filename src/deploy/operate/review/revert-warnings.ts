/** The ways in which a revert, an undo or a rollback does not bring back what its operator expects. */

import { allHeads } from '../../../../actors/index.ts';
import { historyOf } from '../../../node/operator/read-history.ts';
import {
  allValues,
  appOfParam,
  assignedApps,
  byPlace,
  ctlStep,
  guarded,
  historyVersionsMax,
  inPlaceOrder,
  isSealed,
  mayGetOtherApps,
  type Refused,
  readSignedApp,
  refusesSigner,
  run,
  say,
  someOf,
  type Wording,
  withoutTrial,
} from '../../../node/protocol/index.ts';
import type { HistoryChange, Param, Payload, Place, Trial, Value } from '../../../node/protocol/types.ts';
import { isPrivateKey } from '../../../support/text/index.ts';
import {
  assignedDefinition,
  dataLosses,
  dataWarnings,
  droppedKeepWarnings,
  ownerWarnings,
} from '../../apps/index.ts';
import { type AppDefinition, type Finding, isCarriedPackage, readPackage } from '../../apps/rules/index.ts';
import type { DeployNode } from '../../method.ts';
import { groveSigners } from '../fleet/grove-signers.ts';
import { type GuardVerdict, mayMoveApps, type Review, waysBack } from './review.ts';
import { stepsAfterGap } from './steps-after-gap.ts';

/** Most trials end within the first page. */
const versionsPerPage = 10;
/** As in every finding. */
const membersNamedMax = 20;

/** The version that promoted the trial that ran in `earlier`; null if none did. */
export async function promotionAfter(node: DeployNode, { seq, trial }: Payload): Promise<number | null> {
  if (trial === undefined) return null;
  const later = allHeads(node.store).filter((head) => head.seq > seq);
  for (const heads = later.slice(-historyVersionsMax); heads.length > 0;) {
    const last = heads.splice(-versionsPerPage)[0]?.seq ?? seq;
    const page = await historyOf(node, { limit: versionsPerPage, beforeSeq: last + 1 });
    const promotion = (page.ok ? page.value : []).find(
      ({ changes, set_aside_by }) => set_aside_by === undefined && promotes(changes, trial),
    );
    if (promotion !== undefined) return promotion.seq;
  }
  return null;
}

/** A trial that has joined a newer one is promoted under that one's id, so its values count too. */
function promotes(changes: readonly HistoryChange[], { id, set }: Trial): boolean {
  const [promoted] = changes.flatMap((one) => (one.change === 'trial-promoted' ? [one.trial] : []));
  if (promoted === undefined || promoted <= id) return promoted === id;
  const values = new Set(
    changes.flatMap((one) =>
      one.change === 'param-set' && one.tried !== true ? [`${one.name} ${one.new_value}`] : [],
    ),
  );
  return set.length > 0 && set.every(({ name, value }) => values.has(`${name} ${value}`));
}

export function promotionNote(seq: number, promotion: number): Wording {
  return say`Version ${promotion} promoted the change that was only on trial in version ${seq}. To get that change back, ${run(ctlStep('grove revert', String(promotion)))}: version ${seq} has the values from before it.`;
}

/** The restored definitions that members would refuse. */
export function untrustedDefinitions(
  node: DeployNode,
  current: Payload,
  restored: readonly (Param & Place)[],
): readonly Finding[] {
  const apps = restored.filter(({ kind }) => kind === 'app');
  const known = apps.length === 0 ? null : groveSigners(node);
  if (known?.ok !== true) return [];
  const after = withValues(current, apps);
  return [...new Map(apps.map(({ name, value }) => [value, name]))].flatMap(([value, name]): Finding[] => {
    const read = readSignedApp(value);
    if (!read.ok) return [];
    const { signer } = read.value;
    const labels = known.value.members
      .filter(({ signers }) => refusesSigner(signers, signer))
      .filter(({ fingerprint }) => assignedApps(after, fingerprint).get(name) === value)
      .map(({ label }) => label);
    if (labels.length === 0) return [];
    const message = `the signer of the earlier ${name}, ${signer}, is no longer trusted by ${someOf(labels)}, which will refuse that definition: sign it again with a present key, or name the other params to revert`;
    return [
      {
        code: 'definition',
        app: appOfParam(name) ?? name,
        name,
        members: labels.slice(0, membersNamedMax),
        members_count: labels.length,
        message,
      },
    ];
  });
}

function withValues(current: Payload, restored: readonly (Param & Place)[]): Payload {
  const all = inPlaceOrder(byPlace([...allValues(current), ...restored]).values()).filter(
    ({ kind }) => kind === 'app',
  );
  return {
    ...withoutTrial(current),
    params: all.filter(({ on }) => on === undefined),
    values: all.filter(({ on }) => on !== undefined),
  };
}

/** A new release may move a target or change an owner, because signing has stopped at that. */
export async function keptData(review: Review): Promise<readonly GuardVerdict[]> {
  const { node, way, before, next } = review;
  if (!mayMoveApps(review)) return [];
  const steps = [...definitionSteps(before, next), ...(await stepsAfterGap(node, before, next))];
  return steps.flatMap(({ name, ...texts }): readonly GuardVerdict[] => {
    const [was, is] = [assignedDefinition(texts.left), assignedDefinition(texts.next)];
    if (!was.ok || !is.ok) return [];
    const app = is.definition.name;
    const said = (find: typeof dataLosses) =>
      find(was.definition, is.definition).map(
        (text): Finding => ({ code: 'definition', app, name, message: `${app}: ${text}` }),
      );
    const lost = ({ message }: Finding) => guarded('kept-data', { loss: message });
    const owned = ({ message }: Finding) => guarded('changed-owner', { lines: message });
    if (!waysBack.includes(way) && way !== 'abort') return said(droppedKeepWarnings).map(lost);
    return [
      ...said(dataLosses).map((one): GuardVerdict => ({ ...one, risk: 'kept-data', objection: lost(one) })),
      ...said(ownerWarnings).map((one): GuardVerdict => ({ ...one, risk: 'other', objection: owned(one) })),
      ...said(dataWarnings).map((one): GuardVerdict => ({ ...one, risk: 'other' })),
      ...said(stayingPackages),
    ];
  });
}

/**
 * The changes from one definition to another that members go through. A new machine counts only if it
 * replaces a member, whose disk it may have.
 */
function definitionSteps(before: Payload, after: Payload) {
  const formers = new Map(
    before.members.flatMap(({ fp, label }) => [
      [fp, fp],
      [label, fp],
    ]),
  );
  // Members with the same levels share their maps of apps.
  const alike = new Map<ReadonlyMap<string, string>, Set<ReadonlyMap<string, string>>>();
  for (const { fp, label } of mayGetOtherApps(before, after)) {
    const former = formers.get(fp) ?? formers.get(label);
    if (former !== undefined)
      alike.getOrInsertComputed(assignedApps(before, former), () => new Set()).add(assignedApps(after, fp));
  }
  return [...alike].flatMap(([held, later]) =>
    [...later]
      .flatMap((apps) => [...apps])
      .flatMap(([name, next]) => (held.get(name) === next ? [] : { name, left: held.get(name) ?? '', next })),
  );
}

/** `staying`: the values that have changed since `earlier`, and do not go back with the `restored` ones. */
export function refuseSplitPair(
  node: DeployNode,
  { earlier, current }: Readonly<Record<'earlier' | 'current', Payload>>,
  restored: readonly Value[],
  staying: readonly Readonly<Record<'was' | 'is', Value | undefined>>[],
): Refused | null {
  const certificate = restored.find(
    ({ name, kind, value }) =>
      kind !== 'app' &&
      (value.includes('-----BEGIN CERTIFICATE-----') || /(?:^|-)(?:cert|certificate|crt)$/i.test(name)),
  );
  if (certificate === undefined) return null;
  const stem = (name: string) => name.replace(/-?[^-]+$/, '');
  const key = staying
    .flatMap(({ was, is }) => (was && is && isSealed(was) && isSealed(is) ? is : []))
    .find(
      (one) =>
        (/key$/i.test(one.name) && stem(one.name) === stem(certificate.name)) ||
        isPrivateKey(one.name, node.system.openSecret(current, one) ?? ''),
    );
  if (key === undefined) return null;
  const both = ctlStep('grove revert', String(earlier.seq), certificate.name, key.name);
  const lines = say`${certificate.name} would go back, while the secret ${key.name} has changed since and stays: ${both} takes both back`;
  return guarded('split-pair', { lines });
}

/** Any installed version satisfies an entry without one, and a dropped entry removes nothing. */
function stayingPackages(
  { packages: left = [] }: AppDefinition,
  { packages: restored = [] }: AppDefinition,
): readonly string[] {
  const decided = restored.map(readPackage).filter(({ version, isRemoval }) => version !== null || isRemoval);
  // Only the file says which package it holds, so another file is taken for the earlier build.
  const hasOtherFile = restored.some((entry) => isCarriedPackage(entry) && !left.includes(entry));
  return left.flatMap((entry) => {
    if (isCarriedPackage(entry))
      return hasOtherFile || restored.includes(entry)
        ? []
        : `the package of ${entry} stays at its version where it is installed, unless this release names another`;
    const { name, version } = readPackage(entry);
    if (version === null || decided.some((one) => one.name === name)) return [];
    return `${name} stays at version ${version} where that is installed, because this release names no version of it`;
  });
}
