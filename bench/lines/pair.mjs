/**
 * A process with a hub and a site of one system, at the two ends of a line. Its argument is JSON: the system
 * and the settings. Times are in milliseconds, and null for what took longer than `arrivalLimitMs`.
 */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createNode } from '../group/node-under-test.mjs';
import { serve } from '../lib/child.mjs';
import { sleep } from '../lib/time.mjs';

const { system, settings } = JSON.parse(process.argv[2]);
const lookMs = 100;
const pauseMs = 3_000;
const smallChangesPerLarge = 3;

let pair = null;

serve({ joinAnew, watch, missChanges, comeBack }, stopPair);

/**
 * Starts a new pair. Returns the time from the site's first dial until the hub would send it a document. A
 * failed join is tried again.
 */
async function joinAnew() {
  await stopPair();
  const directory = mkdtempSync(join(tmpdir(), 'pair-'));
  pair = { directory, published: 0, held: 0, heldAt: 0, failedJoins: 0 };
  const infos = [await start('hub'), await start('site')];
  [, pair.ticket] = await pair.hub.found(infos);
  const startedAt = performance.now();
  const isJoined = await comesTrue(() =>
    pair.site.join(pair.ticket).then(
      () => true,
      () => {
        pair.failedJoins += 1;
        return false;
      },
    ),
  );
  const isLinked = isJoined && (await comesTrue(() => pair.hub.linkCount() > 0));
  return { tookMs: isLinked ? performance.now() - startedAt : null, failed: pair.failedJoins };
}

async function start(end) {
  const [index, address] = end === 'hub' ? [0, settings.address] : [1, settings.farAddress];
  const directory = join(pair.directory, end);
  const node = await createNode(system, { index, directory, settings: { ...settings, address } });
  pair[end] = node;
  if (end === 'site')
    node.onApplied((held) => {
      if (held > pair.held) Object.assign(pair, { held, heldAt: performance.now() });
    });
  return node.start();
}

/** Uses the link in three ways, a third of the window each, and counts how often the site loses it. */
async function watch() {
  const { windowMs, largeBytes, steadyBytes, seldomMs } = settings;
  const measured = { smallMs: [], largeMs: [], drops: [] };
  pair.site.onDropped((reason) => measured.drops.push(reason));
  await repeatFor(windowMs / 3, async () => {
    measured.largeMs.push(await timeChange(largeBytes));
    for (let count = 0; count < smallChangesPerLarge; count += 1) measured.smallMs.push(await timeChange(0));
  });
  await repeatFor(windowMs / 3, () => Promise.all([publish(steadyBytes), sleep(1_000)]));
  await repeatFor(windowMs / 3, () => Promise.all([publish(steadyBytes), sleep(seldomMs)]));
  return measured;
}

/** Gives the site a large payload, stops it, and publishes small changes. */
async function missChanges() {
  await timeChange(settings.largeBytes);
  await pair.site.stop();
  for (let count = 0; count < settings.missedChanges; count += 1) await publish(0);
}

/** Starts the site again, and waits until it has caught up and reported that. */
async function comeBack() {
  await start('site');
  if (!(await comesTrue(() => pair.held === pair.published))) throw new Error('the site did not catch up');
  await sleep(pauseMs);
}

/** From the publish until the site holds the change. */
async function timeChange(bulkBytes) {
  await sleep(pauseMs);
  await comesTrue(relink);
  const startedAt = performance.now();
  await publish(bulkBytes);
  return (await comesTrue(() => pair.held === pair.published)) ? pair.heldAt - startedAt : null;
}

async function publish(bulkBytes) {
  pair.published += 1;
  // Gossipsub refuses a publish while it has no peer. That change never arrives.
  if (system !== 'gossipsub' || (await relink())) await pair.hub.publish(pair.published, bulkBytes);
}

/** Whether the hub has a link. Grove dials again by itself, and gossipsub has to be told. */
async function relink() {
  if (pair.hub.linkCount() === 0) await pair.site.rejoin(pair.ticket).catch(() => {});
  return pair.hub.linkCount() > 0;
}

async function comesTrue(condition) {
  const endsAt = performance.now() + settings.arrivalLimitMs;
  while (!(await condition())) {
    if (performance.now() > endsAt) return false;
    await sleep(lookMs);
  }
  return true;
}

async function repeatFor(durationMs, step) {
  for (const endsAt = performance.now() + durationMs; performance.now() < endsAt;) await step();
}

async function stopPair() {
  await Promise.allSettled([pair?.site.stop(), pair?.hub.stop()]);
}
