/** The supervisor and its children: their input, and what happens when one fails. */
import {
  closeCodes,
  isListed,
  linkFailuresMax,
  parseTimestamp,
  restartsMax,
} from '../../src/protocol/index.ts';
import type { Refusal } from '../../src/protocol/types.ts';
import { peerName } from '../actor-of-node.ts';
import type { DialInput } from '../dial/dial-context.ts';
import type { LinkDialled } from '../dial/dial-events.ts';
import type { GroveResume, LinkAccepted, PayloadApplied } from '../events.ts';
import type { ReportsInput, TreeInput } from '../gossip-events.ts';
import {
  type LinkRecord,
  type ServiceName,
  type SupervisorContext,
  type SupervisorEffect,
  type SupervisorStep,
  settle,
} from './supervisor-context.ts';
import { doubtOf, isSuspected, membersToDial, suspect, trustCompanions } from './supervisor-links.ts';
import { trustOf } from './supervisor-payloads.ts';

/** Children of every node. Only a leader also has a publisher and a trial. */
const services: readonly ServiceName[] = [
  'endpoint',
  'bookkeeper',
  'applier',
  'tree',
  'reports',
  'replaced',
  'probes',
  'enrolments',
  'dialLoop',
  'paramActuator',
];

export function startServices(context: SupervisorContext): SupervisorStep {
  const spawned = services.map((name): SupervisorEffect => ({ do: 'spawn-service', name }));
  return { changes: {}, effects: [...spawned, ...refusals(context)] };
}

// g[impl membership.instead]
/** Goes on with the grove that the store has kept. The children that forgot it begin anew, as after a start. */
export function resumeGrove(context: SupervisorContext, event: GroveResume): SupervisorStep {
  const { actor, standing, revoked, companions, book, reports } = event;
  if (standing === null) return { changes: {}, effects: [] };
  const restarts = (['applier', 'tree', 'reports', 'dialLoop'] as const).flatMap(
    (name): SupervisorEffect[] => [
      { do: 'stop', id: name },
      { do: 'spawn-service', name },
    ],
  );
  const { groveId: grove_id, leaderFingerprint: leader_fp, version } = standing;
  const joined = { type: 'grove.joined' as const, grove_id, leader_fp, seq: version.seq, actor };
  return {
    changes: { standing, revoked, companions, book, input: { ...context.input, reports } },
    effects: [...restarts, ...refusals(context), { do: 'emit', event: joined }],
  };
}

/** The refused payloads from the store, each for its remaining time. */
function refusals({ input }: SupervisorContext): SupervisorEffect[] {
  const startedMs = parseTimestamp(input.at) ?? 0;
  return input.refused.map(({ hash, untilMs }) => {
    return { do: 'tree', event: { type: 'payload.refused', hash, forMs: untilMs - startedMs } };
  });
}

export function applierInput({ input, standing }: SupervisorContext) {
  const { ownFingerprint, refused, strictTimestampWindow, limits } = input;
  return { ownFingerprint, standing, refused, strictTimestampWindow, limits };
}

export function treeInput({ input, standing }: SupervisorContext): TreeInput {
  const { ownFingerprint, boot, announceFirstBytes, wasInterrupted } = input;
  return { ownFingerprint, boot, announceFirstBytes, standing, wasInterrupted };
}

export function reportsInput({ input, standing, revoked }: SupervisorContext): ReportsInput {
  const { ownFingerprint, reports: known } = input;
  return { ownFingerprint, standing: revoked ? null : standing, known };
}

export function publisherInput({ input, standing }: SupervisorContext) {
  return { ownFingerprint: input.ownFingerprint, standing };
}

export function dialInput(context: SupervisorContext): DialInput {
  const { input, book } = context;
  const { ownFingerprint: fingerprint, ownAddresses, listensOnLoopback, seed, at } = input;
  const members = membersToDial(context);
  const rows = book.filter((row) => isListed(members, row.fingerprint));
  const leads = !context.revoked && context.standing?.role === 'leader';
  const line = input.metered ? { metered: true } : {};
  return { fingerprint, members, leads, rows, ownAddresses, listensOnLoopback, seed, at, ...line };
}

/** A leader whose departure failed has links already: who is there has greeted it. */
export function startPublisher(context: SupervisorContext): SupervisorStep {
  return {
    changes: { publishes: true },
    effects: [{ do: 'spawn-service', name: 'publisher' }, ...heardSoFar(context)],
  };
}

// g[impl leader.lost-disk]
/** A leader that lost its disk received its newest payload from a member, so that member counts as heard. */
export function startLeading(context: SupervisorContext, { standing }: PayloadApplied): SupervisorStep {
  return {
    changes: { standing, publishes: true },
    effects: [{ do: 'spawn-service', name: 'publisher' }, ...heardSoFar({ ...context, standing })],
  };
}

/** Nothing is published any more; changes that wait are answered. */
export function stopPublisher(context: SupervisorContext): SupervisorStep {
  return {
    changes: { publishes: false, publishing: [] },
    effects: [{ do: 'stop', id: 'publisher' }, ...unanswered(context.publishing, stoppedLeading)],
  };
}

/** The publisher failed before the node led. The failure counts, and no new publisher is needed. */
export function dropPublisher({ restarts, publishing }: SupervisorContext): SupervisorStep {
  return {
    changes: { restarts: restarts + 1, publishes: false, publishing: [] },
    effects: [{ do: 'forgive-later' }, ...unanswered(publishing, lost), { do: 'stop', id: 'publisher' }],
  };
}

// g[impl membership.link-failures]
/** Failures of links have their own limit, because a peer's messages must not be able to stop the node. */
export function failsTooOften(context: SupervisorContext, actorId: string): boolean {
  return context.restarts >= restartsMax && linkOf(context, actorId) === undefined;
}

export function linksFailTooOften({ linkFailures }: SupervisorContext, fingerprint: string): boolean {
  return linkFailures.filter((failed) => failed === fingerprint).length >= linkFailuresMax;
}

function linkOf({ links }: SupervisorContext, actorId: string): LinkRecord | undefined {
  return Object.values(links).find(({ linkId }) => actorId === peerName(linkId));
}

// g[impl membership.supervision]
/** Replaces a failed child and leaves the others running. A failed link is closed, and its peer dials again. */
export function replaceChild(context: SupervisorContext, actorId: string): SupervisorStep {
  const link = linkOf(context, actorId);
  if (link !== undefined) return closeFailed(context, link);
  const counted = { changes: { restarts: context.restarts + 1 }, forgive: { do: 'forgive-later' } as const };
  const name = ([...services, 'publisher', 'trial'] as const).find((service) => service === actorId);
  if (name === undefined)
    return { changes: counted.changes, effects: [counted.forgive, { do: 'stop', id: actorId }] };
  return {
    changes: { ...counted.changes, ...forgotten(name) },
    effects: [
      counted.forgive,
      { do: 'stop', id: actorId },
      { do: 'spawn-service', name },
      ...primed(context, name),
    ],
  };
}

function closeFailed(
  context: SupervisorContext,
  { linkId, fingerprint, greetedAt }: LinkRecord,
): SupervisorStep {
  const { [linkId]: _failed, ...links } = context.links;
  const reason = 'internal mistake on this link';
  const greeted = greetedAt !== null;
  const told: SupervisorEffect[] = greeted
    ? [{ do: 'emit', event: { type: 'grove.peer-disconnected', fp: fingerprint, reason } }]
    : [];
  return {
    changes: { links, linkFailures: [...context.linkFailures, fingerprint] },
    effects: [
      { do: 'forgive-later', fingerprint },
      { do: 'stop', id: peerName(linkId) },
      { do: 'endpoint', event: { type: 'link.reject', linkId, code: closeCodes.protocolError, reason } },
      { do: 'tree', event: { type: 'link.gone', linkId } },
      ...told,
      { do: 'dialLoop', event: { type: 'link.down', linkId, fingerprint, greeted, error: true, reason } },
    ],
  };
}

// g[impl membership.link-failures]
/** A link to a peer whose links failed again and again. */
export function turnAwayFailing(
  _context: SupervisorContext,
  { type, linkId, fingerprint }: LinkAccepted | LinkDialled,
): SupervisorStep {
  const reason = 'links to this peer failed too often within a minute';
  const reject: SupervisorEffect = {
    do: 'endpoint',
    event: { type: 'link.reject', linkId, code: closeCodes.busy, reason },
  };
  if (type === 'link.accepted') return { changes: {}, effects: [reject] };
  const down = { type: 'link.down' as const, linkId, fingerprint, greeted: false, error: true, reason };
  return { changes: {}, effects: [reject, { do: 'dialLoop', event: down }] };
}

export function forgiveLink({ linkFailures }: SupervisorContext, fingerprint: string): SupervisorStep {
  const index = linkFailures.indexOf(fingerprint);
  return { changes: { linkFailures: linkFailures.filter((_failed, at) => at !== index) }, effects: [] };
}

/** Requests that went down with a child are answered by `primed`. */
function forgotten(name: ServiceName): Partial<SupervisorContext> {
  if (name === 'publisher') return { publishing: [] };
  if (name === 'paramActuator') return { appRequests: [] };
  return name === 'applier' ? { accepting: null } : {};
}

/** Sends a restarted child the events that it missed. */
function primed(context: SupervisorContext, name: ServiceName): SupervisorEffect[] {
  const { standing } = context;
  switch (name) {
    case 'endpoint':
      return standing === null || context.revoked
        ? [...trustCompanions(context).effects]
        : [{ do: 'endpoint', event: trustOf(standing) }];
    case 'applier':
      return [
        ...(context.accepting === null
          ? []
          : [settle(context.accepting, { ok: false as const, reason: lostJump })]),
        ...(context.join === null
          ? []
          : [{ do: 'applier' as const, event: { type: 'join.began' as const, pin: context.join.pin } }]),
      ];
    case 'tree':
      return [...refusals(context), ...linksAgain(context)];
    case 'dialLoop':
      return [...linksUp(context), ...(isSuspected(context) ? suspect(context, true).effects : [])];
    case 'publisher':
      return [...unanswered(context.publishing, lost), ...heardSoFar(context)];
    case 'paramActuator':
      return unanswered(context.appRequests, lostApp);
    default:
      return [];
  }
}

/** Each link is greeted anew, and its peer actor tells what the peer said last. */
function linksAgain({ links }: SupervisorContext): SupervisorEffect[] {
  return Object.values(links).flatMap(({ linkId, fingerprint }): SupervisorEffect[] => [
    { do: 'tree', event: { type: 'link.opened', linkId, fingerprint, isKnown: false } },
    { do: 'peer', linkId, event: { type: 'peer.introduce' } },
  ]);
}

function linksUp({ links }: SupervisorContext): SupervisorEffect[] {
  return Object.values(links).flatMap(
    ({ linkId, fingerprint, address, direction, greetedAt: at }): SupervisorEffect[] =>
      at === null
        ? []
        : [{ do: 'dialLoop', event: { type: 'link.up', linkId, fingerprint, address, direction, at } }],
  );
}

function unanswered(requestIds: readonly string[], reason: Refusal): SupervisorEffect[] {
  return requestIds.map((requestId) => settle(requestId, { ok: false, reason }));
}

/** Members whose greeting a new publisher need not wait for, and the newer payloads that they claimed. */
export function heardSoFar({ links, standing }: SupervisorContext): SupervisorEffect[] {
  const seq = standing?.version.seq ?? 0;
  const greeted = Object.values(links).filter(({ greetedAt }) => greetedAt !== null);
  return greeted.map((link) => ({
    do: 'publisher',
    event: { type: 'member.heard', fingerprint: link.fingerprint, seq, ...link.ahead, ...doubtOf(link) },
  }));
}

const stoppedLeading: Refusal = {
  code: 'operation_in_progress',
  message: 'the node stopped leading before this was published: nothing changed',
};

// g[impl leader.failed-publish]
const lost: Refusal = {
  code: 'internal',
  message:
    'publishing failed inside the node: read `grove status` to see whether the change is in, then try again',
};

const lostJump: Refusal = {
  code: 'internal',
  message:
    'accepting failed inside the node: read `grove status` to see whether the version is stored, then try again',
};

const lostApp: Refusal = {
  code: 'internal',
  message:
    'the actor for apps failed inside the node: read `apps show` to see whether the change is in, then try again',
};

export function forgiveRestart({ restarts }: SupervisorContext): SupervisorStep {
  return { changes: { restarts: Math.max(0, restarts - 1) }, effects: [] };
}

export function noteFailure(_context: SupervisorContext, actorId: string, error: unknown): SupervisorStep {
  const failure = `${actorId} failed again after ${restartsMax} restarts: ${errorText(error)}`;
  return { changes: { failure }, effects: [{ do: 'emit', event: { type: 'node.failed', detail: failure } }] };
}

export function errorText(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
