/**
 * The reports of members as an actor: it makes this node's own, keeps the newest of each member, and forwards them towards
 * the leader. `src/protocol/gossip/report-relay.ts` decides; this file connects the decisions to timers, keys, links and the store.
 */
import type { LeaderHeard } from '../../machines/dial/dial-events.ts';
import type { ReportsHeard, ReportsInput } from '../../machines/gossip-events.ts';
import { reportsName, sendFrom, supervisorName, wireOfLink } from '../../machines/index.ts';
import {
  handleInRelay,
  initialRelay,
  type RelayEvent,
  type RelayOutput,
  type RelayState,
} from '../../src/protocol/index.ts';
import { oncePerNode } from '../per-node.ts';
import { treeStateOf } from './gossip-states.ts';
import { reducerActor } from './reducer-actor.ts';
import { makeReport, saveReports, verifyReports } from './signed-reports.ts';

const verify = oncePerNode(verifyReports);
const make = oncePerNode(makeReport);
const save = oncePerNode(saveReports);

export const reportsActor = reducerActor<RelayState, RelayEvent | ReportsHeard, ReportsInput, RelayOutput>({
  id: reportsName,
  begin: ({ ownFingerprint: fingerprint, known, standing }) => {
    const state = initialRelay({ fingerprint, known });
    // A member sends its first report right after the start.
    return standing === null
      ? { state, outputs: [] }
      : handleInRelay(state, { type: 'standing.changed', standing });
  },
  step: (relay, event, { system }) => {
    if (event.type === 'reports.heard') return handleInRelay(relay, verify(system)({ heard: event, relay }));
    if (event.type === 'relay.due')
      return handleInRelay(relay, { type: event.type, holdings: treeStateOf(system)?.links });
    return handleInRelay(relay, event);
  },
  carryOut: (output, relay, { self, system, timers }) => {
    switch (output.do) {
      case 'wait':
        timers.set<RelayEvent>(output.timer, { type: `${output.timer}.due` }, output.ms);
        return;
      case 'send':
        sendFrom(self, wireOfLink(system, output.linkId), output.message);
        return;
      case 'leader-heard': {
        const dialLoop = system.get(supervisorName)?.getSnapshot().children.dialLoop;
        sendFrom<LeaderHeard>(self, dialLoop, { type: 'leader.heard' });
        return;
      }
      case 'make-report':
        sendFrom(self, self, make(system)({ relay, isForced: output.isForced }));
        return;
      case 'save':
        save(system)({ relay, fingerprints: output.fingerprints });
    }
  },
});
