/**
 * The feed in the message format of `@statelyai/inspect`, for third-party tools: one JSON object a message.
 * The same allow-list applies, and a slow tool loses messages.
 */
import type { WebSocket } from 'ws';
import type { InspectionEvent } from 'xstate';
import { feedWaitingBytesMax, recordsKept } from '../limits.ts';
import {
  actorsBelow,
  type InspectedActor,
  machineOf,
  type PlacedActor,
  type ShownSnapshot,
  snapshotOf,
} from './actors.ts';
import type { FeedBroadcaster } from './feed-broadcaster.ts';
import { showContext, showEvent } from './records.ts';

/** The version of `@statelyai/inspect` whose messages are written. */
const formatVersion = '0.7.2';

interface Waiting {
  readonly at: number;
  readonly event: InspectionEvent;
}

/** Sends every actor that runs, and then what happens, until the returned function is called. */
export function attachTool(socket: WebSocket, broadcaster: FeedBroadcaster): () => void {
  let waiting: Waiting[] = [];
  let count = 0;
  const send = (message: object): void => {
    count += 1;
    socket.send(JSON.stringify({ ...message, id: String(count), _version: formatVersion }));
  };
  const subscription = broadcaster.inspect((event) => {
    if (waiting.length < recordsKept) waiting.push({ at: broadcaster.now(), event });
  });
  const removeReader = broadcaster.addReader(() => {
    const taken = waiting;
    waiting = [];
    if (socket.bufferedAmount > feedWaitingBytesMax) return;
    for (const { at, event } of taken) {
      const message = messageOf(event);
      if (message !== null) send({ ...message, rootId: event.rootId, createdAt: String(at) });
    }
  });
  const now = String(broadcaster.now());
  for (const placed of actorsBelow(broadcaster.root)) {
    send({ ...actorMessage(placed), rootId: broadcaster.root.sessionId, createdAt: now });
  }
  return () => {
    subscription.unsubscribe();
    removeReader();
    waiting = [];
  };
}

/** Null for what the format has no message for. */
function messageOf(inspected: InspectionEvent): object | null {
  const actor = inspected.actorRef as unknown as InspectedActor;
  if (inspected.type !== '@xstate.event' && inspected.type !== '@xstate.snapshot') return null;
  const { type, event } = inspected;
  const { sessionId } = actor;
  if (inspected.type === '@xstate.snapshot') {
    const snapshot = shownSnapshot(actor, inspected.snapshot as ShownSnapshot);
    return { type, sessionId, event: showEvent(event.type, event), snapshot };
  }
  const source = inspected.sourceRef as unknown as InspectedActor | undefined;
  // The sender of an actor's first event is its parent.
  if (event.type === 'xstate.init') return actorMessage({ actor, parent: source ?? null });
  return { type, sessionId, sourceId: source?.sessionId, event: showEvent(event.type, event) };
}

function actorMessage({ actor, parent }: PlacedActor): object {
  return {
    type: '@xstate.actor',
    name: actor.id,
    sessionId: actor.sessionId,
    parentId: parent?.sessionId,
    definition: definitionOf(actor),
    snapshot: shownSnapshot(actor, snapshotOf(actor)),
  };
}

function shownSnapshot(actor: InspectedActor, { status = 'active', value, context }: ShownSnapshot): object {
  return { status, value, context: showContext(machineOf(actor), context) ?? {} };
}

/** The statechart as it was written, without its functions. */
function definitionOf({ id, logic }: InspectedActor): string {
  return JSON.stringify(logic?.config ?? { id }, (_name, value: unknown) =>
    typeof value === 'function' ? { type: value.name === '' ? 'a function' : value.name } : value,
  );
}
