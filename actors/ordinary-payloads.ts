/** Verifies, forwards and stores ordinary payloads before the machines get their events: see `short-way.ts`. */
import type { AnyActorRef, SnapshotFrom } from 'xstate';
import type { PayloadTaken, Publish } from '../machines/events.ts';
import {
  appliedOf,
  type applierMachine,
  applierName,
  candidateAtOnce,
  isAnnouncedFirst,
  judgedOrdinary,
  newsOfPublished,
  newsOfStored,
  type PayloadActors,
  type peerMachine,
  peerName,
  publishedOf,
  type publisherMachine,
  publishesAtOnce,
  storeInput,
  type supervisorMachine,
  type treeMachine,
  treeName,
  verifiedOf,
  verifiedOfPublished,
  verifyInput,
} from '../machines/index.ts';
import type { VersionEvent } from '../machines/peer/peer-events.ts';
import { nextAnnounceDelay, type PayloadVerified, pushesOf } from '../src/protocol/index.ts';
import { isInspected } from './inspected.ts';
import type { NodeResources } from './node-resources.ts';
import { publishChange } from './payloads/publish-change.ts';
import { storePayload } from './payloads/store-actor.ts';
import { verifyCandidate } from './payloads/verify-candidate.ts';
import { attempt } from './short-way.ts';

type System = AnyActorRef['system'];
type SnapshotOf<Machine> = SnapshotFrom<Machine> | undefined;

/** Takes a payload that a peer sent. `tell` sends it to the machines. */
export function receivePayload(parts: NodeResources) {
  const { shortWay } = parts;
  const verify = verifyCandidate(parts);
  const store = storePayload(parts);
  return (system: System, linkId: string, message: VersionEvent, tell: () => void): void => {
    const running = runningActors(system, linkId);
    const candidate = running === null ? null : candidateAtOnce(running, message);
    if (running === null || candidate === null) {
      tell();
      return;
    }
    const verified = attempt(() => verify(verifyInput(candidate)));
    const judged = 'result' in verified ? judgedOrdinary(candidate, verified.result) : null;
    if (judged === null) {
      shortWay.pass({ received: { message, verified, stored: null } }, tell);
      return;
    }
    // g[impl gossip.relay-before-store]
    const offered = verifiedOf(judged);
    const links = forward(parts, running.tree, offered);
    const stored = attempt(() => store(storeInput(judged)));
    const { hash } = judged;
    const work = { received: { message, verified, stored: { hash, done: stored } }, sent: { hash, links } };
    if ('error' in stored || stored.result.type === 'store.failed') {
      shortWay.pass(work, tell);
      return;
    }
    const applied = appliedOf(judged, stored.result);
    const news = newsOfStored(running.supervisor, applied);
    const announceMs = isAnnouncedFirst(running.tree, stored.result.standing)
      ? 0
      : nextAnnounceDelay(running.tree.context);
    shortWay.finish(work, { standing: stored.result.standing, news, announceMs }, () => {
      // Inspectors show the message and each state of the applier. Without an inspector the applier needs only the result.
      if (isInspected(system)) tell();
      else
        system.get(applierName)?.send({
          type: 'payload.taken',
          verified: { sentOver: links, ...offered },
          applied,
        } satisfies PayloadTaken);
    });
  };
}

/** Takes an operator's change of the grove. `tell` sends it to the machines. */
export function takeChange(parts: NodeResources) {
  const { shortWay } = parts;
  const { afterAnswers = (work) => work() } = parts.ports;
  const publish = publishChange(parts);
  return (system: System, request: Publish, tell: () => void): void => {
    const supervisor: SnapshotOf<typeof supervisorMachine> = system.get('supervisor')?.getSnapshot();
    const tree: SnapshotOf<typeof treeMachine> = system.get(treeName)?.getSnapshot();
    const child: AnyActorRef | undefined = supervisor?.children.publisher;
    const publisher: SnapshotOf<typeof publisherMachine> = child?.getSnapshot();
    const isRunning = supervisor !== undefined && tree !== undefined && publisher !== undefined;
    if (!isRunning || !shortWay.isOpen || !publishesAtOnce(supervisor, publisher, request)) {
      tell();
      return;
    }
    const { requestId } = request;
    const done = attempt(() => publish({ request, current: publisher.context.current }));
    const published = { requestId, done };
    if (
      'error' in done ||
      done.result.type !== 'publish.stored' ||
      isAnnouncedFirst(tree, done.result.standing)
    ) {
      shortWay.pass({ published }, tell);
      return;
    }
    const event = publishedOf(request, done.result);
    // Filled before the machines read it, because `settle` sends the payload first.
    const links: string[] = [];
    shortWay.hold(() => links.push(...forward(parts, tree, verifiedOfPublished(supervisor.context, event))));
    afterAnswers(() => shortWay.sendHeld());
    const { standing } = done.result;
    // Without `sentOver` the tree sends each wire an event for the payload, which inspectors show.
    const result = isInspected(system) ? done.result : { sentOver: links, ...done.result };
    shortWay.finish(
      { published: { requestId, done: { result } }, sent: { hash: standing.version.hash, links } },
      { standing, news: newsOfPublished(supervisor, event), announceMs: nextAnnounceDelay(tree.context) },
      tell,
    );
  };
}

function runningActors(system: System, linkId: string): PayloadActors | null {
  const supervisor: SnapshotOf<typeof supervisorMachine> = system.get('supervisor')?.getSnapshot();
  const applier: SnapshotOf<typeof applierMachine> = system.get(applierName)?.getSnapshot();
  const tree: SnapshotOf<typeof treeMachine> = system.get(treeName)?.getSnapshot();
  const peer: SnapshotOf<typeof peerMachine> = system.get(peerName(linkId))?.getSnapshot();
  if (supervisor === undefined || applier === undefined || tree === undefined || peer === undefined)
    return null;
  return { supervisor, applier, tree, peer };
}

/** Sends the payload over the links that the tree would select, and returns these links. The tree's state stays. */
function forward(
  { wires }: NodeResources,
  { context }: SnapshotFrom<typeof treeMachine>,
  verified: PayloadVerified,
): readonly string[] {
  const sent: string[] = [];
  for (const { linkId, version, base } of pushesOf(context, verified)) {
    // A link that fails is left to its own actor, which sends the payload again and fails with the error.
    if ('result' in attempt(() => wires.get(linkId)?.(version, base))) sent.push(linkId);
  }
  return sent;
}
