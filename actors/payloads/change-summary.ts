/** Describes a change in one line for the audit log. The line names params, but leaves out their values. */
import type { PublishRequest } from '../../machines/publisher/publisher-events.ts';
import {
  describeRetry,
  isFingerprint,
  requestKind,
  shortFingerprint,
} from '../../src/node/protocol/index.ts';
import type { Place, SettingsEdit } from '../../src/node/protocol/types.ts';

const waitingVerbs = { displaced: 'overtake', joined: 'join', dropped: 'abort' };

export function summaryOf(change: PublishRequest['change']): string {
  switch (change.kind) {
    case 'found':
      return `found a grove as ${change.label}`;
    case 'invite':
      return `invite ${change.member.fp} as ${change.member.label}${inPlace(change)}`;
    case 'enrol':
      return `enrol ${change.newcomers.map(({ fp }) => shortFingerprint(fp)).join(', ')}`;
    case 'rename':
      return `rename ${change.fp} to ${change.label}${inPlace(change)}`;
    case 'revoke':
      return `revoke ${[change.fp, ...(change.others ?? [])].join(', ')}`;
    case 'republish':
      return 'publish the same content again';
    case 'standby':
      return `${change.add ? 'name' : 'remove'} the standby ${change.fp}`;
    case 'no-standby':
      return 'name no standby';
    case 'hand-over':
      return `hand the grove over to ${change.fp}`;
    case 'take-over':
      return change.recovery === undefined
        ? 'take over the grove'
        : 'take over the grove with its recovery key';
    case 'recovery-key':
      return 'name the recovery key';
    case 'secret':
      return `set ${change.name}`;
    case 'share-keys':
      return 'give the keys of secrets to members';
    case 'capacity':
      return `set the capacity to ${change.bytes} bytes`;
    case 'retry':
      return `${requestKind(change.scope)} ${describeRetry(change.scope, { members: [] })}`;
    case 'params':
      return editSummary({ set: change.set, unset: change.unset.map((name) => ({ name })) });
    case 'settings': {
      const edit = change.tryOn === undefined ? editSummary(change) : `try: ${editSummary(change)}`;
      const { aborts, waiting } = change;
      return [
        ...(aborts === undefined || aborts === waiting?.id ? [] : [`abort trial ${aborts}`]),
        ...(waiting === undefined ? [] : [`${waitingVerbs[waiting.is]} trial ${waiting.id}`]),
        ...(edit === '' ? [] : [edit]),
      ].join('; ');
    }
    case 'trial':
      return change.step === 'ask'
        ? `ask the members of trial ${change.id}`
        : `${change.step} trial ${change.id}`;
  }
}

function editSummary({
  groups = [],
  dropGroups = [],
  set = [],
  secrets = [],
  unset = [],
}: SettingsEdit): string {
  const placed = ({ name, on }: Place) =>
    on === undefined ? name : `${name} on ${isFingerprint(on) ? shortFingerprint(on) : on}`;
  const parts = {
    'change the group': groups.map(({ name }) => name),
    set: [...set, ...secrets].map(placed),
    unset: unset.map(placed),
    'remove the group': dropGroups,
  };
  return Object.entries(parts)
    .flatMap(([verb, names]) => (names.length === 0 ? [] : [`${verb} ${names.join(', ')}`]))
    .join('; ');
}

function inPlace({ replace = false }: { readonly replace?: boolean }): string {
  return replace ? ', in place of whoever had that label' : '';
}
