/** How the change of one version stands on the members, for a command that waits. */

import { currentPayload, Names, wantedVersion } from '../../../node/operator/index.ts';
import type { ParsedBy } from '../../../node/operator/method.ts';
import { entriesDown } from '../../../node/operator/read-history.ts';
import type { GroveStore } from '../../../node/ports/index.ts';
import {
  memoized,
  payloadView,
  placeKey,
  placeOf,
  refuse,
  retryOf,
  usesApps,
} from '../../../node/protocol/index.ts';
import type { HistoryChange, Payload, Place, Refusal, Result } from '../../../node/protocol/types.ts';
import { followedBy } from '../../apps/index.ts';
import type { DeployNode, DeployView } from '../../method.ts';
import { verdictsOf } from '../../rollouts/actors/member-verdicts.ts';
import { type ChangeProgress, type GroveNow, judgeChange, judgeRetry } from '../../rules.ts';
import type { progressParams } from '../contract/params.ts';

/**
 * A wait asks for the same few versions up to four times a second, and reading one of a large grove takes ten
 * milliseconds.
 */
const cachedVersionsMax = 6;

type Stored = { readonly hash: string; readonly payload: Payload };

/** With `places`: the last change of one of these values up to that version. */
export async function progressOfVersion(
  sources: DeployView,
  seq: number,
  places?: readonly Place[],
): Promise<Result<ChangeProgress, Refusal>> {
  const { system, clock, store } = sources;
  const newestUpTo = versionReader(store);
  const changedAt = places === undefined ? seq : await lastChangeOf(sources, places, seq);
  const payload = currentPayload(sources);
  const verdicts = verdictsOf(system, clock);
  const meant = newestUpTo(seq)?.payload;
  if (payload === null || verdicts === null || system.membership?.role !== 'leader') {
    const leader = payload?.members.find(
      ({ fp }) => fp === payload.leader_fp && fp !== sources.ownFingerprint,
    );
    const message = `only the leader hears from every member: run this ${leader ? `on ${leader.label}` : 'there'}`;
    return refuse('requirements_invalid', message, leader && { leader_fp: leader.fp });
  }
  if (meant?.seq !== seq) return refuse('not_found', `version ${seq} is not kept here: see \`history\``);
  const after = newestUpTo(changedAt ?? seq)?.payload ?? meant;
  const retry = places === undefined ? retryOf(meant) : undefined;
  const before =
    changedAt === null || retry !== undefined ? after : (newestUpTo(changedAt - 1)?.payload ?? after);
  const now: GroveNow = {
    payload,
    hash: verdicts.wanted.newest.hash,
    members: verdicts.members,
    followedBy,
    payloadOf: (version) => {
      const stored = newestUpTo(version.seq);
      return stored?.hash === version.hash ? stored.payload : null;
    },
  };
  const repeated = places !== undefined && { repeated: { payload: meant, places } };
  const progress =
    retry === undefined ? judgeChange({ before, after, ...repeated }, now) : judgeRetry(retry, now, meant);
  // The release log is made from reports, so a killed leader must still know what it has told the operator.
  if (progress.state !== 'waiting' && usesApps(payload)) system.saveReports();
  // A node that stops closes its links itself, and its members then look as if they had been off before the
  // publish.
  const life = system.supervisor.getSnapshot();
  const isStopping = life.matches('stopping') || life.status === 'done';
  return { ok: true, value: isStopping ? { ...progress, state: 'waiting' } : progress };
}

async function lastChangeOf(
  parts: DeployView,
  places: readonly Place[],
  upToSeq: number,
): Promise<number | null> {
  const keys = new Set(places.map(placeKey));
  const isMeant = (change: HistoryChange) =>
    'name' in change &&
    change.tried !== true &&
    keys.has(placeKey(placeOf({ name: change.name, on: change.group ?? change.member?.fingerprint })));
  for await (const { seq, changes } of entriesDown(parts, upToSeq)) if (changes.some(isMeant)) return seq;
  return null;
}

/** Gives the newest stored version up to a number. */
export const versionReader = memoized((store: GroveStore) => {
  /**
   * By signature, the least recently used first. Weak, so that a leader keeps no old payloads after a wait.
   */
  const cache = new Map<string, WeakRef<Stored>>();
  const read = (seq: number): Stored | null => {
    const stored = store.payloadAt(seq);
    return stored && { hash: stored.version.hash, payload: payloadView(stored.signed.payload) };
  };
  return (seq: number): Stored | null => {
    const [head] = store.historyHeads({ limit: 1, beforeSeq: seq + 1 });
    if (head === undefined) return null;
    const stored = cache.get(head.signature)?.deref() ?? read(head.seq);
    cache.delete(head.signature);
    if (stored !== null) cache.set(head.signature, new WeakRef(stored));
    for (const signature of [...cache.keys()].slice(0, -cachedVersionsMax)) cache.delete(signature);
    return stored;
  };
});

export async function readProgress(
  node: DeployNode,
  { seq, values }: ParsedBy<typeof progressParams>,
): Promise<Result<ChangeProgress, Refusal>> {
  if (values === undefined) return progressOfVersion(node, seq);
  const version = wantedVersion(node, seq);
  if (!version.ok) return version;
  const places = new Names(version.value).places(values);
  return places.ok ? progressOfVersion(node, seq, places.value) : places;
}
