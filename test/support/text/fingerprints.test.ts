/** Fingerprints and labels as people type and copy them. */
import { describe, expect, it } from 'vitest';
import { fingerprintProblem, plainFingerprint, plainLabel } from '../../../src/support/text/index.ts';

const ana = 'ab12'.repeat(16);

describe('a fingerprint', () => {
  it.each([
    ana.toUpperCase(),
    ana.replace(/(..)(?=.)/g, '$1:'),
    ` ${ana.replace(/(.{8})/g, '$1 ')}`,
    ana.replace(/(.{16})(?=.)/g, '$1-'),
    `SHA256:${ana}`,
    `sha256 Fingerprint=${ana.toUpperCase().replace(/(..)(?=.)/g, '$1:')}`,
  ])('is the same however it was copied: %s', (copied) => {
    expect(plainFingerprint(copied)).toBe(ana);
    expect(fingerprintProblem(copied)).toBeNull();
  });

  it('an incomplete fingerprint is refused where a whole one is needed, with its number of digits', () => {
    expect(fingerprintProblem(ana.slice(2))).toContain('this has 62');
    expect(fingerprintProblem('Ana')).toContain('64 hex digits');
  });
});

it('a decomposed label from a Mac is composed, and trimmed', () => {
  expect(plainLabel(' Bu\u0308ro ')).toBe('B\u00fcro');
});
