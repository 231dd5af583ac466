/** A user id that has no account and no `HOME`, as in a container that runs with `--user 54321`. */
import { expect, it } from 'vitest';
import { readConfiguration } from '../../src/daemon/program/configuration.ts';
import { loadUserKey } from '../../src/node/operator/index.ts';

const userId = 54_321;

// i[verify local.no-home]
it.each([
  ['the key for --host', () => loadUserKey({}), 'set XDG_STATE_HOME or HOME'],
  [
    'the data directory',
    () => readConfiguration([], {}, userId),
    'give --data-dir DIR, or set SEEDLING_DATA_DIR',
  ],
  [
    'a path with ~',
    () => readConfiguration(['--data-dir=~/node'], {}, userId),
    'set HOME, or give the full path',
  ],
])('a user without a home is told how to name %s', (_what, find, remedy) => {
  process.seteuid?.(userId);
  try {
    expect(find).toThrow(remedy);
  } finally {
    process.seteuid?.(0);
  }
});
