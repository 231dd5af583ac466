/** The machines view against real nodes: the current state on the chart, the sequence of events. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import type { Page } from 'playwright-core';
import { describe, expect } from 'vitest';
import { makeSigningKey } from '../deploy/apps/signing-key.ts';
import { allLinked, formGrove } from '../processes/publishing.ts';
import { seriousFindings } from './axe.ts';
import { keyboard } from './hands.ts';
import { eventWords, type Mark, recordMarks } from './machines-page.ts';
import { growGrove, startInspected } from './nodes.ts';
import { pageTest as it } from './page-test.ts';

describe('the machines view', () => {
  it('marks states and transitions on the chart as a node takes them, in their order', async ({
    place,
    browser,
  }) => {
    const node = await startInspected(place, 'a');
    const page = await browser.open(node, { view: 'machines' });
    await pick(page, 'supervisor');
    await page.getByRole('button', { name: 'Transitions', exact: true }).click();
    await page.locator('.chart.outline [data-state="outside"].active').waitFor();
    await recordMarks(page);
    const latenciesMs: number[] = [];
    for (let round = 0; round < 3; round += 1) {
      await node.ask('grove', 'init', '--label', `round-${round}`);
      await page.locator('[data-state="member.leading"].active').waitFor();
      await node.ask('grove', 'leave', '--accept=leader-leaves');
      await page.locator('[data-state="outside"].active').waitFor();
      const marks = await page.evaluate(() => window.marks.splice(0));
      expect(taken(marks)).toEqual(['found', 'payload.published', 'leave [else]', 'grove.departed']);
      latenciesMs.push(
        ...marks.filter(({ what }) => what.startsWith('state')).map(({ at, stepAt }) => at - stepAt),
      );
    }
    latenciesMs.sort((a, b) => a - b);
    const median = latenciesMs[Math.floor(latenciesMs.length / 2)];
    console.info(
      `from a node's step to its mark on the chart: median ${median} ms, worst ${latenciesMs.at(-1)} ms of ${latenciesMs.length}`,
    );
  });

  it('has one publish and the supervisor’s transitions on a laptop’s screen, and the actor in its address', async ({
    clinics,
    browser,
  }) => {
    const { leader, member } = clinics;
    await leader.ask('set', 'greeting', 'before the page opens');
    const page = await browser.open(leader, { view: 'machines', width: 1366, height: 768 });
    await page.locator('.event', { hasText: 'tree to clinic-2: version' }).first().waitFor();
    await page.locator('.is-good[data-actor="supervisor"]').waitFor();
    await leader.ask('grove', 'param', 'set', 'greeting', 'kia ora');
    await page.locator('.subjects label', { hasText: /Timers ([3-9]|\d\d)/ }).waitFor();
    const rows = await page.locator('.event').evaluateAll(eventWords);
    expect(rows).toContainEqual(expect.stringMatching(/request to supervisor: publish$/));
    expect(rows).toContainEqual(expect.stringMatching(/tree to clinic-2: version$/));
    expect(rows.filter((row) => row.endsWith('.due'))).toEqual([]);
    expect(await outOfSight(page, '.line-head, .event', '.sequence-frame')).toEqual([]);
    await page.getByLabel('Timers').check();
    await page.locator('.event.of-timer').first().waitFor();
    await page.getByRole('button', { name: 'Last publish' }).click();
    await page.locator('.event.picked:first-child', { hasText: 'request to supervisor' }).waitFor();
    await page.getByRole('button', { name: 'Resume', exact: true }).click();

    await keyboard(page).press(page.locator('[data-actor="supervisor"]'));
    await page.locator('.ways dt', { hasText: 'leaving' }).waitFor();
    await page.locator('.chart.outline .edge', { hasText: 'grove.departed' }).waitFor();
    const letters = page.locator('[data-state="member.leading"].active .name');
    await expect.poll(() => outOfSight(page, '[data-state]', '.chart-frame')).toEqual([]);
    expect((await letters.boundingBox())?.height).toBeGreaterThan(11);

    const layer = page.locator('.chart-frame > g');
    const fitted = await layer.getAttribute('transform');
    await keyboard(page).press(page.locator('.chart-frame'));
    await page.keyboard.press('+');
    expect(await layer.getAttribute('transform')).not.toBe(fitted);

    await page.getByRole('link', { name: 'All statecharts' }).click();
    await page.locator('[data-machine="peer"]').getByRole('button', { name: 'peer clinic-2 linked' }).click();
    await page.waitForURL(`**/#/machines/chart?actor=peer.${member.fingerprint.slice(0, 8)}`);
    await page.reload();
    await page.locator('[data-chart="peer"] [data-state="linked"].active').waitFor();
    await expect.poll(() => page.locator('.context').textContent()).toContain('clinic-2 (');
    expect(await page.locator('.context').textContent()).not.toContain(member.fingerprint);
  });

  it('shows the greeting of a member that comes back, and lists the central actors first', async ({
    place,
    browser,
  }) => {
    const [leader, member] = await growGrove(place, ['office', 'clinic-1']);
    await member.stop();
    const page = await browser.open(leader, { view: 'machines', height: 2000 });
    await page.locator('[data-actor="supervisor"]').waitFor();
    await place.start('clinic-1', { listen: [member.listening[0]] });
    for (const message of ['hello', 'peers'])
      for (const way of ['to clinic-1', 'clinic-1 to peer clinic-1'])
        await page
          .locator('.event.of-link', { hasText: `${way}: ${message}` })
          .first()
          .waitFor();
    await expect
      .poll(async () => (await page.locator('.actor-name').allTextContents()).slice(0, 5))
      .toEqual(['supervisor', 'publisher', 'applier', 'dialLoop', 'peer clinic-1']);
  });

  it('stays with a link that closes, shows its final context, and finds it again after a reload', async ({
    place,
    browser,
  }) => {
    const [leader, first] = await growGrove(place, ['office', 'clinic-1']);
    await first.stop();
    // On a new port, so that the leader's dial makes no second link.
    const member = await place.start('clinic-1');
    await allLinked(leader, member);
    const page = await browser.open(leader, {
      view: `machines/chart?actor=peer.${member.fingerprint.slice(0, 8)}`,
    });
    await page.locator('.is-good [data-state="linked"].active').waitFor();
    const context = async () => JSON.parse((await page.locator('.context').textContent()) ?? '');
    await page.locator('.context', { hasText: '"end": null' }).waitFor();
    const { linkId } = await context();
    await member.stop();
    for (const isReloaded of [false, true]) {
      if (isReloaded) await page.reload();
      await page.locator('.is-unknown [data-state="closed"].active').waitFor();
      await page.locator('.context', { hasText: '"end": {' }).waitFor();
      expect(await context()).toMatchObject({ linkId });
      await page.getByText('clinic-1 closed the link, because it was stopping.').waitFor();
      await page.locator('.actor.is-unknown[aria-pressed="true"]').waitFor();
    }

    await page.getByRole('link', { name: 'Events', exact: true }).click();
    await page.getByLabel('Event type contains').fill('wire.closed');
    await expect
      .poll(async () =>
        (await page.locator('.event:not(.lost)').allTextContents()).every((row) =>
          row.includes('wire.closed'),
        ),
      )
      .toBe(true);
    await page.locator('.event button', { hasText: 'wire.closed' }).first().click();
    await page.getByText('Its fields were not recorded').getByRole('link').click();
    await page.locator('.activity').getByText('Link with clinic-1 ended: shutting_down').first().waitFor();
  });

  it('lights the chart of a fetch with each fetch that runs', async ({ place, browser }) => {
    const key = makeSigningKey(place.path);
    const env = { SEEDLING_APP_SIGNERS: `${key.file}.pub` };
    const [leader, member] = await Promise.all([
      place.start('office', { env }),
      place.start('site', { env, argv: ['--inspect', '127.0.0.1:0'] }),
    ]);
    await formGrove(place, leader, member);
    const page = await browser.open(member, { view: 'machines/all' });
    await page.locator('[data-actor="supervisor"]').waitFor();
    await page.locator('[data-machine="fetch"] h3 button').click();
    const file = place.directory('shop.json');
    const render = [{ source: 'shop/', target: `${place.directory('www')}/` }];
    writeFileSync(file, JSON.stringify({ app: 'shop', user: userInfo().username, confirm: false, render }));
    mkdirSync(place.directory('shop'));
    let title = 'no fetch';
    for (const text of ['one', 'two']) {
      writeFileSync(place.directory('shop/page'), text);
      await leader.ask('apps', 'deploy', file, '--key', key.file, '--on', member.fingerprint);
      const heading = page.locator('.panel h2', { hasText: 'fetch of source', hasNotText: title });
      title = (await heading.textContent()) ?? '';
      await page.locator('[data-chart="fetch"] .atomic.active').waitFor();
    }
  });

  it('draws every machine, and shows of an actor its state, its delays and its context', async ({
    clinics,
    browser,
  }) => {
    const page = await browser.open(clinics.member, { view: 'machines' });
    for (const machine of [
      'supervisor',
      'links',
      'peer',
      'dialLoop',
      'dialAttempt',
      'publisher',
      'applier',
    ]) {
      await page.getByRole('link', { name: 'All statecharts' }).click();
      await page.locator(`[data-machine="${machine}"] h3 button`).click();
      await page.locator(`[data-chart="${machine}"] [data-state]`).first().waitFor();
    }
    // The title has opened the running applier. No actor of the next chart runs.
    await page.locator('[data-chart="applier"] [data-state="idle"].active').waitFor();
    await page.getByRole('link', { name: 'All statecharts' }).click();
    await page.locator('[data-machine="tokenJoin"] h3 button').click();
    await page.locator('.chart.outline .edge', { hasText: 'token.admitted' }).waitFor();
    expect((await page.locator('.ways-out select').boundingBox())?.height).toBeLessThan(50);
    await pick(page, 'dialLoop');
    await page.locator('.panel-state', { hasText: 'content' }).waitFor();
    await page.locator('.delays li', { hasText: /in \d/ }).first().waitFor();
    await expect.poll(() => page.locator('.context').textContent()).toContain('"book"');
  });

  it('draws the way of a version and of reports, on the leader, on a member and without links', async ({
    place,
    browser,
  }) => {
    const [leader, member] = await growGrove(place, ['office', 'clinic-1']);
    const [above, below] = [
      await browser.open(leader, { view: 'machines' }),
      await browser.open(member, { view: 'machines' }),
    ];
    await above.getByRole('link', { name: 'Gossip' }).click();
    await below.locator('[data-actor="tree"]').click();
    await leader.ask('set', 'greeting', 'kia ora');
    await draws(above, 'Version 3 was published here', { To: [/^clinic-1 eager · sent$/] });
    await draws(below, 'Version 3 came from office', {
      From: [/^office eager · received$/],
      To: [/^office (eager|lazy)$/],
    });
    const steps = below.getByLabel('Last events');
    await steps.getByText('payload.verified').first().waitFor();
    expect(await steps.textContent()).not.toContain('ignored');
    expect(
      await steps
        .locator('b')
        .evaluateAll((names) => names.filter((one) => one.scrollWidth > one.clientWidth).length),
    ).toBe(0);
    expect(await below.locator('.chart, .panel-state').count()).toBe(0);
    expect(await seriousFindings(below)).toEqual([]);

    for (const page of [above, below]) await page.getByRole('link', { name: 'Reports' }).click();
    await draws(above, 'Reports end here, at the leader', { From: [/^clinic-1 /], To: [] });
    await draws(below, 'Reports go straight to the leader', { From: [], To: [/^office leader · next hop$/] });

    await above.close();
    await leader.stop();
    await draws(below, 'Reports wait: no link leads to the leader', { To: [] });
    await below.getByRole('link', { name: 'Versions' }).click();
    await below.getByText('This node has no links.').waitFor();
  });

  it('halts the sequence, scrubs it back, filters and exports it', async ({ place, browser }) => {
    const [leader, member] = await growGrove(place, ['clinic-1', 'clinic-2']);
    await leader.ask('set', 'greeting', 'one', '--wait');
    const page = await browser.open(member, { view: 'machines' });
    await page.locator('[data-actor="supervisor"]').waitFor();
    for (const value of ['two', 'three']) await leader.ask('grove', 'param', 'set', 'greeting', value);
    await page.getByText('version 5').first().waitFor();
    await page.locator('.line-head.remote', { hasText: 'clinic-1' }).waitFor();
    await page.getByLabel('Event type contains').fill('version');
    await expect.poll(() => page.locator('.event').count()).toBeGreaterThanOrEqual(3);
    for (const label of await page.locator('.event').evaluateAll(eventWords))
      expect(label).toMatch(/: version$/);

    await page.getByRole('button', { name: 'Pause', exact: true }).click();
    const detail = page.getByLabel('The selected event');
    await expect.poll(() => detail.textContent()).toContain('"type": "version"');
    const shown = await page.locator('.event').count();
    await leader.ask('grove', 'param', 'set', 'greeting', 'four');
    await page.getByText('version 6').first().waitFor();
    expect(await page.locator('.event').count()).toBe(shown);
    const before = await detail.textContent();
    await page.getByLabel('Moment').press('ArrowLeft');
    await expect.poll(() => detail.textContent()).not.toBe(before);

    await page.getByRole('button', { name: 'Resume', exact: true }).click();
    await expect.poll(() => page.locator('.event').count()).toBe(shown + 1);
    expect(await exported(page, 'Mermaid')).toMatch(
      /^sequenceDiagram\n {2}participant a\d as [\s\S]*->>a\d: version\n/,
    );
    const lines = (await exported(page, 'JSON')).trim().split('\n');
    expect(lines.map((line) => JSON.parse(line).event.type)).toEqual(lines.map(() => 'version'));
  });
});

/** Waits until the gossip view has this title, and these boxes in its columns. */
async function draws(
  page: Page,
  title: string,
  columns: { readonly [label: string]: readonly RegExp[] },
): Promise<void> {
  await page.getByRole('heading', { name: title }).waitFor();
  for (const [name, boxes] of Object.entries(columns)) {
    await expect
      .poll(() => page.getByRole('list', { name, exact: true }).getByRole('listitem').allTextContents())
      .toEqual(boxes.map((box) => expect.stringMatching(box)));
  }
}

async function pick(page: Page, actor: string): Promise<void> {
  await page.locator(`[data-actor="${actor}"]`).click();
  await page.locator(`[data-chart="${actor}"]`).waitFor();
}

/** The texts of the elements that stick out of their frame. */
function outOfSight(page: Page, selector: string, frame: string): Promise<readonly (string | null)[]> {
  return page.locator(selector).evaluateAll((elements, within) => {
    const outer = document.querySelector(within)?.getBoundingClientRect() ?? new DOMRect();
    const isInside = ({ left, top, right, bottom }: DOMRect) =>
      left >= outer.left &&
      top >= outer.top &&
      right <= outer.right + 1 &&
      bottom <= Math.min(outer.bottom, innerHeight);
    return elements.filter((one) => !isInside(one.getBoundingClientRect())).map((one) => one.textContent);
  }, frame);
}

/** The highlighted transitions between states, each once and in order. */
function taken(marks: readonly Mark[]): readonly string[] {
  const transitions = marks.flatMap(({ what }) =>
    what.startsWith('transition ') ? [what.slice('transition '.length)] : [],
  );
  const leaving = ['found', 'payload.published', 'leave [else]', 'grove.departed'];
  return [...new Set(transitions)].filter((text) => leaving.includes(text));
}

async function exported(page: Page, button: 'Mermaid' | 'JSON'): Promise<string> {
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name: button }).click(),
  ]);
  return readFileSync(await download.path(), 'utf8');
}
