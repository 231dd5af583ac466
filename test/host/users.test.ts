import { expect, it, onTestFinished, vi } from 'vitest';
import { findAccount } from '../../src/support/files/index.ts';

it('root finds its own account without starting a program, and asks the system for any other', () => {
  const asked = findAccount('0');
  expect(asked).toMatchObject({ name: 'root', uid: 0 });
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('PATH', '/nonexistent');
  vi.stubEnv('HOME', '/elsewhere');
  expect(findAccount('root')).toEqual(asked);
  expect(findAccount('daemon')).toBeNull();
});
