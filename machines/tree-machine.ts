/**
 * The broadcast tree as an actor. It alone knows which links are eager, which peers announced a payload, and what
 * each peer holds. `src/protocol/gossip/broadcast-tree.ts` decides; this file connects the decisions to timers and other
 * actors.
 */
import { setup } from 'xstate';
import {
  announceFirstBytesMax,
  closeCodes,
  handleInTree,
  initialTree,
  type TreeEvent,
  type TreeOutput,
  type TreeState,
  treeTimes,
} from '../src/protocol/index.ts';
import { actorOfNode, peerName } from './actor-of-node.ts';
import type { Standing } from './events.ts';
import type { PeerClose, PeerSay } from './peer/peer-events.ts';

export interface TreeInput {
  readonly ownFingerprint: string;
  readonly boot: string;
  readonly announceFirstBytes?: number | undefined;
  readonly standing: Standing | null;
  /** The process before this one crashed. */
  readonly wasInterrupted?: boolean | undefined;
}

/** A payload was refused for good or set aside; null: set aside, and so never asked for. */
export type PayloadRefused = {
  readonly type: 'payload.refused';
  readonly hash: string;
  readonly forMs: number | null;
};

type Event = Exclude<TreeEvent, { type: 'payload.refused' }> | PayloadRefused;
/** Events from the supervisor: opened and closed links, and the results of judging payloads. */
export type SupervisorToTree = Extract<
  Event,
  {
    type:
      | 'link.opened'
      | 'link.replaced'
      | 'link.gone'
      | 'link.surplus'
      | 'link.revoked'
      | 'payload.verified'
      | 'payload.stored'
      | 'payload.copied'
      | 'payload.forked'
      | 'payload.refused'
      | 'grove.left';
  }
>;

const base = setup({
  types: {
    input: {} as TreeInput,
    context: {} as TreeState,
    events: {} as Event,
  },
});

const handle = base.enqueueActions(({ context, event, enqueue }) => {
  const { state, outputs } = handleInTree(context, event);
  if (state !== context) enqueue.assign(state);
  for (const output of outputs) {
    switch (output.do) {
      case 'wait':
        // A second timer of one id would not replace the first.
        enqueue.cancel(output.timer);
        enqueue.raise(dueOf[output.timer], { id: output.timer, delay: output.ms });
        break;
      case 'stop-waiting':
        enqueue.cancel(output.timer);
        break;
      default:
        enqueue.sendTo(actorOfNode(peerName(output.linkId)), wordOf(output));
    }
  }
  // g[impl gossip.refused]
  if (event.type !== 'payload.refused') return;
  const { hash, forMs } = event;
  // The timer of an earlier refusal, maybe in a grove that was left since.
  enqueue.cancel(refusalId(hash));
  if (forMs === null) return;
  enqueue.raise({ type: 'refusal.forgotten', hash }, { id: refusalId(hash), delay: forMs });
});

const awaitRecovery = base.enqueueActions(({ context, enqueue }) => {
  if (context.isRecovering)
    enqueue.raise({ type: 'recovery.due' }, { id: 'recovery', delay: treeTimes.recovery });
});

const dueOf = {
  announcements: { type: 'announcements.due' },
  search: { type: 'search.due' },
  rest: { type: 'rest.due' },
} as const;

function wordOf(output: Exclude<TreeOutput, { do: 'wait' | 'stop-waiting' }>): PeerSay | PeerClose {
  switch (output.do) {
    case 'say-hello':
      return { type: 'peer.say', message: output.hello };
    case 'send-payload': {
      const { version, base: patched } = output;
      return { type: 'peer.say', message: { type: 'version', ...version, base: patched } };
    }
    case 'close-link':
      return { type: 'peer.close', code: closeCodes.ok, reason: 'enough other links' };
  }
}

function refusalId(hash: string): string {
  return `refusal.${hash}`;
}

export const treeMachine = base.extend({ actions: { handle, awaitRecovery } }).createMachine({
  id: 'tree',
  context: ({ input }) => {
    const { ownFingerprint: fingerprint, boot, standing, announceFirstBytes, wasInterrupted } = input;
    return initialTree({
      fingerprint,
      boot,
      announceFirstBytes: announceFirstBytes ?? announceFirstBytesMax,
      claim: standing,
      lineBytes: standing?.lineBytes ?? 0,
      isRecovering: wasInterrupted,
    });
  },
  entry: 'awaitRecovery',
  on: { '*': { actions: 'handle' } },
});
