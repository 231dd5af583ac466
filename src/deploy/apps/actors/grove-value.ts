/**
 * Decrypts secret grove params for the apps that follow them. An app's secret is encrypted again before it is
 * stored.
 */

import { ownKeyOf, secretText } from '../../../../actors/payloads/secret-sealer.ts';
import {
  awaitsKey,
  isParamKind,
  isSealed,
  isSecretKind,
  openValue,
  valuesOf,
} from '../../../node/protocol/index.ts';
import type { Param, Payload } from '../../../node/protocol/types.ts';
import type { DeployPorts } from '../../actors/deploy-ports.ts';
import type { PendingMapping } from '../../ports.ts';
import type { AppPlan, GroveValue, HeldApp, WaitingValue } from '../rules/index.ts';

type ValueNeeds = { readonly ports: Pick<DeployPorts, 'store' | 'signer'> };

// g[impl secret.for-apps]
/** A stored grove param with the value that apps get: a secret is decrypted, or marked as unreadable. */
export function groveValueOf<Row extends Param>({ ports }: ValueNeeds, row: Row): Row & GroveValue {
  if (!isParamKind(row.kind) || !isSecretKind(row.kind)) return row;
  const payload = ports.store.inForce()?.payload;
  if (payload === undefined)
    return { ...row, value: '', unreadable: 'is a secret of a grove that this node left' };
  const own = ownKeyOf(ports);
  const secret = valuesOf(payload, own.fingerprint).find(({ name }) => name === row.name);
  if (secret === undefined || !isSealed(secret))
    return { ...row, value: '', unreadable: 'is no secret of the grove any more' };
  const opened = openValue(payload, secret, own);
  if (opened.ok) return { ...row, value: opened.value };
  const isAwaited = awaitsKey(payload, secret, own.fingerprint);
  return { ...row, value: '', unreadable: opened.reason, isKeyAwaited: isAwaited };
}

/**
 * This node's value of a param in a payload, leaving its trial aside. Null: it has none, or cannot open the
 * secret.
 */
export function untriedText(
  ports: Pick<DeployPorts, 'signer'>,
  { trial: _trial, ...payload }: Payload,
  param: string,
): string | null {
  const entry = valuesOf(payload, ports.signer.fingerprint).find(({ name }) => name === param);
  return entry !== undefined && isSealed(entry) ? secretText(ports, payload, entry) : (entry?.value ?? null);
}

/** The mappings of an app that wait for a value, with the values that it gets. */
export function pendingValues(parts: ValueNeeds, app: string): readonly (PendingMapping & WaitingValue)[] {
  return parts.ports.store.apps.pendingOf(app).map((pending) => {
    const { groveValue } = pending;
    return groveValue === null ? pending : { ...pending, groveValue: groveValueOf(parts, groveValue) };
  });
}

// g[impl mapping.secret-awaited]
/**
 * The secrets that the app follows after `plan`, and whose key the leader has yet to publish for this member.
 */
export function secretsAwaitedByApp(
  parts: ValueNeeds,
  { definition, mappings }: HeldApp,
  plan: AppPlan,
): readonly string[] {
  const { apps } = parts.ports.store;
  return [...mappings, ...(plan.map === null ? [] : [plan.map])].flatMap(({ appParam, groveParam }) => {
    if (!definition.params.some(({ name, secret }) => secret && name === appParam)) return [];
    // Decrypt a secret again only if its mapping is marked as a misfit.
    const taken = [...plan.progress, ...apps.mappingsOf(definition.name)].find(
      (one) => one.appParam === appParam,
    );
    const row = taken?.misfit ? apps.groveParam(groveParam) : null;
    return row !== null && groveValueOf(parts, row).isKeyAwaited === true ? [groveParam] : [];
  });
}
