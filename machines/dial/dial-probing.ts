/**
 * The dial loop's steps for probing, which only a hub does. A hub tests whether its peers can be dialled, by
 * opening a fresh connection (a probe) to one peer at a time. It tells all linked members about each peer
 * that answers.
 */
import { changeRow, nextProbe, proveAddress } from '../../src/node/protocol/index.ts';
import { changing, nothing, together } from '../step.ts';
import { advertiseLater, newsOf } from './dial-advertising.ts';
import { type DialContext, type DialStep, remember } from './dial-context.ts';
import type { AddressProbed } from './dial-events.ts';

// g[impl dial.find-hubs]
export function probeNext(context: DialContext, among = Object.keys(context.linked)): DialStep {
  const target = context.isProbing ? null : nextProbe(context, among);
  if (target === null) return nothing;
  const book = changeRow(context.book, target.fingerprint, { isProbed: true });
  return { changes: { book, isProbing: true }, effects: [{ do: 'probe', target }] };
}

export function probeEnded(
  context: DialContext,
  { fingerprint, address, isReached }: AddressProbed,
): DialStep {
  const ended: DialStep = { changes: { isProbing: false }, effects: [{ do: 'stop-probe' }] };
  const row = context.book[fingerprint];
  if (!isReached || row === undefined) return ended;
  const addresses = proveAddress(row.addresses, address, 'probe');
  return together(
    ended,
    changing({ book: changeRow(context.book, fingerprint, { addresses }) }),
    remember(context, [fingerprint]),
    advertiseLater(context, newsOf(fingerprint)),
  );
}
