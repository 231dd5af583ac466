/**
 * `part.mjs NAME SETTINGS`, as the first process of its own namespaces: prints the figures of one part as
 * JSON. All its programs end with it.
 */
import { openInternet } from '../field/internet.mjs';
import { measureBatches, measureHubTurns, measureReleases, measureValue } from './differences.mjs';
import { measureDump } from './dump.mjs';
import { measureIdleSite, measureIdleUsers } from './idle-site.mjs';
import { measureLoopback } from './loopback.mjs';
import { measureManyChanged, measureManyFiles } from './many.mjs';
import { measureDrops, measureHub, measureOneChanged, measureTimes, measureVersion } from './measures.mjs';

const parts = {
  clean: measureTimes,
  'mobile-10': measureTimes,
  drops: measureDrops,
  hub: measureHub,
  'one-changed': measureOneChanged,
  version: measureVersion,
  'many-changed': measureManyChanged,
  'many-files': measureManyFiles,
  program: measureReleases,
  'large-program': measureReleases,
  site: measureReleases,
  modules: measureReleases,
  pnpm: measureReleases,
  python: measureReleases,
  image: measureReleases,
  upgrade: measureReleases,
  'hub-turns': measureHubTurns,
  batches: measureBatches,
  value: measureValue,
  dump: measureDump,
  'clean-dump': measureDump,
  'idle-site': measureIdleSite,
  'idle-users': measureIdleUsers,
  loopback: measureLoopback,
};
const settings = JSON.parse(process.argv[3]);
const machine = await openInternet(settings.line?.delayMs ?? 0, settings.line);
const figures = await parts[process.argv[2]](machine, settings);
process.stdout.write(JSON.stringify(figures), () => process.exit(0));
