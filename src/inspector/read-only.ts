/** Which methods of the operator interface change nothing: the only ones that are answered read-only. */
import { methodNames, roleNeededFor } from '../operator/index.ts';

/** Events come over the feed. */
const notHere: ReadonlySet<string> = new Set(['/events/subscribe']);

// w[impl page.read-only]
export function methodsHere(readOnly: boolean): readonly string[] {
  return methodNames.filter((name) => !notHere.has(name) && (!readOnly || isReading(name)));
}

/** The page shows the machines anyway, so it may also collect a debug report of them. */
function isReading(method: string): boolean {
  return roleNeededFor(method) === 'read' || method === '/server/debug';
}
