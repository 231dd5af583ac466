/** Opens the secrets of a payload with this node's key. */
import {
  describePlace,
  isFingerprint,
  levelSecrets,
  memoized,
  openValue,
  secretsOf,
  wrappedFor,
} from '../../src/protocol/index.ts';
import type { Payload, SealedValue } from '../../src/protocol/types.ts';
import type { GrovePorts } from '../grove-ports.ts';
import { ownKeyOf } from './secret-sealer.ts';

/** The secrets that a node has opened, each with the wrapped key that opened it. */
const openedBy = memoized((_signer: object) => new WeakMap<SealedValue, string>());

// g[impl secret.unreadable]
/** The secrets that this node cannot open: `db-token`, `tls-key on north`. */
export function unreadableSecrets(ports: Pick<GrovePorts, 'signer'>, payload: Payload): readonly string[] {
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
  { signer }: Pick<GrovePorts, 'signer'>,
  payload: Payload,
  secret: SealedValue,
): string | null {
  const opened = openValue(payload, secret, ownKeyOf({ signer }));
  return opened.ok ? opened.value : null;
}
