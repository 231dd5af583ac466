/** The failures in the node's event log. They are all that is known of the time before the node recorded its actors. */
import type { Json } from '../../protocol/types.ts';

const failureTypes: ReadonlySet<string> = new Set([
  'AppRolledBack',
  'AppUnhealthy',
  'grove.app-unhealthy',
  'grove.fork-detected',
  'grove.identity-conflict',
  'grove.payload-rejected',
  'grove.publish-rejected',
  'grove.store-degraded',
  'grove.store-healed',
  'grove.store-repaired',
]);

type Fields = { readonly [name: string]: Json | undefined };

export function isLoggedFailure(type: string, data: Fields): boolean {
  if (type === 'OperationFinished') return data.outcome !== 'succeeded';
  return failureTypes.has(type) || isMisfit(type, data);
}

/** An app refuses a value for its kind or pattern. The other reasons of this event are waits. */
export function isMisfit(type: unknown, { reason }: Fields): boolean {
  return type === 'grove.param-deferred' && String(reason).startsWith('incompatible:');
}
