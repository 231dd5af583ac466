/** A released export of `actors/apps/registry-actor.ts`, which Grove no longer uses. */
import { appRegistryActor } from '../../../actors/apps/registry-actor.ts';
import { intercepted, registryParts } from '../app-actors.ts';

export function registryActor(parts: Parameters<typeof appRegistryActor>[0]) {
  return intercepted(appRegistryActor(parts), (event, { system, sendBack }) => {
    registryParts.set(system, parts);
    sendBack(event);
  });
}
