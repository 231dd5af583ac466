/** The ports, caches and tables that deploying adds to those of the node. Each actor names the few that it uses with `Needs`. */

import type { GrovePorts } from '../../../actors/grove-ports.ts';

export interface DeployPorts extends GrovePorts {}
