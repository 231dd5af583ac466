/** What the colours of the machines view mean: the subject of an event, and whether a state is steady. */
import type { StateValue } from '../../contract.ts';
import { activePaths } from '../data/timeline.ts';

/** In the order of the legend. Subjects that go on all day are folded away at first. */
export const subjects = [
  { name: 'version', title: 'Versions', isFolded: false },
  { name: 'app', title: 'Apps', isFolded: false },
  { name: 'link', title: 'Links', isFolded: false },
  { name: 'failure', title: 'Failures', isFolded: false },
  { name: 'report', title: 'Reports', isFolded: true },
  { name: 'routine', title: 'Routine', isFolded: true },
  { name: 'timer', title: 'Timers', isFolded: true },
] as const;
export type Subject = (typeof subjects)[number]['name'];

export interface Happening {
  /** The event's type, or the state that was entered. */
  readonly label: string;
  /** The base names of the actors at both ends. */
  readonly actors: readonly string[];
  /** An actor sent the event to itself. */
  readonly isOwn: boolean;
}

// w[impl view.folded]
/** The first rule that fits decides. Whatever no rule knows is shown, with the versions. */
export function subjectOf({ label, actors, isOwn }: Happening): Subject {
  const concerns = (names: RegExp) => actors.some((name) => names.test(name));
  if (label.startsWith('xstate.after.') || (isOwn && /\.(due|over)$/.test(label))) return 'timer';
  // Failed dials repeat all day while a member is off, so they are routine and no failures.
  if (concerns(/^(dial|address|bookkeeper|checker)/)) return 'routine';
  if (/error|fail|refused|abort|malformed|degraded/.test(label)) return 'failure';
  if (
    /^(hello|peers|link\.heard|(standing|node|links)\.changed|app\.happened|operation\.began|worker\.rested|step\.|store\.recorded|trial\.moved|pending\.|grove\.payload-)/.test(
      label,
    )
  ) {
    return 'routine';
  }
  // The answer of a port says no more than the events that its actor sends next.
  if (isOwn && concerns(/^(wire|endpoint|introduction|probes|registry|offers|operation|record|stop|await)/))
    return 'routine';
  if (concerns(/^reports$/) || /^reports?\b/.test(label)) return 'report';
  // The answers of an app's helpers say no more than the states that they lead to.
  if (concerns(/^(app|worker|health|paramActuator)$/) && label !== 'params.changed')
    return isOwn ? 'routine' : 'app';
  if (/^(version|candidate|patch|payload)/.test(label)) return 'version';
  return concerns(/^(links|peer|wire|endpoint|join)$/) || /^(peer|link)\./.test(label) ? 'link' : 'version';
}

export type Tone = 'good' | 'busy' | 'bad';

export const toneTitles: { readonly [tone in Tone]: string } = {
  good: 'steady',
  busy: 'in progress',
  bad: 'in trouble',
};

const steady =
  /^(leading|trusted|linked|toMembers|shut|content|ready|idle|settled|routine|connected|outside|passed|promoted)$/;
const troubled =
  /^(failed|toLeader|toCompanions|revoked|removed|suspected.*|degraded|refusing|mending|stopped|undone|undoing|unrecorded|paused|aborted)$/;

/** An actor without states is steady. */
export function toneOf(value: StateValue | null): Tone {
  const names = activePaths(value).map((path) => path.slice(path.lastIndexOf('.') + 1));
  if (names.some((name) => troubled.test(name))) return 'bad';
  return names.length === 0 || names.some((name) => steady.test(name)) ? 'good' : 'busy';
}
