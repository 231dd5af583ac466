/**
 * The failures in the node's event log. They are all that is known of the time before the node recorded its
 * actors.
 */
import type { Json } from '../../node/protocol/types.ts';

const failureTypes: ReadonlySet<string> = new Set([
  'AppProbationFailed',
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
  return failureTypes.has(type) || refusedValue(type, data) !== null;
}

/**
 * Which value a program refuses, or an app for its kind or pattern. Null for any other event, such as a value
 * that only waits.
 */
export function refusedValue(
  type: unknown,
  { app, app_param, params, reason, is_refused }: Fields,
): string | null {
  if (type === 'grove.config-refused') return `${[params].flat().join(', ')} of ${app}: see the log`;
  return type === 'grove.param-deferred' && is_refused === true ? `${app_param} of ${app}: ${reason}` : null;
}
