/** Which methods of the operator interface change nothing: the only ones that are answered read-only. */
import type { MethodRoles } from './inspected-node.ts';

/** False for the methods that open a stream. A page has its WebSocket instead. */
export function isPageMethod(name: string): boolean {
  return name !== '/events/subscribe' && name !== '/server/feed';
}

export function methodsHere(methods: MethodRoles, readOnly: boolean): readonly string[] {
  // The page shows the machines anyway, so it may also collect a debug report of them.
  const isReading = (name: string) => methods[name]?.role === 'read' || name === '/server/debug';
  return Object.keys(methods).filter((name) => isPageMethod(name) && (!readOnly || isReading(name)));
}
