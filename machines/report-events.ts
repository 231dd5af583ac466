/** The events that the reports machine receives: reports from wires, changes of links, and changes of the node's state. */
import type { RelayEvent, RelayTimer } from '../src/protocol/gossip/report-relay.ts';
import type { ReportsMessage } from '../src/protocol/types.ts';

// Wire → reports.
/** A link brought reports; nothing of them is verified. */
export type ReportsHeard = {
  readonly type: 'reports.heard';
  readonly linkId: string;
  readonly message: ReportsMessage;
};

/** All events from other actors: changes of links, and of the state that the node reports. */
export type ToReports = Exclude<
  RelayEvent,
  { type: 'reports.verified' | 'report.made' | `${RelayTimer}.due` }
>;
