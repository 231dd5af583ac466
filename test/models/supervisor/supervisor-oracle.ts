/**
 * What the supervisor may do, from the rules `membership.*`, `gossip.trust`, `gossip.revocation` and
 * `leader.*`: how the node's life goes on, that each request is answered once, that trust, links and actors
 * follow the payload in force.
 */

import type { Membership, TrustSet } from '../../../machines/events.ts';
import type { PeerClosed } from '../../../machines/peer/peer-events.ts';
import type { SupervisorInput } from '../../../machines/supervisor/supervisor-context.ts';
import type { Row } from '../../machines/transition-rows.ts';
import { demand, to } from '../model.ts';
import type { Life, Step, SupervisorEvent, SupervisorMemory } from './supervisor-memory.ts';
import { judgeDaemonActor } from './supervisor-oracle-daemon.ts';
import { clonesAfter, judgeDuplicates, linkedLives, newLink, without } from './supervisor-oracle-links.ts';
import { judgeMessages, judgeTree } from './supervisor-oracle-messages.ts';

/** The states in which the node handles requests about apps. */
const working: readonly Life[] = [
  'outside',
  'founding',
  'joining',
  'following',
  'leading',
  'revoked',
  'leaving',
  'healing',
];
/** The states in which a failed applier or publisher may have had a version. */
const writing: readonly Life[] = ['founding', 'joining', 'following', 'leading', 'revoked'];
const restartsMax = 5;
const rereadsMax = 2;
const linkFailuresMax = 5;
const reportersMin = 2;
const services = ['applier', 'storeWriter', 'dialLoop', 'endpoint', 'apps', 'tree'];

export function beginSupervisor(
  { membership, revoked, beginsAgain = false }: SupervisorInput,
  first: Omit<Step, 'event' | 'planned'>,
) {
  const life = membership === null ? 'outside' : revoked ? 'revoked' : lifeOf(membership);
  const memory: SupervisorMemory = {
    life,
    membership: heldOf(membership),
    revoked: membership !== null && revoked,
    open: [],
    links: {},
    joinLink: null,
    clones: [],
    trusted: trustIn(first.rows) ?? [],
    reporters: [],
    restarts: 0,
    beginsAgain,
    beginnings: 0,
    linkFailures: {},
    degraded: false,
    flushed: false,
    daemonActor: null,
  };
  judgeAlways(memory, first.after);
  return memory;
}

export function judgeSupervisor(before: SupervisorMemory, step: Step): SupervisorMemory {
  const answered = judgeAnswers(before, step);
  const known = hear({ ...before, open: answered }, step);
  const life = lifeAfter(before, known, step);
  // Ending a join also ends its disk error.
  const isGivenUp = ['outside', 'failed', 'healing'].includes(life);
  const degraded = known.degraded && !(before.life === 'joining' && isGivenUp);
  const trusted = trustIn(step.rows) ?? before.trusted;
  const isJoinOver =
    life !== 'joining' || (step.event.type === 'peer.closed' && step.event.linkId === known.joinLink);
  const next = { ...known, life, degraded, trusted, joinLink: isJoinOver ? null : known.joinLink };
  judgeJoinLink(before, step);
  judgeBeginning(before, next, step);
  judgeMessages(before, next, step);
  judgeTree(before, next, step);
  judgeAlways(next, step.after);
  return { ...next, daemonActor: judgeDaemonActor(next, step) };
}

function hear(memory: SupervisorMemory, { event, rows, after }: Step): SupervisorMemory {
  const { links, life } = memory;
  switch (event.type) {
    case 'link.accepted':
    case 'link.dialled': {
      const isTaken = rows.some((row) => 'spawn' in row && row.spawn === `peer.${event.linkId}`);
      const fails = (memory.linkFailures[event.fingerprint] ?? 0) >= linkFailuresMax;
      const takes = linkedLives.includes(life) && !fails;
      const rejects = to(rows, 'endpoint').some(({ type }) => type === 'link.reject');
      demand(rejects === !takes, 'a link that nobody greets is closed');
      demand(isTaken === takes, `a link is ${takes ? 'greeted' : 'turned away'} here`);
      if (!isTaken) return memory;
      const direction = event.type === 'link.accepted' ? 'inbound' : 'outbound';
      return newLink(memory, event.linkId, { fingerprint: event.fingerprint, direction });
    }
    case 'peer.greeted': {
      const link = links[event.linkId];
      const welcome = [...linkedLives, 'joining'].includes(life);
      if (link === undefined || !welcome) return memory;
      const isFormer = life !== 'joining' && !fellowsOf(memory).includes(event.fingerprint);
      const isShownOut = (row: Row) => 'to' in row && 'code' in row.event && row.event.code === 4;
      demand(rows.some(isShownOut) === isFormer, 'a former member is shown out, and no other peer');
      const reporters = memory.reporters.filter(
        (reporter) => reporter !== event.fingerprint || life === 'joining' || isFormer,
      );
      const greeted = { ...links, [event.linkId]: { ...link, greeted: true, boot: event.boot } };
      const clones = clonesAfter(memory, event, rows);
      return judgeDuplicates(
        { ...memory, reporters, clones, links: greeted },
        event,
        rows.filter((row) => !isShownOut(row)),
      );
    }
    case 'peer.cloned':
      return { ...memory, clones: clonesAfter(memory, event, rows) };
    case 'peer.closed':
      return { ...without(memory, event.linkId), reporters: reportersAfter(memory, event) };
    case 'payload.published':
    case 'payload.applied':
      return isTaken(memory, event) ? holds(memory, event) : memory;
    case 'store.degraded':
      return { ...memory, degraded: true };
    case 'store.recovered':
      return { ...memory, degraded: false };
    case 'grove.departed':
      return life === 'leaving'
        ? { ...memory, membership: null, revoked: false, reporters: [], degraded: false }
        : memory;
    case 'book.flushed':
      return { ...memory, flushed: life === 'stopping' };
    case 'link.forgiven': {
      const { [event.fingerprint]: count = 0, ...others } = memory.linkFailures;
      return { ...memory, linkFailures: count > 1 ? { ...others, [event.fingerprint]: count - 1 } : others };
    }
    case 'beginning.due':
      return life === 'failed' ? { ...memory, restarts: 0, beginnings: memory.beginnings + 1 } : memory;
    case 'beginnings.forgiven':
      return { ...memory, beginnings: 0 };
    case 'store.reopened':
      return { ...memory, membership: heldOf(event.membership), links: {}, reporters: [], degraded: false };
    case 'store.ahead':
      return writing.includes(life) ? { ...memory, life: 'healing' } : memory;
    case 'restart.forgiven':
      return { ...memory, restarts: Math.max(0, memory.restarts - 1) };
    default:
      return fails(joined(memory, event, rows), event, after);
  }
}

// g[verify membership.begin-again]
/** A node that has given up plans one new beginning, later each time, and then replaces every child. */
function judgeBeginning(
  before: SupervisorMemory,
  next: SupervisorMemory,
  { event, rows, after }: Step,
): void {
  const delays = rows.flatMap((row) =>
    'raise' in row && Reflect.get(row.raise, 'type') === 'beginning.due' ? [row.delay] : [],
  );
  const plans = next.beginsAgain && next.life === 'failed' && before.life !== 'failed';
  const due = plans ? [Math.min(300_000, 5_000 * 2 ** next.beginnings)] : [];
  demand(delays.join() === due.join(), `begins again after "${delays}" ms, should after "${due}"`);
  const forgives = after.planned.some((one) => one.event.type === 'beginnings.forgiven');
  demand(!(forgives && next.life === 'failed'), 'the back-off does not end while the node has given up');
  if (event.type !== 'store.reopened') return;
  for (const service of services)
    demand(
      rows.some((row) => 'spawn' in row && row.spawn === service),
      `the ${service} begins anew`,
    );
}

/** A revoked node talks to its leader only. */
function fellowsOf({ membership, revoked }: SupervisorMemory): readonly string[] {
  if (membership === null) return [];
  return revoked ? [membership.leaderFingerprint] : membership.members;
}

/** The link that the join reached is greeted, or closed if the join has ended meanwhile. */
function joined(memory: SupervisorMemory, event: SupervisorEvent, rows: readonly Row[]): SupervisorMemory {
  if (event.type !== 'join.reached') return memory;
  const { linkId, fingerprint } = event;
  if (memory.life !== 'joining') {
    demand(to(rows, 'endpoint').length === 1, 'a link that nobody greets is closed');
    return memory;
  }
  demand(
    rows.some((row) => 'spawn' in row && row.spawn === `peer.${linkId}`),
    'the peer that the join reached is greeted',
  );
  return { ...newLink(memory, linkId, { fingerprint, direction: 'outbound' }), joinLink: linkId };
}

/** The join hears the events of its own link, and no others. */
function judgeJoinLink({ joinLink, links }: SupervisorMemory, { event, rows }: Step): void {
  const isOwn = 'linkId' in event && event.linkId === joinLink;
  const isDue = isOwn && ['peer.answered', 'peer.closed', 'candidate.judged'].includes(event.type);
  demand(to(rows, 'join').length === (isDue ? 1 : 0), 'the join hears of its own link only');
  if (isOwn && event.type === 'join.dropped' && event.linkId in links)
    demand(to(rows, `peer.${event.linkId}`).length === 1, 'a link that the join drops is closed');
}

/** A failed actor is replaced, except for links. One failure too many ends the node. */
function fails(memory: SupervisorMemory, event: SupervisorEvent, after: Step['after']): SupervisorMemory {
  if (!event.type.startsWith('xstate.error.actor.')) return memory;
  const { life, restarts, links } = memory;
  const id = event.type.replace('xstate.error.actor.', '');
  const failed = id.startsWith('peer.') ? links[id.replace('peer.', '')] : undefined;
  if (failed !== undefined) {
    // Links have a budget of their own, each peer's.
    const { fingerprint } = failed;
    const linkFailures = {
      ...memory.linkFailures,
      [fingerprint]: (memory.linkFailures[fingerprint] ?? 0) + 1,
    };
    return { ...without(memory, id.replace('peer.', '')), linkFailures };
  }
  // The failures of the daemon's actor do not count against the node.
  if (id === 'extra') return memory;
  if (['stopping', 'failed'].includes(life) || (life === 'leaving' && id === 'departGrove')) return memory;
  const peers = new Set(
    Object.values(links).flatMap(({ greeted, fingerprint }) => (greeted ? [fingerprint] : [])),
  );
  const allowed = restartsMax + (id === 'applier' && peers.size > 1 ? peers.size - 1 : 0);
  if (restarts >= allowed || id === 'reopenStore') return { ...memory, life: 'failed' };
  demand(
    !services.includes(id) || after.children.some((child) => child.id === id),
    'a failed actor is replaced',
  );
  // g[verify membership.reread]
  const isWriter = id === 'publisher' || (id === 'applier' && peers.size <= 1);
  const rereads = isWriter && restarts < rereadsMax && writing.includes(life);
  return { ...memory, restarts: restarts + 1, life: rereads ? 'healing' : life };
}

/** The payload that was stored is in force. */
function holds(
  memory: SupervisorMemory,
  event: Extract<SupervisorEvent, { membership: Membership }>,
): SupervisorMemory {
  const revoked = 'revokesUs' in event && event.revokesUs;
  const goesOnLeading = memory.life === 'leading' && event.membership.role === 'leader';
  const reporters = memory.reporters.filter(
    (reporter) => revoked || (goesOnLeading && event.membership.members.includes(reporter)),
  );
  return { ...memory, membership: heldOf(event.membership), revoked, reporters };
}

function isTaken({ life }: SupervisorMemory, { type }: SupervisorEvent): boolean {
  if (type === 'payload.published') return ['founding', 'leading'].includes(life);
  return ['joining', ...linkedLives].includes(life);
}

/**
 * Who ends a link with `revoked` and speaks of a number that is news to us; without one only the leader
 * counts.
 */
function reportersAfter(memory: SupervisorMemory, event: PeerClosed): readonly string[] {
  const { life, membership, reporters } = memory;
  if (!linkedLives.includes(life) || memory.revoked || event.by !== 'peer' || event.code !== 4)
    return reporters;
  const seq = /^seq=(\d+)$/.exec(event.reason)?.[1];
  const counts =
    seq === undefined
      ? event.fingerprint === membership?.leaderFingerprint
      : Number(seq) > (membership?.seq ?? 0);
  const others = reporters.filter((reporter) => reporter !== event.fingerprint);
  return counts ? [...others, event.fingerprint].slice(-reportersMin) : reporters;
}

export function isSuspected({ life, reporters, membership }: SupervisorMemory): boolean {
  const byLeader = reporters.includes(membership?.leaderFingerprint ?? '');
  return life === 'following' && (reporters.length >= reportersMin || byLeader);
}

/** Each request gets one answer: when its work ends, or at once when it is refused. */
function judgeAnswers({ open, life }: SupervisorMemory, { event, rows }: Step): readonly string[] {
  const asked =
    ['found', 'publish', 'join', 'addresses.learn', 'leave', 'jump.accept', 'child.request'].includes(
      event.type,
    ) && 'requestId' in event
      ? event.requestId
      : null;
  const waiting = asked === null ? open : [...open, asked];
  const settled = rows.flatMap((row) =>
    'emit' in row && 'verdict' in row.emit ? [(row.emit as unknown as { requestId: string }).requestId] : [],
  );
  const ours = settled.filter((id) => !id.startsWith('fork.'));
  for (const id of ours) demand(waiting.includes(id), `the request ${id} is answered, which nobody asked`);
  demand(new Set(ours).size === ours.length, 'a request is answered once');
  if (asked !== null) {
    const goesOn: { readonly [type: string]: readonly Life[] } = {
      found: ['outside'],
      join: ['outside'],
      publish: ['leading'],
      leave: ['following', 'leading', 'revoked'],
      'child.request': working,
      // One at a time.
      'jump.accept': open.includes('jump') ? [] : ['following', 'leading'],
    };
    const isForced = event.type !== 'leave' || event.force || life !== 'leading';
    const refused = !(goesOn[event.type] ?? []).includes(life) || !isForced;
    demand(
      ours.includes(asked) === refused,
      `a ${event.type} while ${life} is ${refused ? 'refused' : 'begun'}`,
    );
  }
  return waiting.filter((id) => !ours.includes(id));
}

/** The node's state after this event. */
function lifeAfter(before: SupervisorMemory, known: SupervisorMemory, { event }: Step): Life {
  const { life, open } = known;
  if (known.life === 'failed' && before.life !== 'failed') return 'failed';
  if (event.type === 'shutdown') return 'stopping';
  switch (life) {
    case 'outside':
      return event.type === 'found' ? 'founding' : event.type === 'join' ? 'joining' : life;
    case 'founding':
      return founded(event);
    case 'joining':
      if (event.type === 'payload.applied') return lifeOf(event.membership);
      return open.some((id) => id.startsWith('join')) ? life : 'outside';
    case 'following':
    case 'leading':
      if (event.type === 'payload.applied' && event.revokesUs) return 'revoked';
      return event.type === 'leave' && open.includes(event.requestId) ? 'leaving' : life;
    case 'revoked':
      // A payload that lists the node again brings it back.
      if (event.type === 'payload.applied' && !event.revokesUs) return lifeOf(event.membership);
      return event.type === 'leave' ? 'leaving' : life;
    case 'leaving':
      return left(known, event);
    case 'failed':
      return event.type === 'beginning.due' ? 'healing' : life;
    case 'healing':
      return event.type === 'store.reopened' ? storedLife(known) : life;
    case 'stopping':
      return hasStopped(known, event) ? 'stopped' : life;
    default:
      return life;
  }
}

/** The node first saves the address book, then stops when all links are closed or the time-out fires. */
function hasStopped({ flushed, links }: SupervisorMemory, { type }: SupervisorEvent): boolean {
  if (type.startsWith('xstate.after.')) return true;
  if (type !== 'book.flushed' && !type.startsWith('xstate.done.actor.peer.')) return false;
  return flushed && Object.keys(links).length === 0;
}

function founded({ type }: SupervisorEvent): Life {
  if (type === 'payload.published') return 'leading';
  return type === 'publish.refused' || type === 'xstate.error.actor.publisher' ? 'outside' : 'founding';
}

function left(memory: SupervisorMemory, { type }: SupervisorEvent): Life {
  if (type === 'grove.departed') return 'outside';
  const stays = type === 'depart.failed' || type === 'xstate.error.actor.departGrove';
  return stays ? storedLife(memory) : memory.life;
}

function storedLife({ membership, revoked }: SupervisorMemory): Life {
  if (membership === null) return 'outside';
  return revoked ? 'revoked' : membership.role === 'leader' ? 'leading' : 'following';
}

/** What holds whenever the node is at rest. */
function judgeAlways(
  { life, membership, trusted, open, links }: SupervisorMemory,
  { children }: Step['after'],
): void {
  if (life === 'stopped') return;
  const member = ['following', 'leading', 'leaving'].includes(life);
  const ids = children.map(({ id }) => id);
  // A reread keeps the trust gate for its one step.
  if (life !== 'leaving' && life !== 'healing') {
    const fetcher = life === 'revoked' && membership !== null ? [membership.leaderFingerprint] : [];
    const members = member ? (membership?.members ?? []) : fetcher;
    demand(trusted.join() === members.join(), `trusts ${trusted}, should trust ${members}`);
  }
  const isStill = ['stopping', 'failed', 'healing'].includes(life);
  if (isStill) return;
  demand(
    ids.includes('publisher') === (life === 'leading' || life === 'founding'),
    `a publisher while ${life}`,
  );
  demand(ids.includes('trial') === (life === 'leading'), `a trial's machine while ${life}`);
  for (const service of services) demand(ids.includes(service), `there is no ${service}`);
  const peers = ids.filter((id) => id.startsWith('peer.')).toSorted();
  const due = Object.keys(links).map((id) => `peer.${id}`);
  demand(peers.join() === due.toSorted().join(), `peers ${peers}, should be ${due}`);
  const kinds: { readonly [life: string]: readonly string[] } = {
    founding: ['found'],
    joining: ['join'],
    leaving: ['leave'],
    leading: ['publish'],
  };
  const allowed = kinds[life] ?? [];
  // A wish for a number ends with what the applier makes of it, and one about an app with its actor's word,
  // wherever that finds the node.
  const bound = open.filter((id) => !/^(jump|app)/.test(id));
  demand(
    bound.every((id) => allowed.some((kind) => id.startsWith(kind))),
    `${open} wait while ${life}`,
  );
}

function trustIn(rows: readonly Row[]): readonly string[] | null {
  const sets = to(rows, 'endpoint').filter(
    ({ type }) => type === 'trust.set',
  ) as unknown as readonly TrustSet[];
  return sets.at(-1)?.members ?? null;
}

function heldOf(membership: Membership | null): SupervisorMemory['membership'] {
  if (membership === null) return null;
  const { members, role, leaderFingerprint, version } = membership;
  return { members, role, leaderFingerprint, seq: version.seq };
}

function lifeOf({ role }: Pick<Membership, 'role'>): Life {
  return role === 'leader' ? 'leading' : 'following';
}
