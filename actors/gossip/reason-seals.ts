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
 * Returns a function that encrypts an app's reason for failing to the leader's key. It reuses the ciphertext
 * while the reason is unchanged, because encrypting again gives different bytes, which would make every
 * report look changed.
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
    // Hide the secrets of all apps. This app's own secrets are hidden already, but its command may have
    // printed another app's file.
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
