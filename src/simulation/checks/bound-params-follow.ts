/**
 * Checks that every app param which follows a grove param has the member's value, or is recorded as waiting
 * or unfit, even while nodes crash. Once faults are over no param waits, and the last command of each app
 * received the current values.
 */

import type { AppRow, MappingRow } from '../../deploy/ports.ts';
import { rejoinRouteNote } from '../../node/ports/index.ts';
import { isWrongValue } from '../plan/app-instructions.ts';
import { serviceApp } from '../plan/service-instructions.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import type { Check, World } from '../world/world.ts';
import { isServiceBehind } from './service-runs-what-worked.ts';
import { payloadOnDisk, storedText, textByTheRules } from './values-by-the-rules.ts';

export function boundParamsFollow(): Check {
  return {
    name: 'bound-params-follow',
    afterStep: (_world, node) => (node.hasApps ? firstStray(node) : null),
    atEnd: (world) =>
      world.findings((node) =>
        node.hasApps && node.process !== null ? (firstStray(node) ?? firstUndelivered(node)) : null,
      ),
  };
}

/** Honest nodes with an app that still has to take a grove value or to run a command for one. */
export function appsBehind(world: World): readonly SimulatedNode[] {
  return world.honest.filter(
    (node) =>
      node.hasApps &&
      node.process !== null &&
      (firstUndelivered(node) !== null || isServiceBehind(world, node)),
  );
}

function firstStray(node: SimulatedNode): string | null {
  // A healed node keeps its values until it has a version again.
  if (node.store.apps.groveId() === null && node.store.note(rejoinRouteNote) != null) return null;
  for (const mapping of node.store.apps.mappings()) {
    if (mapping.pendingSeq !== null || mapping.misfit !== null) continue;
    // The mapping is older than this grove, and this grove does not have the param.
    if (mapping.appliedSeq === null) continue;
    if (storedText(node, mapping.app, mapping.appParam) !== wantedText(node, mapping))
      return `${nameOf(mapping)} differs from ${mapping.groveParam} and does not wait`;
  }
  return null;
}

/**
 * `values-follow-levels` holds the rows of params to the member's level. The row of a secret has no value.
 */
function wantedText(
  node: SimulatedNode,
  { app, appParam, groveParam }: MappingRow,
): string | null | undefined {
  const row = node.store.apps.groveParam(groveParam);
  if (row?.kind !== 'password') return row?.value ?? null;
  // The apps of a node that is no member keep the values that they had.
  const isListed = payloadOnDisk(node)?.members.some(({ fp }) => fp === node.fingerprint) === true;
  return isListed ? textByTheRules(node, groveParam) : storedText(node, app, appParam);
}

function firstUndelivered(node: SimulatedNode): string | null {
  const { apps } = node.store;
  // An app that refuses a value goes on with its earlier ones. `service-runs-what-worked` checks the service
  // app.
  const isWilling = (app: string) =>
    app !== serviceApp && !apps.values(app).some(({ value }) => isWrongValue(value ?? ''));
  const waits = apps.mappings().find(({ app, pendingSeq }) => pendingSeq !== null && isWilling(app));
  if (waits !== undefined) return `${nameOf(waits)} still waits`;
  const behind = apps.untoldApps().find(isWilling);
  if (behind !== undefined) return `${behind} has not received its newest values`;
  // A restored disk does not know which commands ran after its backup.
  if (node.restores > 0) return null;
  const misled = apps
    .apps()
    .find((app) => app.installed && isWilling(app.definition.name) && !wasShown(node, app));
  return misled === undefined ? null : `the last command of ${misled.definition.name} saw other values`;
}

function wasShown(node: SimulatedNode, { definition: { name, params } }: AppRow): boolean {
  const { told } = node.programs;
  const received = told.has(name) ? told.get(name) : {};
  if (received === null || received === undefined) return false;
  return params.every((param) => {
    const held = storedText(node, name, param.name) ?? param.default_value;
    return (received[param.name] ?? null) === held;
  });
}

function nameOf({ app, appParam }: MappingRow): string {
  return `${appParam} of ${app}`;
}
