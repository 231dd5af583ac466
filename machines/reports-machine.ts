/**
 * The reports of members as an actor: makes this node's own, keeps the newest of each member, and hands them on towards
 * the leader. Its decisions are `src/protocol/gossip/report-relay.ts`; here they meet timers, keys, links and the store.
 */
import { type AnyActorRef, setup } from 'xstate';
import {
  handleInRelay,
  initialRelay,
  type RelayEvent,
  type RelayOutput,
  type RelayStanding,
  type RelayState,
  type TreeState,
} from '../src/protocol/index.ts';
import { treeName } from './actor-of-node.ts';
import type { ReportsHeard } from './report-events.ts';
import { unprovidedAction } from './unprovided.ts';

export interface ReportsInput {
  readonly ownFingerprint: string;
  /** Null outside a grove. */
  readonly standing: RelayStanding | null;
  readonly known: RelayState['known'];
}

export interface VerifyReports {
  readonly heard: ReportsHeard;
  readonly relay: RelayState;
}

export interface MakeReport {
  readonly relay: RelayState;
  readonly isForced: boolean;
}

const base = setup({
  types: {
    input: {} as ReportsInput,
    context: {} as RelayState,
    events: {} as RelayEvent | ReportsHeard,
  },
  actions: {
    /** Answers with `reports.verified`. */
    verifyReports: unprovidedAction<VerifyReports>('verifyReports'),
    /** Answers with `report.made`. */
    makeReport: unprovidedAction<MakeReport>('makeReport'),
    saveReports: unprovidedAction<{ readonly relay: RelayState; readonly fingerprints: readonly string[] }>(
      'saveReports',
    ),
    sendReports: unprovidedAction<Extract<RelayOutput, { do: 'send' }>>('sendReports'),
  },
});

const handle = base.enqueueActions(({ context, event, system, enqueue }) => {
  if (event.type === 'reports.heard') {
    enqueue({ type: 'verifyReports', params: { heard: event, relay: context } });
    return;
  }
  const told = event.type === 'relay.due' ? { type: event.type, holdings: treeOf(system)?.links } : event;
  const { state: relay, outputs } = handleInRelay(context, told);
  enqueue.assign(relay);
  for (const output of outputs) {
    switch (output.do) {
      case 'wait':
        // A second timer of one id would not replace the first.
        enqueue.cancel(output.timer);
        enqueue.raise({ type: `${output.timer}.due` }, { id: output.timer, delay: output.ms });
        break;
      case 'send':
        enqueue({ type: 'sendReports', params: output });
        break;
      case 'make-report':
        enqueue({ type: 'makeReport', params: { relay, isForced: output.isForced } });
        break;
      case 'save':
        enqueue({ type: 'saveReports', params: { relay, fingerprints: output.fingerprints } });
        break;
    }
  }
});

/** The tree alone keeps track of the version that each peer holds. Undefined while it is being replaced. */
function treeOf(system: AnyActorRef['system']): TreeState | undefined {
  return system.get(treeName)?.getSnapshot().context;
}

/** A member sends its first report right after the start. */
const begin = base.enqueueActions(({ event, enqueue }) => {
  const { input } = event as unknown as { readonly input: ReportsInput };
  if (input.standing !== null) enqueue.raise({ type: 'standing.changed', standing: input.standing });
});

export const reportsMachine = base.extend({ actions: { handle, begin } }).createMachine({
  id: 'reports',
  context: ({ input }) => {
    return initialRelay({ fingerprint: input.ownFingerprint, known: input.known });
  },
  entry: 'begin',
  on: { '*': { actions: 'handle' } },
});
