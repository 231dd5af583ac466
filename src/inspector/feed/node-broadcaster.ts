/** Connects the broadcaster of the feeds and the rounds of their queries to a running node. */
import type { OperatorRole } from '../../operator/index.ts';
import type { Clock } from '../../ports/index.ts';
import type { InspectedNode, InspectorLog } from '../inspected-node.ts';
import { Rounds } from '../queries/rounds.ts';
import { FeedBroadcaster } from './feed-broadcaster.ts';

export interface BroadcasterParts {
  readonly node: InspectedNode;
  readonly clock: Clock;
  readonly log: InspectorLog;
}

/** The broadcaster inspects the node's actors until it is closed. `role` is that of its own rounds. */
export function createBroadcaster(parts: BroadcasterParts, role: OperatorRole): FeedBroadcaster {
  const { node, clock, log } = parts;
  const { supervisor, served, fingerprint } = node;
  const rounds = createRounds(parts, role);
  return new FeedBroadcaster({ supervisor, served, fingerprint, clock, rounds, failed: logFailure(log) });
}

/** Rounds whose answers are those that a key with this role gets. */
export function createRounds({ node, clock, log }: BroadcasterParts, role: OperatorRole): Rounds {
  return new Rounds({
    node: {
      served: node.served,
      methods: node.methods,
      answer: (bytes, actor) => node.answer(bytes, actor, role),
    },
    clock,
    processorMs,
    failed: logFailure(log),
  });
}

function logFailure(log: InspectorLog): (error: unknown) => void {
  return (error) => log.error({ err: error }, 'the feed of the inspector');
}

function processorMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}
