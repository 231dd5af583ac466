/** Facts about the machine while the system refuses to give them. */
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { expect, it, onTestFinished, vi } from 'vitest';
import {
  ownHostname,
  ownInterfaces,
  residentBytes,
  uptimeSeconds,
} from '../../../src/support/files/index.ts';

it('keeps the last answer while the system gives none, and then asks again', () => {
  const facts = () => [ownInterfaces(), ownHostname(), uptimeSeconds(), residentBytes()];
  const before = facts();
  const refuse = () => {
    throw Object.assign(new Error('too many open files'), { code: 'ERR_SYSTEM_ERROR' });
  };
  const hostname = vi.spyOn(os, 'hostname').mockImplementation(refuse);
  vi.spyOn(os, 'networkInterfaces').mockImplementation(refuse);
  vi.spyOn(os, 'uptime').mockImplementation(refuse);
  vi.spyOn(process.memoryUsage, 'rss').mockImplementation(refuse);
  syncBuiltinESMExports();
  onTestFinished(() => {
    vi.restoreAllMocks();
    syncBuiltinESMExports();
  });
  expect(facts()).toEqual(before);
  hostname.mockReturnValue('renamed');
  expect(ownHostname()).toBe('renamed');
});
