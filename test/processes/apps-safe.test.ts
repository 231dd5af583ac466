/** Safe changes with real nodes, sockets and files, and the upgrade from each release. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { variations } from '../long-run.ts';
import { unpackReleased } from '../released/program.ts';
import { Notes, publish, request, settled, show, startGrove } from './apps-support.ts';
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

// g[verify apps.upgrade] i[verify app.older-nodes]
it.each(variations<'0.1.0' | 'preview'>('0.1.0', 'preview'))(
  'an upgrade from %s changes no file and runs no command',
  async (release) => {
    const old = await place.start('a', { program: unpackReleased(place.directory('released'), release) });
    const notes = new Notes(place, 'web');
    const definitionOf = (app: string) => {
      const render = [{ target: join(place.path, `${app}.conf`), template: '{{server}}' }];
      return fileWith(`${app}.json`, { app, params: [{ name: 'server' }], render, on_change: notes.command });
    };
    await old.ask('apps', 'create', '--from', definitionOf('web'));
    await old.ask('apps', 'param', 'set', 'web', 'server', 'one');
    await inState(await place.follow(old), 'idle');
    await old.stop();
    const target = fileWith('web.conf', 'by hand');

    const watch = await place.follow(await place.start('a'));
    const differs = async () =>
      ((await request(watch, '/apps/show', { app: 'web' })) as { difference: string | null }).difference;
    await expect.poll(differs).not.toBeNull();
    expect(await show(watch, 'web')).toMatchObject({ state: 'idle', operations: [{ reason: 'operator' }] });
    expect([readFileSync(target, 'utf8'), notes.lines.length]).toEqual(['by hand', 1]);
  },
);
