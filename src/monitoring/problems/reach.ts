/** What a node knows of who can be dialled, for `status`, `doctor` and invites. */

import {
  type Advice,
  connectedPeers,
  knownAddresses,
  type PeerStatus,
  type Problem,
} from '../../node/operator/index.ts';
import {
  type BookRow,
  hasAnswered,
  isBehindNat,
  mayHavePassedNat,
  parseAddress,
  parseTimestamp,
  printable,
  problemOf,
} from '../../node/protocol/index.ts';
import type { Payload } from '../../node/protocol/types.ts';
import type { ControlSources } from './control-sources.ts';

/** After a link came up, the two nodes exchange addresses and try each other's peers within this time. */
const settledMs = 10_000;

/** Since the start of this node. */
export function wasDialled(parts: Pick<ControlSources, 'system'>): boolean {
  const dialLoop = parts.system.supervisor.getSnapshot().children.dialLoop?.getSnapshot();
  const context = dialLoop !== undefined && 'context' in dialLoop ? dialLoop.context : {};
  if ('wasDialled' in context && context.wasDialled) return true;
  const { ownAddresses } = parts.system.supervisor.getSnapshot().context.input;
  return [...connectedPeers(parts).values()].some(
    ({ direction, address }) => direction === 'inbound' && !mayHavePassedNat(address, ownAddresses),
  );
}

export function reachOf(row: BookRow | undefined): Pick<PeerStatus, 'reached_at' | 'behind_nat'> {
  const numbers = row?.addresses.filter(({ address }) => parseAddress(address) !== null) ?? [];
  const reached =
    numbers.find(({ reach }) => reach === 'dialled') ?? numbers.find(({ reach }) => reach === 'marked');
  if (reached !== undefined) return { reached_at: reached.address };
  // A member that has just joined names its own addresses only after a moment.
  const lacksLinkCount = row !== undefined && row.direction !== null && row.links === null;
  return isBehindNat(row) && !lacksLinkCount ? { behind_nat: true } : {};
}

export function noLinks(parts: Pick<ControlSources, 'system'>): Problem {
  const rows = Object.values(knownAddresses(parts));
  // A member that has answered before is off, and NAT is not the cause.
  return problemOf('no-links', { mayBeNat: !wasDialled(parts) && !rows.some(hasAnswered) });
}

export function singleHubAdvice(parts: ControlSources, { members }: Payload): readonly Advice[] {
  const fingerprint = members.length < 3 ? null : singleHub(parts);
  const hub = members.find(({ fp }) => fp === fingerprint);
  if (hub === undefined) return [];
  const name = hub.fp === parts.ownFingerprint ? 'this node' : printable(hub.label, 64);
  return [{ ...problemOf('single-hub', name), fingerprint: hub.fp }];
}

function singleHub(parts: ControlSources): string | null {
  const book = knownAddresses(parts);
  const links = [...connectedPeers(parts).values()];
  const settled = links.filter(
    ({ greetedAt }) => parts.clock.now() - (parseTimestamp(greetedAt ?? '') ?? 0) >= settledMs,
  );
  const answered = Object.keys(book).filter((fingerprint) => hasAnswered(book[fingerprint]));
  if (wasDialled(parts)) {
    const depending = settled.filter(({ fingerprint }) => isBehindNat(book[fingerprint]));
    return answered.length === 0 && depending.length >= 2 ? parts.ownFingerprint : null;
  }
  const [only] = settled;
  const isOnlyWay = links.length === 1 && answered.every((member) => member === only?.fingerprint);
  return isOnlyWay ? (only?.fingerprint ?? null) : null;
}
