/**
 * Random histories of whole nodes on a virtual clock, with the default grace time. Each message is held
 * against `told-model.ts`.
 */
import { expect, it, onTestFinished } from 'vitest';
import { supervise } from '../../../actors/index.ts';
import { servedNodeOf } from '../../../src/daemon/control/node-control.ts';
import { silentNodeLog } from '../../../src/daemon/log.ts';
import { provideNotifier } from '../../../src/monitoring/notifier/provide-notifier.ts';
import { SeededRandom } from '../../../src/simulation/world/seeded-random.ts';
import { TestGrove, type TestNode } from '../../actors/test-grove.ts';
import { appOf, create, paramOf } from '../../deploy/apps/actors/app-fixture.ts';
import { isLongRun } from '../../long-run.ts';
import { graceMs, type Sight, stepMs, ToldModel } from './told-model.ts';

/** After an outage of the receiver, the next try may take this long. */
const retryMsMax = 330_000;
const [office, hub] = [1, 2];
const sites = [3, 4, 5, 6];
const members = [hub, ...sites];
/**
 * A site's line or power, an app that follows the releases, two apps with a health check, and a problem of
 * the machine.
 */
const things = ['away', 'shop', 'till', 'printer', 'helper'] as const;
type Thing = (typeof things)[number];

const seeds = Array.from({ length: isLongRun ? 8 : 1 }, (_, index) => index + 1);
const hours = isLongRun ? 12 : 4;

it.each(seeds)(
  'a random history with seed %d has no missed, false or repeated message',
  { timeout: hours * 60_000 },
  async (seed) => {
    const history = new History(seed);
    onTestFinished(() => history.grove.close());
    await history.form();
    while (history.nowMs < hours * 3_600_000 && history.mistakes.length === 0) await history.step();
    expect(history.mistakes, history.diary.slice(-40).join('\n')).toEqual([]);
    // A history without alarms would prove nothing.
    expect(history.heard.size).toBeGreaterThanOrEqual(6);
  },
);

class History {
  readonly grove = new TestGrove();
  readonly diary: string[] = [];
  readonly mistakes: string[] = [];
  /** The sorts of lines that have arrived, such as `till broken`. */
  readonly heard = new Set<string>();
  readonly #running = new Map<number, TestNode>();
  readonly #directories = new Map<number, string>();
  readonly #models = new Map<string, ToldModel>();
  /** The troubles that last now, such as `3 till`, `3 line`, `3 hold` or `receiver`. */
  readonly #troubles = new Set<string>();
  /** Apps that were broken at some time of their present hold. */
  readonly #brokenInHold = new Set<number>();
  #planned: { readonly atMs: number; run(): unknown }[] = [];
  #nextActMs = 0;
  #receiverDownMs = 0;
  #releases = 0;
  readonly #random: SeededRandom;
  /** With an odd seed, the sites can dial only the hub, although each once had a link with the leader. */
  readonly #hasHub: boolean;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed, 'history');
    this.#hasHub = seed % 2 === 1;
  }

  get nowMs(): number {
    return this.grove.manual.now();
  }

  async form(): Promise<void> {
    const leader = this.#start(office);
    await leader.found();
    for (const node of members.map((number) => this.#start(number))) {
      await leader.change({ kind: 'invite', member: node.member });
      await node.join(leader);
    }
    await leader.set('release', 'good');
    const command = { command: ['health'], timeout_ms: 5_000, working_directory: null };
    const confirm = { command, link: false, for_ms: 2_000, within_ms: 10_000, every_ms: 20_000 };
    for (const [number, node] of this.#running) {
      if (!sites.includes(number)) continue;
      await create(node, appOf('shop', { params: [paramOf('release')], follow: { release: 'release' } }));
      for (const app of ['till', 'printer'])
        await create(node, appOf(app, { params: [], follow: {}, confirm }));
    }
    this.grove.advance(60_000);
    this.#rewire();
  }

  async step(): Promise<void> {
    if (this.nowMs >= this.#nextActMs) {
      await this.#act();
      this.#nextActMs = this.nowMs + this.#random.between(20, 500) * 1_000;
    }
    const due = this.#planned.filter(({ atMs }) => atMs <= this.nowMs);
    this.#planned = this.#planned.filter((one) => !due.includes(one));
    for (const { run } of due) await run();
    for (let turn = 0; turn < 5; turn += 1) await Promise.resolve();
    this.grove.advance(stepMs);
    if (this.#troubles.has('receiver')) this.#receiverDownMs = this.nowMs;
    const linked = this.#linkedWithLeader();
    for (const number of members)
      for (const thing of things) {
        const model = this.#modelOf(number, thing);
        model.pass(this.#sightsOf(number, thing, linked), this.nowMs);
        const missed = this.nowMs - this.#receiverDownMs > retryMsMax && model.missed(this.nowMs);
        if (missed) this.mistakes.push(`${missed}: node-${number} ${thing}`);
      }
  }

  #act(): unknown {
    const site = this.#oneOf(sites);
    const [brief, long] = [this.#random.between(5, 120), this.#random.between(900, 3_000)];
    const breaks = (thing: Thing, seconds: number) => () =>
      this.#trouble(`${site} ${thing}`, seconds, () => this.#running.get(site)?.system.reportFacts());
    return this.#oneOf([
      () => this.#takeAway(site, brief),
      () => this.#takeAway(site, long),
      () => this.#takeAway(site, long),
      () => this.#takeAway(office, brief),
      () => this.#takeAway(this.#oneOf([office, hub, hub]), this.#oneOf([brief, long / 2])),
      breaks('till', long),
      breaks('till', brief),
      breaks('printer', 2 * long),
      breaks('helper', this.#oneOf([brief, long, long])),
      () => this.#hold(site, long),
      () => this.#release('good'),
      () => this.#release(this.#oneOf(['good', 'bad'])),
      () => this.#trouble('receiver', this.#oneOf([brief, long / 2]), () => {}),
    ])();
  }

  /** `apply` runs at the beginning and at the end. */
  async #trouble(name: string, seconds: number, apply: (lasts: boolean) => unknown): Promise<void> {
    if (this.#troubles.has(name)) return;
    this.#note(`${name} for ${Math.round(seconds)} s`);
    this.#troubles.add(name);
    await apply(true);
    const run = () => {
      this.#note(`${name} is over`);
      this.#troubles.delete(name);
      return apply(false);
    };
    this.#planned.push({ atMs: this.nowMs + seconds * 1_000, run });
  }

  #takeAway(number: number, seconds: number): Promise<void> {
    const how = this.#oneOf(['stop', 'crash', 'line'] as const);
    if (how === 'line') return this.#trouble(`${number} line`, seconds, () => this.#rewire());
    return this.#trouble(`${number} off`, seconds, async (lasts) => {
      const node = this.#running.get(number);
      this.#running.delete(number);
      await node?.[how]();
      if (lasts) return;
      this.#start(number);
      this.#rewire();
    });
  }

  /** Holds the till of a running site. The hold ends by itself, also if the site is off by then. */
  async #hold(site: number, seconds: number): Promise<void> {
    const node = this.#running.get(site);
    if (node === undefined) return;
    await this.#trouble(`${site} hold`, seconds, (lasts) =>
      lasts
        ? node.askApp('till', { what: 'hold', forMs: seconds * 1_000, lastGood: false })
        : this.#brokenInHold.delete(site),
    );
  }

  async #release(quality: string): Promise<void> {
    this.#releases += 1;
    this.#note(`a ${quality} release`);
    await this.#running.get(office)?.set('release', `${quality} ${this.#releases}`, { force: true });
  }

  #start(number: number): TestNode {
    const directory = this.#directories.get(number) ?? this.grove.directory();
    this.#directories.set(number, directory);
    const node = this.grove.node(number, {
      directory,
      flushFile: (_, done) => done(null),
      host: { helperState: () => (this.#troubles.has(`${number} helper`) ? 'silent' : 'answering') },
      prepare: (hooks) => {
        hooks.manner = ({ environment: { APP, PARAM_RELEASE = '' } }) => ({
          exitCode: Number(PARAM_RELEASE.startsWith('bad') || this.#troubles.has(`${number} ${APP}`)),
        });
      },
    });
    this.#running.set(number, node);
    if (number !== office) return node;
    for (const model of this.#models.values()) model.restart();
    const { system, clock, store, startedMs, fingerprint: ownFingerprint } = node;
    const served = servedNodeOf({
      system,
      clock,
      store,
      startedMs,
      ownFingerprint,
      loopbackOnly: false,
    });
    const options = { notify: 'https://chat.example.org/hook', notifyAfter: graceMs / 1_000 };
    const notifier = provideNotifier(
      { system, clock, store, served, log: silentNodeLog },
      options,
      async (_, text) => {
        if (this.#troubles.has('receiver')) return 'status 503';
        this.#hear(text.split('\n').slice(1, -1));
        return null;
      },
    );
    supervise(system.supervisor, { notifier: { logic: notifier } });
    return node;
  }

  #rewire(): void {
    for (const [left, one] of this.#running)
      for (const [right, other] of this.#running) {
        const isDown = this.#troubles.has(`${left} line`) || this.#troubles.has(`${right} line`);
        const isCut = isDown || (this.#hasHub && left !== hub && right !== hub);
        if (left < right) this.grove.network[isCut ? 'cut' : 'heal'](one.transport, other.transport);
      }
  }

  /** The nodes that the network's open links join to the leader, with the leader itself. */
  #linkedWithLeader(): ReadonlySet<number> {
    const linked = new Set(this.#running.has(office) ? [office] : []);
    for (const number of linked)
      for (const link of this.#running.get(number)?.transport.links ?? [])
        for (const [far, node] of this.#running) if (node.fingerprint === link.fingerprint) linked.add(far);
    return linked;
  }

  #sightsOf(number: number, thing: Thing, linked: ReadonlySet<number>): readonly Sight[] {
    const isBroken =
      thing === 'shop'
        ? sites.includes(number) && this.#running.get(number)?.param('release')?.startsWith('bad')
        : this.#troubles.has(`${number} ${thing}`);
    const isHeld = thing === 'till' && this.#troubles.has(`${number} hold`);
    if (isHeld && isBroken) this.#brokenInHold.add(number);
    // A leader without a link still names the members that said goodbye.
    if (linked.size < 2)
      return thing === 'away' && !this.#running.has(number) ? ['unknown', 'broken'] : ['unknown'];
    if (thing === 'away') return [linked.has(number) ? 'well' : 'broken'];
    if (!linked.has(number)) return ['unknown'];
    if (isHeld) return this.#brokenInHold.has(number) ? ['unknown', 'broken'] : ['unknown'];
    return [isBroken ? 'broken' : 'well'];
  }

  #hear(lines: readonly string[]): void {
    const said = new Set<string>();
    for (const line of lines) {
      this.#note(`> ${line}`);
      if (/^This node will tell|No other member is linked/.test(line)) continue;
      const sight = line.startsWith('Resolved') ? 'well' : 'broken';
      const named = things.find((thing) => line.includes(thing));
      const thing = named ?? (/ (off|silent)\b/.test(line) ? 'away' : undefined);
      const numbers = [...line.matchAll(/node-(\d)/g)].map(([, number]) => Number(number));
      if (thing === undefined || numbers.length === 0) {
        this.mistakes.push(`unexpected: ${line}`);
        continue;
      }
      // Members that are away, and apps that fail, may do so in different words.
      if (thing === 'helper' && said.has(sight)) this.mistakes.push(`a second line: ${line}`);
      if (thing === 'helper') said.add(sight);
      this.heard.add(`${thing} ${sight}`);
      for (const number of numbers) {
        const mistake = this.#modelOf(number, thing).hear(sight);
        if (mistake !== null) this.mistakes.push(`${mistake}: node-${number} ${thing}`);
      }
    }
  }

  #modelOf(number: number, thing: Thing): ToldModel {
    const model = this.#models.get(`${number} ${thing}`) ?? new ToldModel();
    this.#models.set(`${number} ${thing}`, model);
    return model;
  }

  #note(text: string): void {
    this.diary.push(`${new Date(this.nowMs).toISOString().slice(11, 19)} ${text}`);
  }

  #oneOf<Choice>(choices: readonly Choice[]): Choice {
    return this.#random.pick(choices) as Choice;
  }
}
