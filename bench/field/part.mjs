/**
 * `part.mjs NAME SETTINGS`, as the first process of its own namespaces: measures one part of the field bench,
 * and prints its figures as JSON. Its nodes and namespaces end with this process.
 */
import { measureCatchUp } from './catch-up.mjs';
import { measureHubMemory } from './hub-memory.mjs';
import { openInternet } from './internet.mjs';
import { measureMeshes } from './meshes.mjs';
import { measureStar } from './star.mjs';

const parts = { star: measureStar, meshes: measureMeshes, 'catch-up': measureCatchUp, hub: measureHubMemory };
const settings = JSON.parse(process.argv[3]);
const figures = await parts[process.argv[2]](await openInternet(settings.delayMs), settings);
process.stdout.write(JSON.stringify(figures), () => process.exit(0));
