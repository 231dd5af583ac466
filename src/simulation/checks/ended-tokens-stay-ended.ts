/**
 * Checks that a token lets no machine in once it has ended, nor more machines than it was made for. The check
 * keeps its own book, by the world's true time, and reads nothing of what the leader stored about the token.
 */
import { memoized } from '../../node/protocol/index.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import type { Check, World } from '../world/world.ts';

const name = 'ended-tokens-stay-ended';

/** A token that a plan made. */
interface BookedToken {
  readonly issuer: SimulatedNode;
  readonly secret: string;
  readonly usesMax: number;
  /** By the world's time. */
  readonly endsAt: number;
  /**
   * The issuer's number of starts when it made the token. After a restart a wrong clock may hide how long it
   * was off.
   */
  readonly starts: number;
  /** Keys that became members with it. */
  readonly admitted: Set<string>;
  /**
   * Why it ended, and the disk that knows; a power cut may replace that disk by one from before. Null: every
   * disk knows.
   */
  ended: { readonly why: string; readonly disk: object | null } | null;
}

/** The tokens of a world, by their names in the plan. */
export const tokensOf = memoized((_world: World) => new Map<string, BookedToken>());

/** Why the token must refuse a new machine now; null when it may admit one. */
export function whyTokenEnded(world: World, { issuer, ended, starts, endsAt }: BookedToken): string | null {
  if (ended !== null && (ended.disk === null || ended.disk === issuer.store)) return ended.why;
  return issuer.starts === starts && world.time.now >= endsAt ? 'it expired' : null;
}

/** A new key became a member. `end`: what `whyTokenEnded` said when the machine asked. */
export function noteAdmission(
  world: World,
  token: BookedToken,
  machine: SimulatedNode,
  end: string | null,
): void {
  const { issuer, admitted, usesMax } = token;
  admitted.add(machine.fingerprint);
  const why = end ?? (admitted.size > usesMax ? 'it was used up' : null);
  if (why !== null) world.violate(name, issuer, `let ${machine.name} in with a token after ${why}`);
}

export function endedTokensStayEnded(): Check {
  return {
    name,
    afterChange: (world, node) => {
      for (const token of tokensOf(world).values()) {
        if (token.issuer !== node || node.context === null || node.context.membership?.role === 'leader')
          continue;
        // The disk decides: a starting process has not read it yet.
        if (token.ended === null && node.store.membership()?.role !== 'leader')
          token.ended = { why: 'its leader stopped leading', disk: node.store };
      }
      return null;
    },
  };
}
