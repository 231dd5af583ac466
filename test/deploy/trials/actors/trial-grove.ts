/**
 * A grove of four whole nodes for the tests of trials. `formGrove` makes the exported nodes anew for each
 * test.
 */
import { expect, onTestFinished } from 'vitest';
import { servedNodeOf } from '../../../../src/daemon/control/node-control.ts';
import {
  type MethodName,
  methods,
  type RequestOf,
  type ResultOf,
} from '../../../../src/daemon/methods/index.ts';
import type { AppDefinition } from '../../../../src/deploy/apps/rules/index.ts';
import type { TrialStatus } from '../../../../src/deploy/operate/contract/trial-results.ts';
import { trialStatusOf } from '../../../../src/deploy/operate/fleet/trial-view.ts';
import type { Method, MethodCall } from '../../../../src/node/operator/method.ts';
import type { Refusal, Result, SettingsEdit, TrialChange } from '../../../../src/node/protocol/types.ts';
import { StoreError } from '../../../../src/node/store/index.ts';
import type { SimulatedHooks } from '../../../../src/simulation/world/simulated-hooks.ts';
import { lookAtCommits, TestGrove, type TestNode, until } from '../../../actors/test-grove.ts';
import { appOf, create, paramOf } from '../../apps/actors/app-fixture.ts';

export const health = { command: ['health'], timeout_ms: 5_000, working_directory: null };
export const confirm = { command: health, link: false, for_ms: 2_000, within_ms: 10_000 };
export const bakeMs = 60_000;

export let grove: TestGrove;
let directories: Map<number, string>;
let isDiskFull: boolean;
/** The leader, the two members of the trial, and a member outside it. */
export let leader: TestNode;
export let one: TestNode;
export let two: TestNode;
export let other: TestNode;

/** A value that names a command, such as `confirm`, makes that command fail. */
export function byValue(hooks: SimulatedHooks): void {
  hooks.manner = ({ environment: { OPERATION = '', PARAM_RELEASE = '' } }) => ({
    exitCode: PARAM_RELEASE.includes(OPERATION) ? 1 : 0,
  });
}

export function optionsOf(number: number) {
  const directory = directories.get(number) ?? grove.directory();
  directories.set(number, directory);
  const refuseWhenFull = () => {
    if (number === 1 && isDiskFull) throw new StoreError('disk_full', 'the disk is full');
  };
  return {
    directory,
    prepare: byValue,
    wrapStore: (store: Parameters<typeof lookAtCommits>[0]) => lookAtCommits(store, refuseWhenFull),
  };
}

export const started = ({ number }: TestNode) => grove.node(number, optionsOf(number));
export const shop = (change: Partial<AppDefinition> = {}) =>
  appOf('shop', { params: [paramOf('release')], follow: { release: 'release' }, confirm, ...change });

/** For `beforeEach`. */
export async function formGrove(): Promise<void> {
  grove = new TestGrove();
  onTestFinished(() => grove.close());
  directories = new Map();
  isDiskFull = false;
  [leader, one, two, other] = (await grove.formed(4, optionsOf)) as [TestNode, TestNode, TestNode, TestNode];
  await leader.set('release', '1.5');
  grove.advance(1_000);
}

/** Gives `node` the name that `earlier` had: `leader`, `one`, `two` or `other`. */
export function replaceNode(earlier: TestNode, node: TestNode): void {
  if (earlier === leader) leader = node;
  else if (earlier === one) one = node;
  else if (earlier === two) two = node;
  else other = node;
}

export function startAgain(node: TestNode): void {
  replaceNode(node, started(node));
}

export function setLeaderDiskFull(isFull: boolean): void {
  isDiskFull = isFull;
}

export async function install(definition = shop(), nodes = [one, two, other]): Promise<void> {
  for (const node of nodes) await create(node, definition);
  grove.advance(20_000);
}

export async function tryEdit(edit: SettingsEdit, promotes = true, secretValues?: string[]): Promise<number> {
  const tryOn = { members: [one.fingerprint, two.fingerprint], bakeSeconds: bakeMs / 1_000, promotes };
  const more = secretValues === undefined ? {} : { secretValues };
  expect(await leader.change({ kind: 'settings', ...edit, tryOn }, more)).toMatchObject({ ok: true });
  return leader.seq;
}

export const tryRelease = (value: string, promotes = true) =>
  tryEdit({ set: [{ name: 'release', kind: 'text', value }] }, promotes);

export async function step(wanted: TrialChange['step'], id: number, node = leader): Promise<void> {
  expect(await node.change({ kind: 'trial', id, step: wanted })).toMatchObject({ ok: true });
}

export const partsOf = (node: TestNode) => ({ ...node, ownFingerprint: node.fingerprint });

export async function status(node = leader): Promise<TrialStatus> {
  const answer = await until(grove, trialStatusOf(partsOf(node)));
  if (!answer.ok || answer.value === null) throw new Error(`no trial: ${JSON.stringify(answer)}`);
  return answer.value;
}

export async function seen({ fingerprint }: TestNode) {
  return (await status()).members.find((member) => member.fingerprint === fingerprint);
}

/** The values of one param that any command of the node has received. */
export function ranWith({ hooks }: TestNode, variable = 'PARAM_RELEASE'): readonly string[] {
  return [...new Set(hooks.runs.flatMap(({ environment }) => environment[variable] ?? []))];
}

export const reported = (node = leader) =>
  node.events.flatMap(({ type }) => /^grove\.trial-(.*)/.exec(type)?.[1] ?? []);

export const actor = { kind: 'program', id: 'test', display: 'test' };
/** The handlers of the methods that publish, called without a server. */
export function settings(node = leader) {
  const served = servedNodeOf({ ...partsOf(node), startedMs: 0, loopbackOnly: true });
  const handler =
    <Name extends MethodName>(name: Name) =>
    async (request: RequestOf<Name>, author: typeof actor) => {
      const method = methods[name] as unknown as Method;
      const call = { node: served, actor: author } as unknown as MethodCall;
      return (await method.run(call, method.params().parse(request) as never)) as Result<
        ResultOf<Name>,
        Refusal
      >;
    };
  return {
    set: handler('/grove/params/set'),
    apply: handler('/grove/params/apply'),
    removeFromGroup: handler('/grove/groups/remove'),
    promoteTrial: handler('/grove/trial/promote'),
    widenTrial: handler('/grove/trial/widen'),
    resumeTrial: handler('/grove/trial/resume'),
  };
}
export const job = { try_on: 1, bake_secs: bakeMs / 1_000, promote: true };
export const release = (value: string, on?: string) => ({
  name: 'release',
  value,
  ...(on === undefined ? {} : { on }),
});
export const apply = (request: Parameters<ReturnType<typeof settings>['apply']>[0]) =>
  settings().apply({ dry_run: false, ...request }, actor);
export const canaries = async () => (await status()).members.map(({ label }) => label).sort();
export const needsForce = (text: string) => ({
  reason: { message: expect.stringContaining(text), details: { needs_force: true } },
});
