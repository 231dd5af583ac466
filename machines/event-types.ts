/** The type of every event of the machines and of gossip, for tables that must list them all. */
import type { EventFromLogic } from 'xstate';
import type { ReportsChanged } from '../src/deploy/trials/machine/trial-events.ts';
import type { RelayEvent } from '../src/protocol/index.ts';
import type { ReportsHeard, ToTree } from './gossip-events.ts';
import type * as exported from './index.ts';
import type { PeerToWire } from './peer/peer-events.ts';
import type { ToReplaced } from './replaced-events.ts';

type Machine = (typeof exported)[keyof typeof exported & `${string}Machine`];
type EventOf<Logic> = Logic extends Machine ? EventFromLogic<Logic> : never;

/** Without XState's own events, and without timers, whose types end in `.due`. */
export type EventType = Exclude<
  (EventOf<Machine> | ToTree | RelayEvent | ReportsHeard | PeerToWire | ToReplaced | ReportsChanged)['type'],
  `xstate.${string}` | `${string}.due`
>;
