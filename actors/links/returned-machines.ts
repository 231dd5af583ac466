/**
 * Notices that a machine still runs although it was removed and another machine took its label. Its apps may
 * serve customers and accept data, but get no more changes from the grove. The old machine cannot report this
 * itself, so the node that refuses its connection does.
 */
import { declareNote } from '../../src/node/ports/index.ts';
import {
  type ReturnedMachine,
  returnedMachinesMax,
  returnShownMs,
  upstreamPrefixOf,
} from '../../src/node/protocol/index.ts';
import type { GrovePorts } from '../grove-ports.ts';
import type { Needs } from '../node-resources.ts';
import { lastRemovedNote } from '../payloads/commit.ts';
import { noteOf, orWarning } from '../store-failure.ts';

/** The replaced machines that have tried to connect, newest first. */
const returnedNote = declareNote<readonly ReturnedMachine[]>('returnedMachines', []);

/**
 * A refused machine keeps trying to connect. It is noted at most this often, because each update costs a
 * write and a report.
 */
const notedEveryMs = 60 * 60_000;

// g[impl report.returned]
/**
 * Notes a former member's attempt to connect, if another member has its label now. Returns whether the note
 * has changed.
 */
export function noteReturnedMachine(
  { ports, cache, log }: Needs<'cache' | 'log', 'store' | 'clock'>,
  fingerprint: string,
): boolean {
  const { store, clock } = ports;
  const former = upstreamPrefixOf(fingerprint);
  const noted = returnedMachines(ports);
  const isFresh = ({ atMs }: ReturnedMachine) => Math.abs(clock.now() - atMs) < notedEveryMs;
  if (noted.some((one) => one.former === former && isFresh(one))) return false;
  const others = noted.filter((one) => one.former !== former);
  // If the note is full of recent entries, leave it alone. Otherwise each attempt to connect would push
  // another machine out of the note, and cost a write.
  if (others.filter(isFresh).length >= returnedMachinesMax) return false;
  return orWarning(log, 'the return of a replaced machine could not be stored', false, () => {
    const removed = store.note(lastRemovedNote).findLast(({ fp }) => fp === fingerprint);
    const label = removed?.renamedTo ?? removed?.label;
    const version = store.membership()?.current;
    const members = (version && cache.get(version)?.payload.members) ?? [];
    const successor = members.find((member) => member.label === label && member.fp !== fingerprint);
    if (successor === undefined) return false;
    const returned = { former, successor: upstreamPrefixOf(successor.fp), atMs: clock.now() };
    store.keepNotes(returnedNote.of([returned, ...others].slice(0, returnedMachinesMax)));
    return true;
  });
}

/** The replaced machines that this node has refused within the last day. */
export function returnedMachines({
  store,
  clock,
}: Pick<GrovePorts, 'store' | 'clock'>): readonly ReturnedMachine[] {
  return noteOf(store, returnedNote).filter(({ atMs }) => Math.abs(clock.now() - atMs) < returnShownMs);
}
