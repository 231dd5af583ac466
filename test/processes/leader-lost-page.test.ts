/**
 * The way from a backup to a new machine in docs/operating/recovery.md, followed command by command: the
 * commands are read from the page. The other ways need no machines of their own, and are in
 * `leader-procedures.test.ts`.
 */
import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { canPlayMachines, createSite, type PlayedMachine, type Site } from './played-machines.ts';

const page = readFileSync(new URL('../../docs/operating/recovery.md', import.meta.url), 'utf8');
const startNode = "seedlingd --data-dir /var/lib/seedling --listen '[::]:7891'";

/** The story starts some twenty programs, one after the other, and the machine may be busy. */
const storyMsMax = 400_000;

/** Commands under a comment `# on MACHINE, when`. */
interface Step {
  readonly machine: string;
  readonly commands: readonly string[];
}

/** The steps in the code blocks of one section of the page. */
function stepsUnder(heading: string): readonly Step[] {
  const [, section = ''] = page.split(`\n## ${heading}\n`);
  const [text = ''] = section.split(/\n#+ (?=[A-Z])/);
  const blocks = [...text.matchAll(/^```\n([\s\S]*?)^```$/gm)].map(([, block = '']) => block);
  return blocks
    .join('\n')
    .split(/^# on /m)
    .slice(1)
    .map((step) => {
      const [title = '', ...lines] = step.split('\n');
      return { machine: title.split(',')[0] ?? '', commands: lines.filter((line) => line !== '') };
    });
}

describe.runIf(canPlayMachines())('a grove whose leader is lost, by the commands of the manual', () => {
  let site: Site;
  let machines: { [name: string]: PlayedMachine };

  beforeEach(async () => {
    site = await createSite();
    machines = {};
    for (const name of ['head-office', 'clinic-7', 'clinic-8']) machines[name] = await site.machine();
    await Promise.all(Object.values(machines).map((machine) => machine.start(startNode)));
    await on('head-office').run('seedling-ctl grove init --label head-office');
    await on('head-office').run("seedling-ctl grove param set greeting 'kia ora'");
    for (const name of ['clinic-7', 'clinic-8']) {
      const fingerprint = (await on(name).run('seedling-ctl fingerprint')).trim();
      const invited = await on('head-office').run(`seedling-ctl --json grove invite ${fingerprint} ${name}`);
      await on(name).run(`seedling-ctl grove join ${(JSON.parse(invited) as { invite: string }).invite}`);
    }
    await on('clinic-8').run('seedling-ctl apps create sign --param text=none');
    await on('clinic-8').run('seedling-ctl grove map sign text greeting');
  }, storyMsMax);
  afterEach(() => site.close());

  function on(name: string): PlayedMachine {
    const machine = machines[name];
    if (machine === undefined)
      throw new Error(`the page names a machine that the test does not have: ${name}`);
    return machine;
  }

  /** Returns what the commands printed. */
  async function follow({ machine, commands }: Step): Promise<string> {
    let printed = '';
    for (const command of commands) {
      // These machines have no systemd, which would have started the node.
      if (command.startsWith('systemctl ')) await on(machine).start(startNode);
      else printed += await on(machine).run(command);
    }
    return printed;
  }

  const seqOf = async (name: string): Promise<unknown> =>
    (JSON.parse(await on(name).run('seedling-ctl --json grove status')) as { current_seq: number })
      .current_seq;

  async function loseLeader(): Promise<void> {
    const seq = await seqOf('head-office');
    for (const name of ['clinic-7', 'clinic-8']) await expect.poll(() => seqOf(name)).toBe(seq);
    await on('head-office').lose();
  }

  /** The new leader still has the old values, and the app of another member gets a new one. */
  async function expectToGoOn(leader: string): Promise<void> {
    expect(await on(leader).run('seedling-ctl grove param get greeting')).toContain('kia ora');
    await on(leader).run("seedling-ctl grove param set greeting 'haere mai'");
    const sign = async () => JSON.parse(await on('clinic-8').run('seedling-ctl --json apps show sign'));
    await expect.poll(sign).toMatchObject({ params: [{ name: 'text', value: 'haere mai' }] });
  }

  it(
    'goes on from a backup on a new machine, also when the backup is older than the newest version',
    async () => {
      const [prepare, restore, ...more] = stepsUnder('Backups');
      if (prepare === undefined || restore === undefined) throw new Error('the page has two steps');
      expect(more).toEqual([]);
      machines[restore.machine] = await site.machine();
      for (const { machine } of [prepare, restore])
        await on(machine).run(
          'mkdir -p /etc/seedling && echo correct horse battery > /etc/seedling/passphrase',
        );
      await follow(prepare);
      await on('head-office').run('seedling-ctl grove param set motd later');
      await loseLeader();
      await follow(restore);
      await expectToGoOn(restore.machine);
      expect(await on(restore.machine).run('seedling-ctl grove param get motd')).toContain('later');
    },
    storyMsMax,
  );
});
