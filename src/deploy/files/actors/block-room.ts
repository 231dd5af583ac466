/** Room for blocks: whether a source fits on the disk, and which blocks go to make room. */
import type { EventObject } from 'xstate';
import { callbackActor, noticesOf } from '../../../../actors/index.ts';
import type { LifeNotice } from '../../../../machines/notices.ts';
import type { Needs } from '../../actors/resources.ts';
import type { FetchInput } from '../machine/fetch-machine.ts';
import type { FetchEvent } from '../machine/file-events.ts';
import { sumOfSizes } from '../rules/manifest.ts';
import type { SourceHolding } from './holding.ts';
import { placingBytes } from './placing.ts';

type RoomNeeds = Needs<'sources' | 'earlierSources', 'blocks' | 'store'>;

/** What the node's database may need. Files leave it free. */
export const nodeBytes = 200 * 1_048_576;
/** With less free space, a node that will not have to publish old releases keeps only the previous one. */
const ampleBytes = 2 ** 31;

export function checkRoomActor(needs: RoomNeeds) {
  const { sources } = needs;
  return callbackActor<EventObject, FetchInput>(({ input, sendBack, system }) => {
    const holding = sources.fetched(input.source);
    const missingBytes = missingRoom(needs, noticesOf(system).supervisor, holding);
    if (missingBytes > 0) sources.noteObstacle(holding, { kind: 'no-room', missingBytes });
    else if (holding.obstacle?.kind === 'no-room') sources.noteObstacle(holding, null);
    const hasRoom = missingBytes === 0 && sources.putUnwritten(holding) === null;
    sendBack({ type: hasRoom ? 'room.found' : 'room.lacking' } satisfies FetchEvent);
  });
}

// g[impl blocks.room]
/**
 * The bytes by which the disk is too small for this source beside the running fetches, after unneeded blocks
 * have gone.
 */
export function missingRoom(needs: RoomNeeds, life: LifeNotice, holding: SourceHolding): number {
  const { ports } = needs;
  // The manifest may use the node's reserved space, because only the manifest tells how many bytes are
  // missing.
  if (holding.manifest === null) return Math.max(0, holding.lackingBytes - ports.blocks.freeBytes());
  const neededBytes = bytesToCome(needs, holding);
  const missing = () => Math.max(0, neededBytes + nodeBytes - ports.blocks.freeBytes());
  if (missing() > 0) collectBlocks(needs, life, neededBytes);
  return missing();
}

/**
 * The lacking blocks of this and the running fetches, and all that the apps which wait for one of them will
 * fetch and place.
 */
function bytesToCome({ sources: { holdings, placings } }: RoomNeeds, holding: SourceHolding): number {
  const running = [...holdings.values()].filter(
    (other) => other === holding || (other.progressMs !== null && other.obstacle?.kind !== 'no-room'),
  );
  const fetched = new Set(running);
  let bytes = 0;
  for (const placing of placings.values()) {
    const awaited = placing.coming.flatMap(({ source }) => holdings.get(source.sha256) ?? []);
    if (!awaited.some((one) => running.includes(one))) continue;
    for (const one of awaited) fetched.add(one);
    bytes += placingBytes(placing, ({ sha256 }) => holdings.get(sha256)?.manifest ?? null);
  }
  return [...fetched].reduce((sum, { lackingBytes }) => sum + lackingBytes, bytes);
}

// g[impl blocks.collected]
/**
 * Removes blocks of no kept source, the least recently named first, until the store has its size and the disk
 * has room for `neededBytes` more.
 */
export function collectBlocks(
  { sources, earlierSources, ports: { blocks, store } }: RoomNeeds,
  life: LifeNotice,
  neededBytes: number,
): void {
  // A node that is healing does not know its version, and an upgrade may go back to an earlier one.
  if (
    life.membership === null ||
    life.rejoinRoute != null ||
    store.care.condition().damage !== null ||
    blocks.isPinned()
  )
    return;
  const holdings = [...sources.holdings.values()];
  const stored = blocks.list();
  // The source of a manifest that is on its way probably shares most blocks with the source that it replaces.
  const awaitsManifest = holdings.some(
    ({ manifest, progressMs, obstacle }) => manifest === null && progressMs !== null && obstacle === null,
  );
  const aboveLimit = awaitsManifest ? 0 : sumOfSizes(stored) - sources.storeBytesMax;
  const freeBytes = blocks.freeBytes() - neededBytes;
  const excessBytes = Math.max(aboveLimit, nodeBytes - freeBytes);
  const belowAmple = awaitsManifest || leadsOrStandsBy(life) ? 0 : ampleBytes - freeBytes;
  if (Math.max(excessBytes, belowAmple) <= 0) return;
  const unneeded = new Set(sources.unneeded(stored).sort((left, right) => left.storedMs - right.storedMs));
  let freedBytes = 0;
  const free = (bytes: number, spared?: ReadonlySet<string>) => {
    for (const object of unneeded) {
      if (freedBytes >= bytes) return;
      if (spared?.has(object.sha256)) continue;
      blocks.remove(object.sha256);
      unneeded.delete(object);
      freedBytes += object.size;
    }
  };
  if (belowAmple > 0) free(belowAmple, earlierSources.previousObjects());
  free(excessBytes);
}

export function leadsOrStandsBy({ membership, ownFingerprint }: LifeNotice): boolean {
  return membership?.role === 'leader' || membership?.succession?.standby.includes(ownFingerprint) === true;
}
