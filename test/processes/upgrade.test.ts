/** A grove of the released version that is upgraded while it runs, one node after the other. */

import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Json } from '../../src/protocol/types.ts';
import { variations } from '../long-run.ts';
import { type Release, unpackReleased } from '../released/program.ts';
import type { AppAnswer } from './apps-support.ts';
import { createPlace, type Daemon, deadlineMs, type Place, type Watch } from './support.ts';

const releases: readonly Release[] = ['0.13.0'];
const names = ['leader', 'office', 'clinic'] as const;
type Name = (typeof names)[number];

/**
 * Longest time from a node's ready line to its links, as events tell it in whole seconds. Links come back within a tenth of a
 * second on an idle machine, and after 30 seconds if a node waits for the time-out of its old link.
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

  it.each(
    variations<[string, Name[]]>(
      ['leader first', ['leader', 'office', 'clinic']],
      ['leader last', ['clinic', 'office', 'leader']],
    ).flatMap((way) => releases.map((release) => [release, ...way] as const)),
  )(
    'keeps its links and values when it is upgraded from %s node by node, the %s',
    async (release, _title, order) => {
      const released = unpackReleased(place.directory('released'), release);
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
});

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
