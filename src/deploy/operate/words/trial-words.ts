/** The sentences about a trial, for `grove trial`, `status`, the problem `trial-paused` and the page. */

import { ctlStep, nextSteps, run, say, type Wording } from '../../../node/protocol/index.ts';
import type { Payload, Trial } from '../../../node/protocol/types.ts';
import { spanText } from '../../../support/text/index.ts';
import { setbacksMax } from '../../apps/rules/index.ts';
import type { TrialState } from '../contract/rollout-results.ts';
import type { TrialStatus } from '../contract/trial-results.ts';

/** The fields of a trial's status that its sentence is made from. */
export type TrialSummary = Pick<
  TrialStatus,
  'state' | 'verdict' | 'reason' | 'bake_left_secs' | 'waves' | 'setbacks' | 'plan_lost' | 'displaced'
> &
  Partial<Pick<TrialStatus, 'promotes' | 'setback_cause'>>;

type Members = readonly Pick<TrialStatus['members'][number], 'label' | 'state'>[];

/** Params and members that one sentence names. */
const namedMax = 3;

const promote = ctlStep('grove trial promote');
const abort = ctlStep('grove trial abort');
const promoteOrAbort = say`${run(promote)} to give the change to every member, or ${abort}`;

const widenOrAbort = say`${run(ctlStep('grove trial widen', 'GROUP'))} for each wave that was planned, and promote it only after the last; or ${abort}`;
const planIsLost =
  ' Its plan stayed with the former leader: any further waves are lost, and none begins by itself.';

// g[impl trial.words]
/** `payload` is one that has the trial. */
export function describeTrial(
  payload: Pick<Payload, 'members'>,
  trial: Trial,
  {
    state,
    verdict,
    reason,
    bake_left_secs,
    waves = [],
    setbacks = [],
    setback_cause: cause,
    promotes = trial.promotes,
    plan_lost: isPlanLost,
    displaced,
  }: TrialSummary,
  members: Members,
): Pick<TrialStatus, 'text' | 'next' | 'actions'> {
  const waveNumber = waves.findIndex((wave) => wave.state === 'current') + 1;
  const subject = `The trial of ${trialSubject(payload, trial)}${waveNumber === 0 ? '' : ` (wave ${waveNumber} of ${waves.length})`}`;
  const waiting = members
    .flatMap((member) => (member.state === 'waiting' || member.state === 'silent' ? [member.label] : []))
    .sort();
  const awaited = waiting.length === members.length ? 'its members' : listText(waiting, 'its members');
  const stopped = waiting.length === 0 ? '' : `, and its clock waits for ${awaited}`;
  const why = cause === undefined ? '' : `. On ${cause}`;
  const again =
    setbacks.length === 0
      ? ''
      : `. The bake time began again because ${setbacks.at(-1)} (failure ${setbacks.length} of ${setbacksMax})${why}`;
  const others = 'no other member has the change';
  if (state === 'paused' && verdict === 'failed') {
    const next = say`the leader publishes the abort as soon as it can: see ${ctlStep('status')}`;
    return { text: `${subject} has failed, and is not aborted yet: ${reason}.`, ...nextSteps(next) };
  }
  const words: { readonly [State in TrialState]: readonly [text: string, next: Wording | null] } = {
    confirming: [`waits for ${awaited}; ${others}${again}`, null],
    baking: [
      `bakes for another ${spanText((bake_left_secs ?? 0) * 1_000, 'fine')}${stopped}; ${others}${again}`,
      null,
    ],
    asking: [`has baked, and waits for ${awaited} to confirm it again; ${others}`, null],
    passed: [`has passed; ${others} yet`, promotes ? null : isPlanLost ? widenOrAbort : promoteOrAbort],
    paused: [
      `is paused: ${reason}`,
      trial.members.length === 0
        ? say`${run(abort)}, and try the change on other members`
        : say`${run(ctlStep('grove trial resume'))} to bake it again, or ${promote} with \`--accept not-passed\`, or ${abort}`,
    ],
    promoted: ['was promoted', null],
    aborted: [`was aborted${reason === null ? '' : `: ${reason}`}`, null],
  };
  const [text, next] = words[state];
  const lost = isPlanLost && state !== 'promoted' && state !== 'aborted' ? planIsLost : '';
  const behind =
    displaced === undefined
      ? ''
      : ` Trial ${displaced.id}, of ${listText(displaced.params, 'no param')}, goes on when this one has ended.`;
  return { text: withFullStop(`${subject} ${text}`) + lost + behind, ...nextSteps(next) };
}

/** The text may end with an operator's message, which may have its own full stop. */
export function withFullStop(text: string): string {
  return text.endsWith('.') ? text : `${text}.`;
}

/** "release on clinic-1 and clinic-2". */
export function trialSubject({ members }: Pick<Payload, 'members'>, trial: Trial): string {
  const chosen = new Set(trial.members);
  const labels = members.flatMap(({ fp, label }) => (chosen.has(fp) ? [label] : [])).sort();
  return `${listText(paramsOfTrial(trial), 'no param')} on ${listText(labels, 'no member')}`;
}

export function paramsOfTrial({ set, unset }: Trial): readonly string[] {
  return [...new Set([...set, ...unset].map(({ name }) => name))];
}

export function listText(words: readonly string[], none: string): string {
  const more = words.length - namedMax;
  const shown = more > 1 ? [...words.slice(0, namedMax), `${more} more`] : words;
  return shown.length < 2 ? (shown[0] ?? none) : `${shown.slice(0, -1).join(', ')} and ${shown.at(-1)}`;
}
