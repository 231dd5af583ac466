/** Released exports of `src/protocol/secrets/secret-values.ts`, which Grove no longer uses. */
import type { Agree } from '../../protocol/crypto/hpke.ts';
import { agreeWith } from '../../protocol/crypto/hpke.ts';
import { agreementSecret } from '../../protocol/secrets/secret-values.ts';

export function agreementOfSeed(seed: Uint8Array): Agree {
  return agreeWith(agreementSecret(seed));
}
