/** The words of a row of the live sequence: what happened, to which app, and why. */
import type { Json, ShownEvent, StepTaken } from '../../contract.ts';
import type { Timeline, TimelineEntry } from '../data/timeline.ts';
import { appOf, baseName } from './actor-names.ts';
import { toneOf } from './meanings.ts';

/** `label` is the event's type, or the state that was entered. */
export function rowWords(timeline: Timeline, record: TimelineEntry['record'], label: string): string {
  const named = (app: string | null, words: string) => (app === null ? words : `${app}: ${words}`);
  switch (record.kind) {
    case 'event': {
      const sender = baseName(timeline.actors.get(record.from ?? '')?.name ?? 'an actor');
      const app = appOf(timeline, record.from) ?? appOf(timeline, record.to);
      return named(app, eventWords(record.event, sender));
    }
    case 'step': {
      // The events that move an app, or that lead into trouble, are often folded away.
      const machine = timeline.actors.get(record.actor)?.machine;
      const needsCause = machine === 'app' || toneOf(record.value, machine) === 'bad';
      return named(appOf(timeline, record.actor), needsCause ? `${label} (${causeOfStep(record)})` : label);
    }
    case 'lost':
    case 'logged':
      return label;
    default:
      return named(appOf(timeline, record.kind === 'started' ? record.actor.id : record.actor), label);
  }
}

/**
 * The event on the last arrow of a step. An app raises that event itself, while it handles another such as
 * `step.proposed`.
 */
export function causeOfStep({ event, transitions }: StepTaken): string {
  const isNamed = (type: string) => type !== '' && !type.endsWith('*');
  return transitions.findLast((taken) => taken.to.length > 0 && isNamed(taken.event))?.event ?? event;
}

function eventWords({ type, error_class, reason, refusal }: ShownEvent, sender: string): string {
  if (type.startsWith('xstate.error.')) return `${sender} failed (${error_class}): see the log`;
  const why =
    type === 'abort' || /\.(?:refused|rejected)$|^run\.failed$/.test(type) ? codeOf(reason ?? refusal) : null;
  return why === null ? type : `${type} (${why})`;
}

/** An abort's reason is a string, or an object with the string in `other`. A refusal has a `code`. */
function codeOf(reason: Json | undefined): string | null {
  if (typeof reason !== 'object' || reason === null) return typeof reason === 'string' ? reason : null;
  const { other, code } = reason as { readonly [field: string]: Json };
  return codeOf(other ?? code);
}
