/** The nodes a user has met, in a file that the user may have edited. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { openKnownHosts } from '../../../src/node/operator/index.ts';

const directory = mkdtempSync(join(tmpdir(), 'known-hosts-'));
afterAll(() => rmSync(directory, { recursive: true }));

const first = 'ab'.repeat(32);
const second = 'cd'.repeat(32);

describe('known_hosts', () => {
  it('without an end is refused with the limit', () => {
    expect(() => openKnownHosts('/dev/zero').find('192.0.2.7:7891')).toThrow('longer than 1048576 bytes');
  });

  // i[verify hosts.file]
  it('that Notepad saved is read, and keeps every other line byte for byte', () => {
    const path = join(directory, 'known_hosts');
    const save = (...lines: readonly string[]) => Buffer.from(`\ufeff${lines.join('\r\n')}\r\n`, 'utf16le');
    const others = ['# Büro', '', `192.0.2.8:7891  ${second.toUpperCase()}`];
    writeFileSync(path, save(`192.0.2.7:7891 ${first}`, ...others));
    const hosts = openKnownHosts(path);
    expect(hosts.find('192.0.2.7:7891')).toBe(first);
    expect(hosts.find('192.0.2.8:7891')).toBe(second);
    hosts.remember('192.0.2.7:7891', second);
    expect(readFileSync(path)).toEqual(save(...others, `192.0.2.7:7891 ${second}`));
  });
});
