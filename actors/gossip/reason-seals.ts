/**
 * Encrypts the text that says why an app or config of this node fails, so that only the leader can read it.
 */
import {
  type AppReason,
  attachedTroublesMax,
  hideSecrets,
  reasonText,
  sealReason,
} from '../../src/node/protocol/index.ts';
import type { GrovePorts } from '../grove-ports.ts';

export type SealReason = (app: string, reason: AppReason, leaderKey: string) => string | null;

const keptMax = 2 * attachedTroublesMax;

// g[impl report.reason]
/**
 * Returns a function that encrypts an app's failure message with the leader's public key. While the message
 * stays the same, the function returns the same ciphertext. Encrypting it again would give different bytes,
 * so every report would look changed.
 */
export function reasonSeals(
  ports: Pick<GrovePorts, 'signer' | 'random'>,
  secretsOfApps: () => readonly string[],
): SealReason {
  const { signer, random } = ports;
  const kept = new Map<
    string,
    { readonly reason: string; readonly leaderKey: string; readonly sealed: string | null }
  >();
  return (app, { own, output, ofUndo }, leaderKey) => {
    const reason = JSON.stringify([own, output, ofUndo]);
    const known = kept.get(app);
    if (known?.reason === reason && known.leaderKey === leaderKey) return known.sealed;
    // Mask the secrets of all apps. This app's own secrets are already masked, but its command may have
    // printed a file that contains another app's secrets.
    const secrets = secretsOfApps();
    const place = { author: signer.fingerprint, app };
    const hide = (text: string) => hideSecrets(text, secrets);
    const sealed = sealReason(
      reasonText({ own: hide(own), output: output && hide(output), ofUndo: ofUndo && hide(ofUndo) }),
      place,
      leaderKey,
      signer.sealing ?? random.bytes(32),
    );
    if (kept.size >= keptMax) kept.clear();
    kept.set(app, { reason, leaderKey, sealed });
    return sealed;
  };
}
