/** Changes that members held and that the grove went on without: the leader's list, its problems, and their dismissal. */
import type { Problem, UndoneVersion } from '../../operator/index.ts';
import type { ReplacedRow } from '../../ports/index.ts';
import {
  exposesGroveKey,
  parseTimestamp,
  shortFingerprint,
  shortHash,
  type UndoneValue,
} from '../../protocol/index.ts';
import type { Change, Json, Member, Refusal, Verdict } from '../../protocol/types.ts';
import type { ControlSources } from '../control/control-sources.ts';
import { currentPayload } from '../control/grove-view.ts';

/** A wanted payload arrives within this time, and often shows that nothing was lost. */
const claimQuietMs = 5_000;
/** Names of one kind in a problem. `grove undone` lists all. */
const namedMax = 10;

export function undoneVersions(parts: ControlSources): readonly UndoneVersion[] {
  const { system, store, clock } = parts;
  if (system.standing?.role !== 'leader') return [];
  const isShown = ({ state, noticedAt }: ReplacedRow) =>
    state === 'undone' ||
    (state === 'claimed' && Math.abs(clock.now() - (parseTimestamp(noticedAt) ?? 0)) >= claimQuietMs);
  const named = (members: readonly Member[] = []) =>
    members.map(({ fp, label }) => ({ fingerprint: fp, label }));
  const labelOf = (fingerprint: string) =>
    currentPayload(parts)?.members.find(({ fp }) => fp === fingerprint)?.label ??
    shortFingerprint(fingerprint);
  return store
    .replacedPayloads()
    .filter(isShown)
    .map(({ seq, hash, noticedAt, heardFrom, undone }) => ({
      seq,
      hash,
      noticed_at: noticedAt,
      heard_from: heardFrom === null ? null : { fingerprint: heardFrom, label: labelOf(heardFrom) },
      is_verified: undone !== null,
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
  return undoneVersions(parts).map((version) => ({
    code: 'changes-undone',
    message: describe(version, parts.ownFingerprint),
  }));
}

function describe(version: UndoneVersion, leader: string): string {
  const { seq, heard_from, members_back, members_lost, values, groups, trials, blocks_secrets } = version;
  const hash = shortHash(version.hash);
  if (!version.is_verified) {
    const through = heard_from === null ? '' : `, heard through ${heard_from.label},`;
    return `a member${through} says that it held a version ${seq} (${hash}) which this leader does not have, and has not shown it with its signature. Check \`grove members\` and \`grove params\`, then run \`grove dismiss ${hash}\``;
  }
  const labels = (members: UndoneVersion['members_back']) => members.map(({ label }) => label);
  const refused = blocks_secrets ? '; until then new secrets that they could open are refused' : '';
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
  const refusedAsStandby = blocks_secrets
    ? '; until then new secrets that they could open as standbys are refused'
    : '';
  const kinds: readonly (readonly [what: string, names: readonly string[], remedy: string])[] = [
    ['Revoked there and members again', labels(members_back), `\`grove revoke\` them again${refused}`],
    ['Invited or renamed there', labels(members_lost), 'do that again'],
    [
      'Removed as standbys there and standbys again',
      standbysBack(false),
      `\`grove standby remove\` them again${refusedAsStandby}`,
    ],
    [
      'Removed as a standby there and the leader now',
      standbysBack(true),
      '`grove hand-over` gives the grove to another member',
    ],
    ['Added as standbys there', labels(version.standbys_lost), 'add them again: `grove standby add`'],
    ['Params', places(false), `\`grove revert ${hash} NAME\` brings one back`],
    ['Secrets', places(true), 'set or unset them again'],
    [
      'Taken out of a group there and in it again',
      grouped('left'),
      `\`grove group remove\` them again${refused}`,
    ],
    ['Added to a group there', grouped('joined'), '`grove group add` them again'],
    ['Trials that ended there and are pending again', tried('ended'), 'see `grove trial`'],
    ['Trials that began there', tried('started'), 'their members have the earlier values again'],
  ];
  const sentences = kinds
    .filter(([, names]) => names.length > 0)
    .map(([what, names, remedy]) => `${what}: ${listed(names)} (${remedy}).`);
  return `the grove went on without version ${seq} (${hash}), and changes of it are undone. ${sentences.join(' ')} To leave everything as it is now, run \`grove dismiss ${hash}\``;
}

function listed(names: readonly string[]): string {
  const more = names.length > namedMax ? ` and ${names.length - namedMax} more` : '';
  return `${names.slice(0, namedMax).join(', ')}${more}`;
}

// g[impl undone.ends]
/** `name`: the beginning of a hash. Dismissing a version twice is no mistake. */
export async function dismissUndone(
  parts: ControlSources,
  name: string,
  publish: (change: Change) => Promise<Verdict<unknown, Refusal>>,
): Promise<Verdict<{ readonly [key: string]: Json }, Refusal>> {
  const { system, store } = parts;
  const { standing } = system;
  if (standing !== null && standing.role !== 'leader') {
    const message = 'not the leader: undone changes are listed and dismissed on the leader';
    const details = { leader_fp: standing.leaderFingerprint };
    return { ok: false, reason: { code: 'requirements_invalid', message, details } };
  }
  const rows = store.replacedPayloads().filter(({ hash }) => hash.startsWith(name));
  const [row] = rows;
  if (rows.length > 1) {
    const message = `hash: ${rows.length} versions begin with ${name}: give the whole hash, from \`grove undone\``;
    return { ok: false, reason: { code: 'invalid_request', message, details: { field: 'hash' } } };
  }
  if (row === undefined) {
    const aside = store.setAsideAt(name)?.version;
    if (aside !== undefined)
      return { ok: true, value: { seq: aside.seq, hash: aside.hash, dismissed: false } };
    const message = `no undone version has the hash ${name}: see \`grove undone\``;
    return { ok: false, reason: { code: 'not_found', message } };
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
  return { ok: true, value: { seq: row.seq, hash: row.hash, dismissed: true } };
}
