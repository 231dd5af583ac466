/** A version's values, groups and members. Nodes of every release answer this. */
import { payloadView } from '../../protocol/index.ts';
import type { Json, Payload } from '../../protocol/types.ts';
import type { CommandContext } from '../context.ts';
import { type VersionName, versionParams } from '../version-name.ts';

/** Default: the version in force. */
export async function readVersion(request: CommandContext['request'], name?: VersionName): Promise<Payload> {
  const { payload } = await request('/grove/payload', versionParams(name));
  return payloadView(payload as { readonly [key: string]: Json });
}
