/**
 * A leader, one member in the group `staging` and three in `sites`, on the virtual clock. Each release of
 * `shop` starts with its title.
 */

import { cpSync } from 'node:fs';
import { expect, onTestFinished } from 'vitest';
import type { ParamsOf } from '../../../src/daemon/methods/index.ts';
import { assignedDefinition } from '../../../src/deploy/apps/index.ts';
import { rollBack } from '../../../src/deploy/operate/going-back/rollback.ts';
import type { DefinitionVerifier } from '../../../src/deploy/ports.ts';
import { assert, readSignedApp } from '../../../src/node/protocol/index.ts';
import type { Change } from '../../../src/node/protocol/types.ts';
import { SimulatedSigners } from '../../../src/simulation/world/simulated-signers.ts';
import { NodeClock, operator, TestGrove, type TestNode } from '../../actors/test-grove.ts';
import { makeSigningKey } from '../../deploy/apps/signing-key.ts';
import { timedNodeOf } from '../../node/operator/fixture.ts';

export const places = { staging: [2], sites: [3, 4, 5] } as const;
export type Place = keyof typeof places;

export class ReleaseGrove {
  readonly grove = new TestGrove();
  /** By member: the release that it has last started with success. */
  readonly served = new Map<number, string>();
  /** `TITLE MEMBER`, for each start that has failed. */
  readonly failures = new Set<string>();
  /** By title: the members on which the release cannot start. */
  readonly brokenOn = new Map<string, readonly number[]>();
  leaderNumber = 1;
  /** The members whose health check fails. */
  sickOn: readonly number[] = [];
  /** By digest. A leader knows only the messages of its own versions. */
  readonly #titles = new Map<string, string>();
  /** Further fields of the next releases. */
  fields: object = { params: [{ name: 'text' }], follow: { text: 'greeting' } };
  readonly #key = makeSigningKey(this.grove.directory(), 'signer');
  readonly #nodes = new Map<number, TestNode>();
  readonly #directories = new Map<number, string>();

  static async formed(): Promise<ReleaseGrove> {
    const made = new ReleaseGrove();
    onTestFinished(() => made.grove.close());
    await made.start(1).found();
    await made.leader.set('hours', 'always');
    await made.leader.set('greeting', 'hello');
    for (const [group, numbers] of Object.entries(places))
      for (const number of numbers) await made.add(number, group);
    return made;
  }

  get leader(): TestNode {
    return this.node(this.leaderNumber);
  }

  get view() {
    return timedNodeOf(this.leader);
  }

  node(number: number): TestNode {
    const node = this.#nodes.get(number);
    assert(node !== undefined, 'the node was started');
    return node;
  }

  start(number: number): TestNode {
    const directory = this.#directories.get(number) ?? this.grove.directory();
    this.#directories.set(number, directory);
    const node = this.grove.node(number, {
      directory,
      verifier: trustingVerifier(new NodeClock(this.grove.manual)),
      prepare: (hooks) => {
        hooks.manner = ({ command: [, title = ''] }) => {
          if (title === 'health') return { exitCode: this.sickOn.includes(number) ? 1 : 0 };
          const fails = this.brokenOn.get(title)?.includes(number);
          if (fails) this.failures.add(`${title} ${number}`);
          else this.served.set(number, title);
          return { exitCode: fails ? 3 : 0 };
        };
      },
    });
    this.#nodes.set(number, node);
    return node;
  }

  async add(number: number, group: string, label = `node-${number}`): Promise<void> {
    const node = this.start(number);
    await this.publish({
      kind: 'invite',
      member: { fp: node.fingerprint, label },
      groups: [group],
      replace: true,
    });
    await node.join(this.leader);
    this.settle();
  }

  /** Copies the leader's directory, and returns the function that restores it. */
  async backUp(): Promise<() => Promise<void>> {
    const backup = this.grove.directory();
    const restart = async (meanwhile: () => void) => {
      await this.leader.stop();
      meanwhile();
      this.start(1);
      this.settle();
    };
    await restart(() => cpSync(this.#directories.get(1) ?? '', backup, { recursive: true }));
    return () => restart(() => this.#directories.set(1, backup));
  }

  settle(): void {
    this.grove.advance(120_000);
  }

  async publish(change: Change): Promise<void> {
    expect(await this.leader.change(change, { force: true })).toMatchObject({ ok: true });
    this.settle();
  }

  deploy(title: string, on = 'sites', canaries?: readonly number[]): Promise<void> {
    const shop = {
      app: 'shop',
      user: 'root',
      window: 'hours',
      on_change: ['/bin/start', title],
      confirm: true,
      ...this.fields,
    };
    const members = canaries?.map((number) => this.node(number).fingerprint);
    const value = this.#key.sign(`${JSON.stringify(shop)}\n`);
    const read = readSignedApp(value);
    if (read.ok) this.#titles.set(read.value.digest, title);
    return this.publish({
      kind: 'settings',
      message: title,
      set: [{ name: 'app-shop', kind: 'app', value, on }],
      ...(members && { tryOn: { members, bakeSeconds: 3_600, promotes: false } }),
    });
  }

  /** False if the trial has failed by itself. */
  async endTrial(step: 'abort' | 'promote'): Promise<boolean> {
    const id = this.leader.system.membership?.trial?.id;
    if (id !== undefined) await this.publish({ kind: 'trial', id, step });
    return id !== undefined;
  }

  setHours(value: 'always' | 'never', on = 'sites'): Promise<void> {
    return this.publish({ kind: 'settings', set: [{ name: 'hours', kind: 'text', value, on }] });
  }

  async rollBack(request: Partial<ParamsOf<'/grove/rollback'>> = {}) {
    const call = { node: this.view, actor: operator };
    const answer = await rollBack(call, { app: 'shop', on: 'sites', ...request });
    if (!request.dry_run) this.settle();
    return answer;
  }

  /** The title of the release that a rollback would take, and then those that it passes over. */
  async wayBack(on = 'sites'): Promise<readonly string[]> {
    const answer = await this.rollBack({ on, dry_run: true });
    if (!answer.ok) return [answer.reason.code];
    const { release, passed_over = [] } = answer.value;
    return [
      `${this.#titles.get(release.digest)}`,
      ...passed_over.map((one) => `${this.#titles.get(one.release.digest)} ${one.reason}`),
    ];
  }
}

/** Takes every definition, whoever has signed it. */
export function trustingVerifier(clock: NodeClock): DefinitionVerifier {
  return {
    ...new SimulatedSigners().verifier(clock, () => undefined),
    hasSigners: () => true,
    offer: ({ value }, done) => {
      const [file, read] = [assignedDefinition(value), readSignedApp(value)];
      assert(file.ok && read.ok, 'the test signs valid definitions');
      const signed = { value, digest: read.value.digest, signer: read.value.signer };
      const timer = clock.setTimeout(() => done({ ok: true, value: { ...file.definition, signed } }), 1);
      return () => clock.clearTimeout(timer);
    },
  };
}
