/**
 * Checks that a change which a member held stays in force, or is named on the leader within a minute of a
 * link.
 */
import { isSealed, type UndoneChanges } from '../../node/protocol/index.ts';
import type { Payload, Place, VersionId } from '../../node/protocol/types.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import type { Check, World } from '../world/world.ts';
import { addPublished, branch, buildsOn, isRecovery, type PublishedPayload } from './published-versions.ts';
import { lists } from './values-by-the-rules.ts';

const name = 'held-change-stays';
export const namedWithinMs = 60_000;
const lookEveryMs = 5_000;

/** A payload that the grove went on without. */
interface Loss {
  readonly lost: PublishedPayload;
  /** The nodes that replaced it, with the state of their disks then. */
  readonly holders: Map<SimulatedNode, number>;
  /**
   * Removed members that are listed again, and places of values or of members in groups, with what took the
   * place of the lost one.
   */
  membersBack: readonly string[];
  params: readonly { readonly name: string; readonly instead: string | undefined }[];
  /** Since when the holders are linked with this leader. */
  linked: { readonly leader: SimulatedNode; readonly starts: number; readonly sinceMs: number } | null;
}

export function heldChangeStays(): Check {
  const published = new Map<string, PublishedPayload>();
  const held = new Map<SimulatedNode, { readonly published: PublishedPayload; readonly restores: number }>();
  const losses = new Map<PublishedPayload, Loss>();
  const judged = new Set<PublishedPayload>();

  function learn(node: SimulatedNode, version: VersionId): PublishedPayload | null {
    const known = published.get(version.hash);
    if (known !== undefined) return known;
    const learnt = addPublished(published, node, version);
    if (learnt === null) return null;
    for (const loss of losses.values()) forgetRedone(loss, learnt.payload);
    return learnt;
  }

  /**
   * The operator chose where the recovery goes on from, on a node that held these versions. No leader names
   * them again.
   */
  function leaveOut(lost: PublishedPayload, recovery: PublishedPayload): void {
    for (const step of branch(lost, recovery)) {
      judged.add(step);
      losses.delete(step);
    }
  }

  function look(world: World, loss: Loss): void {
    if (judged.has(loss.lost)) return;
    const { leader } = world;
    const isLinked = areLinked(world, loss);
    const isSame = loss.linked?.leader === leader && loss.linked.starts === leader.starts;
    if (!isLinked || !isSame)
      loss.linked = isLinked ? { leader, starts: leader.starts, sinceMs: world.time.now } : null;
    const current = published.get(leader.version?.hash ?? '');
    if (
      loss.linked === null ||
      current === undefined ||
      world.time.now - loss.linked.sinceMs < namedWithinMs
    ) {
      world.later(lookEveryMs, () => look(world, loss));
      return;
    }
    losses.delete(loss.lost);
    judged.add(loss.lost);
    const missing = unnamed(leader, loss, current, published);
    if (missing.length > 0)
      world.violate(
        name,
        leader,
        `does not name as undone, of ${loss.lost.version.seq}: ${missing.join(', ')}`,
      );
  }

  return {
    name,
    begin: (world) => {
      for (const node of world.nodes) {
        const first = node.onDisk === null ? null : learn(node, node.onDisk);
        if (first !== null) held.set(node, { published: first, restores: 0 });
      }
    },
    stored: (world, node, version) => {
      const isSigner = !published.has(version.hash);
      const next = learn(node, version);
      const before = held.get(node);
      if (next === null) return;
      held.set(node, { published: next, restores: node.restores });
      if (before?.restores !== node.restores) return;
      const lost = before.published;
      if (lost.payload.grove_id !== next.payload.grove_id || judged.has(lost) || buildsOn(next, lost)) return;
      if (isSigner && isRecovery(next.payload, lost.payload)) {
        leaveOut(lost, next);
        return;
      }
      const loss = losses.get(lost) ?? lossOf(lost, next);
      if (loss.holders.size === 0) world.later(lookEveryMs, () => look(world, loss));
      losses.set(lost, loss);
      loss.holders.set(node, node.restores);
    },
  };
}

function baseOf(lost: PublishedPayload, next: PublishedPayload): PublishedPayload {
  let base = lost.parent;
  while (base !== null && !buildsOn(next, base)) base = base.parent;
  return base ?? lost;
}

function lossOf(lost: PublishedPayload, next: PublishedPayload): Loss {
  const before = baseOf(lost, next).payload;
  // A removal takes the own values and the groups of its member with it.
  const stays = (place: string) =>
    [before, lost.payload, next.payload].every(
      (payload) => !/ [0-9a-f]{64}$/.test(place) || lists(payload, place.slice(-64)),
    );
  const names = new Set([...placesOf(before).keys(), ...placesOf(lost.payload).keys()].filter(stays));
  const isLost = (param: string) =>
    [before, next.payload].every((other) => valueIn(other, param) !== valueIn(lost.payload, param));
  return {
    lost,
    holders: new Map(),
    membersBack: before.members
      .map(({ fp }) => fp)
      .filter((fp) => !lists(lost.payload, fp) && lists(next.payload, fp)),
    params: [...names]
      .filter(isLost)
      .map((param) => ({ name: param, instead: valueIn(next.payload, param) })),
    linked: null,
  };
}

/** What an operator has decided again since need not be named. */
function forgetRedone(loss: Loss, payload: Payload): void {
  loss.membersBack = loss.membersBack.filter((fp) => lists(payload, fp));
  loss.params = loss.params.filter((param) => valueIn(payload, param.name) === param.instead);
}

/** Every holder still has its disk, follows the leader, and reaches it over honest members. */
function areLinked(world: World, { holders, lost }: Loss): boolean {
  const { leader } = world;
  const isSound = (node: SimulatedNode) =>
    node.lies === null &&
    !node.diskIsFull &&
    node.context?.revoked === false &&
    node.context.membership?.groveId === lost.payload.grove_id &&
    node.context.membership.leaderFingerprint === leader.fingerprint;
  const reached = new Set(isSound(leader) ? [leader] : []);
  for (const node of reached) {
    for (const link of node.process?.transport.links ?? []) {
      const peer = world.node(link.peer.node);
      if (!link.other.isOver && isSound(peer)) reached.add(peer);
    }
  }
  return [...holders].every(([node, restores]) => reached.has(node) && node.restores === restores);
}

function unnamed(
  { store }: SimulatedNode,
  loss: Loss,
  current: PublishedPayload,
  published: ReadonlyMap<string, PublishedPayload>,
): readonly string[] {
  const { lost } = loss;
  const { seq, hash, termChain } = lost.version;
  if (buildsOn(current, lost)) return [];
  forgetRedone(loss, current.payload);
  const rows = store.replacedPayloads();
  const hasRow = ({ version }: PublishedPayload) =>
    rows.some((row) => row.hash === version.hash) || store.isReplacedClosed(version.hash);
  // The leader has set it aside below a later payload of the same side, which may have taken its changes
  // back.
  const isBelowRow = [...published.values()].some((later) => buildsOn(later, lost) && hasRow(later));
  if (isBelowRow && !hasRow(lost) && store.setAsideAt(hash) !== null) return [];
  // Within one term, a leader that skipped the number or held the payload itself has nothing to compare it
  // with.
  const atNumber = store.payloadAt(seq)?.version.hash ?? hash;
  const isOwn =
    lost.payload.leader_fp === current.payload.leader_fp && termChain === current.version.termChain;
  const isOfTerm = [...published.values()].some(
    (other) => other.version.termChain === termChain && other.version.seq >= seq && buildsOn(current, other),
  );
  if (isOfTerm && !isOwn && atNumber === hash) return [];
  const named = rows
    .filter((row) => buildsOn(published.get(row.hash) ?? current, lost))
    .flatMap(({ undone }) => (undone === null ? [] : [undone]));
  // The terms name the base of a takeover. After a restore or with a wrong clock, the leader may not
  // recognise the base.
  const { version: base, payload: before } = baseOf(lost, current);
  const signers = [...published.values()].flatMap(({ parent, payload }) =>
    parent?.version.hash === base.hash ? [payload.leader_fp] : [],
  );
  // A recovery drops the terms that named an earlier base, so the leader needs a version from before it.
  const namesBase = ({ payload, version }: PublishedPayload) =>
    store.payloadAt(version.seq)?.version.hash === version.hash &&
    (!isRecovery(payload, lost.payload) || payload.terms?.[0].after?.hash === base.hash);
  const canTell =
    store.payloadAt(base.seq)?.version.hash === base.hash &&
    branch(current, lost).some(namesBase) &&
    new Set(signers).size === signers.length &&
    before.created_at <= lost.payload.created_at;
  if (!canTell && named.some(({ isBaseUnknown }) => isBaseUnknown)) return [];
  return [
    ...loss.membersBack
      .filter((fp) => !named.some(({ membersBack }) => membersBack.some((member) => member.fp === fp)))
      .map((fp) => `the removal of ${current.payload.members.find((member) => member.fp === fp)?.label}`),
    ...loss.params
      .map((param) => param.name)
      .filter((param) => !named.some((undone) => namedPlaces(undone).includes(param))),
  ];
}

function valueIn(payload: Payload, place: string): string | undefined {
  return placesOf(payload).get(place);
}

/** The plain values as `name` or `name on level`, and the members of groups as `group has fingerprint`. */
function placesOf({ params, values = [], groups = [] }: Payload): ReadonlyMap<string, string> {
  const plain = [...params, ...values.filter((value) => !isSealed(value))];
  return new Map([
    ...plain.map((value) => [placeOf(value), value.value] as const),
    ...groups.flatMap((group) => group.members.map((fp) => [`${group.name} has ${fp}`, 'yes'] as const)),
  ]);
}

function namedPlaces({ params, groups }: UndoneChanges): readonly string[] {
  return [...params.map(placeOf), ...groups.map(({ group, fp }) => `${group} has ${fp}`)];
}

function placeOf({ name: param, on }: Place): string {
  return on === undefined ? param : `${param} on ${on}`;
}
