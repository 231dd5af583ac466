/**
 * What the supervisor tells links, tree, endpoint and publisher: `gossip.revocation`, `membership.trust`,
 * `leader.recovery`.
 */

import type { Membership } from '../../../machines/events.ts';
import type { Row } from '../../machines/transition-rows.ts';
import { demand, to } from '../model.ts';
import type { Step, SupervisorMemory } from './supervisor-memory.ts';
import { linkedLives } from './supervisor-oracle-links.ts';

/** Judges the order and content of the messages to links, endpoint and publisher. */
export function judgeMessages(before: SupervisorMemory, next: SupervisorMemory, { event, rows }: Step): void {
  const peers = rows.flatMap((row) => ('to' in row && row.to.startsWith('peer.') ? [row] : []));
  for (const { to: peer } of peers) {
    const id = peer.replace('peer.', '');
    demand(id in before.links || id in next.links, 'nothing is said to a link that is gone');
  }
  if (event.type === 'payload.applied' || event.type === 'payload.published')
    judgeRevocation(before, next, event, rows);
  if (event.type === 'payload.applied' && before.life === 'leading' && next.life === 'leading') {
    const sent = to(rows, 'publisher') as readonly { readonly membership?: Membership }[];
    demand(
      sent.some(({ membership }) => membership?.version.seq === event.membership.version.seq),
      'a leader that takes a payload from a member publishes on top of it',
    );
  }
  if (event.type === 'candidate.judged') {
    const sent = to(rows, `peer.${event.linkId}`).filter(({ type }) => type === 'candidate.judged').length;
    const due = event.linkId in before.links && ['refused', 'parked'].includes(event.outcome.kind);
    demand(sent === (due ? 1 : 0), 'a link hears once that its payload was refused');
  }
  const ended = rows.some((row) => 'emit' in row && (row.emit as Said).type === 'node.failed');
  demand(
    ended === (next.life === 'failed' && before.life !== 'failed'),
    'the node says once that it cannot go on',
  );
  const ends = ['stopping', 'failed'].includes(next.life) && next.life !== before.life;
  const closes = ends || (next.revoked && !before.revoked);
  const leaves = before.life === 'leaving' && next.life === 'outside';
  if (closes || leaves) {
    const sent = peers.filter(({ event: said }) =>
      ['peer.close', 'peer.revoke'].includes((said as Said).type),
    );
    const ids = new Set(sent.map(({ to: peer }) => peer.replace('peer.', '')));
    for (const id of Object.keys(next.links)) demand(ids.has(id), `every link closes: ${id} does not`);
  }
}

type Said = { readonly type: string; readonly linkId?: string };

/**
 * Removed members are told first, then the trust gate closes, then the remaining peers learn of the new
 * payload.
 */
function judgeRevocation(
  before: SupervisorMemory,
  next: SupervisorMemory,
  {
    membersRemoved,
    membership,
  }: { readonly membersRemoved: readonly string[]; readonly membership: Membership },
  rows: readonly Row[],
): void {
  if (
    next.membership?.seq !== membership.version.seq ||
    next.revoked ||
    next.membership === before.membership
  )
    return;
  const order = rows.flatMap((row) => ('to' in row ? [`${row.to} ${(row.event as Said).type}`] : []));
  const gate = order.indexOf('endpoint trust.set');
  for (const [id, { fingerprint }] of Object.entries(next.links)) {
    if (!membersRemoved.includes(fingerprint)) continue;
    const word = order.indexOf(`peer.${id} peer.revoke`);
    demand(word >= 0 && word < gate, `who is out is told first: ${id}`);
  }
  demand(order.indexOf('tree payload.stored') > gate, 'the others hear what is held, and then');
}

/** The tree has to hear of every link and every payload exactly once. */
export function judgeTree(before: SupervisorMemory, next: SupervisorMemory, step: Step): void {
  const sent = (to(step.rows, 'tree') as readonly Said[])
    .filter(({ type }) => type !== 'link.replaced')
    .map(({ type, linkId }) => (typeof linkId === 'string' ? `${type} ${linkId}` : type));
  const due = dueToTree(before, next, step.event);
  demand(
    sent.toSorted().join() === due.toSorted().join(),
    `the tree hears "${sent.join()}", should hear "${due.join()}"`,
  );
}

function dueToTree(
  before: SupervisorMemory,
  next: SupervisorMemory,
  event: Step['event'],
): readonly string[] {
  const isReplaced = event.type === 'xstate.error.actor.tree' && next.restarts > before.restarts;
  const opened = Object.keys(next.links).filter((id) => isReplaced || !(id in before.links));
  const gone = Object.keys(before.links).filter((id) => !(id in next.links));
  const isLeft =
    ['outside', 'failed', 'healing'].includes(next.life) &&
    ['joining', 'leaving'].includes(before.life) &&
    next.membership === null;
  return [
    ...opened.map((id) => `link.opened ${id}`),
    ...gone.map((id) => `link.gone ${id}`),
    ...(isLeft ? ['grove.left'] : []),
    ...payloadsDue(before, next, event),
  ];
}

function payloadsDue(
  before: SupervisorMemory,
  next: SupervisorMemory,
  event: Step['event'],
): readonly string[] {
  switch (event.type) {
    case 'payload.published':
    case 'payload.applied': {
      if (next.membership === before.membership || next.revoked) return [];
      const out = Object.entries(next.links).filter(([, { fingerprint }]) =>
        event.membersRemoved.includes(fingerprint),
      );
      return [...out.map(([id]) => `link.revoked ${id}`), 'payload.stored'];
    }
    case 'payload.rejected': {
      const hears = ['joining', 'following', 'leading'].includes(before.life);
      // A bad signature says nothing about the payload whose hash was named.
      return hears && event.reason !== 'signature_invalid' ? ['payload.refused'] : [];
    }
    case 'candidate.judged': {
      const words: { readonly [kind: string]: string } = {
        duplicate: 'payload.copied',
        forked: 'payload.forked',
      };
      const word = words[event.outcome.kind];
      return word !== undefined && event.linkId in before.links ? [`${word} ${event.linkId}`] : [];
    }
    case 'link.retire':
      return linkedLives.includes(before.life) ? ['link.surplus'] : [];
    default:
      return [];
  }
}
