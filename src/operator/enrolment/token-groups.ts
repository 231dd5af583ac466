/** Which of a token's groups a new machine joins. The groups may have changed since the token was made. */
import { newcomerProblem, printable } from '../../protocol/index.ts';
import type { Payload } from '../../protocol/types.ts';
import { messageCharactersMax } from '../limits.ts';

export interface TokenGroups {
  readonly joined: readonly string[];
  readonly leftOut: readonly string[];
  /** For the history: why groups were left out; null when none was. */
  readonly message: string | null;
}

// i[impl token.groups]
/** Takes the groups in the token's order, and leaves out each one that does not go with those before it. */
export function fitGroups(payload: Payload, groups: readonly string[]): TokenGroups {
  const joined: string[] = [];
  const leftOut: string[] = [];
  let why: string | null = null;
  for (const group of groups) {
    const problem = newcomerProblem(payload, [...joined, group]);
    (problem === null ? joined : leftOut).push(group);
    why ??= problem?.reason.message ?? null;
  }
  const message =
    why === null ? null : printable(`Not put into ${leftOut.join(', ')}: ${why}`, messageCharactersMax - 1);
  return { joined, leftOut, message };
}
