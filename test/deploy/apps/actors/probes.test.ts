/**
 * Probes of a probation on whole nodes: they blame a change for a service that restarts, and not for what
 * other members do.
 */
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { AppDefinition } from '../../../../src/deploy/apps/rules/index.ts';
import { TestGrove, type TestNode } from '../../../actors/test-grove.ts';
import { appOf, create, paramOf } from './app-fixture.ts';

const confirm = { command: null, link: true, for_ms: 30_000, within_ms: 60_000 };

let grove: TestGrove;
let leader: TestNode;
let member: TestNode;

beforeEach(async () => {
  grove = new TestGrove();
  [leader, member] = (await grove.formed(3)) as [TestNode, TestNode];
  await leader.set('hail', 'first');
  grove.advance(60_000);
});
afterEach(() => grove.close());

/**
 * Leaves the value `second` on probation. Returns a function that lets ten minutes pass and lists the values
 * that ran.
 */
async function onProbation(node: TestNode, change: Partial<AppDefinition> = {}) {
  const follow = { greeting: 'hail' };
  await create(node, appOf('web', { params: [paramOf('greeting')], follow, confirm, ...change }));
  grove.advance(60_000);
  await leader.set('hail', 'second');
  grove.advance(10_000);
  return () => {
    grove.advance(600_000);
    return node.hooks.runs.map(({ environment }) => environment.PARAM_GREETING);
  };
}

// g[verify change.link]
it('a value stays when the leader is switched off and another member can be reached', async () => {
  const ran = await onProbation(member);
  await leader.crash();
  expect(ran()).toEqual(['first', 'second']);
});

// g[verify change.link]
it('a node with inbound links that no peer could dial before the change takes its values', async () => {
  leader.transport.drops.inbound = true;
  const ran = await onProbation(leader);
  expect(ran()).toEqual(['first', 'second']);
});

// g[verify change.unknown]
it('a value is tried again when the node can no longer be dialled, with or without that value', async () => {
  const ran = await onProbation(leader);
  leader.transport.drops.inbound = true;
  expect(ran()).toEqual(['first', 'second', 'first', 'second']);
});

// g[verify change.unknown]
it('a value is tried again when an outage ended too late in its probation', async () => {
  const ran = await onProbation(member);
  member.transport.drops.outbound = true;
  grove.advance(30_000);
  member.transport.drops.outbound = false;
  expect(ran()).toEqual(['first', 'second', 'first', 'second']);
});

// g[verify change.restarted]
it('a value is undone when its unit restarts during the probation, although every probe passes', async () => {
  member.hooks.invocation = () => 'one start';
  const restart = { unit: 'web.service', action: 'restart', timeout_ms: 1_000 } as const;
  const ran = await onProbation(member, { restart });
  member.hooks.invocation = () => 'the next start';
  expect(ran()).toEqual(['first', 'second', 'first']);
  expect(member.eventsOfType('AppRolledBack')).toMatchObject([
    { reason: expect.stringContaining('web.service restarted') },
  ]);
});

// g[verify change.restarted]
it.each([
  ['stays when the unit restarts once', () => 'the next start', 'second'],
  ['is undone when the unit keeps restarting', () => String(Math.floor(grove.manual.now() / 9_000)), 'first'],
])('a value of an app that shares its unit with another %s', async (_what, invocation, last) => {
  member.hooks.invocation = () => 'one start';
  const restart = { unit: 'web.service', action: 'restart', timeout_ms: 1_000 } as const;
  await create(member, appOf('www', { restart: { ...restart, unit: 'web' } }));
  const ran = await onProbation(member, { restart });
  member.hooks.invocation = invocation;
  expect(ran().at(-1)).toBe(last);
});
