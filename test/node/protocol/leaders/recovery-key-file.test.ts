/** A grove's recovery key, read from the file it was written to and typed from paper. */
import { expect, it } from 'vitest';
import { recoveryKeyFileText, seedInRecoveryKeyFile } from '../../../../src/node/protocol/index.ts';

const seed = '0123456789abcdef'.repeat(4);

it('a recovery key is read from its file, also typed from paper in capitals and groups', () => {
  const text = recoveryKeyFileText(seed);
  expect(seedInRecoveryKeyFile(text)).toBe(seed);
  expect(seedInRecoveryKeyFile(`${text}Ada keeps it\n`)).toBe(seed);
  const typed = seed.toUpperCase().replace(/(.{8})/g, '$1 ');
  expect(seedInRecoveryKeyFile(`Grove-Recovery: ${typed.slice(0, 36)}\n${typed.slice(36)}\n`)).toBe(seed);
  expect(seedInRecoveryKeyFile(`grove-recovery:${seed.slice(1)}`)).toBeNull();
  expect(seedInRecoveryKeyFile(seed)).toBeNull();
});
