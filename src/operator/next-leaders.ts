/** Who could lead next: the keys that can still take the grove, and whether a candidate is heard. */
import { isFollowed, noticesOf } from '../../actors/index.ts';
import { routeTo } from '../deploy/apps/methods/diagnose.ts';
import { verdictsOf } from '../deploy/rollouts/actors/member-verdicts.ts';
import type { GroveStore } from '../ports/index.ts';
import { type GrantedLine, grantedLines, leadingRights, payloadView, signOfLife } from '../protocol/index.ts';
import type { Payload } from '../protocol/types.ts';
import { connectedPeers, currentPayload, knownAddresses, knownReports } from './grove-view.ts';
import type { ControlSources } from './node-view.ts';
import type { LeadingKey } from './served-node.ts';

// g[impl removal.keys-that-lead]
export function leadingKeys(parts: ControlSources): readonly LeadingKey[] {
  const payload = currentPayload(parts);
  if (payload?.terms === undefined) return [];
  const rows = parts.store.leadingKeys();
  const remembered = rows.flatMap(({ fingerprint, line }) => (line === null ? [] : [{ fingerprint, line }]));
  const rights = leadingRights(payload, [...remembered, ...grantsInHistory(parts.store, payload)]);
  return [...rights].map(([fingerprint, why]) => {
    const member = payload.members.find(({ fp }) => fp === fingerprint);
    const row = rows.find((known) => known.fingerprint === fingerprint);
    const is_member = member !== undefined;
    const is_destroyed = !is_member && row?.isDestroyed === true;
    return { fingerprint, label: member?.label ?? row?.label ?? null, why, is_member, is_destroyed };
  });
}

/** Reading old payloads takes time, and their grants are the same until the next payload. */
const grantsBefore = new WeakMap<Payload, readonly GrantedLine[]>();

/** The grants of the payloads that the terms went on from. An earlier program did not note them when a term ended. */
function grantsInHistory(store: GroveStore, payload: Payload): readonly GrantedLine[] {
  const grants =
    grantsBefore.get(payload) ??
    (payload.terms ?? []).slice(1).flatMap(({ after }) => {
      const base = after === undefined ? null : store.payloadAt(after.seq);
      return base === null ? [] : grantedLines(payloadView(base.signed.payload));
    });
  grantsBefore.set(payload, grants);
  return grants;
}

// g[impl terms.heard]
/** Addresses of a member come from its own links, from those of other members, or from an operator. */
export function wasHeard(parts: ControlSources, fingerprint: string): boolean {
  if (knownReports(parts).known.get(fingerprint) !== undefined) return true;
  const row = knownAddresses(parts)[fingerprint];
  if (row === undefined) return false;
  return (
    row.lastConnectedAt !== null ||
    row.addresses.some(({ source }: { readonly source: string }) => source !== 'configured')
  );
}

const firstLinkWithinMs = 3_000;
const lookEveryMs = 50;
const answerWithinMs = 5_000;
const askEveryMs = 1_000;
/** All rounds together stay below the number of exchanges that a node keeps. */
const askedAtOnceMax = 8;

// g[impl terms.heard]
/** `grove join` can answer on the member before its first link is made. */
export function isHeardSoon(
  parts: ControlSources,
  fingerprint: string,
  { byReport = false } = {},
): Promise<boolean> {
  return isTrueSoon(parts, () =>
    byReport ? knownReports(parts).known.get(fingerprint) !== undefined : wasHeard(parts, fingerprint),
  );
}

// g[impl terms.away]
/** A leader that has just started needs a moment for its links. */
export async function stillAway(parts: ControlSources, fingerprints: readonly string[]) {
  const answered = new Set<string>();
  const members = () => verdictsOf(parts.system, parts.clock)?.members ?? [];
  const away = () =>
    members().filter(({ fp }) => fingerprints.includes(fp) && wasHeard(parts, fp) && !answered.has(fp));
  const routes = () => away().map((member) => routeTo(member, members())?.map(({ fp }) => fp) ?? []);
  await askForLife(parts, routes, answered, () => away().length === 0);
  return away().map(({ fp, label }) => ({ fingerprint: fp, label }));
}

// g[impl terms.cut-off]
/** Whether the leader seems to be followed, but no linked member answers. The publisher guards the other cases. */
export async function hasOnlyDeadLinks(parts: ControlSources): Promise<boolean> {
  const seemsFollowed = () => {
    const notices = noticesOf(parts.system.supervisor.system);
    const { standing, revocationVoices } = notices.supervisor;
    return standing?.role === 'leader' && revocationVoices.length === 0 && isFollowed(notices);
  };
  const answered = new Set<string>();
  const routes = () => [...connectedPeers(parts).keys()].map((fp) => [fp]);
  return !(await askForLife(parts, routes, answered, () => answered.size > 0 || !seemsFollowed()));
}

// g[impl terms.sign-of-life]
/**
 * The link of a machine that has lost its power stays open until its time-out, so only an answer counts. Adds those who answer to
 * `answered` until `isDone`. It asks repeatedly, because a route may change, and a member may be about to learn who leads.
 */
function askForLife(
  parts: ControlSources,
  routes: () => readonly (readonly string[])[],
  answered: Set<string>,
  isDone: () => boolean,
): Promise<boolean> {
  const askedAt = new Map<string, number>();
  const askAll = (waitedMs: number) => {
    const lastAsked = (route: readonly string[]) => askedAt.get(route.join()) ?? -1;
    for (const route of routes()
      .toSorted((a, b) => lastAsked(a) - lastAsked(b))
      .slice(0, askedAtOnceMax)) {
      const member = route.at(-1);
      if (member === undefined) continue;
      askedAt.set(route.join(), waitedMs);
      void parts.system.diagnose(signOfLife, [parts.ownFingerprint, ...route]).then((outcome) => {
        if (!outcome.ok && outcome.reason === 'no-app') answered.add(member);
      });
    }
  };
  const look = (waitedMs: number) => {
    if (isDone()) return true;
    if (waitedMs % askEveryMs === 0) askAll(waitedMs);
    return false;
  };
  return isTrueSoon(parts, look, answerWithinMs);
}

async function isTrueSoon(
  { clock }: ControlSources,
  isTrue: (waitedMs: number) => boolean,
  withinMs = firstLinkWithinMs,
): Promise<boolean> {
  for (let waitedMs = 0; !isTrue(waitedMs); waitedMs += lookEveryMs) {
    if (waitedMs >= withinMs) return false;
    await new Promise<void>((resolve) => clock.setTimeout(() => resolve(), lookEveryMs));
  }
  return true;
}
