/** Why a link closed, in one sentence. A close's own reason says "this node" for whichever side wrote it. */
import {
  abortReasonText,
  closeCodeName,
  closeCodes,
  leavingReason,
  renewReason,
} from '../../../node/protocol/index.ts';
import type { AbortReason } from '../../../node/protocol/types.ts';

/** Of the context of a peer actor. */
export interface ClosedLink {
  readonly aborted?: AbortReason | null;
  readonly closing: { readonly code: number; readonly reason: string };
  /** Null if this node gave up waiting for the close. */
  readonly end?: { readonly by: string; readonly code: number | null; readonly reason: string } | null;
}

const causes: { readonly [code: number]: string } = {
  [closeCodes.shuttingDown]: 'it was stopping',
  [closeCodes.revoked]: 'the other node was revoked',
  [closeCodes.duplicate]: 'the link was a duplicate',
  [closeCodes.busy]: 'it was too busy',
};
const orderlyCauses = new Map([
  [leavingReason, 'it left the grove'],
  [renewReason, 'the link was due to be renewed'],
]);

export function linkEndWords({ aborted, closing, end }: ClosedLink, peer: string): string {
  if (aborted != null) return `The link ended with an abort: ${abortReasonText(aborted)}.`;
  const { by, code, reason } = end ?? { by: 'us', ...closing };
  if (code === null) return `The link timed out, because ${peer} no longer answered.`;
  if (by === 'transport') return `The connection failed: ${reason || `error ${code}`}.`;
  const closed = `${by === 'peer' ? peer : 'This node'} closed the link`;
  const cause = code === closeCodes.ok ? orderlyCauses.get(reason) : causes[code];
  return cause === undefined
    ? `${closed}, and said “${reason || closeCodeName(code)}”.`
    : `${closed}, because ${cause}.`;
}
