/**
 * The file that tells local commands the node's address: written as early as possible, and complete or
 * absent.
 */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { addressFileRetryMs, writeAddressFile } from '../../src/daemon/address-file.ts';
import { silentNodeLog } from '../../src/daemon/log.ts';
import { readNodeAddresses } from '../../src/node/operator/index.ts';
import { ManualClock } from '../machines/manual-clock.ts';

const listening = ['127.0.0.1:7891', '[::1]:7891'];
let dataDir: string;
let clock: ManualClock;
beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), 'grove-address-file-'));
  clock = new ManualClock();
});
afterEach(() => rmSync(dataDir, { recursive: true }));

const path = () => join(dataDir, 'oi.address');
const write = (log = silentNodeLog) =>
  writeAddressFile({ dataDir, listening, clock: { ...time(clock), now: () => 0 }, log });

function time(manual: ManualClock) {
  return {
    setTimeout: manual.setTimeout.bind(manual),
    clearTimeout: manual.clearTimeout.bind(manual),
    monotonicMs: () => manual.now(),
  };
}

it('replaces a leftover file at once, and stays until the node removes it', () => {
  writeFileSync(path(), '127.0.0.1:1\n');
  const file = write();
  expect([readNodeAddresses(dataDir), readdirSync(dataDir)]).toEqual([listening, ['oi.address']]);
  expect([file.problems(), clock.pending]).toEqual([[], 0]);
  file.remove();
  expect(readdirSync(dataDir)).toEqual(['reserve.address']);
});

it('is reported as a problem while it cannot be written, and written as soon as possible', () => {
  const said: string[] = [];
  mkdirSync(path());
  const file = write({ ...silentNodeLog, info: (_fields, message) => said.push(message) });
  clock.advance(3 * addressFileRetryMs);
  const message = expect.stringMatching(/oi\.address cannot be written.*make room on its disk.*every 5 s$/);
  expect(file.problems()).toEqual([expect.objectContaining({ code: 'no-address-file', message })]);
  expect([readdirSync(dataDir), said]).toEqual([['oi.address'], []]);
  rmdirSync(path());
  clock.advance(addressFileRetryMs);
  expect([file.problems(), clock.pending]).toEqual([[], 0]);
  expect(readFileSync(path(), 'utf8')).toBe(`${listening.join('\n')}\n`);
  expect(said).toEqual(['the addresses of this node could be written now']);
});

it('is not written after its removal was requested, and a directory in its place stays', () => {
  mkdirSync(path());
  const file = write();
  file.remove();
  expect(clock.pending).toBe(0);
  expect(readdirSync(dataDir)).toEqual(['oi.address']);
});
