/** Drafts a change as the publisher would, without signing or storing it. */
import { draftPayload, refusalOf } from '../../src/protocol/index.ts';
import type { Change, Payload, Refusal, Result } from '../../src/protocol/types.ts';
import type { Needs } from '../node-resources.ts';
import { leaderSealer } from './secret-sealer.ts';

// i[impl settings.dry-run]
/** Null when the change has no effect. Any member can preview plain values, but only the leader can compare and seal secrets. */
export function previewChange(
  { ports, work, reportedKey }: Needs<'work' | 'reportedKey', 'store' | 'clock' | 'signer' | 'random'>,
  current: Payload | null,
  change: Change,
  secretValues: readonly string[],
): Result<Payload | null, Refusal> {
  const { signer, clock } = ports;
  if (current !== null && current.leader_fp !== signer.fingerprint && secretValues.length > 0)
    return refusalOf('not-leader', current.leader_fp);
  const sealer = leaderSealer(ports, current, reportedKey);
  const draft = draftPayload(current, change, {
    now: clock.now(),
    signer,
    limits: work.limits,
    sealer,
    secretValues,
  });
  if (!draft.ok) return draft;
  return { ok: true, value: draft.value.unchanged ? null : draft.value.payload };
}
