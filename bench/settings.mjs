/**
 * How much is measured. `usual` has what the targets need. `long` adds rounds, iroh, restarts, open pages and
 * nodes at rest. `quick` shows with a few samples that all parts run.
 */
import { builds } from './lib/builds.mjs';

const mobile10 = { kbits: 1_000, delayMs: 150, lossPercent: 10, queueMs: 500 };

export const long = {
  field: {
    starSize: 50,
    releasedSites: 4,
    meshSizes: [9, 50],
    crowdSize: 500,
    simulatedSize: 1_000,
    delayMs: 20,
    windowMs: 900_000,
    // The start of the window, in which new nodes try each other. Bytes are counted after it.
    busyMs: 180_000,
    changes: 21,
    catchUp: { kilobytes: 182, kbits: 128, offMs: 600_000, afterMs: 15_000 },
  },
  transport: {
    subjects: ['classes', 'grove', 'tcp'],
    rounds: 3,
    limitMs: 120_000,
    measures: {
      handshakes: { count: 200, warmUp: 20 },
      roundTrip: { count: 2_000, warmUp: 200 },
      throughput: { megabytes: 8, warmUpMegabytes: 1, chunkBytes: 65_536 },
      memory: { connections: 200, warmUp: 20 },
    },
  },
  /** The settings of every group of nodes. */
  group: {
    systems: ['gossipsub', 'grove'],
    address: '127.0.0.1',
    seed: 20_251_123,
    processesMax: 4,
    linksPerNode: 6,
    /** How many links every node has before a group counts as linked; iroh leaves some nodes with one. */
    linksMin: { usual: 3, 'iroh-gossip': 1, 'iroh-docs': 1 },
    documentBytes: 1_024,
    settleMs: 5_000,
    applyLimitMs: 10_000,
    restartLimitMs: 8_000,
  },
  /**
   * The time of a publish differs by up to a tenth between processes of one build, so each round has new
   * ones.
   */
  node: { rounds: 5, publishes: 200, publishGapMs: 20, idleMs: 60_000 },
  apps: {
    changes: 60,
    gapMs: 200,
    apps: 200,
    mappings: 1_000,
    commits: 500,
    idleSettleMs: 60_000,
    /** Two of the comparisons that a node makes every five minutes. */
    idleMs: 600_000,
  },
  convergence: {
    systems: ['gossipsub', 'iroh-gossip', 'iroh-docs', ...builds],
    sizes: [3, 16, 50],
    rounds: 2,
    /** Small groups take a few milliseconds, which drift by a tenth between rounds on a shared machine. */
    smallGroups: { sizeMax: 3, rounds: 6 },
    warmUps: 5,
    publishes: 25,
    gapMs: { min: 100, max: 400 },
    restarts: 5,
    builds: { sizes: [3, 16], rounds: 4, smallGroups: { sizeMax: 3, rounds: 8 } },
    /** Two rounds give 200 samples, so that the 99th percentile is not the slowest one. */
    lossy: { sizes: [16], publishes: 100, link: { delayMs: 20, lossPercent: 1 } },
  },
  watch: {
    programs: 5,
    documentBytes: 16,
    settleMs: 1_000,
    loopback: { rounds: 4, warmUps: 20, publishes: 80, gapMs: 50 },
    crowd: { programs: 2, replicas: 200, rounds: 2, warmUps: 40, publishes: 200, gapMs: 50 },
    line: { rounds: 3, warmUps: 5, publishes: 100, gapMs: 50, link: { delayMs: 150, lossPercent: 3 } },
  },
  lines: {
    /**
     * `delayMs` is half of the round trip, and the loss is that of each way. `thin` runs only when it is
     * named.
     */
    lines: {
      edge: { kbits: 100, delayMs: 300, lossPercent: 2, queueMs: 2_000 },
      satellite: { kbits: 1_000, delayMs: 350, lossPercent: 5, queueMs: 700 },
      'mobile-10': mobile10,
      'mobile-20': { kbits: 1_000, delayMs: 150, lossPercent: 20, queueMs: 500 },
      thin: { kbits: 16, delayMs: 150, lossPercent: 0, queueMs: 1_500, isExtra: true },
    },
    documentBytes: 16,
    largeBytes: 150_000,
    steadyBytes: 1_000,
    /** A third of the time each: changes that are timed, a change every second, and one every `seldomMs`. */
    windowMs: 900_000,
    seldomMs: 60_000,
    joins: 5,
    arrivalLimitMs: 180_000,
    missedChanges: 20,
  },
  traffic: {
    systems: ['gossipsub', ...builds],
    sizes: [16, 50],
    calmMs: 90_000,
    idleMs: 300_000,
    change: { calmMs: 60_000, warmUps: 3, changes: 15, gapMs: 6_000 },
    hub: { links: 100, warmUps: 20, changes: 20, gapMs: 500 },
  },
  files: {
    clean: { bytes: 8e6, line: { kbits: 1_000, delayMs: 20, lossPercent: 0, queueMs: 500 } },
    'mobile-10': { bytes: 2e6, line: mobile10 },
    drops: { bytes: 10e6, upMs: 30_000, line: { kbits: 1_000, delayMs: 20, lossPercent: 0, queueMs: 500 } },
    /** The losses that one transfer meets change its time by a tenth or more. */
    dump: { bytes: 10e6, lines: 5, line: { kbits: 1_000, delayMs: 150, lossPercent: 3, queueMs: 500 } },
    'clean-dump': {
      bytes: 10e6,
      lines: 1,
      line: { kbits: 1_000, delayMs: 20, lossPercent: 0, queueMs: 500 },
    },
    hub: { bytes: 4e6, sites: 16 },
    'one-changed': { bytes: 20_000, files: 500 },
    version: { changes: 15, line: { kbits: 100, delayMs: 150, lossPercent: 0, queueMs: 5_000 } },
    'many-changed': { files: 10_000 },
    'many-files': { files: 25_000 },
    program: { software: 'program' },
    'large-program': { software: 'large-program' },
    site: { software: 'site' },
    modules: { software: 'modules' },
    pnpm: { software: 'pnpm' },
    python: { software: 'python' },
    batches: { software: 'modules' },
    image: { software: 'image' },
    upgrade: { software: 'upgrade' },
    'hub-turns': { software: 'program', sites: 16 },
    value: { sites: 8, line: { ...mobile10, lossPercent: 3 } },
    'idle-site': { files: 2_000, calmMs: 135_000, idleMs: 300_000, changes: 30, deploys: 3 },
    'idle-users': { calmMs: 135_000, idleMs: 70_000, needsRoot: true },
    loopback: { mebibytes: 1_024 },
  },
  start: { rounds: 21 },
  scale: {
    members: [200, 2_000],
    apps: [100, 1_000],
    repeats: 8,
    scrapes: 100,
    commands: 5,
    publishes: 1_000,
    notifierSeconds: 125,
    groves: [
      { sites: 3, params: 10, secrets: 2, versions: 10 },
      { sites: 300, params: 800, secrets: 50, versions: 200 },
    ],
    // The large grove keeps room for the invited members and one more. A full grove skips a token's review.
    features: { sizes: [3, 1_995], rounds: 3 },
  },
  shortcuts: { members: 2_000, rounds: 200 },
  inspector: {
    idleRounds: 2,
    idleGroups: 8,
    settleMs: 30_000,
    idleMs: 120_000,
    publishes: 300,
    publishGapMs: 30,
    warmUps: 50,
    pages: [1, 10],
    large: {
      members: 2_000,
      settleMs: 15_000,
      idleMs: 60_000,
      views: ['overview', 'members', 'params', 'history', 'node'],
    },
  },
};

export const usual = {
  ...long,
  apps: { ...long.apps, changes: 40, idleMs: 0 },
  convergence: {
    ...long.convergence,
    systems: ['gossipsub', ...builds],
    settleMs: 3_000,
    smallGroups: { sizeMax: 3, rounds: 4 },
    publishes: 20,
    restarts: 0,
  },
  inspector: {
    ...long.inspector,
    idleRounds: 0,
    publishes: 200,
    pages: [],
    large: { ...long.inspector.large, views: ['overview', 'members'] },
  },
};

export const quick = {
  ...long,
  transport: {
    ...long.transport,
    rounds: 1,
    measures: {
      handshakes: { count: 40, warmUp: 5 },
      roundTrip: { count: 300, warmUp: 30 },
      throughput: { megabytes: 2, warmUpMegabytes: 0.5, chunkBytes: 65_536 },
      memory: { connections: 50, warmUp: 10 },
    },
  },
  group: { ...long.group, settleMs: 3_000 },
  node: { rounds: 1, publishes: 30, publishGapMs: 20, idleMs: 10_000 },
  apps: { ...long.apps, changes: 15, commits: 100, idleSettleMs: 10_000, idleMs: 20_000 },
  convergence: {
    ...long.convergence,
    sizes: [3, 16],
    rounds: 1,
    smallGroups: { sizeMax: 3, rounds: 1 },
    warmUps: 2,
    publishes: 25,
    lossy: { ...long.convergence.lossy, publishes: 25 },
    restarts: 1,
    builds: { sizes: [3], smallGroups: { sizeMax: 3, rounds: 2 }, publishes: 5 },
  },
  field: {
    ...long.field,
    starSize: 8,
    meshSizes: [9],
    releasedSites: 1,
    crowdSize: 20,
    simulatedSize: 100,
    windowMs: 45_000,
    busyMs: 12_000,
    changes: 5,
    catchUp: { ...long.field.catchUp, offMs: 20_000, afterMs: 5_000 },
  },
  watch: {
    ...long.watch,
    loopback: { ...long.watch.loopback, rounds: 1, warmUps: 5, publishes: 20 },
    crowd: { ...long.watch.crowd, rounds: 1, warmUps: 10, publishes: 40 },
    line: { ...long.watch.line, publishes: 10 },
  },
  lines: { ...long.lines, windowMs: 90_000, seldomMs: 20_000, joins: 1, arrivalLimitMs: 120_000 },
  traffic: { ...long.traffic, sizes: [16], idleMs: 60_000 },
  files: {
    ...long.files,
    clean: { ...long.files.clean, bytes: 1e6 },
    'mobile-10': { bytes: 300_000, line: mobile10 },
    drops: { ...long.files.drops, bytes: 3e6, upMs: 10_000 },
    dump: { ...long.files.dump, bytes: 2e6, lines: 1 },
    'clean-dump': { ...long.files['clean-dump'], bytes: 2e6 },
    hub: { bytes: 1e6, sites: 3 },
    'one-changed': { bytes: 20_000, files: 50 },
    version: { ...long.files.version, changes: 3 },
    'many-changed': { files: 500 },
    'many-files': { files: 1_000 },
    'hub-turns': { software: 'program', sites: 3 },
    value: { ...long.files.value, sites: 2 },
    'idle-site': { files: 100, calmMs: 1_000, idleMs: 70_000, changes: 2, deploys: 1 },
    'idle-users': { calmMs: 0, idleMs: 70_000, needsRoot: true },
    loopback: { mebibytes: 80 },
  },
  start: { rounds: 7 },
  scale: {
    members: [20, 200],
    apps: [10, 100],
    repeats: 2,
    scrapes: 10,
    commands: 1,
    publishes: 50,
    notifierSeconds: 25,
    groves: [{ sites: 3, params: 10, secrets: 2, versions: 10 }],
    features: { sizes: [3], rounds: 1 },
  },
  inspector: {
    ...long.inspector,
    warmUps: 5,
    idleRounds: 1,
    idleGroups: 2,
    settleMs: 10_000,
    idleMs: 20_000,
    large: { ...long.inspector.large, idleMs: 20_000, views: ['members'] },
    publishes: 40,
    publishGapMs: 30,
  },
};
