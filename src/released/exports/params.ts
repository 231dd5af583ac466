/** Released exports of `src/cli/commands/params.ts`, which Grove no longer uses. */
import type { CommandContext } from '../../cli/context.ts';
import type { VersionName } from '../../cli/version-name.ts';
import { versionParams } from '../../cli/version-name.ts';
import { payloadView } from '../../protocol/index.ts';
import type { Json } from '../../protocol/types.ts';

interface ShownParam {
  readonly name: string;
  readonly kind: string;
  readonly value: string;
  readonly readers?: readonly string[] | undefined;
}

/** The current params, or those of an earlier version, which have no secrets. */
export async function paramsAt(
  request: CommandContext['request'],
  seq: VersionName | undefined,
): Promise<readonly ShownParam[]> {
  if (seq === undefined) return await request('/grove/params');
  const { payload } = await request('/grove/payload', versionParams(seq));
  return payloadView(payload as { readonly [field: string]: Json }).params;
}
