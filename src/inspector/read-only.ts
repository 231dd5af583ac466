/** Which methods of the operator interface change nothing: the only ones that are answered read-only. */
import { methodRoles, roleNeededFor } from '../operator/index.ts';

/** False for the methods that open a stream. A page has its WebSocket instead. */
export function isPageMethod(name: string): boolean {
  return name !== '/events/subscribe' && name !== '/server/feed';
}

// w[impl page.read-only]
export function methodsHere(readOnly: boolean): readonly string[] {
  return Object.keys(methodRoles).filter((name) => isPageMethod(name) && (!readOnly || isReading(name)));
}

/** The page shows the machines anyway, so it may also collect a debug report of them. */
function isReading(method: string): boolean {
  return roleNeededFor(method) === 'read' || method === '/server/debug';
}
