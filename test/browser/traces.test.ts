/** Traces of the simulation on the page: chosen, dropped on it, or served by itself. */
import { mkdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Locator, Page } from 'playwright-core';
import { describe, expect, vi } from 'vitest';
import { simulate } from '../../src/simulation/index.ts';
import { serveTraceFile } from '../inspector/served-trace.ts';
import { seriousFindings } from './axe.ts';
import { eventWords, recordMarks, simulatedTrace } from './machines-page.ts';
import { startInspected } from './nodes.ts';
import { pageTest as it } from './page-test.ts';

describe('a trace of a simulation', () => {
  it('opens a trace of a simulation, whatever else is in the file, and follows its cursor', async ({
    place,
    browser,
  }) => {
    const node = await startInspected(place, 'a');
    const page = await browser.open(node, { view: 'machines' });
    await page.locator('[data-actor="supervisor"]').waitFor();
    await page.setInputFiles('input[type=file]', {
      name: 'run.jsonl',
      mimeType: 'text/plain',
      buffer: Buffer.from(trace),
    });
    await page.locator('.notice', { hasText: '4 events of 2 nodes. 2 lines were not understood.' }).waitFor();
    await page.locator('.source-name', { hasText: 'run.jsonl' }).waitFor();
    await page.locator('[data-chart="peer"] [data-state="linked"].active').waitFor();
    await page.getByLabel('Moment').press('Home');
    await page.locator('[data-chart="peer"] [data-state="greeting"].active').waitFor();
    await page.reload();
    await page.locator('[data-chart="peer"] [data-state="greeting"].active').waitFor();
    await page.getByRole('button', { name: 'Back to this node' }).click();
    await page.reload();
    await page.locator('[data-actor="endpoint"]').waitFor();
  });

  it('opens a dropped trace with the lines between nodes and the states of actors, and flashes transitions as one scrubs', async ({
    place,
    browser,
  }) => {
    const page = await browser.open(await startInspected(place, 'a'), { view: 'machines' });
    await page.locator('[data-actor="supervisor"]').waitFor();
    await drop(page, simulatedTrace(place), page.locator('.source-name', { hasText: 'run.jsonl' }));
    await page.locator('.notice', { hasText: /run\.jsonl: \d+ events of 4 nodes\.$/ }).waitFor();
    await page.getByRole('button', { name: 'Resume', exact: true }).click();
    await page.getByLabel('Event type contains').fill('version');
    await expect
      .poll(() => page.locator('.event').evaluateAll(eventWords))
      .toContainEqual(expect.stringMatching(/^\d+\.\d{3} s n\d to n\d(, n\d)*: version$/));
    await page.getByLabel('Event type contains').fill('');
    await page.locator('[data-actor^="peer."]').first().click();
    await page.locator('[data-chart="peer"] [data-state="linked"].active').waitFor();

    await page.getByLabel('Event type contains').fill('hello');
    await recordMarks(page);
    // A flash could end before the test looks for it, so animations stand still.
    const session = await page.context().newCDPSession(page);
    await session.send('Animation.setPlaybackRate', { playbackRate: 0 });
    await page.getByRole('button', { name: 'Pause', exact: true }).click();
    await page.locator('[data-chart="peer"] path.last').first().waitFor({ state: 'attached' });
    await expect.poll(() => page.evaluate(() => document.getAnimations().length)).toBeGreaterThan(0);
    const marks = await page.evaluate(() => window.marks.map(({ what }) => what));
    expect(marks).toContainEqual(expect.stringMatching(/^transition hello/));
  });

  it('opens the manual’s run on its last publish, with all four messages, and another on its violation', async ({
    place,
    browser,
  }) => {
    const manual = readFileSync(new URL('../../docs/simulation.md', import.meta.url), 'utf8');
    const file = simulatedTrace(place, /simulate -- (.*) --inspect/.exec(manual)?.[1]);
    const page = await browser.open(await startInspected(place, 'a'), { view: 'machines' });
    await page.setInputFiles('input[type=file]', file);
    const picked = () => page.locator('.event.picked').evaluateAll(eventWords);
    const publish = ['73.000 s supervisor n0 to publisher n0: publish'];
    await expect.poll(picked).toEqual(publish);
    const names = await page.locator('.actor-name:visible').allTextContents();
    expect(names.join()).toMatch(/^n0,supervisor,publisher,applier,dialLoop,peer n\d,/);
    expect(await page.locator('.actor.is-bad:visible').count()).toBe(0);
    expect(await seriousFindings(page)).toEqual([]);
    await page
      .getByText(/^\d+ ended$/)
      .first()
      .click();
    await page.getByRole('button', { name: 'peer n1 closed' }).first().waitFor();
    await page.getByLabel('Moment').press('Home');
    await page.getByRole('button', { name: 'Last publish' }).click();
    await expect.poll(picked).toEqual(publish);
    for (const message of ['hello', 'peers', 'version', 'abort']) {
      await page.getByLabel('Event type contains').fill(message);
      await page
        .locator('.event', { hasText: new RegExp(`n\\d to n\\d: ${message}`) })
        .first()
        .waitFor();
    }
    await page.getByRole('link', { name: 'Chart', exact: true }).click();
    await page.locator('[data-state="member.leading"].active').waitFor();

    const detail = 'seq-never-falls: version 3 came after version 4, which this node had stored';
    const violation = JSON.stringify({ at: 9000, node: 'n2', event: 'violation', detail });
    writeFileSync(file, readFileSync(file, 'utf8').split('\n').toSpliced(100, 0, violation).join('\n'));
    await page.setInputFiles('input[type=file]', file);
    await page.locator('.event.picked.of-failure text', { hasText: detail }).waitFor();
  });

  it('that is none is refused in plain words, and what is shown stays', async ({ place, browser }) => {
    const page = await browser.open(await startInspected(place, 'a'), { view: 'machines' });
    await page.locator('[data-actor="supervisor"]').waitFor();
    const garbage = join(place.path, 'photo.jpg');
    writeFileSync(
      garbage,
      Uint8Array.from({ length: 65_536 }, (_, index) => (index * 31) % 256),
    );
    await drop(page, garbage, page.locator('.notice', { hasText: /^photo\.jpg is no trace: no line of it/ }));
    const large = join(place.path, 'large.jsonl');
    writeFileSync(large, '');
    truncateSync(large, 256 * 1_048_576 + 1);
    await drop(
      page,
      large,
      page.locator('.notice', { hasText: /^large\.jsonl is larger than .* \(256 MiB\)/ }),
    );
    const folder = join(place.path, 'folder');
    mkdirSync(folder);
    await drop(page, folder, page.locator('.notice', { hasText: /^folder could not be read/ }));
    await page.locator('.source-name', { hasText: 'This node, live' }).waitFor();
    expect(await page.locator('.dropping').count()).toBe(0);
  });
});

describe('the page over a trace', () => {
  it("leads from a rule's violation to its version, shows a crashed node as ended, and keeps its filter", async ({
    place,
    browser,
  }) => {
    const played = simulate({
      nodes: 3,
      seed: 1,
      plan: [
        { at: 0, do: 'crash', node: 1 },
        { at: 1_000, do: 'publish', name: 'town', value: 'Nelson', on: 2 },
      ],
      watch: ({ params }) => expect(params.town).toBeUndefined(),
    });
    const traceFile = join(place.path, 'run.jsonl');
    writeFileSync(traceFile, played.trace);
    const served = await serveTraceFile(traceFile);
    try {
      const page = await browser.openAt(served.signInUrl);
      const picked = () => page.locator('.event.picked').evaluateAll(eventWords);
      await page.getByText(/^The rule failed at 1,0[\d.]+ ms of the plan/).waitFor();
      await page.getByRole('button', { name: 'Show version 2' }).click();
      await expect.poll(picked).toEqual([expect.stringMatching(/n0.*: stored seq=2/)]);

      const crashed = page.locator('.tree > li', { has: page.locator('[data-actor="n1"]') });
      await crashed.getByText(/^\d+ ended$/).click();
      await crashed.locator('[data-actor="applier"]').click();
      await page.locator('.panel-state.is-unknown', { hasText: 'ended' }).waitFor();
      expect(await crashed.locator('.is-busy').count()).toBe(0);

      await page.getByRole('link', { name: 'Events', exact: true }).click();
      await page.getByLabel('Event type contains').fill('hello');
      const moment = await page.locator('.moment').textContent();
      await page.reload();
      await expect.poll(() => page.getByLabel('Event type contains').inputValue()).toBe('hello');
      expect(await page.locator('.moment').textContent()).toBe(moment);
    } finally {
      await browser.closePages();
      await served.close();
    }
  });

  it('shows the trace at once, and nothing that would need a node', async ({ place, browser }) => {
    const traceFile = join(place.path, 'run.jsonl');
    writeFileSync(traceFile, trace);
    const served = await serveTraceFile(traceFile);
    try {
      const page = await browser.openAt(served.signInUrl);
      await page.locator('[data-chart="peer"] [data-state="linked"].active').waitFor();
      expect(await page.locator('nav[aria-label="Views"]').count()).toBe(0);
      expect(await page.getByText('Trace of a simulation').count()).toBe(1);

      await page.locator('[data-actor="applier"]').click();
      await page.getByLabel('Moment').press('ArrowLeft');
      await page.getByRole('button', { name: 'Resume', exact: true }).waitFor();
      const moment = await page.locator('.moment').textContent();
      await page.reload();
      await page.locator('[data-chart="applier"]').waitFor();
      await expect.poll(() => page.locator('.moment').textContent()).toBe(moment);
      await page.getByRole('button', { name: 'Resume', exact: true }).waitFor();

      await page
        .getByLabel('Trace file')
        .setInputFiles({ name: 'other.jsonl', mimeType: 'text/plain', buffer: Buffer.from(trace) });
      await page.locator('.source-name', { hasText: 'other.jsonl' }).waitFor();
      await page.reload();
      await page.locator('.source-name', { hasText: 'other.jsonl' }).waitFor();
      // The browser keeps only the trace that was opened last.
      const second = await page.context().newPage();
      await second.goto(page.url());
      await second.getByLabel('Trace file').setInputFiles(traceFile);
      await second.locator('.source-name', { hasText: 'run.jsonl' }).waitFor();
      await page.reload();
      await page.getByText('The reload closed other.jsonl: open it again.').waitFor();
    } finally {
      // A page that still loads a font would complain of the closed server.
      await browser.closePages();
      await served.close();
    }
  });
});

const trace = [
  '{"at":0,"node":"n1","actor":"peer.1","event":"wire.opened","before":null,"after":"greeting"}',
  'not a line of a trace',
  '{"at":12,"node":"n1","actor":"peer.1","event":{"type":"hello","our_seq":3},"before":"greeting","after":"linked"}',
  '{"summary":true}',
  '{"at":14,"node":"n2","actor":"applier","event":"candidate","before":"idle","after":"idle"}',
  '{"at":15,"node":"n1","actor":"peer.1","event":"candidate.judged","before":"linked","after":{"value":"linked","context":{"theirs":3}}}',
].join('\n');

/** What a hand with a file does: the browser itself makes the file of the path. */
async function drop(page: Page, path: string, result: Locator): Promise<void> {
  // A busy browser loses a drop that comes before it has handled the drag.
  await vi.waitFor(
    async () => {
      await dragAndRelease(page, path);
      await result.waitFor({ timeout: 15_000 });
    },
    { timeout: 90_000 },
  );
}

async function dragAndRelease(page: Page, path: string): Promise<void> {
  const session = await page.context().newCDPSession(page);
  const at = { x: 640, y: 400, data: { items: [], files: [path], dragOperationsMask: 1 } };
  await session.send('Input.dispatchDragEvent', { type: 'dragEnter', ...at });
  // Repeats the drag event, as a real drag does, because the page ignores events before its overlay is ready.
  await expect
    .poll(async () => {
      await session.send('Input.dispatchDragEvent', { type: 'dragOver', ...at });
      return page.locator('.dropping').count();
    })
    .toBe(1);
  // The browser accepts the drop only after a `dragOver` event that the page accepted.
  await session.send('Input.dispatchDragEvent', { type: 'dragOver', ...at });
  await session.send('Input.dispatchDragEvent', { type: 'drop', ...at });
  await session.detach();
}
