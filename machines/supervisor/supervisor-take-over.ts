/**
 * The supervisor's steps for making this node the leader (a takeover). They decide when a takeover is
 * refused, and make the node wait for members before it publishes.
 */
import type { Refusal } from '../../src/node/protocol/types.ts';
import type { Membership, Publish } from '../events.ts';
import { sending, together } from '../step.ts';
import {
  type SupervisorContext,
  type SupervisorEffect,
  type SupervisorEvent,
  type SupervisorStep,
  settle,
} from './supervisor-context.ts';
import { subscribe } from './supervisor-services.ts';

export function isTakeOver(event: SupervisorEvent): event is Publish {
  return event.type === 'publish' && event.change.kind === 'take-over';
}

/**
 * Whether the takeover was asked for with the recovery key or with `--although-removed`. Such a takeover does
 * not wait for members, and ignores their claims that this node was removed.
 */
export function overridesMembers({ change }: Pick<Publish, 'change'>): boolean {
  return change.kind === 'take-over' && (change.recovery !== undefined || change.althoughRemoved === true);
}

// g[impl removal.no-take-over]
/**
 * Whether this node is revoked, or some member says that it is. The word of a single member is enough to
 * refuse a takeover, because a wrong refusal is cheap: the operator can override it. But a takeover by a
 * removed node would undo every change since its removal.
 */
export function knowsOfRemoval({ revoked, revocationReporters }: SupervisorContext): boolean {
  return revoked || revocationReporters.length > 0;
}

export const removedRefusal: Refusal = {
  code: 'requirements_invalid',
  message:
    'this node was revoked, and a takeover would undo that and every change since. If a thief revoked it, use --recovery-key FILE, or --although-removed',
  details: { removed: true },
};

// g[impl terms.take-over] g[impl terms.listen-first]
/** Begins a takeover. The node leads once it has published its first payload. */
export function takeOver(context: SupervisorContext, event: Publish): SupervisorStep {
  if (overridesMembers(event)) return begin(event, 'at-once');
  const replacing = context.membership?.leaderFingerprint ?? null;
  const seek: SupervisorEffect[] = [
    { do: 'dialLoop', event: { type: 'wake' } },
    { do: 'dialLoop', event: { type: 'members.seek', replacing } },
  ];
  return together(begin(event, 'after-listening'), { changes: {}, effects: seek });
}

function begin(event: Publish, term: 'at-once' | 'after-listening'): SupervisorStep {
  return {
    changes: { publishes: true, publishing: [event.requestId] },
    effects: [
      { do: 'spawn-service', name: 'publisher' },
      subscribe('publisher'),
      { do: 'publisher', event: { ...event, term } },
    ],
  };
}

export function endSeeking(): SupervisorStep {
  return sending({ do: 'dialLoop', event: { type: 'members.seek', replacing: null } });
}

/**
 * Whether this event from the publisher answers the takeover itself, and not a change that is queued after
 * it. The takeover is always the first pending request.
 */
export function answersTakeOver({ publishing }: SupervisorContext, event: SupervisorEvent): boolean {
  return 'requestId' in event && event.requestId === publishing[0];
}

// g[impl removal.no-take-over]
/**
 * While the takeover was waiting for members, the node has learnt that it was removed from the grove. This
 * refuses the takeover, and the changes that are queued after it.
 */
export function refuseAsRemoved({ publishing }: SupervisorContext): SupervisorStep {
  const effects = publishing.map((requestId) => settle(requestId, { ok: false, reason: removedRefusal }));
  return { changes: { publishing: [] }, effects };
}

/**
 * Whether the event brings a new claim that this node was removed, from a member that had not said so before.
 */
export function hearsOfRemoval({ revocationReporters }: SupervisorContext, event: SupervisorEvent): boolean {
  const reporters = event.type === 'links.changed' ? event.changes.revocationReporters : undefined;
  return reporters?.some((reporter) => !revocationReporters.includes(reporter)) ?? false;
}

/** Whether the leader is handing the grove over to this node. */
export function isNext(membership: Membership | null, ownFingerprint: string): boolean {
  return membership?.succession?.next === ownFingerprint;
}

// g[impl terms.hand-over]
/**
 * Starts a takeover because the leader has handed the grove over to this node. Like a leader that has just
 * started, the node first waits until members have said which versions they have.
 */
export function takeHandedOver(context: SupervisorContext): SupervisorStep {
  const event: Publish = {
    type: 'publish',
    requestId: `hand-over.${context.membership?.version.seq ?? 0}`,
    change: { kind: 'take-over' },
    expectSeq: null,
    force: false,
    actor: { kind: 'node', id: context.input.ownFingerprint, display: 'hand-over' },
  };
  return begin(event, 'after-listening');
}
