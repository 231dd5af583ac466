/** Adds to the lists of members and of peers how each one stands. */

import { setTimeout } from 'node:timers/promises';
import type { MethodName } from '../../operator/contract/methods.ts';
import type { Method } from '../../operator/method.ts';
import type { MemberProgress } from '../../operator/results.ts';
import type { Json } from '../../protocol/types.ts';

const lists: readonly string[] = ['/grove/members', '/grove/peers'] satisfies MethodName[];

type Row = { readonly fingerprint: string; readonly [key: string]: Json };

// i[impl grove.standing]
/** Goes around `withPages`, so that only the rows of the answer are put into words. Other methods are returned as they are. */
export function withStanding(method: Method): Method {
  if (!lists.includes(method.name)) return method;
  return {
    name: method.name,
    run: async (call, params) => {
      const listed = await method.run(call, params);
      if (!listed.ok) return listed;
      const rows = listed.value as readonly Row[];
      const standings = call.control.standings(new Set(rows.map(({ fingerprint }) => fingerprint)));
      await pauseAfter(standings);
      const known = new Map(standings.map((member) => [member.fingerprint, member]));
      const members = rows.map((row) => {
        const standing = known.get(row.fingerprint);
        if (standing === undefined) return row;
        const { state, since, text, seq: last_seq, lost, program, machine } = standing;
        const progress: Record<keyof MemberProgress, unknown> = {
          last_seq,
          state,
          since,
          text,
          lost,
          program,
        };
        // A spread of both takes several times as long, which blocks a leader of 2,000 members.
        return Object.assign({}, row, progress, machine && method.name === '/grove/members' && { machine });
      });
      return { ok: true, value: members as unknown as Json };
    },
  };
}

const membersPerTurnMax = 500;

/** In a large grove, the work for a request and the making of its answer each take tens of milliseconds, so links and timers get a turn in between. */
export async function pauseAfter(judged: readonly unknown[]): Promise<void> {
  if (judged.length > membersPerTurnMax) await setTimeout();
}
