/**
 * `changes.mjs NAME SETTINGS`, as the first process of its own namespaces: what one changed value costs.
 * Prints each case's figure by build, as JSON.
 */
import { randomUUID } from 'node:crypto';
import { startCrowd } from '../field/hub-memory.mjs';
import { openInternet } from '../field/internet.mjs';
import { joinAll, plainNode, rootOf, startLeader } from '../files/kiosk.mjs';
import { startBehindHub } from '../files/measures.mjs';
import { builds } from '../lib/builds.mjs';
import { processorNs } from '../lib/process-cost.mjs';
import { median } from '../lib/statistics.mjs';
import { sleep } from '../lib/time.mjs';

const settings = JSON.parse(process.argv[3]);
const machine = await openInternet(0);
const greeting = (round) => ['greeting', `value ${round}`];
const newUrl = (round) => [`feed-${round % 3}`, `https://feeds.example.org/prices/${randomUUID()}.json`];

/** Each starts a grove, and returns its leader, a function that counts bytes, and the param of each round. */
const cases = {
  'five nodes that all reach each other, together': (root) => startMesh(root, 5, greeting),
  'a site without apps behind a hub': async (root) => {
    const { leader, sites } = await startBehindHub(machine, 1, root);
    const count = () => sum(Object.values(sites[0].machine.bytes()));
    return { leader, count, paramOf: greeting };
  },
  'seven such nodes, with a new URL in one of three params': (root) => startMesh(root, 7, newUrl),
};

const figures = await { change: measureChanges, hub: measureHub }[process.argv[2]]();
process.stdout.write(JSON.stringify(figures), () => process.exit(0));

async function startMesh(root, size, paramOf) {
  const leader = await startLeader(machine(), root);
  const members = Array.from({ length: size - 1 }, () => plainNode(machine(), root));
  await joinAll(leader, members);
  const count = () => sum([leader, ...members].map((node) => node.machine.bytes().sent));
  return { leader, count, paramOf };
}

/** All groves run at the same time, each on machines of its own. */
async function measureChanges() {
  const measure = async ([name, start]) => {
    const costOf = async (build) => [build, await changeKilobytes(await start(rootOf(build)))];
    return [name, Object.fromEntries(await Promise.all(builds.map(costOf)))];
  };
  return Object.fromEntries(await Promise.all(Object.entries(cases).map(measure)));
}

async function changeKilobytes({ leader, count, paramOf }) {
  // A new site tries to dial the leader behind its NAT, which is no cost of a change.
  await sleep(settings.calmMs);
  const costs = [];
  for (let round = 0; round < settings.warmUps + settings.changes; round += 1) {
    const before = count();
    await leader.ask('set', ...paramOf(round), '--wait');
    await sleep(settings.gapMs);
    costs.push(count() - before);
  }
  return median(costs.slice(settings.warmUps)) / 1_000;
}

/** The members of both hubs run this build. The hubs take turns, three times. */
async function measureHub() {
  const { links, warmUps, changes, gapMs } = settings;
  const hubs = builds.map((build) => ({ build, node: plainNode(machine(), rootOf(build)), samples: [] }));
  for (const { node } of hubs) {
    await startCrowd(machine, node, links);
    await node.operate('publish', warmUps, gapMs, 20);
  }
  for (const { node, samples } of [...hubs, ...hubs, ...hubs]) {
    const beforeNs = processorNs(node.pid);
    await node.operate('publish', changes, gapMs, 20);
    await sleep(gapMs);
    samples.push((processorNs(node.pid) - beforeNs) / 1e6 / changes);
  }
  const byBuild = Object.fromEntries(hubs.map(({ build, samples }) => [build, median(samples)]));
  return { [`a leading hub with ${links} links`]: byBuild };
}

function sum(numbers) {
  return numbers.reduce((total, number) => total + number, 0);
}
