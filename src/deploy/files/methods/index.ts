/** `/grove/sources/…`: the upload of the files that signed apps carry. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { type Caller, namingTheLeader } from '../../../operator/change.ts';
import type { Refused } from '../../../operator/errors.ts';
import { implement, type Method } from '../../../operator/method.ts';
import { programFeatures, refusalOf } from '../../../protocol/index.ts';
import { namedSources, readManifest, topDirectories } from '../../rules.ts';

export const sourcesMethods = [
  implement('/grove/sources/show', (call, { source, directories }) => {
    const is_whole = call.control.uploads.holds(source);
    const bytes = directories && is_whole ? call.control.uploads.read?.(source) : null;
    const manifest = bytes && readManifest(bytes);
    const listed = manifest?.ok && topDirectories(manifest.value.files.map(({ path }) => path));
    return {
      ok: true,
      value: {
        is_whole,
        is_leader: refuseUnlessLeader(call) === null,
        features: programFeatures,
        ...(listed && { directories: [...listed] }),
      },
    };
  }),
  implement('/grove/sources/begin', async (call, { source, from, is_later_round }) => {
    const begun =
      refuseUnlessLeader(call) ?? (await call.control.uploads.begin(source, from, is_later_round));
    const held = call.control.version();
    if (!held.ok) return held;
    if (begun.ok) return { ok: true, value: { ...begun.value, packing: { grove_id: held.value.grove_id } } };
    if (begun.reason.details?.missing_bytes === undefined) return begun;
    const is_named = namedSources(held.value).some(({ sha256 }) => sha256 === source.sha256);
    return { ok: false, reason: { ...begun.reason, details: { ...begun.reason.details, is_named } } };
  }),
  implement('/grove/sources/put', async (call, { source, pieces }) => {
    const refusal = refuseUnlessLeader(call);
    if (refusal !== null) return refusal;
    for (const { base64, ...place } of pieces) {
      const put = call.control.uploads.put(source, { ...place, bytes: Buffer.from(base64, 'base64') });
      if (!put.ok) return put;
      // A short request can hold the deltas of many blocks.
      if (place.packed !== undefined) await nextTurn();
    }
    return { ok: true, value: {} };
  }),
] satisfies Method[];

function refuseUnlessLeader(call: Caller): Refused | null {
  const held = call.control.version();
  if (!held.ok) return held;
  const { leader_fp } = held.value;
  if (leader_fp === call.control.ownFingerprint) return null;
  return { ok: false, reason: namingTheLeader(call, refusalOf('not-leader', leader_fp).reason) };
}
