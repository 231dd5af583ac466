/** The type of every event of the machines and of gossip, for tables that name them. */
import type { EventFromLogic } from 'xstate';
import type { ReportsHeard, ToTree } from '../../machines/gossip-events.ts';
import type * as ofNode from '../../machines/index.ts';
import type { PeerToWire } from '../../machines/peer/peer-events.ts';
import type { ToReplaced } from '../../machines/replaced-events.ts';
import type { appsMachine } from '../deploy/apps/machine/apps-machine.ts';
import type { healthMachine } from '../deploy/apps/machine/health-machine.ts';
import type { phaseMachine } from '../deploy/apps/machine/phase-machine.ts';
import type { workerMachine } from '../deploy/apps/machine/worker-machine.ts';
import type { fetchMachine } from '../deploy/files/machine/fetch-machine.ts';
import type { filesMachine } from '../deploy/files/machine/files-machine.ts';
import type { ReportsChanged, ToTrial } from '../deploy/trials/machine/trial-events.ts';
import type { RelayEvent } from '../node/protocol/index.ts';

type Machine =
  | (typeof ofNode)[keyof typeof ofNode & `${string}Machine`]
  | (typeof appsMachine | typeof healthMachine | typeof phaseMachine | typeof workerMachine)
  | (typeof fetchMachine | typeof filesMachine);
type EventOf<Logic> = Logic extends Machine ? EventFromLogic<Logic> : never;
type Other = ToTree | RelayEvent | ReportsHeard | PeerToWire | ToReplaced | ToTrial | ReportsChanged;

/** Without XState's own events, and without timers, whose types end in `.due`. */
export type EventType = Exclude<(EventOf<Machine> | Other)['type'], `xstate.${string}` | `${string}.due`>;
