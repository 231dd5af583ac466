/**
 * The broadcast tree along which payloads travel, after Plumtree (Leitão, Pereira, Rodrigues, "Epidemic
 * Broadcast Trees", 2007).
 *
 * Every member needs every payload quickly, and many members pay for each byte. Sending a payload over all
 * links is quick and survives failures, but costs a copy for each link. A fixed tree costs one copy for each
 * member, but one dead node cuts off all members behind it.
 *
 * So each link is eager or lazy, as the receiver chooses. Over an eager link a payload is sent at once. Over
 * a lazy link it is only announced, with a short `hello`. A node that gets a second copy prunes the link that
 * brought it, which makes the link lazy. A node that hears an announcement and gets no payload grafts the
 * announcing link, which makes it eager. The eager links thus settle into a tree of the quickest paths, and
 * the lazy links repair that tree.
 *
 * What must always hold:
 * - Only verified payloads are sent, and a hello announces only a payload that is stored.
 * - When publishing pauses, every peer that has said hello and lacks the stored payload is sent either that
 *   payload or an announcement of it.
 * - A missing payload is requested from one announcer at a time, so that a slow line carries one copy.
 * - A removed member is sent no payload but the one that removes it.
 *
 * The tree is one function from state and event to state and outputs, without clock, randomness or IO. This
 * file hands each event to one of Plumtree's parts:
 * - `eager-push.ts` sends payloads.
 * - `lazy-push.ts` announces them.
 * - `tree-repair.ts` grafts and prunes links.
 * - `tree-links.ts` keeps track of the links that open and close, and reads their hellos.
 *
 * `tree-state.ts` declares the state, the events and the outputs.
 */

import { pushPayload, sendRemoval, settleFork } from './eager-push.ts';
import { announceAtRest, announceRound, fullRoundsAfter, noteStored } from './lazy-push.ts';
import {
  closeSpareLinks,
  forgetClosedLink,
  hearGreeting,
  hearHello,
  openLink,
  replaceLink,
} from './tree-links.ts';
import {
  askForWhole,
  askNextAnnouncer,
  endSearch,
  noteRefusedPayload,
  prune,
  stopSearch,
} from './tree-repair.ts';
import type { TreeEvent, TreeOutput, TreeState } from './tree-state.ts';
import { noVersion, Turn } from './tree-turn.ts';

type TreeInput = Pick<TreeState, 'fingerprint' | 'boot' | 'announceFirstBytes' | 'claim'> & {
  readonly lineBytes: number;
  readonly isRecovering?: boolean | undefined;
};

interface TreeStep {
  readonly state: TreeState;
  readonly outputs: readonly TreeOutput[];
}

export function initialTree(input: TreeInput): TreeState {
  const { fingerprint, boot, announceFirstBytes, claim, lineBytes, isRecovering = false } = input;
  return {
    fingerprint,
    boot,
    announceFirstBytes,
    claim,
    newest: { version: claim?.version ?? noVersion, lineBytes, patch: null },
    links: [],
    source: null,
    delivery: null,
    search: null,
    refused: [],
    quietRounds: 0,
    fullRounds: fullRoundsAfter.repair,
    announcing: false,
    isInBurst: false,
    isRested: true,
    isRecovering,
  };
}

export function handleInTree(state: TreeState, event: TreeEvent): TreeStep {
  const turn = new Turn(state);
  switch (event.type) {
    case 'link.opened':
      openLink(turn, event);
      break;
    case 'link.greeted':
      hearGreeting(turn, event.linkId, event.hello);
      break;
    case 'link.heard':
      hearHello(turn, event.linkId, event.hello);
      break;
    case 'link.replaced':
      replaceLink(turn, event);
      break;
    case 'link.gone':
      forgetClosedLink(turn, event.linkId);
      break;
    case 'link.surplus':
      closeSpareLinks(turn, event.fingerprint);
      break;
    case 'link.revoked':
      sendRemoval(turn, event.linkId, event.version, event.isFormer === true);
      break;
    case 'payload.verified':
      if (pushPayload(turn, event)) endSearch(turn, event.offer.version);
      break;
    case 'payload.stored':
      noteStored(turn, event.claim, event.lineBytes);
      break;
    case 'payload.copied':
      prune(turn, event.linkId, event.seq);
      break;
    case 'payload.forked':
      settleFork(turn, event.linkId, event.version);
      break;
    case 'payload.refused':
      noteRefusedPayload(turn, event.hash);
      break;
    case 'refusal.forgotten':
      turn.change({ refused: state.refused.filter((hash) => hash !== event.hash) });
      break;
    case 'patch.unreadable':
      askForWhole(turn, event.linkId);
      break;
    case 'grove.left':
      leaveGrove(turn);
      break;
    case 'announcements.due':
      announceRound(turn);
      break;
    case 'rest.due':
      announceAtRest(turn);
      break;
    case 'recovery.due':
      turn.change({ isRecovering: false });
      break;
    case 'search.due':
      askNextAnnouncer(turn);
      break;
    default:
      // Like every actor, the tree ignores an event that it does not know.
      event satisfies never;
  }
  return { state: turn.state, outputs: turn.outputs };
}

function leaveGrove(turn: Turn): void {
  turn.change({
    claim: null,
    newest: { version: noVersion, lineBytes: 0, patch: null },
    source: null,
    refused: [],
  });
  stopSearch(turn);
}
