/**
 * Follows values through a socket of this machine's node. A program gets this with
 * `import … from 'grove-node/follow'`.
 */
/// <reference types="node" preserve="true" />
import { checkArguments } from '../config-arguments.ts';
import type { Apply, ConfigOptions, ConfigSchemas, FollowConfig } from '../config-types.ts';
import { Follower } from './follower.ts';

export type {
  Config,
  ConfigOptions,
  ConfigSchemas,
  FollowConfig,
  FollowedValues as ConfigValues,
} from '../config-types.ts';

export interface FollowOptions {
  /** The path of one of the node's follow sockets, such as `/run/seedling-follow/shop/socket`. */
  readonly socket: string;
}

/**
 * Each `config` has a connection of its own. It waits for a node that is down, and rejects if the node
 * refuses its names.
 */
export function follow(options: FollowOptions): { readonly config: FollowConfig } {
  const path = options?.socket;
  if (typeof path !== 'string' || path === '')
    throw new TypeError("follow takes { socket }, with the path of one of the node's follow sockets");
  const followers = new Map<string, Follower>();
  const config = async (schemas: ConfigSchemas, apply: Apply = () => {}, given: ConfigOptions = {}) => {
    const declared = checkArguments(schemas, apply, given, isPattern);
    const { name, keys } = declared;
    if ('~standard' in schemas && keys.some(isPattern))
      throw new TypeError(
        'a pattern needs a plain object with a schema for each key, and no schema of an object',
      );
    // The node would take the two for replicas, and a value that one refuses would be withheld from the
    // other.
    if (followers.get(name)?.isStopped === false)
      throw new Error(`this program has a config named ${name}: stop it, or give this one another \`name\``);
    const follower = new Follower({ ...declared, path, schemas, apply, askedMs: given.timeoutMs });
    followers.set(name, follower);
    return follower.ready;
  };
  return { config: config as FollowConfig };
}

function isPattern(key: string): boolean {
  return key.endsWith('-*');
}
