/**
 * A team's month through the example's `ci.sh`, in a seeded random order, on real nodes. Nothing that a
 * person took back returns without a refusal, and the job is green whenever the files say what the team
 * wants. The tills are asked what they run, and not Grove.
 */
import { execFile } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { SeededRandom } from '../../src/simulation/world/seeded-random.ts';
import { makeSigningKey } from '../deploy/apps/signing-key.ts';
import { isLongRun } from '../long-run.ts';
import { type CtlRun, createPlace, ctlProgram, type Daemon, deadlineMs } from './support.ts';

const patiently = { timeout: deadlineMs, interval: 200 };
const subjects = ['price', 'town', 'region', 'password', 'release'] as const;
type Subject = (typeof subjects)[number];
/** The shops go by their numbers. The first is called like the job's `--try-on 2`. */
const [firstShop, secondShop] = ['2', '104'];
/**
 * What the second shop's till runs with, and the notice, which only scripts read. Without a town of its own,
 * the shop has the grove's.
 */
type Wishes = Readonly<Record<Subject | 'motto' | 'notice', string>>;

class Team {
  readonly #place = createPlace();
  readonly #repository = this.#place.directory('repository');
  readonly #random: SeededRandom;
  readonly #nodes = new Map<string, Daemon>();
  /** The days so far, for the message of a failure. */
  readonly #diary: string[] = [];
  /** The files of each release, which a revert puts back. */
  readonly #releases = new Map<string, readonly string[]>();
  #leaderLabel = 'office';
  #files: Wishes = {
    price: '100',
    town: 'Nelson',
    region: 'south',
    password: 'pw-0',
    release: '0',
    motto: 'hi',
    notice: 'open',
  };
  #otherApps: object = {};
  #count = 0;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed, 'month');
    onTestFinished(() => this.#place.clear());
  }

  async begin(): Promise<void> {
    mkdirSync(this.#repository);
    symlinkSync(ctlProgram, join(this.#place.path, 'seedling-ctl'));
    copyFileSync(new URL('../../docs/example-repository/ci.sh', import.meta.url), this.#at('ci.sh'));
    makeSigningKey(this.#place.path, 'daily');
    const key = await this.#succeeds('git init -q . && seedling-ctl fingerprint --own');
    for (const label of ['office', firstShop, secondShop]) {
      const node = await this.#start(label);
      if (label === 'office') await node.ask('init', '--label', label);
      else {
        const invited = await this.#leader.ask('invite', node.fingerprint, label);
        await node.ask('join', (invited as { invite: string }).invite);
      }
      await node.ask('keys', 'authorise', key.trim(), 'ci', '--role', 'publish');
    }
    await this.#commit({});
    await this.#succeeds(`${this.#admin} apply settings.yaml --wait --all`);
    await this.#runs(this.#files);
  }

  /** Each kind of day comes once before any comes again. */
  async play(days: number): Promise<void> {
    const kinds = [
      ...subjects.map((subject) => () => this.#mistake(subject)),
      () => this.#deployByHand(),
      () => this.#setByHand(),
      () => this.#failingCommit(),
      () => this.#changeNotice(),
    ];
    let deck: typeof kinds = [];
    for (let day = 0; day < days; day += 1) {
      if (deck.length === 0) deck = [...kinds];
      await deck.splice(this.#random.below(deck.length), 1)[0]?.();
    }
  }

  async #mistake(subject: Subject): Promise<void> {
    const good = this.#files;
    const bad = { [subject]: this.#another(subject) };
    const way = this.#pick(['undo', 'revert', subject === 'release' ? 'rollback' : 'undo', 'abort'] as const);
    const isAborted = way === 'abort' && subject !== 'region';
    const { current_seq } = (await this.#leader.ask('grove', 'status')) as { current_seq: number };
    await this.#commit(bad);
    this.#diary.push(`a person takes that back: ${way}`);
    if (isAborted) {
      const job = this.#job('1h');
      await this.#runs(this.#files);
      await this.#leader.ask('trial', 'abort');
      expect((await job).exitCode, this.#diary.join('\n')).not.toBe(0);
    } else {
      await this.#isGreen();
      const undo = way === 'rollback' ? 'apps rollback till' : 'undo';
      const command = way === 'revert' ? `revert ${current_seq} --groups --secrets` : undo;
      await this.#succeeds(`${this.#admin} ${command}`);
    }
    await this.#runs(good);
    await this.#mayChangeLeader();
    await this.#commit({ motto: this.#another('motto') });
    await this.#isRefused('taken-back', good);

    if (subject !== 'region' && this.#random.chance(0.3)) {
      await this.#commit({ [subject]: this.#another(subject) });
      return this.#isGreen();
    }
    // With both commits reverted, the job finds no difference.
    await this.#commit(good);
    await this.#isGreen();
    await this.#commit(bad);
    if (subject !== 'release' || isAborted) return this.#isGreen();
    await this.#isRefused('taken-back', good);
    if (this.#random.chance(0.5))
      await this.#succeeds(`${this.#admin} apply settings.yaml --prune --accept taken-back --wait`);
    else
      expect(await this.#succeeds(`${this.#admin} apps deploy till.yaml --key ~/daily 2>&1`)).toContain(
        'was rolled back',
      );
    await this.#isGreen();
  }

  async #deployByHand(): Promise<void> {
    const [running, app] = [this.#files, `backup-${this.#another('motto')}`];
    this.#diary.push(`a person deploys ${app}`);
    writeFileSync(
      this.#at(`${app}.yaml`),
      JSON.stringify({ app, user: userInfo().username, on_change: ['true'], confirm: false }),
    );
    await this.#succeeds(`${this.#admin} apps deploy ${app}.yaml --on shops --key ~/daily --wait`);
    await this.#mayChangeLeader();
    await this.#commit({ motto: this.#another('motto') });
    await this.#isRefused('ended-app', running);
    for (const apps of [{ [`app-${app}`]: { kind: 'app', file: `${app}.yaml` } }, {}]) {
      this.#otherApps = apps;
      await this.#commit({});
      await this.#isGreen();
    }
    expect((await this.#leader.ctl('get', `app-${app}`, '--on', 'shops')).exitCode).not.toBe(0);
  }

  async #setByHand(): Promise<void> {
    this.#diary.push('a person sets a price');
    await this.#leader.ask('set', 'price', this.#another('price'), '--wait');
    await this.#isGreen();
  }

  /** The leader aborts this trial by itself, so the same commit may run again. */
  async #failingCommit(): Promise<void> {
    const running = this.#files;
    await this.#commit({ price: this.#another('price') });
    await this.#succeeds(`echo ${this.#files.price} > ~/refused-price`);
    expect((await this.#job()).exitCode, this.#diary.join('\n')).toBe(4);
    await this.#runs(running);
    await this.#succeeds('rm ~/refused-price');
    await this.#isGreen();
  }

  /** No app follows the notice. It bakes on two members all the same, until a person ends the wait. */
  async #changeNotice(): Promise<void> {
    const notice = this.#another('notice');
    const readers = async () => {
      const answers = await Promise.all([...this.#nodes.values()].map((node) => node.ctl('get', 'notice')));
      return answers.filter(({ stdout }) => stdout.trim() === notice).length;
    };
    await this.#commit({ notice });
    const job = this.#job('1h');
    await expect.poll(readers, patiently).toBe(2);
    await expect
      .poll(() => this.#leader.ask('trial'), patiently)
      .toMatchObject({ trial: { state: 'baking', bake_secs: 3_600 } });
    await this.#leader.ask('trial', 'promote', '--accept', 'not-passed');
    expect((await job).exitCode, this.#diary.join('\n')).toBe(0);
    await expect.poll(readers, patiently).toBe(3);
  }

  async #mayChangeLeader(): Promise<void> {
    const way = this.#pick(['none', 'hand-over', 'take-over'] as const);
    if (way === 'none') return;
    this.#diary.push(way);
    const [former, next] = [this.#leaderLabel, this.#leaderLabel === 'office' ? firstShop : 'office'];
    await this.#leader.ask('standby', 'add', next);
    await this.#leader.ask('rollout', '--wait', '--all');
    if (way === 'hand-over') await this.#leader.ask('hand-over', next);
    else {
      await this.#leader.stop('SIGKILL');
      await this.#node(next).ask('take-over', '--accept', 'leader-heard');
      await this.#start(former);
    }
    this.#leaderLabel = next;
    const upToDate = expect.objectContaining({ state: 'up-to-date' });
    await expect
      .poll(() => this.#leader.ask('rollout'), patiently)
      .toMatchObject({ members: [upToDate, upToDate, upToDate] });
  }

  async #commit(changes: Partial<Wishes>): Promise<void> {
    this.#diary.push(`commit ${JSON.stringify(changes)}`);
    this.#files = { ...this.#files, ...changes };
    const { price, town, region, release, motto, notice } = this.#files;
    // Only scripts read the slogans and the shops' own signs, which change with the motto.
    const settings = {
      set: {
        price,
        motto,
        notice,
        slogan: motto,
        town: 'nowhere',
        password: { kind: 'password', env: 'PASSWORD' },
      },
      groups: {
        shops: { set: { 'app-till': { kind: 'app', file: 'till.yaml' }, ...this.#otherApps } },
        north: { set: { region: 'north', slogan: `${motto} north` } },
        south: { set: { region: 'south' } },
      },
      members: 'sites.csv',
    };
    writeFileSync(this.#at('settings.yaml'), JSON.stringify(settings));
    const own = town === 'nowhere' ? '' : town;
    writeFileSync(
      this.#at('sites.csv'),
      `label,groups,town,sign\n${firstShop},shops north,Picton,${motto}\n${secondShop},shops ${region},${own},${motto}\n`,
    );
    await this.#checkOut(release);
    const author = '-c user.name=Ana -c user.email=ana@example.org';
    await this.#succeeds(`git add . && git ${author} commit -q --allow-empty -m Change`);
  }

  async #checkOut(release: string): Promise<void> {
    const paths = ['till.yaml', 'till.yaml.signed'].map((name) => this.#at(name));
    const known = this.#releases.get(release);
    if (known !== undefined) {
      for (const [index, path] of paths.entries()) writeFileSync(path, known[index] ?? '');
      return;
    }
    const names = ['price', 'town', 'region', 'password', 'motto'];
    const values = names.map((name) => `$PARAM_${name.toUpperCase()}`).join(' ');
    const check = `! grep -qx "$PARAM_PRICE" '${this.#place.directory('refused-price')}'`;
    const till = {
      app: 'till',
      user: userInfo().username,
      params: names.map((name) => ({ name, ...(name === 'password' && { kind: name }) })),
      follow: Object.fromEntries(names.map((name) => [name, name])),
      on_change: ['/bin/sh', '-c', `${check} && echo "${release} ${values}" > "$SEEDLING_DATA_DIR/till"`],
      confirm: true,
    };
    writeFileSync(this.#at('till.yaml'), JSON.stringify(till));
    await this.#succeeds('seedling-ctl apps sign till.yaml --key ~/daily');
    this.#releases.set(
      release,
      paths.map((path) => readFileSync(path, 'utf8')),
    );
  }

  #job(bake = '1s'): Promise<CtlRun> {
    const leader = `SEEDLING_HOST=${this.#leader.listening[0]} SEEDLING_FINGERPRINT=${this.#leader.fingerprint}`;
    return this.#shell(`${leader} BAKE=${bake} GROVE_KEY=$(base64 ~/seedling/client.key) sh ci.sh publish`);
  }

  async #isGreen(): Promise<void> {
    const { exitCode, stdout, stderr } = await this.#job();
    expect(exitCode, [...this.#diary, stdout, stderr].join('\n')).toBe(0);
    await this.#runs(this.#files);
  }

  async #isRefused(guard: string, running: Wishes): Promise<void> {
    const before = await this.#leader.ask('history', '--limit', '1');
    const { exitCode, stdout, stderr } = await this.#job();
    const story = [...this.#diary, stdout, stderr].join('\n');
    expect({ exitCode, stderr }, story).toEqual({
      exitCode: 1,
      stderr: expect.stringContaining(`--accept ${guard}`),
    });
    expect(await this.#leader.ask('history', '--limit', '1'), story).toEqual(before);
    await this.#runs(running);
  }

  async #runs({ release, price, town, region, password, motto }: Wishes): Promise<void> {
    const path = join(this.#place.directory(secondShop), 'till');
    await expect
      .poll(() => existsSync(path) && readFileSync(path, 'utf8'), {
        ...patiently,
        message: this.#diary.join('\n'),
      })
      .toBe(`${release} ${price} ${town} ${region} ${password} ${motto}\n`);
  }

  /**
   * A change of the town may be its removal, and the second shop is the only site that the south ever has.
   */
  #another(subject: Subject | 'motto' | 'notice'): string {
    this.#count += 1;
    if (subject === 'region') return this.#files.region === 'north' ? 'south' : 'north';
    const isRemoval = subject === 'town' && this.#files.town !== 'nowhere' && this.#random.chance(0.6);
    return isRemoval ? 'nowhere' : `${subject}-${this.#count}`;
  }

  #pick<Choice>(choices: readonly [Choice, ...Choice[]]): Choice {
    return choices[this.#random.below(choices.length)] ?? choices[0];
  }

  /** A node that starts again keeps its address. */
  async #start(label: string): Promise<Daemon> {
    const env = { SEEDLING_APP_SIGNERS: this.#place.directory('daily.pub') };
    const listen = this.#nodes.get(label)?.listening;
    const node = await this.#place.start(label, { env, ...(listen && { listen }) });
    this.#nodes.set(label, node);
    return node;
  }

  #node(label: string): Daemon {
    return this.#nodes.get(label) ?? expect.fail(`${label} was not started`);
  }

  get #leader(): Daemon {
    return this.#node(this.#leaderLabel);
  }

  get #admin(): string {
    return `seedling-ctl --data-dir '${this.#leader.dataDir}'`;
  }

  #at(name: string): string {
    return join(this.#repository, name);
  }

  #shell(script: string): Promise<CtlRun> {
    const { path } = this.#place;
    const env = {
      PATH: [path, dirname(process.execPath), process.env.PATH].join(':'),
      HOME: path,
      XDG_STATE_HOME: path,
      PASSWORD: this.#files.password,
    };
    return new Promise((resolve) => {
      execFile('sh', ['-ec', script], { cwd: this.#repository, env }, (error, stdout, stderr) =>
        resolve({ exitCode: error === null ? 0 : Number(error.code), stdout, stderr }),
      );
    });
  }

  async #succeeds(script: string): Promise<string> {
    const { exitCode, stdout, stderr } = await this.#shell(script);
    expect(exitCode, [...this.#diary, script, stdout, stderr].join('\n')).toBe(0);
    return stdout;
  }
}

const [seeds, days] = isLongRun ? [[1, 2, 3, 4, 5], 22] : [[1], 4];

// g[verify taken-back.values] g[verify taken-back.releases] g[verify taken-back.deployed]
it.each(seeds)(
  'the job repeats nothing that was taken back, and is green when the files are right (seed %i)',
  { timeout: days * 2 * deadlineMs },
  async (seed) => {
    const team = new Team(seed);
    await team.begin();
    await team.play(days);
  },
);
