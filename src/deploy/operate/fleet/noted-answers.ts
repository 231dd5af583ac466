/**
 * On the leader: what an answer has said beyond the changes of its version, so that a wait by number judges
 * the same.
 *
 * The hard case is a request that publishes nothing. It gets the number of somebody else's change, and a job
 * that has repeated a refused value must not succeed with that number.
 */
import { whenStoreFails } from '../../../../actors/index.ts';
import { declareNote } from '../../../node/ports/index.ts';
import type { Refusal, Result } from '../../../node/protocol/types.ts';
import type { DeployCall, DeployView } from '../../method.ts';
import type { Answered, AskedValue, Published } from '../contract/publish-results.ts';
import { askedValues } from './asked-values.ts';
import { versionReader } from './version-progress.ts';

const answeredNote = declareNote<readonly (readonly [seq: number, Answered])[]>('answered', []);
const versionsMax = 32;
const valuesMax = 64;

/**
 * The field of a version in the history. Absent if another leader gave the answers, or their note may have
 * made room for newer ones.
 */
export function answeredAt({ store, ownFingerprint }: DeployView, seq: number): { answered?: Answered } {
  const all = new Map(store.note(answeredNote));
  const isForgotten = all.size === versionsMax && seq < Math.min(...all.keys());
  const isOwn = versionReader(store)(seq)?.payload.leader_fp === ownFingerprint;
  return isOwn && !isForgotten ? { answered: all.get(seq) ?? {} } : {};
}

/** Wraps the handler of a method that publishes values. */
export function notingAnswer<
  Params extends { readonly dry_run?: boolean | undefined },
  Answer extends Published,
>(method: string, run: (call: DeployCall, params: Params) => Promise<Result<Answer, Refusal>>): typeof run {
  return async (call, params) => {
    const outcome = await run(call, params);
    if (!outcome.ok || params.dry_run === true) return outcome;
    const { value } = outcome;
    // The version is published, so a full disk must not turn its answer into a refusal.
    const notes = whenStoreFails(
      () => note(call.node, value, askedValues(method, params, value)),
      (detail) => [...(value.notes ?? []), `A wait by number may miss a part of this request: ${detail}`],
    );
    return notes === undefined ? outcome : { ok: true, value: { ...value, notes } };
  };
}

function note(node: DeployView, answer: Published, values: readonly AskedValue[] | undefined): undefined {
  const { seq, changes, retry, trial = seq, first_values_seq, left_out } = answer;
  const all = new Map(node.store.note(answeredNote));
  const earlier = all.get(seq) ?? {};
  const isRepeated = changes.length === 0 && retry === undefined && answer.trial === undefined;
  const answered = {
    ...(trial !== seq && { trial }),
    ...(first_values_seq !== undefined && { first_values_seq }),
    ...(left_out && { left_out }),
    ...(retry && values && { values }),
    ...earlier,
    ...(isRepeated && { repeated: together(earlier.repeated ?? [], values ?? 'all') }),
  };
  if (JSON.stringify(answered) === JSON.stringify(earlier)) return;
  node.store.keepNotes(answeredNote.of([...all.set(seq, answered)].slice(-versionsMax)));
}

type Repeated = NonNullable<Answered['repeated']>;

function together(earlier: Repeated, later: Repeated): Repeated {
  if (earlier === 'all' || later === 'all') return 'all';
  const distinct = new Map([...earlier, ...later].map((one) => [JSON.stringify(one), one]));
  return distinct.size > valuesMax ? 'all' : [...distinct.values()];
}
