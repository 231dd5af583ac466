/**
 * A day's work on the leader's page, with real nodes and a real browser. Only `npm run test:long` plays it.
 */
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { expect } from 'vitest';
import { openSlowLine } from '../../../bench/inspector/slow-line.mjs';
import { variations } from '../../long-run.ts';
import type { Daemon, Place } from '../../processes/support.ts';
import { seriousFindings } from '../axe.ts';
import { pageAddress } from '../browser.ts';
import { type Hands, keyboard, mouse } from '../hands.ts';
import { growGrove } from '../nodes.ts';
import { pageTest as it } from '../page-test.ts';
import { growLargeGrove } from '../reported-members.ts';

const ways = { 'the keyboard': keyboard, 'the mouse': mouse };
const plain = { machines: 10, reported: 0, isSlow: false };

const forms = variations<typeof plain & { readonly way: keyof typeof ways; readonly where: string }>(
  { ...plain, machines: 3, way: 'the keyboard', where: 'three machines' },
  { ...plain, way: 'the mouse', where: 'ten machines' },
  { ...plain, way: 'the keyboard', where: 'ten machines' },
  { ...plain, reported: 1_989, way: 'the keyboard', where: '2,000 members' },
  { ...plain, reported: 1_989, isSlow: true, way: 'the mouse', where: '2,000 members at 400 kbit/s' },
);

it.for(forms)(
  'an operator adds machines, tries two releases, finds the member that is off and reverts: $way, $where',
  // With 2,000 members, the reports of 30 versions take minutes of processor time, and other test files run
  // meanwhile.
  { timeout: 1_800_000 },
  async ({ machines, reported, isSlow, way }, { place, browser, onTestFinished }) => {
    const large = reported === 0 ? null : await growLargeGrove(place, reported);
    const leader = large?.leader ?? (await growGrove(place, ['office']))[0];
    const line = isSlow ? await openSlowLine(pageAddress(leader), { kbits: 400, roundTripMs: 100 }) : null;
    onTestFinished(() => line?.close());
    await leader.ask('grove', 'param', 'set', 'release', 'first', '--accept=holding');
    const page = await browser.openAt(line?.address ?? pageAddress(leader));
    const operator = new Operator(page, ways[way](page));
    const all = reported + machines + 1;
    const upToDate = (count: number) => `${count.toLocaleString('en')} up to date`;

    const token = await operator.makeToken(machines);
    const clinics: Clinic[] = [];
    for (let number = 1; number <= machines; number += 1) {
      clinics.push(await startClinic(place, number, token));
      await page.getByText(`${number} of ${machines} arrived`).waitFor();
    }
    await operator.checkAccess();
    await operator.press('Done');
    await operator.strip(upToDate(all));

    await operator.group(['clinic-1', 'clinic-2'], 'canary');
    await operator.checkAccess();

    await operator.tryRelease('broken', 'canary');
    await operator.strip(/failed on clinic-[12]/);
    const panel = page.locator('[data-trial=aborted]');
    await panel.getByText('no driver').last().waitFor();
    // The output of the failed check stands below the panel's sentence, and is as wide.
    const [sentence, output] = await Promise.all(
      ['.wrap', '.app-output'].map((part) => panel.locator(part).first().boundingBox()),
    );
    expect([output?.x, output?.width]).toEqual([sentence?.x, sentence?.width]);
    await operator.checkAccess();
    await expect
      .poll(() => clinics.map(({ ranWith }) => ranWith().at(-1)))
      .toEqual(clinics.map(() => 'first'));
    expect(clinics.slice(2).flatMap(({ ranWith }) => ranWith())).not.toContain('broken');

    await operator.tryRelease('second', 'canary');
    await page.locator('[data-trial=passed]').waitFor();
    expect(clinics.map(({ ranWith }) => ranWith().includes('second'))).toEqual(
      clinics.map((_, index) => index < 2),
    );
    const { current_seq: before } = (await leader.ask('grove', 'status')) as { readonly current_seq: number };
    await operator.press('Promote…');
    await operator.confirm('Promote');
    await operator.strip(`Version ${before + 1}: ${upToDate(all)}`);
    expect(clinics.map(({ ranWith }) => ranWith().at(-1))).toEqual(clinics.map(() => 'second'));

    await clinics.pop()?.daemon.stop();
    await expect.poll(() => page.title()).toContain('1 off');
    await operator.find('off since');
    await expect.poll(() => page.locator('.member-name').allTextContents()).toEqual([`clinic-${machines}`]);

    await operator.revertTo(before);
    await operator.strip(`Version ${before + 2}: ${upToDate(all - 1)}, 1 off`);
    expect(clinics.map(({ ranWith }) => ranWith().at(-1))).toEqual(clinics.map(() => 'first'));
    await operator.checkAccess();
    await large?.close();
  },
);

interface Clinic {
  readonly daemon: Daemon;
  /** The releases that its app was run with, in order. */
  ranWith(): readonly string[];
}

/** A machine with the token, and with an app whose health check fails for the release `broken`. */
async function startClinic(place: Place, number: number, token: string): Promise<Clinic> {
  const apps = join(place.path, `apps-${number}`);
  const log = join(place.path, `ran-${number}`);
  const app = {
    app: 'till',
    params: [{ name: 'release' }],
    follow: { release: 'release' },
    on_change: { command: ['/bin/sh', '-c', `echo "$PARAM_RELEASE" >> ${log}`] },
    confirm: { command: ['/bin/sh', '-c', 'echo no driver; test "$PARAM_RELEASE" != broken'], within: '2s' },
    tell_leader: true,
  };
  mkdirSync(apps);
  appendFileSync(log, '');
  writeFileSync(join(apps, 'till.yaml'), JSON.stringify(app));
  const daemon = await place.start(`machine-${number}`, { argv: ['--join', token, '--apps-dir', apps] });
  return { daemon, ranWith: () => readFileSync(log, 'utf8').trim().split('\n') };
}

class Operator {
  readonly #page: Page;
  readonly #hands: Hands;

  constructor(page: Page, hands: Hands) {
    this.#page = page;
    this.#hands = hands;
  }

  press(name: string): Promise<void> {
    return this.#hands.press(this.#page.getByRole('button', { name, exact: true }).first());
  }

  /** Sends the open dialog, and waits until the node has taken it. */
  async confirm(name: string): Promise<void> {
    const dialog = this.#page.getByRole('dialog');
    await this.#hands.press(dialog.getByRole('button', { name, exact: true, disabled: false }));
    await dialog.waitFor({ state: 'detached' });
  }

  async strip(text: string | RegExp): Promise<void> {
    const strip = this.#page.getByRole('region', { name: 'The newest version' });
    await expect.poll(() => strip.textContent(), { timeout: 90_000 }).toMatch(text);
  }

  async checkAccess(): Promise<void> {
    expect(await seriousFindings(this.#page)).toEqual([]);
  }

  async makeToken(machines: number): Promise<string> {
    await this.press('Add machines…');
    await this.#type('How many machines', String(machines));
    await this.#type('Label prefix', 'clinic-');
    await this.press('Create the token');
    const line = await this.#page.getByLabel('Paste this line on each new machine').inputValue();
    return /--join (\S+)$/.exec(line)?.[1] ?? '';
  }

  async find(text: string): Promise<void> {
    await this.#open('Members');
    await this.#hands.type(this.#page.getByRole('searchbox', { name: 'Find' }), text);
  }

  async group(labels: readonly string[], group: string): Promise<void> {
    await this.find('clinic');
    await this.#page.locator('[data-member=office]').waitFor({ state: 'detached' });
    for (const label of labels)
      await this.#hands.tick(this.#page.getByLabel(`Select ${label}`, { exact: true }));
    await this.press('Change groups…');
    await this.#type('Group', group);
    await this.confirm('Add to the group');
    await expect
      .poll(() => this.#page.locator('.member-groups .chip').allTextContents())
      .toEqual(labels.map(() => group));
  }

  async tryRelease(release: string, group: string): Promise<void> {
    const dialog = this.#page.getByRole('dialog');
    await this.#open('Params');
    await this.press('Change release');
    await this.#type('Value', release);
    await this.#hands.tick(dialog.getByLabel('Try first on…'));
    await this.#hands.tick(dialog.getByLabel('Members or groups that I choose'));
    await this.#hands.tick(dialog.getByRole('checkbox', { name: group }));
    await this.#type('Bake time', '1');
    await this.#hands.choose(dialog.getByLabel('Unit'), 'seconds');
    await this.confirm('Start the trial');
  }

  /** The version is a step of the newest trial. */
  async revertTo(seq: number): Promise<void> {
    await this.#open('History');
    await this.#hands.press(this.#page.getByText('steps of this trial').first());
    await this.#hands.press(
      this.#page.locator(`[data-version="${seq}"]`).getByRole('button', { name: /^Revert to here/ }),
    );
    await this.confirm('Revert');
  }

  async #open(view: string): Promise<void> {
    await this.#hands.press(
      this.#page.getByRole('navigation', { name: 'Views' }).getByRole('link', { name: view }),
    );
    await this.#page.getByRole('heading', { name: view, level: 1 }).waitFor();
  }

  #type(label: string, text: string): Promise<void> {
    return this.#hands.type(this.#page.getByRole('dialog').getByLabel(label, { exact: true }), text);
  }
}
