/** Finds secrets that a leader cannot pass on to new members, because it took over without their keys. */
import type { GroveSystem } from '../../../actors/index.ts';
import type { Advice } from '../../operator/index.ts';
import type { Payload } from '../../protocol/types.ts';

/** Opening every secret takes time, and the advice is the same until the next payload. */
const found = new WeakMap<Payload, readonly Advice[]>();

export function unreadableSecretsAdvice(
  payload: Payload,
  system: Pick<GroveSystem, 'unreadableSecrets'>,
): readonly Advice[] {
  const known = found.get(payload);
  if (known !== undefined) return known;
  const names = system.unreadableSecrets(payload).join(', ');
  const level = names.includes(' on ') ? ' [--on GROUP|MEMBER]' : '';
  const message = `this node leads, but cannot read ${names}, and so not pass it on to new members: set it again with \`grove param set NAME --kind password --file FILE${level}\``;
  const advice = names === '' ? [] : [{ code: 'secrets-unreadable' as const, message }];
  found.set(payload, advice);
  return advice;
}
