/**
 * Other routes to a member, for when the usual one is silent. A report names only one link of its author, so
 * the leader has to guess: it tries the likeliest hubs, and a hub without such a link drops the question.
 */
import { canBeDialled } from '../../../node/operator/invite-builder.ts';
import { detailsOf, isRoute, upstreamPrefixOf } from '../../../node/protocol/index.ts';
import type { DeployCall } from '../../method.ts';
import type { JudgedMember } from '../../rules.ts';
import { routeTo } from './diagnose.ts';

type Route = readonly JudgedMember[];

const detoursMax = 24;

// g[impl run.detour]
/**
 * Other routes to the member at the end of `usual`. Any hub on `usual` may have gone silent, so a detour may
 * rejoin that route at any hop.
 */
export function detoursTo(
  node: DeployCall['node'],
  usual: Route,
  members: readonly JudgedMember[],
): readonly Route[] {
  const upstreams = new Set(
    members.map(({ evidence: { heard } }) => heard && detailsOf(heard.report).upstream?.prefix),
  );
  const peers = node.peers();
  const dialled = new Set(
    peers.ok ? peers.value.filter(canBeDialled).map(({ fingerprint }) => fingerprint) : [],
  );
  // A hub that carries reports comes first, then a member that can be dialled.
  const rank = ({ fp }: JudgedMember) => (upstreams.has(upstreamPrefixOf(fp)) ? 0 : dialled.has(fp) ? 1 : 2);
  const isValid = (route: Route) => isRoute([node.ownFingerprint, ...route.map(({ fp }) => fp)]);
  const throughHub = (hub: JudgedMember) => {
    const way = usual.includes(hub) ? null : routeTo(hub, members);
    return way === null ? [] : usual.map((_, hop) => [...way, ...usual.slice(hop)]).filter(isValid);
  };
  const hubs = members.toSorted((left, right) => rank(left) - rank(right));
  const found: ReturnType<typeof throughHub>[number][] = [];
  for (const hub of hubs) if (found.length < detoursMax) found.push(...throughHub(hub));
  return found.slice(0, detoursMax);
}
