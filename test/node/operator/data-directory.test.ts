/** What a user is told whose command finds no node. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { unreadable } from '../../../src/node/operator/data-directory.ts';

let place = '';
beforeEach(() => {
  place = mkdtempSync(join(tmpdir(), 'data-directory-'));
});
afterEach(() => rmSync(place, { recursive: true }));

const missing = Object.assign(new Error('missing'), { code: 'ENOENT' });

// i[verify local.directory]
it('the message for a user without a node names the data directory of the service', () => {
  const own = join(place, 'own');
  const reported = (service: string) => unreadable(join(own, 'oi.address'), own, missing, service);
  expect(reported(place)).toContain(`has its data in ${place}: for that one, run this with sudo`);
  expect(reported(join(place, 'none'))).toContain(`start one with seedlingd --data-dir ${own}`);
});
