/** The checks of carried files. They compare the bytes on a machine's disk with those that were signed. */
import { carriedDirectory, editionIn, filesOfEdition } from '../world/carried-files.ts';
import type { SimulatedFile } from '../world/simulated-files.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import { signedParam } from '../world/simulated-signers.ts';
import type { Check, World, WorldFinding } from '../world/world.ts';
import { textByTheRules } from './values-by-the-rules.ts';

const arrival = 'sources-arrive';

/** Once the faults are over, every assigned member has the files of its edition. */
export function sourcesArrive(): Check {
  return { name: arrival, atEnd: (world) => world.honest.flatMap(lackOf) };
}

export function expectFiles(world: World, node: SimulatedNode): void {
  for (const { detail } of lackOf(node)) world.violate(arrival, node, detail);
}

/** At every moment, each placed file is whole, and is of an edition that was assigned to the member. */
export function placedBytesAreSigned(): Check {
  const assigned = new Map<SimulatedNode, ReturnType<typeof filesOfEdition>[]>();
  const judged = new WeakSet<SimulatedFile>();
  return {
    name: 'placed-bytes-are-signed',
    stored: (_world, node) => {
      const edition = assignedEdition(node);
      if (edition !== null) assigned.set(node, [...(assigned.get(node) ?? []), filesOfEdition(edition)]);
    },
    afterStep: (_world, node) => {
      const editions = assigned.get(node);
      if (editions === undefined) return null;
      for (const path of Object.keys(editions[0] ?? {})) {
        const file = node.files.file(carriedDirectory + path);
        if (file === null || judged.has(file)) continue;
        judged.add(file);
        if (!editions.some((files) => hasBytes(file, files[path])))
          return `has placed bytes in ${path} that nobody signed`;
      }
      return null;
    },
  };
}

function lackOf(node: SimulatedNode): WorldFinding[] {
  const edition = assignedEdition(node);
  if (edition === null) return [];
  const lacking = Object.entries(filesOfEdition(edition)).flatMap(([path, bytes]) =>
    hasBytes(node.files.file(carriedDirectory + path), bytes) ? [] : [path],
  );
  return lacking.length === 0 ? [] : [{ node, detail: `lacks ${lacking.join(', ')} of edition ${edition}` }];
}

function assignedEdition(node: SimulatedNode): number | null {
  return node.blocks === null || node.signers.keys === null
    ? null
    : editionIn(textByTheRules(node, signedParam));
}

function hasBytes(file: SimulatedFile | null, bytes: Uint8Array | undefined): boolean {
  return file !== null && bytes !== undefined && Buffer.compare(file.bytes, bytes) === 0;
}
