/** Asks members whether they still run, before a change of leaders relies on them. */

import { isFollowed, noticesOf } from '../../../actors/index.ts';
import { connectedPeers, isTrueSoon, wasHeard } from '../../node/operator/index.ts';
import type { NodeView } from '../../node/operator/node-view.ts';
import type { Member } from '../../node/protocol/types.ts';

const answerWithinMs = 5_000;

const askEveryMs = 1_000;

/** All rounds together stay below the number of exchanges that a node keeps. */
const askedAtOnceMax = 8;

/** `route`: a peer of this node first, the member last. Empty if none is known. */
type RoutedMember = Member & { readonly route: readonly string[] };

// g[impl terms.away]
/** A leader that has just started needs a moment for its links. */
export async function stillAway(parts: NodeView, asked: () => readonly RoutedMember[]) {
  const answered = new Set<string>();
  const away = () => asked().filter(({ fp }) => wasHeard(parts, fp) && !answered.has(fp));
  const routes = () => away().map(({ route }) => route);
  await askForLife(parts, routes, answered, () => away().length === 0);
  return away().map(({ fp, label }) => ({ fingerprint: fp, label }));
}

// g[impl terms.cut-off]
/**
 * Whether the leader seems to be followed, but no linked member answers. The publisher guards the other
 * cases.
 */
export async function hasOnlyDeadLinks(parts: NodeView): Promise<boolean> {
  const seemsFollowed = () => {
    const notices = noticesOf(parts.system.supervisor.system);
    const { membership, revocationReporters } = notices.supervisor;
    return membership?.role === 'leader' && revocationReporters.length === 0 && isFollowed(notices);
  };
  const answered = new Set<string>();
  const routes = () => [...connectedPeers(parts).keys()].map((fp) => [fp]);
  return !(await askForLife(parts, routes, answered, () => answered.size > 0 || !seemsFollowed()));
}

// g[impl terms.sign-of-life]
/**
 * The link of a machine that has lost its power stays open until its time-out, so only an answer counts. Adds
 * those who answer to `answered` until `isDone`. It asks repeatedly, because a route may change, and a member
 * may be about to learn who leads.
 */
function askForLife(
  parts: NodeView,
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
      void parts.system.ping([parts.ownFingerprint, ...route]).then((isAlive) => {
        if (isAlive) answered.add(member);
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
