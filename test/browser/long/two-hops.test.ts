/**
 * The commands and the page of a leader show the state of each of its 15 members, six of which are linked
 * only with other members.
 */
import type { Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { canMount } from '../../processes/small-disk.ts';
import { createPlace, type Place } from '../../processes/support.ts';
import { growTwoHops, type TwoHops } from '../../processes/two-hops.ts';
import { type Browser, launchBrowser } from '../browser.ts';

// Only root may fill a disk of its own.
describe.runIf(canMount)('the leader of 15 members over two hops', () => {
  let place: Place;
  let grove: TwoHops;
  let browser: Browser;
  let page: Page;
  let standing: Locator;
  beforeAll(async () => {
    place = createPlace();
    browser = await launchBrowser();
    grove = await growTwoHops(place, ['--inspect', '127.0.0.1:0']);
    page = await browser.open(grove.leader);
    standing = page.getByLabel('How the grove stands');
  });
  afterAll(async () => {
    await browser.close();
    await grove.close();
    await place.clear();
    expect(browser.complaints).toEqual([]);
  });

  /** Waits until `grove rollout` reports these states, by label, for the members that are not up to date. */
  async function says(expected: { readonly [label: string]: string }, since: number): Promise<void> {
    await expect.poll(grove.troubled).toEqual(expected);
    const seconds = ((performance.now() - since) / 1_000).toFixed(1);
    console.info(`grove rollout: every member is named rightly ${seconds} s after the publish`);
  }

  /** Waits until the first lines of the page are these. */
  async function shows(sentences: readonly RegExp[]): Promise<void> {
    for (const sentence of sentences) await standing.getByText(sentence).first().waitFor();
    expect(await standing.locator('li').count()).toBe(sentences.length - 1);
  }

  // g[verify report.rollout] g[verify report.standing] g[verify report.words]
  it('tells apart a member that is off, a full disk, a failing command, an invited and a revoked one', async () => {
    const troubles = {
      'far-1': 'off',
      'far-2': 'failing',
      'far-3': 'failing',
      'far-4': 'revoked',
      laptop: 'invited',
    };
    await says(troubles, await grove.makeTrouble());
    const sentences = [
      /^11 of 15 members are up to date\./m,
      // It stopped a moment before a publish, so the leader may have heard of that only afterwards.
      /^far-1: (lost after version \d+, )?off since \d\d:\d\d/m,
      // Its reserve made room for the version.
      /^far-2: has the new version, but its disk is full, since \d\d:\d\d\./m,
      /^sign failed on far-3\n {2}cause {2}on_change exited with \d+/m,
      /^far-4: revoked since \d\d:\d\d\./m,
      /^laptop: invited, has not joined, since /m,
    ];
    for (const command of [['status'], ['grove', 'rollout']]) {
      const { stdout } = await grove.leader.ctl(...command);
      for (const sentence of sentences) expect(stdout).toMatch(sentence);
    }
    const waited = await grove.leader.ctl('grove', 'rollout', '--wait', '--timeout', '0');
    expect(waited).toMatchObject({ exitCode: 4, stderr: expect.stringMatching(/far-2.*far-3|far-3.*far-2/) });

    await shows(sentences.with(3, /^sign failed on far-3/));
    const box = await standing.boundingBox();
    expect((box?.y ?? 0) + (box?.height ?? 0)).toBeLessThan(page.viewportSize()?.height ?? 0);
  });

  // g[verify report.rollout] g[verify report.lost]
  it('reports repaired members as up to date after the next publish', async () => {
    await says({ 'far-4': 'revoked', laptop: 'invited' }, await grove.heal());
    expect(await grove.leader.ctl('grove', 'rollout', '--wait')).toMatchObject({ exitCode: 0 });
    await shows([/^14 of 15 members are up to date\./, /^laptop: invited/, /^far-4: revoked/]);
  });

  // g[verify report.around]
  it('hears from every other member when one that hands on reports was killed', async () => {
    const { daemon, label } = await grove.relay();
    await daemon.stop('SIGKILL');
    await says(
      { 'far-4': 'revoked', laptop: 'invited', [label]: 'silent' },
      await grove.publish('haere mai'),
    );
    expect((await grove.leader.ctl('status')).stdout).toContain(`${label}: has not answered since`);
  });
});
