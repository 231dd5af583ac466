/** Which secrets a removed member could read. Sealing them anew does not help: the member may have written the values down. */
import type { Payload, Secret } from '../types.ts';
import { readersOf, secretsOf } from './secrets.ts';

/** What a removed member knows, by the names of secrets. */
export interface Exposure {
  readonly fingerprint: string;
  readonly label: string;
  readonly couldRead: readonly string[];
  /** This node missed payloads, in which the member may have become a reader of these. */
  readonly mayHaveRead: readonly string[];
}

// g[impl secret.exposure-recorded]
/** For each member that `before` lists and `after` does not. Empty when `after` has no secrets. */
export function exposuresOf(before: Payload, after: Payload): readonly Exposure[] {
  const secrets = secretsOf(after);
  if (secrets.length === 0) return [];
  const staying = new Set(after.members.map(({ fp }) => fp));
  const earlier = new Map(secretsOf(before).map((secret) => [secret.name, secret]));
  const isNext = after.seq === before.seq + 1;
  // A standby reads every secret. The same issue of grants means that no standby was added and removed.
  const hasSameLeaders = before.leader_fp === after.leader_fp && before.issue === after.issue;

  // `isOpen`: the member may have been a reader in a payload that this node missed.
  const judged = secrets.map((secret) => {
    const was = earlier.get(secret.name);
    if (was?.seq !== secret.seq)
      return { secret, readers: new Set<string>(), isOpen: isSetBefore(secret, after) };
    const isOpen = !isNext && (secret.for === undefined || !hasSameLeaders);
    return { secret, readers: new Set(readersOf(before, was)), isOpen };
  });
  return before.members
    .filter(({ fp }) => !staying.has(fp))
    .map(({ fp, label }) => ({
      fingerprint: fp,
      label,
      couldRead: judged.filter(({ readers }) => readers.has(fp)).map(({ secret }) => secret.name),
      mayHaveRead: judged
        .filter(({ readers, isOpen }) => isOpen && !readers.has(fp))
        .map(({ secret }) => secret.name),
    }));
}

/** A value that came with a payload without the member, or later, was never sealed for that member. */
export function isSetBefore(secret: Secret, removal: Pick<Payload, 'seq'>): boolean {
  return secret.seq < removal.seq;
}
