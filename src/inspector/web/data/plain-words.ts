/** Texts for states, kinds and events in the words of operators. */
import type { EventRecord, GroveState, GroveStatus, Json } from '../../contract.ts';
import { nameOf } from './node.ts';

const states: { readonly [State in GroveState]: { readonly word: string; readonly tone: Tone } } = {
  outside: { word: 'in no grove', tone: 'quiet' },
  joining: { word: 'joining', tone: 'busy' },
  following: { word: 'member', tone: 'good' },
  leading: { word: 'leader', tone: 'good' },
  'suspected-revoked': { word: 'perhaps revoked', tone: 'bad' },
  revoked: { word: 'revoked', tone: 'bad' },
  degraded: { word: 'cannot write', tone: 'bad' },
};

export type Tone = 'good' | 'busy' | 'warn' | 'bad' | 'quiet';

export function stateWords(status: GroveStatus): { readonly word: string; readonly tone: Tone } {
  return states[status.state] ?? { word: status.state, tone: 'quiet' };
}

/** One line about an event. Unknown ones are shown with their data. */
export function eventWords({ type, data }: EventRecord): string {
  const text = (name: string): string => wordOf(data[name]);
  const node = (name: string): string => (typeof data[name] === 'string' ? nameOf(data[name]) : 'a node');
  switch (type) {
    case 'grove.payload-received':
      return `Version ${text('seq')} came from ${node('peer_fp')}`;
    case 'grove.payload-applied':
      return `Version ${text('seq')} was applied${changedWords(data)}`;
    case 'grove.app-unhealthy':
      return `The app ${text('app')} is unhealthy on ${node('fp')}`;
    case 'grove.app-healthy':
      return `The app ${text('app')} is healthy again on ${node('fp')}`;
    case 'grove.payload-rejected':
      return `A version from ${node('peer_fp')} was refused: ${text('reason')}`;
    case 'grove.publish-rejected':
      return `A change was refused: ${text('reason')}`;
    case 'grove.peer-connected':
      return `Linked with ${node('fp')} (${text('direction')}, ${text('address')})`;
    case 'grove.peer-disconnected':
      return `Link with ${node('fp')} ended: ${text('reason')}`;
    case 'grove.member-revoked':
      return `${node('fp')} was revoked`;
    case 'grove.fork-detected':
      return `The leader signed version ${text('seq')} twice, with different contents`;
    case 'grove.identity-conflict':
      return `Two processes use the key of ${node('fp')}`;
    case 'grove.retry-asked':
      return 'The leader asked this node to try again what it undid or failed';
    case 'grove.resume-asked':
      return `The leader asked this node to end the hold of ${text('app')}`;
    case 'grove.restart-asked':
      return `The leader asked this node to restart ${text('app')}`;
    case 'grove.leader-state-recovered':
      return `The leader found its own newer version ${text('seq')} and goes on from there`;
    case 'grove.leader-replaced':
      return `${node('leader_fp')} leads the grove instead of ${node('old_leader_fp')} (version ${text('seq')})`;
    case 'grove.joined':
      return `Joined the grove of ${node('leader_fp')} at version ${text('seq')}`;
    case 'grove.left':
      return 'Left the grove';
    case 'grove.store-degraded':
      return `Writing failed: ${text('detail')}`;
    case 'grove.store-recovered':
      return 'Writing works again';
    case 'grove.store-repaired':
      return `The disk had damaged the stored grove; this node has version ${text('seq')}`;
    case 'grove.store-healed':
      return `The damaged database was made anew: ${text('detail')}`;
    case 'grove.trial-started':
    case 'grove.trial-passed':
    case 'grove.trial-paused':
    case 'grove.trial-resumed':
    case 'grove.trial-widened':
    case 'grove.trial-promoted':
    case 'grove.trial-aborted':
      return `Trial ${text('trial')} ${type.replace('grove.trial-', '')}${typeof data.reason === 'string' ? `: ${data.reason}` : ''}`;
    case 'grove.param-applied':
      return `${text('app')}: ${text('app_param')} follows ${text('grove_param')} (version ${text('seq')})`;
    case 'grove.param-deferred':
      return `${text('app')}: ${text('app_param')} waits: ${text('reason')}`;
    default:
      return (
        appWords(type, text) ??
        `${type} ${Object.entries(data)
          .map(([name, value]) => `${name} ${wordOf(value)}`)
          .join(', ')}`
      );
  }
}

/** Events of local apps; null for any other. */
function appWords(type: string, text: (name: string) => string): string | null {
  switch (type) {
    case 'grove.mapping-created':
      return `${text('app')}: ${text('app_param')} follows ${text('grove_param')} from now on`;
    case 'grove.mapping-removed':
      return `${text('app')}: ${text('app_param')} no longer follows ${text('grove_param')}`;
    case 'AppRegistered':
      return `The app ${text('app')} was created`;
    case 'AppChanged':
      return `The app ${text('app')} has another definition`;
    case 'AppConfirmed':
      return `${text('app')}: the change was confirmed`;
    case 'AppRolledBack':
      return `${text('app')}: the change was undone: ${text('reason')}`;
    case 'AppUnhealthy':
      return `The app ${text('app')} is unhealthy: ${text('reason')}`;
    case 'AppHealthy':
      return `The app ${text('app')} is healthy again`;
    case 'AppHeld':
      return `The app ${text('app')} is held`;
    case 'AppResumed':
      return `The app ${text('app')} is no longer held`;
    case 'AppDeregistered':
      return `The app ${text('app')} was removed`;
    case 'ParamSet':
      return `${text('app')}: ${text('param')} was set`;
    case 'ParamUnset':
      return `${text('app')}: ${text('param')} was unset`;
    case 'OperationStarted':
      return `${text('app')}: ${text('kind')} begins (${text('reason')})`;
    case 'OperationFinished':
      return `${text('app')}: ${text('kind')} ${text('outcome')} after ${text('duration_ms')} ms`;
    default:
      return null;
  }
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
