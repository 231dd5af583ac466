/** The page of a node under full load. The test prints its frame rate, and asserts no speed. */

import type { Page } from 'playwright-core';
import { describe, expect } from 'vitest';
import type { FeedFrame, GroveStatus } from '../../src/inspector/contract.ts';
import { createEphemeralIdentity } from '../../src/node/transport/index.ts';
import { isLongRun } from '../long-run.ts';
import { hostileEndpoint, openLink } from '../processes/hostile-peer.ts';
import type { Daemon } from '../processes/support.ts';
import { growGrove } from './nodes.ts';
import { pageTest as it } from './page-test.ts';

/** Only a long run of this file alone gives a frame rate that can be compared. */
const measuredMs = isLongRun ? 4_000 : 500;
const talkEveryMs = 20;
const linesAtOnce = 40;
const recordsMin = 4_000;

describe('under load', () => {
  it('the machines view draws on and keeps its layout while thousands of events come in', async ({
    place,
    browser,
  }) => {
    const [leader] = await growGrove(place, ['clinic-1', 'clinic-2', 'clinic-3']);
    const page = await browser.open(leader, { view: 'machines', width: 1440, height: 900 });
    const records = countRecords(page);
    await page.reload();
    await page.getByLabel('Routine').check();

    const idle = await framesPerSecond(page);
    const busy = await talkMeanwhile(leader, async () => {
      const before = records();
      const frames = await framesPerSecond(page);
      const measured = { frames, records: ((records() - before) * 1_000) / measuredMs };
      await expect.poll(records).toBeGreaterThan(before + recordsMin);
      return measured;
    });
    console.info(
      `${busy.frames.toFixed(0)} frames/s with ${busy.records.toFixed(0)} events/s on the page, ${idle.toFixed(0)} frames/s with none`,
    );

    // And it holds still: nothing that streams moves what is around it.
    const places = ['.actors', '.subjects', '.sequence', '.sequence-tools'];
    const before = await boxesOf(page, places);
    await talkMeanwhile(leader, () => framesPerSecond(page));
    expect(await boxesOf(page, places)).toEqual(before);
  });
});

/** Counts what the feed brings, as it comes over the wire. */
function countRecords(page: Page): () => number {
  let count = 0;
  page.on('websocket', (socket) => {
    socket.on('framereceived', ({ payload }) => {
      const frame = JSON.parse(String(payload)) as FeedFrame;
      if (frame.type === 'records') count += frame.records.length + frame.lost;
    });
  });
  return () => count;
}

/**
 * A member of the same grove that announces what it holds again and again: each line goes through three
 * machines of the node.
 */
async function talkMeanwhile<Result>(leader: Daemon, measure: () => Promise<Result>): Promise<Result> {
  const identity = createEphemeralIdentity();
  await leader.ask('grove', 'invite', identity.fingerprint, 'talker');
  const status = (await leader.ask('grove', 'status')) as unknown as Extract<
    GroveStatus,
    { is_member: true }
  >;
  const hello = JSON.stringify({
    type: 'hello',
    grove_id: status.grove_id,
    our_seq: status.current_seq,
    our_payload_hash: status.payload_hash,
    our_role: 'follower',
    our_fingerprint: identity.fingerprint,
    protocol_version: 2,
    large: true,
    nonce: 77,
  });
  const endpoint = await hostileEndpoint(identity);
  const [address] = leader.listening;
  const peer = await openLink(endpoint, { address, fingerprint: leader.fingerprint });
  const talking = setInterval(() => peer.send(`${hello}\n`.repeat(linesAtOnce).trimEnd()), talkEveryMs);
  try {
    return await measure();
  } finally {
    clearInterval(talking);
    await peer.close();
    await endpoint.close();
    await leader.ask('grove', 'revoke', identity.fingerprint);
  }
}

function framesPerSecond(page: Page): Promise<number> {
  return page.evaluate(
    (ms) =>
      new Promise<number>((resolve) => {
        const start = performance.now();
        let frames = 0;
        const next = (now: number): void => {
          frames += 1;
          if (now - start < ms) requestAnimationFrame(next);
          else resolve((frames * 1_000) / (now - start));
        };
        requestAnimationFrame(next);
      }),
    measuredMs,
  );
}

function boxesOf(page: Page, selectors: readonly string[]): Promise<readonly unknown[]> {
  return Promise.all(selectors.map((selector) => page.locator(selector).boundingBox()));
}
