/** Encodes a node's hello once for all links that have the same push mode. */
import type { HelloMessage } from '../../src/protocol/types.ts';
import type { PayloadWork } from '../payloads/payload-work.ts';

/** Hellos about one payload differ mostly in the push mode. */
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

/** The other fields follow from the payload's hash, or are the same as long as the process runs. */
function isSameHello(one: HelloMessage, other: HelloMessage): boolean {
  return (
    one.our_payload_hash === other.our_payload_hash &&
    one.push === other.push &&
    one.patches === other.patches &&
    one.recovering === other.recovering
  );
}
