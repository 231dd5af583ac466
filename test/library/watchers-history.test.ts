/**
 * A seeded random history on real nodes. A plain model, which uses no rule of the product, knows each node's
 * values after every step. Each watcher must have been called exactly once for each change of them, and never
 * otherwise.
 */
import { isDeepStrictEqual } from 'node:util';
import { expect, it } from 'vitest';
import type { NodeRequest } from '../../src/daemon/request.ts';
import { SeededRandom } from '../../src/simulation/world/seeded-random.ts';
import {
  codesOf,
  expectToFollow,
  type OperatedNode,
  operatedNode,
  restarted,
} from '../daemon/secret-nodes.ts';
import { variations } from '../long-run.ts';

const names = ['host', 'port', 'token'] as const;
const groups = ['north', 'south'];
const soon = { timeout: 30_000 };

type Name = (typeof names)[number];
type Values = Partial<Record<Name, string | undefined>>;

interface Watcher {
  readonly wanted: Name | readonly Name[];
  readonly seen: unknown[];
  readonly expected: unknown[];
}

interface Site {
  readonly label: string;
  node: OperatedNode;
  group: string | undefined;
  watchers: readonly Watcher[];
  hasLed?: true;
  /** Of a revoked node. */
  kept?: Values;
}

class History {
  readonly #random: SeededRandom;
  readonly #sites: Site[] = [];
  /** By the label of a member, the name of a group, or `''` for the grove. */
  readonly #levels = new Map<string, Values>();
  #trial: { readonly site: Site; readonly level: string; readonly values: Values } | null = null;
  #leader: Site;

  constructor(random: SeededRandom, node: OperatedNode) {
    this.#random = random;
    this.#leader = this.#add('office', node, undefined);
    this.#leader.hasLed = true;
  }

  async found(): Promise<void> {
    await this.#ask('/grove/init', { label: 'office' });
    for (const group of groups) await this.#ask('/grove/groups/add', { group });
  }

  /** The watchers of a new member begin before it has a grove. */
  async admit(): Promise<void> {
    const [label, group] = [`site-${this.#sites.length}`, this.#pick(groups)];
    const { node } = this.#add(label, await operatedNode({ log }), group);
    const { token } = await this.#ask('/grove/token/create', { groups: [group], accept: ['holding'] });
    expect(await node.request('/grove/join', { invite: token })).toMatchObject({ ok: true });
    await this.#ask('/grove/rename', { fingerprint: node.fingerprint, label, accept: ['holding'] });
  }

  async set(level = this.#pick(['', ...groups, this.#pick(this.#members).label])): Promise<void> {
    const values = this.#someValues(this.#random.sample(names, this.#random.between(1, 3)));
    // After a hand-over, the leader may be unable to compare a secret with that of an aborted trial.
    const accept = ['holding', 'taken-back'];
    await this.#ask('/grove/params/apply', { set: entriesOf(values, level), accept });
    this.#change(level, values);
  }

  /** So that a node which falls back to the wrong level gets other values. */
  async fillLevels(): Promise<void> {
    for (const level of ['', ...groups]) {
      const values = Object.fromEntries(names.map((name) => [name, `${name}-of-${level || 'grove'}`]));
      await this.#ask('/grove/params/apply', { set: entriesOf(values, level), accept: ['holding'] });
      this.#change(level, values);
      await this.check();
    }
  }

  async unset(): Promise<void> {
    const [level, values] = this.#pick([...this.#levels]);
    const name = this.#random.pick(names.filter((one) => values[one] !== undefined));
    if (name === undefined) return;
    await this.#ask('/grove/params/unset', { name, ...(level && { on: level }), accept: ['holding'] });
    this.#change(level, { [name]: undefined });
  }

  async regroup(): Promise<void> {
    const site = this.#pick(this.#members);
    const [from, to] = [site.group, this.#pick([...groups, undefined].filter((one) => one !== site.group))];
    const change = { members: [site.label], accept: ['holding'] };
    if (from !== undefined && to !== undefined)
      await this.#ask('/grove/groups/move', { from, to, ...change });
    else
      await this.#ask(to ? '/grove/groups/add' : '/grove/groups/remove', {
        group: to ?? from ?? '',
        ...change,
      });
    site.group = to;
  }

  /** Tries new values on the level from which a member has its host, and then ends the trial. */
  async tryValues(end: 'promote' | 'abort'): Promise<void> {
    const site = this.#pick(this.#members.filter((one) => one !== this.#leader));
    const level = levelsOf(site).findLast((one) => this.#levels.get(one)?.host !== undefined) ?? '';
    const values = { host: `tried-${this.#random.uuid()}`, token: `tried-${this.#random.uuid()}` };
    const trial = { try_on: [site.label], bake_secs: 3_600, accept: ['untried'] };
    await this.#ask('/grove/params/apply', { set: entriesOf(values, level), ...trial });
    this.#trial = { site, level, values };
    await this.check();
    await this.#ask(`/grove/trial/${end}`, { accept: ['not-passed'] });
    this.#trial = null;
    if (end === 'promote') this.#change(level, values);
  }

  /** The revoked node is also restarted, and a new member takes its place. */
  async revoke(): Promise<void> {
    const site = this.#pick(this.#members.filter(({ hasLed }) => !hasLed));
    site.kept = this.#valuesOf(site);
    this.#levels.delete(site.label);
    await this.#ask('/grove/revoke', { fingerprint: site.node.fingerprint, accept: ['holding', 'last-hub'] });
    await expect.poll(() => codesOf(site.node), soon).toContain('revoked');
    await this.check();
    await this.restart(site);
    await this.admit();
  }

  async handOver(): Promise<void> {
    const next = this.#pick(this.#members.filter((one) => one !== this.#leader));
    await this.#ask('/grove/hand-over', {
      member: next.label,
      accept: ['holding', 'never-linked', 'successor-away', 'standby-away'],
    });
    await expect.poll(() => next.node.control.status(), soon).toMatchObject({ state: 'leading' });
    next.hasLed = true;
    this.#leader = next;
  }

  async restart(site = this.#pick(this.#members.filter((one) => one !== this.#leader))): Promise<void> {
    site.node = await restarted(site.node, { log });
    site.watchers = watchersOf(site.node);
  }

  /** Waits for the newest version, and compares all calls so far with the model's. */
  async check(): Promise<void> {
    await expectToFollow(this.#leader.node, ...this.#members.map(({ node }) => node));
    for (const site of this.#sites) {
      const values = this.#valuesOf(site);
      for (const { wanted, seen, expected } of site.watchers) {
        const now =
          typeof wanted === 'string'
            ? values[wanted]
            : Object.fromEntries(wanted.map((name) => [name, values[name]]));
        if (expected.length === 0 || !isDeepStrictEqual(expected.at(-1), now)) expected.push(now);
        await expect.poll(() => seen, { ...soon, message: `${wanted} on ${site.label}` }).toEqual(expected);
      }
    }
  }

  #valuesOf(site: Site): Values {
    if (site.kept !== undefined) return site.kept;
    const layers = levelsOf(site).map((level) => ({
      ...this.#levels.get(level),
      ...(this.#trial?.site === site && this.#trial.level === level && this.#trial.values),
    }));
    return Object.fromEntries(
      names.map((name) => [name, layers.findLast((layer) => layer[name] !== undefined)?.[name]]),
    );
  }

  get #members(): readonly Site[] {
    return this.#sites.filter(({ kept }) => kept === undefined);
  }

  #add(label: string, node: OperatedNode, group: string | undefined): Site {
    const site = { label, node, group, watchers: watchersOf(node) };
    // Only the form with one name is called outside a grove.
    for (const { wanted, expected } of site.watchers)
      if (typeof wanted === 'string') expected.push(undefined);
    this.#sites.push(site);
    return site;
  }

  #change(level: string, values: Values): void {
    this.#levels.set(level, { ...this.#levels.get(level), ...values });
  }

  /** From a few texts, so that some versions change nothing for a node. */
  #someValues(some: readonly Name[]): Values {
    return Object.fromEntries(some.map((name) => [name, `${name}-number-${this.#random.below(3)}`]));
  }

  #pick<Item>(items: readonly Item[]): Item {
    return this.#random.pick(items) as Item;
  }

  async #ask(method: Parameters<NodeRequest>[0], params: object): Promise<{ readonly token: string }> {
    const answer = await this.#leader.node.request(method, params as never);
    if (!answer.ok) throw new Error(`${method} ${JSON.stringify(params)}: ${answer.reason.message}`);
    return answer.value as never;
  }
}

/** Takes the warning of a revoked node. */
const log = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} };

/** The nearest level is the last. */
function levelsOf({ group, label }: Site): readonly string[] {
  return ['', ...(group === undefined ? [] : [group]), label];
}

function entriesOf(values: Values, level: string) {
  return Object.entries(values).map(([name, value]) => ({
    name,
    value,
    ...(level && { on: level }),
    ...(name === 'token' && { kind: 'password', ...(level === '' && { for_all: true }) }),
  }));
}

function watchersOf(node: OperatedNode): readonly Watcher[] {
  return [...names, names, ['host', 'port'] as const].map((wanted) => {
    const seen: unknown[] = [];
    const note = (given: unknown) => seen.push(given);
    if (typeof wanted === 'string') node.watch(wanted, note);
    else node.watch(wanted, note);
    return { wanted, seen, expected: [] };
  });
}

// g[verify levels.together] g[verify levels.removal]
it.each(variations(1, ...Array.from({ length: 19 }, (_, index) => index + 2)))(
  'calls watchers of both forms as the model does, in the random history of seed %i',
  async (seed) => {
    const random = new SeededRandom(seed, 'watchers');
    const history = new History(random, await operatedNode({ log }));
    const steps = [
      ...Array.from({ length: 8 }, () => () => history.set()),
      ...Array.from({ length: 3 }, () => [() => history.unset(), () => history.regroup()]).flat(),
      () => history.tryValues('promote'),
      () => history.tryValues('abort'),
      () => history.revoke(),
      () => history.handOver(),
      () => history.restart(),
    ];
    const opening = [
      () => history.found(),
      () => history.fillLevels(),
      () => history.admit(),
      () => history.admit(),
    ];
    for (const step of [...opening, ...random.sample(steps, steps.length)]) {
      await step();
      await history.check();
    }
  },
);
