/**
 * A chain of leaders and a recovery that were signed once, with OpenSSL and canonical forms written by hand,
 * and never change. What this code signs today is checked by OpenSSL's command line in turn.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import {
  chainHash,
  decodeHex,
  type FirstTerm,
  type NextTerm,
  signGrant,
  signRecovery,
  spkiOfKey,
  termChainOf,
  verifyTerms,
} from '../../src/node/protocol/index.ts';
import { createPureSigner } from '../support/pure-signer.ts';

type Terms = readonly [FirstTerm, ...NextTerm[]];
interface Vectors {
  readonly groveId: string;
  readonly seeds: { readonly [who in 'founder' | 'second' | 'third' | 'recovery' | 'rescued']: string };
  readonly grants: readonly { readonly canonical: string; readonly grant: string }[];
  readonly terms: Terms;
  readonly line: string;
  readonly recovery: {
    readonly canonical: string;
    readonly grant: string;
    readonly key: string;
    readonly terms: Terms;
    readonly line: string;
  };
}

const vectors: Vectors = JSON.parse(readFileSync(new URL('vectors/terms.json', import.meta.url), 'utf8'));
const { groveId, seeds, terms, recovery } = vectors;
const founder = createPureSigner(seeds.founder);
const second = createPureSigner(seeds.second);
const third = createPureSigner(seeds.third);
const rescued = createPureSigner(seeds.rescued);

const directory = mkdtempSync(join(tmpdir(), 'grove-terms-'));
afterAll(() => rmSync(directory, { recursive: true }));

/** Verifies a signature with the openssl program, which exits with an error when the signature is invalid. */
function askOpenssl(publicKey: string, message: string, signature: string): string {
  const [key, text, signed] = ['key.der', 'message', 'signature'].map((name) => join(directory, name));
  if (key === undefined || text === undefined || signed === undefined) throw new Error('three files');
  writeFileSync(key, spkiOfKey(publicKey));
  writeFileSync(text, message);
  writeFileSync(signed, decodeHex(signature));
  const asked = [
    '-verify',
    '-pubin',
    '-keyform',
    'DER',
    '-inkey',
    key,
    '-rawin',
    '-in',
    text,
    '-sigfile',
    signed,
  ];
  return execFileSync('openssl', ['pkeyutl', ...asked], { encoding: 'utf8' });
}

describe('grants of terms', () => {
  // g[verify terms.grant]
  it('are the signatures that OpenSSL made, over the canonical form written by hand', () => {
    const [first, next] = terms;
    const toSecond = { groveId, on: chainHash([first]), issue: 1, rank: 2 };
    expect(signGrant({ ...toSecond, leaderFingerprint: second.fingerprint }, founder)).toBe(
      vectors.grants[0]?.grant,
    );
    const toThird = {
      groveId,
      on: chainHash(next === undefined ? [first] : [first, next]),
      issue: 3,
      rank: 0,
    };
    expect(signGrant({ ...toThird, leaderFingerprint: third.fingerprint }, second)).toBe(
      vectors.grants[1]?.grant,
    );
  });

  // g[verify terms.who-may-sign]
  it('prove a chain from the founder alone, and no other chain', () => {
    const pins = { founder: founder.fingerprint, recoveryKey: null };
    expect(termChainOf({ terms })).toBe(vectors.line);
    expect(verifyTerms(groveId, terms, pins, founder.verify)).toBe(true);
    expect(verifyTerms(groveId, terms, { ...pins, founder: second.fingerprint }, founder.verify)).toBe(false);
    const [first, ...others] = terms;
    for (const change of [{ rank: 1 }, { issue: 2 }, { leader_key: rescued.publicKey }]) {
      const forged = others.map((term, index) => (index === 0 ? { ...term, ...change } : term));
      expect(verifyTerms(groveId, [first, ...forged], pins, founder.verify)).toBe(false);
    }
  });

  // g[verify terms.recovery]
  it('begin anew with the recovery key, which OpenSSL checks as well', () => {
    const wanted = { groveId, recovery: 0, leaderFingerprint: rescued.fingerprint };
    const grant = signRecovery(wanted, createPureSigner(seeds.recovery));
    expect(grant).toBe(recovery.grant);
    expect(termChainOf({ terms: recovery.terms })).toBe(recovery.line);
    const pins = { founder: founder.fingerprint, recoveryKey: recovery.key };
    expect(verifyTerms(groveId, recovery.terms, pins, founder.verify)).toBe(true);
    expect(verifyTerms(groveId, recovery.terms, { ...pins, recoveryKey: null }, founder.verify)).toBe(false);
    expect(askOpenssl(recovery.key, `bes.grove/recovery/v1\0${recovery.canonical}`, grant)).toContain(
      'Successfully',
    );
  });

  // g[verify terms.grant]
  it('are accepted by OpenSSL when this program makes them', () => {
    const on = chainHash([{ leader_key: rescued.publicKey }]);
    const grant = signGrant(
      { groveId, on, issue: 12, rank: 3, leaderFingerprint: third.fingerprint },
      rescued,
    );
    const text = `{"grove_id":"${groveId}","issue":12,"leader_fp":"${third.fingerprint}","on":"${on}","rank":3}`;
    expect(askOpenssl(rescued.publicKey, `bes.grove/term/v1\0${text}`, grant)).toContain('Successfully');
    expect(() => askOpenssl(rescued.publicKey, `bes.grove/term/v1\0${text} `, grant)).toThrow();
  });
});
