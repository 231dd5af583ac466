/** Encodes a node's hello once for all links that have the same push mode. */
import type { HelloMessage } from '../src/protocol/types.ts';
import type { PayloadWork } from './payload-work.ts';

/** Hellos about one payload differ in the push mode and in `patches`. */
const linesMax = 4;

export function helloLines(work: PayloadWork): (hello: HelloMessage) => Uint8Array {
  let said: readonly { readonly hello: HelloMessage; readonly line: Uint8Array }[] = [];
  return (hello) => {
    const known = said.find((earlier) => isSameHello(earlier.hello, hello));
    if (known !== undefined) return known.line;
    const line = work.encodeMessage(hello);
    const current = said.filter((earlier) => earlier.hello.our_payload_hash === hello.our_payload_hash);
    said = [...current, { hello, line }].slice(-linesMax);
    return line;
  };
}

function isSameHello(one: HelloMessage, other: HelloMessage): boolean {
  const names = Object.keys(one) as (keyof HelloMessage)[];
  return names.every((name) => one[name] === other[name]) && names.length === Object.keys(other).length;
}
