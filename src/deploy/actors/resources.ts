/**
 * The caches and tables that deploying adds to those of the node. Each actor names the few that it uses with
 * `Needs`.
 */

import type { CallbackActorLogic, EventObject, NonReducibleUnknown } from 'xstate';
import type { BareResources, NodeResources } from '../../../actors/node-resources.ts';
import { actorOfEachNode } from '../../../actors/per-node.ts';
import { assert } from '../../node/protocol/index.ts';
import type { AppResources } from '../apps/actors/app-resources.ts';
import type { EarlierSources } from '../files/actors/earlier-sources.ts';
import type { FetchTurns } from '../files/actors/fetch-turns.ts';
import type { FileLinks } from '../files/actors/file-links.ts';
import type { FilesOptions, NodeSources } from '../files/actors/node-sources.ts';
import type { DeployPorts } from './deploy-ports.ts';

export interface DeployResources extends BareResources, AppResources {
  readonly ports: DeployPorts;
  readonly sources: NodeSources;
  readonly earlierSources: EarlierSources;
  readonly fileLinks: FileLinks;
  readonly fetchTurns: FetchTurns;
  readonly filesOptions: FilesOptions;
}

/** The resources and the ports that one actor is given. */
export type Needs<
  Resource extends Exclude<keyof DeployResources, 'ports'>,
  Port extends keyof DeployPorts,
> = Pick<DeployResources, Resource> & { readonly ports: Pick<DeployPorts, Port> };

/**
 * All nodes of a process share the machines, so an actor finds these resources through the extension of its
 * node.
 */
export const resourcesOfExtensions = new WeakMap<NodeResources['extension'], DeployResources>();

/** Adapts `make` to the functions of `actors/per-node.ts`. */
export function deploying<Made>(make: (resources: DeployResources) => Made) {
  return ({ extension }: NodeResources): Made => {
    const resources = resourcesOfExtensions.get(extension);
    assert(resources !== undefined, 'an actor of deploying runs only on a node that deploys');
    return make(resources);
  };
}

/** The logic of a callback actor, made for each node from its resources. */
export function deployActor<Event extends EventObject, Input extends NonReducibleUnknown>(
  make: (resources: DeployResources) => CallbackActorLogic<Event, Input>,
): CallbackActorLogic<Event, Input> {
  return actorOfEachNode(deploying(make));
}
