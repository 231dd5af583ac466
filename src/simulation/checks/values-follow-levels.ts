/**
 * Checks that a member with apps stores exactly its own values of each payload, that a removed one keeps
 * them, and that at the end every app runs with them.
 */

import {
  allReturnedReaders,
  isSealed,
  type Param,
  type Payload,
  type Value,
} from '../../node/protocol/index.ts';
import { isWrongValue } from '../plan/app-instructions.ts';
import { serviceApp } from '../plan/service-instructions.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import type { Check, World, WorldFinding } from '../world/world.ts';
import {
  lists,
  openedTextOf,
  payloadOnDisk,
  textByTheRules,
  unfollowedValuesOf,
  valueByTheRules,
  valuesOnLevels,
} from './values-by-the-rules.ts';

const name = 'values-follow-levels';

export function valuesFollowLevels(): Check {
  const held = new Map<SimulatedNode, Payload>();
  return {
    name,
    stored: (world, node) => {
      const payload = node.hasApps && node.lies === null ? payloadOnDisk(node) : null;
      if (payload === null) return;
      const before = held.get(node);
      held.set(node, payload);
      const isRemoval = before?.seq === payload.seq - 1 && before.leader_fp === payload.leader_fp;
      const last = [payload, ...(isRemoval ? [before] : [])].find((one) => lists(one, node.fingerprint));
      const stray = last === undefined ? undefined : firstStrayRow(node, last);
      if (stray !== undefined)
        world.violate(name, node, `stores another value of ${stray} than its own in version ${payload.seq}`);
    },
    atEnd: valuesBehind,
  };
}

function firstStrayRow({ store, fingerprint }: SimulatedNode, payload: Payload): string | undefined {
  const rows: readonly Param[] = store.params();
  const names = [...rows, ...valuesOnLevels(payload), ...(payload.trial?.set ?? [])].map(
    (value) => value.name,
  );
  return names.find((param) => {
    const wanted = valueByTheRules(payload, fingerprint, param);
    const row = rows.find((known) => known.name === param);
    // The row of a secret has no value. Its apps show whether it is the right one.
    return (
      row?.kind !== wanted?.kind || (wanted !== undefined && !isSealed(wanted) && row?.value !== wanted.value)
    );
  });
}

/** Running members with an app that does not run with the member's value, although it could. */
export function valuesBehind(world: World): readonly WorldFinding[] {
  return world.honest.flatMap((node) => {
    const payload = node.hasApps && node.process !== null ? payloadOnDisk(node) : null;
    if (
      payload === null ||
      !lists(payload, node.fingerprint) ||
      node.onDisk?.hash !== world.leader.onDisk?.hash
    )
      return [];
    // `service-runs-what-worked` checks the service app.
    const follows = node.store.apps.mappings().filter(({ app }) => app !== serviceApp);
    // An app that refuses one of its values goes on with all its earlier ones.
    const refusing = follows.filter(({ groveParam }) => isWrongValue(textByTheRules(node, groveParam) ?? ''));
    const isExpected = (param: string) =>
      follows.some(
        ({ app, groveParam }) => groveParam === param && !refusing.some((one) => one.app === app),
      ) &&
      (textByTheRules(node, param) !== undefined || isKeyExpected(world, node, payload, param));
    return [...unfollowedValuesOf(node)].flatMap(([param, detail]) =>
      isExpected(param) ? [{ node, detail }] : [],
    );
  });
}

/** The secret is meant for this member, and the leader can open it, and so can give its key. */
function isKeyExpected({ leader }: World, node: SimulatedNode, payload: Payload, param: string): boolean {
  const secret = valueByTheRules(payload, node.fingerprint, param);
  if (secret === undefined || !isSealed(secret) || isWithheld(leader, node, payload, secret)) return false;
  return (
    (secret.on !== undefined || secret.for === undefined) &&
    openedTextOf(leader, payload, secret) !== undefined
  );
}

/**
 * The member's removal from the grove or a group was lost, so the leader gives it no key until an operator
 * has decided.
 */
function isWithheld(leader: SimulatedNode, node: SimulatedNode, payload: Payload, secret: Value): boolean {
  return leader.store
    .replacedPayloads()
    .flatMap(({ undone }) => (undone === null ? [] : allReturnedReaders(undone, payload, secret)))
    .some(({ members }) => members.some(({ fp }) => fp === node.fingerprint));
}
