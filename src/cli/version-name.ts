/** How operators name a version on the command line: by its number, or a set-aside one by its hash. */
import { InvalidArgumentError } from 'commander';
import { type Json, type Payload, payloadView } from '../node/protocol/index.ts';
import type { CommandContext } from './context.ts';

export type VersionName = number | string;

export function versionName(text: string): VersionName {
  if (/^[0-9]+$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text);
  if (/^[0-9a-f]{8,64}$/i.test(text)) return text.toLowerCase();
  throw new InvalidArgumentError('It must be a whole number, or the hash of a set-aside version.');
}

/** The fields of a request that name the version. */
export function versionParams(name: VersionName | undefined) {
  return typeof name === 'string' ? { hash: name } : { seq: name };
}

/** A version's values, groups and members. Default: the version in force. */
export async function readVersion(request: CommandContext['request'], name?: VersionName): Promise<Payload> {
  const { payload } = await request('/grove/payload', versionParams(name));
  return payloadView(payload as { readonly [key: string]: Json });
}
