/** A grove of the released version that is upgraded while it runs, one node after the other. */

import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { guardCodes } from '../../src/node/protocol/index.ts';
import type { Json } from '../../src/node/protocol/types.ts';
import { makeSigningKey } from '../deploy/apps/signing-key.ts';
import { variations } from '../long-run.ts';
import { unpackReleased } from '../released/program.ts';
import type { AppAnswer } from './apps-support.ts';
import {
  confirmWithin,
  createPlace,
  ctlProgram,
  type Daemon,
  deadlineMs,
  type Place,
  type Watch,
} from './support.ts';

const names = ['leader', 'office', 'clinic'] as const;
type Name = (typeof names)[number];
type Way = [title: string, order: Name[]];
const leaderFirst: Way = ['leader first', ['leader', 'office', 'clinic']];
const leaderLast: Way = ['leader last', ['clinic', 'office', 'leader']];

/**
 * Longest time from a node's ready line to its links, as events tell it in whole seconds. Links come back
 * within a tenth of a second on an idle machine, and after 30 seconds if a node waits for the time-out of its
 * old link.
 */
const linkAgainMs = 10_000;

interface Node {
  readonly daemon: Daemon;
  /** All events since the start of this process. */
  readonly watch: Watch;
  /** Nodes that were restarted since then, with the duration in milliseconds. */
  readonly restarts: [fingerprint: string, durationMs: number][];
}

const kinds = { contact: 'email', greeting: 'text', notice: 'multiline' } as const;
type Values = { -readonly [name in keyof typeof kinds]: string };

describe('a grove of the released version', () => {
  let place: Place;
  beforeEach(() => {
    place = createPlace();
  });
  afterEach(() => place.clear());

  // i[verify guards.older-node]
  it('lets a job name guards that its leader lacks, but no mistyped one', async () => {
    const leader = await place.start('office', { program: unpackReleased(place.directory('released')) });
    await leader.ask('init');
    const accept = `--accept=${guardCodes.join()}`;
    expect(await leader.ask('set', 'motd', 'hello', accept)).toMatchObject({ seq: 2 });
    expect((await leader.ctl('set', 'motd', 'bye', `${accept},holdnig`)).stderr).toContain(
      'did you mean holding',
    );
    await leader.ask('apps', 'create', 'till', '--param', 'port', accept);
  });

  it.each(variations(leaderFirst, leaderLast))(
    'keeps its links and values when it is upgraded node by node, the %s',
    async (_title, order) => {
      const released = unpackReleased(place.directory('released'));
      const started = await Promise.all(
        names.map(async (name): Promise<[Name, Node]> => {
          const daemon = await place.start(name, { program: released });
          return [name, { daemon, watch: await daemon.follow(), restarts: [] }];
        }),
      );
      const nodes = new Map(started);
      const nodeOf = (name: Name): Node => nodes.get(name) as Node;
      const values: Values = {
        contact: 'office@clinic.example',
        greeting: 'kia ora',
        notice: 'closed on Monday\nopen on Tuesday\n',
      };
      const publish = async (name: keyof Values, value: string): Promise<void> => {
        values[name] = value;
        await ask(nodeOf('leader').watch, '/grove/params/set', { name, kind: kinds[name], value });
      };
      const arrived = (app: 'with apps' | 'without apps') =>
        Promise.all(
          [...nodes].map(([name, { watch }]) =>
            watch.until(() => hasAll(watch, values, app === 'with apps'), `the values on ${name}`),
          ),
        );

      await formGrove(nodeOf);
      for (const name of Object.keys(kinds) as (keyof Values)[]) await publish(name, values[name]);
      await arrived('without apps');
      for (const { watch } of nodes.values()) {
        await ask(watch, '/apps/create', { app: 'sign', params: [{ name: 'text' }], on_change: null });
        await ask(watch, '/grove/map', { app: 'sign', app_param: 'text', grove_param: 'greeting' });
      }
      await arrived('with apps');

      for (const [index, name] of order.entries()) {
        const { daemon, watch } = nodeOf(name);
        const stoppedAt = performance.now();
        expect(await daemon.stop()).toEqual({ code: 0, signal: null });
        const since = String(watch.events.at(-1)?.id ?? '');
        const upgraded = await place.start(name, { listen: daemon.listening });
        nodes.delete(name);
        for (const { restarts } of nodes.values())
          restarts.push([daemon.fingerprint, performance.now() - stoppedAt]);
        nodes.set(name, { daemon: upgraded, watch: await upgraded.follow(since), restarts: [] });
        await publish('greeting', `${index + 1} of 3 are upgraded`);
        await publish('notice', `upgraded:\n${order.slice(0, index + 1).join('\n')}\n`);
        await arrived('with apps');
      }
      for (const { watch, restarts } of nodes.values()) {
        const absences = absencesIn(watch);
        expect(absences.map(([fingerprint]) => fingerprint)).toEqual(
          restarts.map(([fingerprint]) => fingerprint),
        );
        for (const [index, [, absentMs]] of absences.entries())
          expect(absentMs).toBeLessThan((restarts[index]?.[1] ?? 0) + linkAgainMs);
      }
    },
    4 * deadlineMs,
  );

  it.each([leaderFirst, leaderLast])(
    "goes on with its app, its secret and a trial, the %s, and each command line operates the other's node",
    async (_title, order) => {
      const released = unpackReleased(place.directory('released'));
      const env = { SEEDLING_APP_SIGNERS: place.directory('app-signers') };
      const upgraded = new Set<Name>();
      const start = (name: Name, listen?: readonly string[]) =>
        place.start(name, {
          env,
          ...(listen && { listen }),
          ...(!upgraded.has(name) && { program: released }),
        });
      const daemons = {
        leader: await start('leader'),
        office: await start('office'),
        clinic: await start('clinic'),
      };
      /** Runs the command line of the release that the node does not run. */
      const run = async (name: Name, ...words: string[]) => {
        const program = upgraded.has(name) ? join(dirname(released), '../cli/seedling-ctl.js') : ctlProgram;
        const argv = [program, '--data-dir', place.directory(name), ...words];
        const options = {
          env: { ...env, PATH: process.env.PATH, XDG_CACHE_HOME: '/dev/null' },
          cwd: place.path,
        };
        return (await promisify(execFile)(process.execPath, argv, options)).stdout;
      };
      const write = (name: string, text: string) => writeFileSync(place.directory(name), text);
      const sites = ['office', 'clinic'] as const;
      const served = (file: string) =>
        sites.map((site) => readFileSync(place.directory(`www-${site}/${file}`), 'utf8'));
      const key = makeSigningKey(place.path);
      const deploy = async (page: string) => {
        write('index.html', page);
        for (const site of sites) {
          write(`${site}.yaml`, shopOf(place.directory(`www-${site}`)));
          await run('leader', 'apps', 'deploy', `${site}.yaml`, '--key', key.file, '--on', site, '--yes');
        }
      };
      const setPassword = (password: string) => {
        write('password', password);
        const readers = sites.flatMap((site) => ['--for', site]);
        return run(
          'leader',
          'set',
          'password',
          '--kind',
          'password',
          '--file',
          'password',
          ...readers,
          '--wait',
        );
      };
      const settle = () => run('leader', 'rollout', '--wait', '--all');

      await run('leader', 'init', '--label', 'leader');
      await run('leader', 'apps', 'trust', `${key.file}.pub`);
      for (const site of sites) {
        const { invite } = JSON.parse(
          await run('leader', '--json', 'invite', daemons[site].fingerprint, site),
        );
        await run(site, 'join', invite);
      }
      await run('leader', 'set', 'host', 'db-0', '--wait', '--all');
      await setPassword('secret-0');
      await deploy('page 0');

      for (const [step, name] of order.entries()) {
        const next = step + 1;
        // The trial begins before this node's upgrade, and ends after it.
        await run('leader', 'set', 'host', `db-${next}`, '--try-on', 'clinic', '--bake', '1s', '--wait');
        const runs = served('runs');
        await daemons[name].stop();
        upgraded.add(name);
        daemons[name] = await start(name, daemons[name].listening);
        await settle();
        expect(served('runs'), `the upgrade of ${name} runs no command`).toEqual(runs);
        expect(served('shop.conf')).toEqual([`db-${step} secret-${step}`, `db-${next} secret-${step}`]);

        if (name === 'leader') await run('leader', 'trial', 'resume');
        await expect.poll(() => run('leader', '--json', 'trial')).toMatch(/"state": ?"passed"/);
        await run('leader', 'trial', 'promote', '--wait');
        await setPassword(`secret-${next}`);
        await deploy(`page ${next}`);
        expect(served('shop.conf')).toEqual(sites.map(() => `db-${next} secret-${next}`));
        expect(served('index.html')).toEqual(sites.map(() => `page ${next}`));
        expect(await run(name, 'get', 'host')).toBe(`db-${next}\n`);
        for (const view of ['status', 'members', 'history', 'params', 'apps list'])
          expect(await run(name, ...view.split(' '))).not.toBe('');
      }
      await run('leader', 'apps', 'rollback', 'shop', '--on', 'clinic');
      expect(served('index.html')).toEqual(['page 3', 'page 2']);
      expect(await run('leader', 'apps', 'fleet')).toContain('shop');
      expect(await run('clinic', 'apps', 'show', 'shop')).toContain('idle');
    },
    8 * deadlineMs,
  );
});

/** The sites share this machine, so each has a definition with its own directory. */
function shopOf(www: string): string {
  return `app: shop
user: ${userInfo().username}
params: [{name: host}, {name: password, secret: true}]
follow: {host: host, password: password}
render:
  - {source: index.html, target: ${www}/index.html, make_directory: true}
  - {template: "{{host}} {{password}}", target: ${www}/shop.conf, mode: "0600", make_directory: true}
on_change: [/bin/sh, -c, "echo ran >>${www}/runs"]
confirm: {command: [/bin/true], within: ${confirmWithin}}
`;
}

async function formGrove(nodeOf: (name: Name) => Node): Promise<void> {
  const leader = nodeOf('leader').watch;
  await ask(leader, '/grove/init', { label: 'leader' });
  for (const label of ['office', 'clinic'] as const) {
    const { daemon, watch } = nodeOf(label);
    const { fingerprint } = daemon;
    const { invite } = await ask<{ readonly invite: string }>(leader, '/grove/invite', {
      fingerprint,
      label,
    });
    await ask(watch, '/grove/join', { invite });
  }
}

async function ask<Answer>(
  { client }: Watch,
  method: string,
  params: { readonly [name: string]: Json } = {},
): Promise<Answer> {
  const answer = await client.request(method, params);
  if (!answer.ok) throw new Error(`${method}: ${answer.reason.message}`);
  return answer.value as unknown as Answer;
}

/** Whether the node has all links and values, and its app the newest greeting. */
async function hasAll(watch: Watch, values: Values, withApp: boolean): Promise<true | null> {
  const status = await ask<{ readonly connected_peers: number }>(watch, '/grove/status');
  const params = await ask<readonly { readonly name: string; readonly value: string }[]>(
    watch,
    '/grove/params',
  );
  const present = Object.fromEntries(params.map(({ name, value }) => [name, value]));
  const isCurrent = JSON.stringify(present) === JSON.stringify(values);
  if (status.connected_peers !== names.length - 1 || !isCurrent) return null;
  if (!withApp) return true;
  const sign = await ask<AppAnswer>(watch, '/apps/show', { app: 'sign' });
  return sign.params[0]?.value === values.greeting ? true : null;
}

/** The members without any link to this node for a while, and for how many milliseconds. */
function absencesIn({ events }: Watch): readonly [fingerprint: string, absentMs: number][] {
  const links = new Map<string, number>();
  const absences: [string, number][] = [];
  const absentSince = new Map<string, number>();
  for (const { type, fp, timestamp } of events) {
    const [member, at] = [String(fp), Date.parse(String(timestamp))];
    const count = links.get(member) ?? 0;
    if (type === 'grove.peer-connected') {
      links.set(member, count + 1);
      const since = absentSince.get(member);
      if (since !== undefined) absences.push([member, at - since]);
      absentSince.delete(member);
    }
    if (type === 'grove.peer-disconnected') {
      links.set(member, count - 1);
      if (count === 1) absentSince.set(member, at);
    }
  }
  return [...absences, ...[...absentSince.keys()].map((member): [string, number] => [member, Infinity])];
}
