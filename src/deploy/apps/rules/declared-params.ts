/**
 * What a definition says of the grove's params. A member and its leader must come to the same result, because
 * a report names it by a digest.
 */
import type { DeclaredParams } from '../../../node/protocol/index.ts';
import type { AppDefinition } from './app-types.ts';
import { hasHealthCheck } from './operation-steps.ts';

export function declaredParams({ params, follow = {}, confirm }: AppDefinition): DeclaredParams {
  const required = new Set(params.flatMap(({ name, required }) => (required ? [name] : [])));
  return {
    follows: [...new Set(Object.values(follow))].sort(),
    required: Object.entries(follow).flatMap(([name, followed]) => (required.has(name) ? [followed] : [])),
    hasCheck: hasHealthCheck(confirm),
  };
}
