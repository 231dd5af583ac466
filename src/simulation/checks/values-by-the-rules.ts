/**
 * The values of a member, derived from the written rules alone. The checks do not use the product's function,
 * because a mistake in it would then be on both sides.
 */
import { isSealed, memoized, openValue, payloadView } from '../../node/protocol/index.ts';
import type { Payload, Place, Value, VersionId } from '../../node/protocol/types.ts';
import { SimulatedSecrets } from '../world/simulated-hooks.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';

/**
 * The member's own value, else its group's, else the grove's. A member of a trial has them as if the trial
 * were promoted.
 */
export function valueByTheRules(payload: Payload, fingerprint: string, name: string): Value | undefined {
  const { groups = [], trial } = payload;
  const pending = trial?.members.includes(fingerprint) === true ? trial : { set: [], unset: [] };
  const own = groups.filter(({ members }) => members.includes(fingerprint)).map((group) => group.name);
  for (const on of [fingerprint, ...own, undefined]) {
    const isHere = (place: Place) => place.name === name && place.on === on;
    if (pending.unset.some(isHere)) continue;
    const value = pending.set.find(isHere) ?? valuesOnLevels(payload).find(isHere);
    if (value !== undefined) return value;
  }
  return undefined;
}

export function lists({ members }: Payload, fingerprint: string): boolean {
  return members.some(({ fp }) => fp === fingerprint);
}

/** Plain and secret, without those of the trial. */
export function valuesOnLevels({ params, secrets, values = [] }: Payload): readonly Value[] {
  return [...params, ...secrets.filter((entry) => 'value' in entry), ...values];
}

/**
 * What an app of this node is to get for the param: null without a value, undefined for a secret that does
 * not open.
 */
export function textByTheRules(node: SimulatedNode, name: string): string | null | undefined {
  const payload = payloadOnDisk(node);
  const value = payload === null ? undefined : valueByTheRules(payload, node.fingerprint, name);
  return payload === null || value === undefined ? null : openedTextOf(node, payload, value);
}

/** By node and sealed value, because opening is slow. */
const openedBy = memoized((_node: SimulatedNode) => new Map<string, string>());

/** Undefined for a secret that this node cannot open. */
export function openedTextOf(node: SimulatedNode, payload: Payload, value: Value): string | undefined {
  if (!isSealed(value)) return value.value;
  const texts = openedBy(node);
  if (!texts.has(value.value)) {
    const text = openValue(payload, value, node.signer);
    if (text.ok) texts.set(value.value, text.value);
  }
  return texts.get(value.value);
}

const payloads = new WeakMap<VersionId, Payload>();

export function payloadOnDisk({ onDisk, store }: SimulatedNode): Payload | null {
  if (onDisk === null) return null;
  const signed = payloads.has(onDisk) ? undefined : store.membership()?.signed;
  if (signed !== undefined) payloads.set(onDisk, payloadView(signed.payload));
  return payloads.get(onDisk) ?? null;
}

/** The value that the node has stored for an app's param, opened if it is secret. */
export function storedText({ store: { apps } }: SimulatedNode, app: string, param: string): string | null {
  const value = apps.values(app).find(({ name }) => name === param)?.value ?? null;
  const secret = value === null ? null : new SimulatedSecrets().open(value, { app, param });
  return secret?.ok === true ? secret.value : value;
}

/** The grove's params whose values an app of the node follows and does not run with, each with the reason. */
export function unfollowedValuesOf(node: SimulatedNode): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  for (const { app, appParam, groveParam, appliedSeq } of node.hasApps ? node.store.apps.mappings() : []) {
    const wanted = textByTheRules(node, groveParam);
    // A mapping from before the node joined keeps its value until the grove has the param.
    if (wanted === null && appliedSeq === null) continue;
    if (wanted === undefined) found.set(groveParam, `${app} follows ${groveParam}, which does not open`);
    else if (storedText(node, app, appParam) !== wanted)
      found.set(groveParam, `${app} had another value of ${groveParam}`);
    // A restored disk does not know which commands ran after its backup.
    else if (node.restores === 0 && node.programs.told.get(app)?.[appParam] !== wanted)
      found.set(groveParam, `the last command of ${app} had not ended well with the value of ${groveParam}`);
  }
  return found;
}
