/** Decrypts secret grove params for the apps that follow them. An app's secret is encrypted again before it is stored. */

import { ownKeyOf } from '../../../../actors/payloads/secret-sealer.ts';
import {
  awaitsKey,
  describePlace,
  isFingerprint,
  isParamKind,
  isSealed,
  isSecretKind,
  levelSecrets,
  memoized,
  openValue,
  secretsOf,
  valuesOf,
  wrappedFor,
} from '../../../protocol/index.ts';
import type { Param, Payload, SealedValue } from '../../../protocol/types.ts';
import type { DeployPorts } from '../../actors/resources.ts';
import type { PendingMapping } from '../../ports.ts';
import type { AppPlan, GroveValue, HeldApp, WaitingValue } from '../rules/index.ts';

// g[impl secret.for-apps]
/** A stored grove param with the value that apps get: a secret is decrypted, or marked as unreadable. */
export function groveValueOf<Row extends Param>(
  { ports }: { readonly ports: Pick<DeployPorts, 'store' | 'signer'> },
  row: Row,
): Row & GroveValue {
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

/** The secrets that a node has opened, each with the wrapped key that opened it. */
const openedBy = memoized((_signer: object) => new WeakMap<SealedValue, string>());

// g[impl secret.unreadable]
/** The secrets that this node cannot open: `db-token`, `tls-key on north`. */
export function unreadableSecrets(ports: Pick<DeployPorts, 'signer'>, payload: Payload): readonly string[] {
  const opened = openedBy(ports.signer);
  const isReadable = (secret: SealedValue) => {
    const key = wrappedFor(payload, secret, ports.signer.fingerprint);
    // Decrypting the secrets of 2,000 sites takes seconds, so a member's own secret counts as readable if it has a wrapped key for this node.
    if (key === null || isFingerprint(secret.on ?? '')) return key !== null;
    if (opened.get(secret) !== key && secretText(ports, payload, secret) !== null) opened.set(secret, key);
    return opened.get(secret) === key;
  };
  const unreadable = [...secretsOf(payload), ...levelSecrets(payload)].filter(
    (secret) => !isReadable(secret),
  );
  return [...new Set(unreadable.map((secret) => describePlace(payload, secret)))];
}

/** Null when this node cannot open the secret. */
export function secretText(
  { signer }: Pick<DeployPorts, 'signer'>,
  payload: Payload,
  secret: SealedValue,
): string | null {
  const opened = openValue(payload, secret, ownKeyOf({ signer }));
  return opened.ok ? opened.value : null;
}

/** This node's value of a param in a payload, leaving its trial aside. Null: it has none, or cannot open the secret. */
export function untriedText(
  ports: Pick<DeployPorts, 'signer'>,
  { trial: _trial, ...payload }: Payload,
  param: string,
): string | null {
  const entry = valuesOf(payload, ports.signer.fingerprint).find(({ name }) => name === param);
  return entry !== undefined && isSealed(entry) ? secretText(ports, payload, entry) : (entry?.value ?? null);
}

/** The mappings of an app that wait for a value, with the values that it gets. */
export function pendingValues(
  parts: { readonly ports: Pick<DeployPorts, 'store' | 'signer'> },
  app: string,
): readonly (PendingMapping & WaitingValue)[] {
  return parts.ports.store.apps.pendingOf(app).map((pending) => {
    const { groveValue } = pending;
    return groveValue === null ? pending : { ...pending, groveValue: groveValueOf(parts, groveValue) };
  });
}

// g[impl mapping.secret-awaited]
/** The secrets that the app follows after `plan`, and whose key the leader has yet to publish for this member. */
export function awaitedSecrets(
  parts: { readonly ports: Pick<DeployPorts, 'store' | 'signer'> },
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
