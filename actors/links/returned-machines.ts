/**
 * Detects a replaced machine that is still running. A machine is replaced when it is removed from the grove
 * and another machine takes its label. The old machine's apps may still serve customers and accept data, but
 * they get no more changes. The old machine can no longer send reports, so the node that refuses its
 * connection reports it instead.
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
 * A refused machine keeps trying to connect. Its attempts are recorded at most this often, because each one
 * that is recorded costs a write and a report.
 */
const notedEveryMs = 60 * 60_000;

// g[impl report.returned]
/**
 * Records that a former member has tried to connect, but only if another member has taken its label. Returns
 * whether anything was stored.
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
  // If the stored list is full of recent entries, leave it unchanged. Otherwise each attempt to connect would
  // push another machine off the list, and would cost a write.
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
