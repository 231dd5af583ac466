/** A grove that exists as drafts only. Every draft passes through the JSON that members would read. */
import { createHash } from 'node:crypto';
import { expect } from 'vitest';
import {
  draftPayload,
  isSealed,
  openSecret,
  openValue,
  type Payload,
  type SecretSealer,
  secretsOf,
  toJson,
  unknownParts,
  validatePayload,
  valuesOf,
} from '../../../src/node/protocol/index.ts';
import type { Change } from '../../../src/node/protocol/types.ts';
import { createPureSigner } from '../../support/pure-signer.ts';
import { example, noon } from './fixtures.ts';

export type Signer = ReturnType<typeof createPureSigner>;
export const signers = ['a1', 'a2', 'a3', 'a4'].map((byte) => createPureSigner(byte.repeat(32)));
export const [leader, member, other, late] = signers as [Signer, Signer, Signer, Signer];

/** A grove led by the first key. Its members are node-1, node-2 and node-3. */
export const start = example({
  leader_fp: leader.fingerprint,
  members: [leader, member, other]
    .map(({ fingerprint: fp }, index) => ({ fp, label: `node-${index + 1}` }))
    .sort((left, right) => (left.fp < right.fp ? -1 : 1)),
});

export class Grove {
  payload: Payload = start;
  /** Whose keys the leader knows. */
  known: readonly Signer[] = signers;
  #draws = 0;

  sealer(own: Signer): SecretSealer {
    return {
      own,
      keyOf: (fp) => this.known.find(({ fingerprint }) => fingerprint === fp)?.publicKey ?? null,
      randomBytes: (length) => {
        this.#draws += 1;
        return createHash('sha512').update(String(this.#draws)).digest().subarray(0, length);
      },
    };
  }

  /** `published`, `unchanged`, or the message of the refusal. */
  change(change: Change, secrets: string | readonly string[] = [], signer = leader): string {
    const options = { now: noon, sealer: this.sealer(signer), signer, secretValues: [secrets].flat() };
    const draft = draftPayload(this.payload, change, options);
    if (!draft.ok) return draft.reason.message;
    if (draft.value.unchanged) return 'unchanged';
    const json = toJson(draft.value.payload);
    expect(unknownParts(json)).toEqual([]);
    const { grove_id: groveId, leader_fp: leaderFingerprint } = draft.value.payload;
    const result = validatePayload(json, { groveId, leaderFingerprint, canonicalBytes: 1 });
    if (!result.ok) throw new Error('a draft is valid');
    this.payload = result.value;
    return 'published';
  }

  /** Sets a secret of the grove. */
  set(name: string, value: string, readers: readonly Signer[] | null = null): string {
    const named = readers?.map(({ fingerprint }) => fingerprint) ?? null;
    return this.change({ kind: 'secret', name, secretKind: 'password', for: named }, value);
  }

  /** A secret of the grove, or why the member cannot open it. */
  read(name: string, signer: Signer): string {
    const opened = openSecret(this.payload, name, signer);
    return opened.ok ? opened.value : `- ${opened.reason}`;
  }

  sealed(name: string) {
    return secretsOf(this.payload).find((secret) => secret.name === name);
  }

  /** The member's own value, why it cannot open it, or null without one. */
  valueOf(name: string, signer: Signer): string | null {
    const value = valuesOf(this.payload, signer.fingerprint).find((entry) => entry.name === name);
    if (value === undefined || !isSealed(value)) return value?.value ?? null;
    const opened = openValue(this.payload, value, signer);
    return opened.ok ? opened.value : opened.reason;
  }
}
