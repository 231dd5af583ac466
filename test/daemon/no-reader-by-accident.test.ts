/**
 * Seeded sequences of the commands with which one leader publishes, on real nodes. After each command every
 * key that ever was a member tries every secret. The test knows nothing of the leader's rule: only what the
 * operator typed, and what the command printed. `READER_SEEDS` plays more seeds.
 */
import { expect, it } from 'vitest';
import { knownReports } from '../../src/node/operator/grove-view.ts';
import { secretsByKey } from '../../src/node/protocol/index.ts';
import { SeededRandom } from '../../src/simulation/world/seeded-random.ts';
import { ctl } from '../cli/ctl.ts';
import { groveOf, type OperatedNode, openedBy, operatedNode, payloadOf } from './secret-nodes.ts';

const seeds = Array.from({ length: Number(process.env.READER_SEEDS ?? 1) }, (_, index) => index + 1);
const rounds = 4;
const machinesMax = 8;

interface Command {
  readonly words: readonly string[];
  readonly stdin?: string;
  /** The fingerprints that the command names as readers, by secret. */
  readonly names?: { readonly [secret: string]: readonly string[] };
  /** The command is for letting members in, or is forced. The secrets that it prints may gain readers. */
  readonly admits?: boolean;
  /** Brings the machine that the answer lets in. */
  readonly arrive?: (answer: { invite: string; token: string }) => Promise<OperatedNode>;
}

/** A value that a key can open. */
interface Opening {
  readonly fp: string;
  readonly name: string;
  readonly place: string;
  readonly text: string;
}

class Operator {
  readonly machines: OperatedNode[];
  readonly #leader: OperatedNode;
  readonly #random: SeededRandom;
  readonly #files: Command[] = [];
  #count = 0;

  constructor(leader: OperatedNode, members: readonly OperatedNode[], random: SeededRandom) {
    this.#leader = leader;
    this.machines = [...members];
    this.#random = random;
  }

  /** One maker for each kind of command. */
  commands(): readonly (() => Command | Promise<Command>)[] {
    const random = this.#random;
    const member = () => this.#member().fp;
    const group = () => this.#pick(['north', 'south', 'west']);
    const version = () => String(Math.max(1, this.#held.seq - random.below(12)));
    const plain = (...words: string[]) => ({ words: ['grove', ...words] });
    const admitting = (...words: string[]) => ({ ...plain(...words), admits: true });
    const maybeForced = (...words: string[]) =>
      random.chance(0.2) ? admitting(...words, '--accept=new-reader') : plain(...words);
    const onGroup = (...flags: string[]) => {
      const { name, members } = this.#pick(this.#held.groups ?? [{ name: 'none', members: [] }]);
      return this.#set(members, '--on', name, ...flags);
    };
    const forOne = (flag: string, fp = member()) => this.#set([fp], flag, fp);
    return [
      onGroup,
      onGroup,
      () => onGroup('--try-on', member(), '--accept=untried'),
      () => plain('trial', 'promote', '--accept=not-passed'),
      () => plain('trial', 'abort'),
      () => forOne('--on'),
      () => forOne('--for'),
      () => this.#set([]),
      () =>
        this.#set(
          this.#held.members.map(({ fp }) => fp),
          '--for-all',
        ),
      () => plain('param', 'unset', this.#secret()),
      () => plain('param', 'unset', this.#secret(), '--on', group()),
      () => plain('param', 'set', 'motto', this.#fresh()),
      () => admitting('group', 'add', group(), member()),
      () => admitting('group', 'add', group(), member()),
      () => plain('group', 'remove', group(), member(), member()),
      () => plain('group', 'remove', group(), member(), member()),
      () => maybeForced('revert', version()),
      () => maybeForced('revert', version(), '--groups'),
      () => maybeForced('revert', version(), '--secrets'),
      () => maybeForced('undo'),
      () => maybeForced('undo', version()),
      () => admitting('group', 'move', group(), group(), member()),
      () => plain('group', 'rename', group(), group()),
      () => this.#oldFile(),
      () => this.#oldFile(),
      () => plain('rename', member(), this.#fresh()),
      () => plain('rename', member(), `site-${1 + random.below(4)}`),
      () => maybeForced('rename', member(), this.#member().label, '--replace'),
      () => plain('revoke', this.#held.members.length > 4 ? member() : 'nobody'),
      () => admitting('standby', 'add', member()),
      () => plain('standby', 'none'),
      () => this.#newMachine(group()),
    ];
  }

  openings(): readonly Opening[] {
    const current = this.#held;
    return [...secretsByKey(current)].flatMap(([place, values]) =>
      values.flatMap((secret) =>
        [this.#leader, ...this.machines].flatMap(({ served, fingerprint: fp }) => {
          const text = served.system.openSecret(current, secret);
          return text === null ? [] : [{ fp, name: secret.name, place, text }];
        }),
      ),
    );
  }

  /** What a successful command printed; null for a refused one. */
  async run({ words, stdin = '', arrive }: Command): Promise<string | null> {
    const env = { SITE_KEY: this.#fresh() };
    const { exitCode, stdout, stderr } = await ctl(['--data-dir', this.#leader.dataDir, '--json', ...words], {
      stdin,
      env,
    });
    expect(exitCode, `${words.join(' ')}: ${stdout}${stderr}`).toBeLessThan(2);
    if (exitCode !== 0) return null;
    const answer = JSON.parse(stdout);
    if (arrive !== undefined) this.machines.push(await this.heard(await arrive(answer)));
    return JSON.stringify([answer.notes, answer.for_all === true ? words : []]);
  }

  /** The next version after a machine's first report has its keys. */
  async heard(machine: OperatedNode): Promise<OperatedNode> {
    await expect
      .poll(() => knownReports(this.#leader.served).known.get(machine.fingerprint) !== undefined)
      .toBe(true);
    await this.#leader.run('set', 'motto', this.#fresh());
    return machine;
  }

  #set(readers: readonly string[], ...flags: string[]): Command {
    const name = this.#secret();
    return {
      words: ['set', name, this.#fresh(), '--kind', 'password', ...flags],
      names: { [name]: readers },
    };
  }

  /**
   * Writes a file of today's groups and of one member's own secret, and applies an earlier one. The label
   * meant its holder of that day.
   */
  #oldFile(): Command {
    const { fp, label } = this.#member();
    const groups = Object.fromEntries(
      (this.#held.groups ?? []).map(({ name, members }) => [name, { members }]),
    );
    const members = { [label]: { set: { 'site-key': { kind: 'password', env: 'SITE_KEY' } } } };
    const words = ['grove', 'apply', '-'];
    this.#files.push(
      { words, stdin: JSON.stringify({ set: {}, groups }) },
      { words, stdin: JSON.stringify({ members }), names: { 'site-key': [fp] } },
    );
    return this.#pick(this.#files.slice(-8));
  }

  async #newMachine(group: string): Promise<Command> {
    if (this.machines.length >= machinesMax) return { words: ['grove', 'status'] };
    if (this.#random.chance(0.7)) {
      const words = ['grove', 'token', 'create', '--label-prefix', 'site-', '--group', group];
      return { words, admits: true, arrive: ({ token }) => operatedNode({ join: token }) };
    }
    const machine = await operatedNode();
    const words = ['grove', 'invite', machine.fingerprint, this.#fresh(), '--group', group];
    return {
      words,
      admits: true,
      arrive: ({ invite }) => machine.run('grove', 'join', invite).then(() => machine),
    };
  }

  /** By label, because the fingerprints differ from run to run. */
  #member() {
    const others = this.#held.members.filter(({ label }) => label !== 'office');
    return this.#pick(others.sort((left, right) => left.label.localeCompare(right.label)));
  }

  #pick<Item>(items: readonly Item[]): Item {
    const item = this.#random.pick(items);
    if (item === undefined) throw new Error('there is nothing to pick');
    return item;
  }

  #secret(): string {
    return this.#pick(['vpn-key', 'db-token', 'till-pin']);
  }

  #fresh(): string {
    this.#count += 1;
    return `text-${this.#count}`;
  }

  get #held() {
    return payloadOf(this.#leader);
  }
}

// g[verify secret.new-readers] g[verify secret.unasked-readers]
it.each(seeds)(
  'a member opens a value only if a command named it as a reader, or named the secret when it let the member in (seed %i)',
  async (seed) => {
    const [leader, ...members] = (await groveOf('site-1', 'site-2', 'site-3', 'site-4')) as [
      OperatedNode,
      ...OperatedNode[],
    ];
    const random = new SeededRandom(seed, 'readers');
    const operator = new Operator(leader, members, random);
    for (const member of members) await operator.heard(member);
    await leader.run('grove', 'group', 'add', 'north', 'site-1', 'site-2');
    await leader.run('grove', 'group', 'add', 'south', 'site-3');
    const typed: string[] = [];
    /** A promotion gives a tried value to the readers that were named with it, or were let in since. */
    const namedEarlier = new Set<string>();
    const makers = operator.commands();
    let before = operator.openings();
    for (const make of Array.from({ length: rounds }, () => random.sample(makers, makers.length)).flat()) {
      const command = await make();
      const printed = await operator.run(command);
      const { words, names = {}, admits = false } = command;
      typed.push(`${words.join(' ')} ${command.stdin ?? ''}${printed === null ? ' (refused)' : ''}`);
      const { leader_fp, standby = [], trial, groups = [] } = payloadOf(leader);
      const isWanted = ({ fp, name, place, text }: Opening) => {
        const ofName = before.filter((old) => old.name === name);
        const ofPlace = ofName.filter((old) => old.place === place || old.text === text);
        if ((ofPlace.length > 0 ? ofPlace : ofName).some((old) => old.fp === fp)) return true;
        if (names[name]?.includes(fp) || namedEarlier.has(`${place} ${fp}`)) return true;
        if (ofName.length === 0 && [{ leader_fp }, ...standby].some((leads) => leads.leader_fp === fp))
          return true;
        return (admits || ofName.length === 0) && printed?.includes(name) === true;
      };
      const after = operator.openings();
      expect(
        after.filter((opening) => !isWanted(opening)),
        typed.join('\n'),
      ).toEqual([]);
      before = after;
      if (trial === undefined) namedEarlier.clear();
      for (const { name, on } of admits || words.includes('--try-on') ? (trial?.set ?? []) : [])
        for (const fp of groups.find((group) => group.name === on)?.members ?? [])
          namedEarlier.add(`${name} ${on} ${fp}`);
    }
    expect(typed.filter((line) => !line.endsWith('(refused)')).length).toBeGreaterThan(typed.length / 3);
  },
);

async function groveWithFiles() {
  const [office, one, two] = (await groveOf('one', 'two')) as [OperatedNode, OperatedNode, OperatedNode];
  for (const { fingerprint } of [one, two])
    await expect.poll(() => knownReports(office.served).known.get(fingerprint) !== undefined).toBe(true);
  const apply = (file: object, ...flags: string[]) =>
    ctl(['--data-dir', office.dataDir, 'grove', 'apply', '-', ...flags], {
      stdin: JSON.stringify(file),
      env: { KEY: 'from-file' },
    });
  await office.run('set', 'vpn-key', 'first', '--kind', 'password', '--for', 'one');
  return { office, two, apply };
}

const fileWith = (readers = {}) => ({ set: { 'vpn-key': { kind: 'password', env: 'KEY', ...readers } } });

// g[verify secret.unasked-readers]
it('a file renews a secret, and gives it a new reader only with --accept new-reader', async () => {
  const { office, two, apply } = await groveWithFiles();
  expect(await apply(fileWith({ for: ['one'] }))).toMatchObject({ exitCode: 0 });
  const forAll = fileWith({ for_all: true });
  for (const file of [fileWith({ for: ['one', 'two'] }), forAll])
    expect(await apply(file)).toMatchObject({
      exitCode: 1,
      stderr: expect.stringMatching(/two.*--accept new-reader/),
    });
  expect(openedBy(two, office)).toEqual([]);
  await apply(forAll, '--accept', 'new-reader');
  expect(openedBy(two, office)).toEqual(['from-file']);
});

// g[verify secret.new-readers]
it('the readers that a trial names get its value by a wave, and not the value of a file that aborts it', async () => {
  const { office, two, apply } = await groveWithFiles();
  const app = { app: 'vpn', params: [{ name: 'key', kind: 'password' }], follow: { key: 'vpn-key' } };
  const added = await ctl(['--data-dir', two.dataDir, 'apps', 'apply', '-'], { stdin: JSON.stringify(app) });
  expect(added.exitCode, added.stderr).toBe(0);
  await office.run('set', 'vpn-key', 'tried', '--for-all', '--try-on', 'one', '--accept=untried');
  expect((await apply(fileWith({ for: ['two'] }))).stderr).toContain('two could then read vpn-key');
  expect(openedBy(two, office)).toEqual([]);
  // A wave takes a member once the leader has heard of its app.
  await expect.poll(() => office.run('grove', 'trial', 'widen', 'two')).not.toContain('nothing published');
  expect(openedBy(two, office)).toEqual(['tried']);
  await office.run('grove', 'trial', 'promote', '--accept=not-passed');
  expect(openedBy(two, office)).toEqual(['tried']);
});
