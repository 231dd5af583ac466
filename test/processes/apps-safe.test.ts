/** Safe changes with real nodes, sockets and files. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { publish, settled, show, startGrove } from './apps-support.ts';
import { confirmWithin, createPlace, type Place, type Watch } from './support.ts';

let place: Place;
beforeEach(() => {
  place = createPlace();
});
afterEach(() => place.clear());

function fileWith(name: string, content: string | object): string {
  const path = join(place.path, name);
  writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content));
  return path;
}

const inState = (watch: Watch, state: string) =>
  watch.until(async () => ((await show(watch, 'web')).state === state ? true : null), `web ${state}`);

// g[verify change.link] g[verify change.undo] g[verify apps.hold]
it('both ends of a link confirm a change by new connections, and undo one whose health check fails', async () => {
  const members = await startGrove(place, 'a', 'b');
  const [leader, member] = members;
  if (leader === undefined || member === undefined) throw new Error('two nodes');
  await publish(leader.watch, member.watch, 'upstream', 'good');
  const targets = members.map((_member, index) => join(place.path, `${index}.conf`));
  for (const [index, { daemon, watch }] of members.entries()) {
    const target = targets[index] ?? '';
    const confirm = { command: ['grep', '-q', 'good', target], link: true, within: confirmWithin };
    const render = [{ target, template: '{{upstream}}' }];
    const definition = {
      app: 'web',
      params: [{ name: 'upstream' }],
      follow: { upstream: 'upstream' },
      render,
      confirm,
    };
    await daemon.ask('apps', 'apply', fileWith('web.json', definition));
    await settled(watch, 'web');
  }
  await publish(leader.watch, member.watch, 'upstream', 'wrong');
  for (const { watch } of members) await inState(watch, 'rolled-back');
  expect(targets.map((target) => readFileSync(target, 'utf8'))).toEqual(['good', 'good']);
  expect(await member.daemon.ask('grove', 'mappings')).toMatchObject([
    { state: 'rolled-back', last_error: expect.stringContaining('the health check failed') },
  ]);

  await member.daemon.ask('apps', 'hold', 'web', '--for', '6h');
  await publish(leader.watch, member.watch, 'upstream', 'good again');
  expect(await show(member.watch, 'web')).toMatchObject({
    state: 'held',
    hold: { until: expect.any(String) },
  });
  await member.daemon.ask('apps', 'resume', 'web');
  await settled(member.watch, 'web');
  expect(readFileSync(targets[1] ?? '', 'utf8')).toBe('good again');
});
