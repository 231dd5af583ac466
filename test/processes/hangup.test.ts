/** `seedlingd` as a shell starts it: with SIGHUP ignored and not, and with the options for Node. */

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { helperThreadFlag } from '../../src/support/heap/index.ts';
import { variations } from '../long-run.ts';
import { createPlace, type Place } from './support.ts';

/** Drops the first argument, which is Node: then the shell line at the top of the program starts it. */
const byName = 'shift; exec "$@"';

describe('a node whose terminal closes', () => {
  let place: Place;
  beforeEach(() => {
    place = createPlace();
  });
  afterEach(() => place.clear());

  it.each(
    variations<[string, string[]]>(
      ['nohup', ['sh', '-c', 'shift; exec nohup "$@"', 'sh']],
      ['a shell that ignores SIGHUP', ['sh', '-c', `trap '' HUP; ${byName}`, 'sh']],
    ),
  )('goes on under %s, and stops at SIGTERM', async (_name, through) => {
    const node = await place.start('a', { through });
    node.process.kill('SIGHUP');
    // A node that stops refuses this.
    await node.ask('grove', 'init', '--label', 'a');
    node.process.kill('SIGHUP');
    await node.ask('grove', 'param', 'set', 'greeting', 'kia ora');
    expect(await node.stop()).toEqual({ code: 0, signal: null });
  });

  it('has one helper thread of V8', async () => {
    const node = await place.start('a', { through: ['sh', '-c', byName, 'sh'] });
    const command = readFileSync(`/proc/${node.process.pid}/cmdline`, 'utf8').split('\0');
    expect(command.slice(0, 2)).toEqual(['node', helperThreadFlag]);
    expect(await node.stop()).toEqual({ code: 0, signal: null });
  });

  it('stops when it did not inherit the signal as ignored', async () => {
    const env = { SEEDLING_HANGUP: 'ignored' };
    const node = await place.start('a', { through: ['sh', '-c', byName, 'sh'], env });
    expect(await node.stop('SIGHUP')).toEqual({ code: 0, signal: null });
    expect(existsSync(join(node.dataDir, 'oi.address'))).toBe(false);
  });
});
