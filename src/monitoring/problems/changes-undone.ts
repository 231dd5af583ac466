/**
 * Changes that members held and that the grove went on without: the leader's list, its problems, and their
 * dismissal.
 */

import { currentPayload, memberName, method, type Problem, result } from '../../node/operator/index.ts';
import type { NodeView } from '../../node/operator/node-view.ts';
import type { Dismissed, UndoneVersion } from '../../node/operator/results.ts';
import type { ReplacedRow } from '../../node/ports/index.ts';
import {
  exposesGroveKey,
  type LostChanges,
  parseTimestamp,
  problemOf,
  refusalOf,
  refuse,
  refuseField,
  shortHash,
  type UndoneValue,
} from '../../node/protocol/index.ts';
import type { Change, Json, Member, Refusal, Result } from '../../node/protocol/types.ts';
import type { ControlSources } from './control-sources.ts';
import { dismissLoss } from './storage.ts';

/** A wanted payload arrives within this time, and often shows that nothing was lost. */
const claimQuietMs = 5_000;

export const undoneMethods = {
  /** Versions that members had and that the grove went on without. */
  '/grove/undone': method({
    role: 'read',
    result: result<readonly UndoneVersion[]>(),
    run: ({ node }) =>
      currentPayload(node) === null ? refusalOf('no-grove') : { ok: true, value: undoneVersions(node) },
  }),
};

export function undoneVersions(parts: NodeView): readonly UndoneVersion[] {
  const { system, store, clock } = parts;
  if (system.membership?.role !== 'leader') return [];
  const isShown = ({ state, noticedAt }: ReplacedRow) =>
    state === 'undone' ||
    (state === 'claimed' && Math.abs(clock.now() - (parseTimestamp(noticedAt) ?? 0)) >= claimQuietMs);
  const named = (members: readonly Member[] = []) =>
    members.map(({ fp, label }) => ({ fingerprint: fp, label }));
  return store
    .replacedPayloads()
    .filter(isShown)
    .map(({ seq, hash, noticedAt, heardFrom, undone }) => ({
      seq,
      hash,
      noticed_at: noticedAt,
      heard_from: heardFrom === null ? null : { fingerprint: heardFrom, label: memberName(parts, heardFrom) },
      is_verified: undone !== null,
      ...(undone?.isBaseUnknown && { is_base_unknown: true }),
      members_back: named(undone?.membersBack),
      members_lost: named(undone?.membersLost),
      standbys_back: named(undone?.standbysBack),
      standbys_lost: named(undone?.standbysLost),
      params: namesOf(undone?.params),
      secrets: namesOf(undone?.secrets),
      values: [...placesOf(undone?.params, false), ...placesOf(undone?.secrets, true)],
      groups: (undone?.groups ?? []).map(({ fp, ...grouping }) => ({ ...grouping, fingerprint: fp })),
      trials: (undone?.trials ?? []).map(({ id, change }) => ({ trial: id, change })),
      blocks_secrets:
        undone?.blocksSecrets === true &&
        (undone.membersBack.length > 0 ||
          undone.standbysBack.some(({ fp }) => fp !== parts.ownFingerprint) ||
          undone.groups.some(({ change }) => change === 'left')),
    }));
}

function namesOf(values: readonly UndoneValue[] = []): readonly string[] {
  return [...new Set(values.map(({ name }) => name))].sort();
}

function placesOf(values: readonly UndoneValue[] = [], secret: boolean): UndoneVersion['values'] {
  return values.map(({ name, on, label }) => {
    if (on === undefined) return { name, secret, source: 'grove' };
    if (label === undefined) return { name, secret, source: 'group', group: on };
    return { name, secret, source: 'member', member: { fingerprint: on, label } };
  });
}

// g[impl undone.named]
export function changesUndone(parts: ControlSources): readonly Problem[] {
  return undoneVersions(parts).map((version) =>
    problemOf(
      'changes-undone',
      { seq: version.seq, hash: shortHash(version.hash) },
      version.is_verified
        ? lostChanges(version, parts.ownFingerprint)
        : { heardThrough: version.heard_from?.label ?? null },
    ),
  );
}

function lostChanges(version: UndoneVersion, leader: string): LostChanges {
  const { values, groups, trials } = version;
  const labels = (members: UndoneVersion['members_back']) => members.map(({ label }) => label);
  const places = (areSecret: boolean) =>
    values
      .filter(({ secret }) => secret === areSecret)
      .map(({ name, member, group = member?.label }) => (group === undefined ? name : `${name} on ${group}`));
  const grouped = (wanted: string) =>
    groups.filter(({ change }) => change === wanted).map(({ label, group }) => `${label} in ${group}`);
  const tried = (wanted: string) =>
    trials.filter(({ change }) => change === wanted).map(({ trial }) => `${trial}`);
  const standbysBack = (leads: boolean) =>
    labels(version.standbys_back.filter(({ fingerprint }) => (fingerprint === leader) === leads));
  return {
    revoked: labels(version.members_back),
    invited: labels(version.members_lost),
    standbysRemoved: standbysBack(false),
    leaderRemoved: standbysBack(true),
    standbysAdded: labels(version.standbys_lost),
    params: places(false),
    secrets: places(true),
    leftGroups: grouped('left'),
    joinedGroups: grouped('joined'),
    trialsEnded: tried('ended'),
    trialsBegun: tried('started'),
    blocksSecrets: version.blocks_secrets,
    isBaseUnknown: version.is_base_unknown === true,
  };
}

// g[impl undone.ends]
/**
 * `name`: the beginning of a hash, or the id of a member's loss. Dismissing a version twice is no mistake.
 */
export async function dismissUndone(
  parts: ControlSources,
  name: string,
  publish: (change: Change & { readonly kind: 'share-keys' }) => Promise<Result<unknown, Refusal>>,
): Promise<Result<{ readonly [key: string]: Json }, Refusal>> {
  const { system, store } = parts;
  const { membership } = system;
  if (membership !== null && membership.role !== 'leader') {
    const message = 'not the leader: undone changes are listed and dismissed on the leader';
    return refuse('requirements_invalid', message, { leader_fp: membership.leaderFingerprint });
  }
  const loss = dismissLoss(parts, name);
  if (loss !== null) return { ok: true, value: { ...loss } };
  const rows = store.replacedPayloads().filter(({ hash }) => hash.startsWith(name));
  const [row] = rows;
  if (rows.length > 1) {
    return refuseField(
      'hash',
      `${rows.length} versions begin with ${name}: give the whole hash, from \`undone\``,
    );
  }
  if (row === undefined) {
    const aside = store.setAsideAt(name)?.version;
    if (aside !== undefined) return dismissal(aside, false);
    return refuse('not_found', `no undone version has the hash ${name}: see \`undone\``);
  }
  // g[impl undone.new-key]
  // Without the row, no later publish would know that it has to make a new key.
  const payload = currentPayload(parts);
  if (payload !== null && exposesGroveKey(row.undone, payload)) {
    const published = await publish({ kind: 'share-keys' });
    if (!published.ok) return published;
  }
  store.noteReplaced({ ...row, state: 'closed', undone: null });
  system.tellDismissed();
  return dismissal(row, true);
}

function dismissal({ seq, hash }: Pick<Dismissed, 'seq' | 'hash'>, dismissed: boolean) {
  return { ok: true, value: { seq, hash, dismissed } satisfies Dismissed } as const;
}
