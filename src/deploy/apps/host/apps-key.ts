/**
 * Keeps `apps.key` equal to its copy in the recovery file. Any 32 bytes look like a key, so a file that
 * differs counts as damaged, unless a stored secret was sealed with it: an operator has then brought that key
 * back.
 */

import { existsSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { isSealedWith, readSecretKey, secretKeyFileName } from '../../../node/keys/secret-box/index.ts';
import type { NodeLog, SecretBox } from '../../../node/ports/index.ts';
import { errorText } from '../../../node/protocol/index.ts';
import type { RecoveryFile } from '../../../node/store/index.ts';
import { replaceFileDurably } from '../../../support/files/index.ts';
import type { AppStore } from '../ports/app-store.ts';

// g[impl healing.apps-key]
export class AppsKey {
  readonly #dataDir: string;
  readonly #apps: AppStore;
  readonly #log: NodeLog;
  #key: Buffer | null;

  constructor(dataDir: string, recoveryFile: RecoveryFile | null, apps: AppStore, log: NodeLog) {
    const recorded = recoveryFile?.machine.appsKey;
    this.#dataDir = dataDir;
    this.#apps = apps;
    this.#log = log;
    this.#key = recorded === undefined ? null : Buffer.from(recorded, 'base64');
  }

  /** Writes a damaged file again. Returns the key; null while the node has none. */
  repair(): Buffer | null {
    const found = readSecretKey(this.#dataDir);
    // A read error does not prove damage, so do not overwrite the file. The secret box reports the error.
    if (!found.ok) return this.#key;
    const { value: held } = found;
    if (this.#key === null || (held !== null && (held.equals(this.#key) || this.#opensSecret(held))))
      this.#key = held;
    else this.#write(this.#key);
    return this.#key;
  }

  /**
   * Wraps the box to repair `apps.key` on use. Otherwise damage to the file at run time would make the box
   * create a second key.
   */
  guarding(box: SecretBox): SecretBox {
    return {
      seal: (value, place) => {
        this.repair();
        return box.seal(value, place);
      },
      open: (sealed, place) => {
        const opened = box.open(sealed, place);
        return opened.ok || this.repair() === null ? opened : box.open(sealed, place);
      },
    };
  }

  #opensSecret(key: Buffer): boolean {
    const values = this.#apps.apps().flatMap(({ definition }) => this.#apps.values(definition.name));
    return values.some(({ value }) => isSealedWith(key, value ?? ''));
  }

  #write(key: Buffer): void {
    const path = join(this.#dataDir, secretKeyFileName);
    try {
      if (existsSync(path)) renameSync(path, `${path}.damaged`);
      replaceFileDurably(path, key, 0o600);
      this.#log.warn({ path }, 'a key was damaged or gone, and is written again');
    } catch (error) {
      this.#log.warn({ path, detail: errorText(error) }, 'a key could not be repaired');
    }
  }
}
