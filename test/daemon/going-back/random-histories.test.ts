/** Plays random histories, and compares each rollback with a list that is made from the commands that the members ran. */
import { expect, it } from 'vitest';
import { SeededRandom } from '../../../src/simulation/world/seeded-random.ts';
import { isLongRun } from '../../long-run.ts';
import { type Place, places, ReleaseGrove } from './release-grove.ts';

const seeds = Array.from({ length: isLongRun ? 30 : 4 }, (_, index) => index + 1);
const stepsCount = 40;

/** What somebody at the place would write down. */
class Observer {
  readonly #sites: ReleaseGrove;
  readonly #members: readonly number[];
  readonly #ran = new Set<number>();
  readonly #worked: string[] = [];
  #inForce = 'first';

  constructor(sites: ReleaseGrove, place: Place) {
    this.#sites = sites;
    this.#members = places[place];
  }

  get wayBack(): string | undefined {
    return this.#worked.findLast((title) => title !== this.#inForce);
  }

  look(): void {
    for (const number of this.#members)
      if (this.#sites.served.get(number) === this.#inForce) this.#ran.add(number);
  }

  replace(title: string): void {
    const left = this.#inForce;
    const failed = this.#members.filter((number) => this.#sites.failures.has(`${left} ${number}`));
    if (this.#worked.includes(title)) this.#worked.length = this.#worked.indexOf(title) + 1;
    else if (!this.#worked.includes(left) && this.#ran.size > failed.length) this.#worked.push(left);
    this.#inForce = title;
    this.#ran.clear();
  }
}

// i[verify release.record] i[verify release.rollback]
it.each(seeds)(
  'a rollback takes the last release that worked at its place, in random history %i',
  async (seed) => {
    const random = new SeededRandom(seed, 'going back');
    const sites = await ReleaseGrove.formed();
    const observers = { staging: new Observer(sites, 'staging'), sites: new Observer(sites, 'sites') };
    const off = new Set<number>();
    const staged: string[] = [];
    const deploy = async (title: string, place: Place) => {
      observers[place].replace(title);
      await sites.deploy(title, place);
      if (place === 'staging') staged.push(title);
    };
    const steps = {
      deploy: (place: Place, title: string) => deploy(title, place),
      passOn: (_place: Place, title: string) => deploy(staged.shift() ?? title, 'sites'),
      window: (place: Place) => sites.setHours(random.chance(0.4) ? 'never' : 'always', place),
      trial: async (place: Place, title: string) => {
        await sites.deploy(title, place, random.sample(places[place], random.between(1, 3)));
        const step = random.chance(0.5) ? 'promote' : 'abort';
        if ((await sites.endTrial(step)) && step === 'promote') observers[place].replace(title);
      },
      power: async (place: Place) => {
        const number = [...off][0] ?? random.pick(places[place]) ?? 2;
        if (off.delete(number)) return void sites.start(number);
        off.add(number);
        await sites.node(number).crash();
      },
      restart: async () => {
        await sites.leader.stop();
        sites.start(1);
      },
      rollback: async (place: Place) => {
        const { wayBack } = observers[place];
        if (wayBack !== undefined) observers[place].replace(wayBack);
        expect(await sites.rollBack({ on: place })).toMatchObject(
          wayBack ? { value: { release: { message: wayBack } } } : { ok: false },
        );
      },
    };
    const names = ['deploy', 'deploy', ...Object.keys(steps)] as (keyof typeof steps)[];
    const played: string[] = [];
    for (const place of Object.keys(places)) await sites.deploy('first', place);
    for (let count = 0; count < stepsCount; count += 1) {
      for (const observer of Object.values(observers)) observer.look();
      const [name = 'deploy', title] = [random.pick(names), `release-${count}`];
      const place = random.chance(0.3) ? 'staging' : 'sites';
      if (random.chance(0.5)) sites.brokenOn.set(title, random.pick([[2], [3, 4, 5], [3, 4], [5]]) ?? []);
      played.push(
        `${name} ${place} ${title} broken on [${sites.brokenOn.get(title) ?? ''}], off [${[...off]}]`,
      );
      await steps[name](place, title);
      sites.settle();
      for (const [on, { wayBack = 'not_found' }] of Object.entries(observers))
        expect((await sites.wayBack(on))[0], `${on}, after:\n${played.join('\n')}`).toBe(wayBack);
    }
    for (const number of off) sites.start(number);
    await sites.setHours('always');
    const { wayBack = 'first' } = observers.sites;
    await ((await sites.rollBack()).ok || sites.deploy(wayBack));
    for (const number of places.sites)
      if (!sites.brokenOn.get(wayBack)?.includes(number)) expect(sites.served.get(number)).toBe(wayBack);
  },
);
