/** Texts for states, kinds and events in the words of operators. */
import type { EventRecord, GroveState, GroveStatus, Json } from '../../contract.ts';
import { nameOf } from './node.ts';

const states: { readonly [State in GroveState]: StatusWord } = {
  outside: { word: 'in no grove', tone: 'quiet' },
  joining: { word: 'joining', tone: 'busy' },
  following: { word: 'member', tone: 'good' },
  leading: { word: 'leader', tone: 'good' },
  'suspected-revoked': { word: 'perhaps revoked', tone: 'bad' },
  revoked: { word: 'revoked', tone: 'bad' },
  degraded: { word: 'cannot write', tone: 'bad' },
};

export type Tone = 'good' | 'busy' | 'warn' | 'bad' | 'quiet';

export interface StatusWord {
  readonly word: string;
  readonly tone: Tone;
}

export function stateWords(status: GroveStatus): StatusWord {
  return states[status.state] ?? { word: status.state, tone: 'quiet' };
}

export function counted(count: number, noun: string): string {
  return `${count.toLocaleString('en')} ${noun}${count === 1 ? '' : 's'}`;
}

/** Each name once. */
export function namesOf(named: readonly { readonly name: string }[] = []): string {
  return [...new Set(named.map(({ name }) => name))].join(', ');
}

/** `{name}` stands for a field of the event's data. A fingerprint is shown as the name of its node. */
const sentences: { readonly [type: string]: string } = {
  'grove.payload-received': 'Version {seq} came from {peer_fp}',
  'grove.app-unhealthy': 'The app {app} is unhealthy on {fp}',
  'grove.app-healthy': 'The app {app} is healthy again on {fp}',
  'grove.payload-rejected': 'A version from {peer_fp} was refused: {reason}',
  'grove.publish-rejected': 'A change was refused: {reason}',
  'grove.peer-connected': 'Linked with {fp} ({direction}, {address})',
  'grove.peer-disconnected': 'Link with {fp} ended: {reason}',
  'grove.member-revoked': '{fp} was revoked',
  'grove.fork-detected': 'The leader signed version {seq} twice, with different contents',
  'grove.identity-conflict': 'Two processes use the key of {fp}',
  'grove.retry-asked': 'The leader asked this node to try again what it undid or failed',
  'grove.resume-asked': 'The leader asked this node to end the hold of {app}',
  'grove.restart-asked': 'The leader asked this node to restart {app}',
  'grove.config-refused': 'The program {app} refuses the values of {params}',
  'grove.leader-state-recovered': 'The leader found its own newer version {seq} and goes on from there',
  'grove.leader-replaced': '{leader_fp} leads the grove instead of {old_leader_fp} (version {seq})',
  'grove.joined': 'Joined the grove of {leader_fp} at version {seq}',
  'grove.left': 'Left the grove',
  'grove.store-degraded': 'Writing failed: {detail}',
  'grove.store-recovered': 'Writing works again',
  'grove.store-repaired': 'The disk had damaged the stored grove; this node has version {seq}',
  'grove.store-healed': 'The damaged database was made anew: {detail}',
  'grove.param-applied': '{app}: {app_param} follows {grove_param} (version {seq})',
  'grove.run-ordered': 'A command was ordered: {order}',
  'grove.param-deferred': '{app}: {app_param} waits: {reason}',
  'grove.mapping-created': '{app}: {app_param} follows {grove_param} from now on',
  'grove.mapping-removed': '{app}: {app_param} no longer follows {grove_param}',
  AppRegistered: 'The app {app} was created',
  AppChanged: 'The app {app} has another definition',
  AppConfirmed: '{app}: the change was confirmed',
  AppProbationFailed: '{app} failed its probation: {reason}',
  AppRolledBack: '{app}: the change was undone: {reason}',
  AppUnhealthy: 'The app {app} is unhealthy: {reason}',
  AppHealthy: 'The app {app} is healthy again',
  AppHeld: 'The app {app} is held',
  AppResumed: 'The app {app} is no longer held',
  AppDeregistered: 'The app {app} was removed',
  ParamSet: '{app}: {param} was set',
  ParamUnset: '{app}: {param} was unset',
  OperationStarted: '{app}: {kind} begins ({reason})',
  OperationFinished: '{app}: {kind} {outcome} after {duration_ms} ms',
};

const trialEvent = /^grove\.trial-(started|passed|paused|resumed|widened|promoted|aborted)$/;

/** One line about an event. Unknown ones are shown with their data. */
export function eventWords({ type, data }: EventRecord): string {
  if (type === 'grove.payload-applied') return `Version ${wordOf(data.seq)} was applied${changedWords(data)}`;
  const [, step] = trialEvent.exec(type) ?? [];
  if (step !== undefined)
    return `Trial ${wordOf(data.trial)} ${step}${typeof data.reason === 'string' ? `: ${data.reason}` : ''}`;
  const filled = sentences[type]?.replace(/\{(\w+)\}/g, (_mark, name: string) => {
    const value = data[name];
    // `on_change` is the kind of every change, also of one that runs no such command.
    if (name === 'kind' && value === 'on_change') return 'a change';
    if (Array.isArray(value)) return value.map(wordOf).join(', ');
    if (!name.endsWith('fp')) return wordOf(value);
    return typeof value === 'string' ? nameOf(value) : 'a node';
  });
  if (filled !== undefined)
    return data.outcome === 'failed' && data.detail ? `${filled}: ${data.detail}` : filled;
  const fields = Object.entries(data).map(([name, value]) => `${name} ${wordOf(value)}`);
  return `${type} ${fields.join(', ')}`;
}

function changedWords(data: { readonly [name: string]: Json }): string {
  const changed = data.params_changed;
  const names = Array.isArray(changed) ? changed.map(wordOf) : [];
  const parts = [
    ...(names.length === 0 ? [] : [names.slice(0, 4).join(', ') + (names.length > 4 ? ', …' : '')]),
    ...(data.members_changed === true ? ['members'] : []),
  ];
  return parts.length === 0 ? '' : `: ${parts.join(' and ')} changed`;
}

function wordOf(value: Json | undefined): string {
  if (value === undefined || value === null) return '?';
  return typeof value === 'object' ? JSON.stringify(value) : String(value);
}
